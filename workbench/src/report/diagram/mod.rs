//! The space-time diagram: an SVG that shows a time window of a run. Time goes from left to right.
//!
//! `selection` chooses the messages, `lanes` orders the lifelines, `moments` lays out time, and `layout` combines the
//! three. `labels` positions text, `legend` and `axis` explain the picture, and `svg` writes the result.

mod axis;
mod busiest_window;
mod labels;
mod lanes;
mod layout;
mod legend;
mod moments;
mod selection;
mod shapes;
mod svg;
mod text;

pub use busiest_window::busiest_window;

use super::message_window::MessageWindow;
use layout::Layout;
use selection::Selection;

/// The maximum number of messages in a diagram. More would be unreadable.
pub const MAX_MESSAGES: usize = 60;

/// Draws `message_window` as an SVG, with a lifeline for each of `nodes`, or for every node if
/// `nodes` is empty. Unknown nodes are ignored.
///
/// Time runs from left to right, to scale. If several events happen at one instant, that instant is widened and shaded,
/// and its events appear in causal order. A partition is a shaded band, with a dashed line between its sides. A message
/// is omitted if it involves a node that has no lifeline. Only the first [`MAX_MESSAGES`] messages are drawn, and the
/// picture says how many are missing.
///
/// The SVG works as a standalone file, in light and dark mode. When embedded, it follows the page's theme (`--fg`,
/// `--bg` and mdBook's classes). It has no element IDs, so several diagrams on one page can't clash. It has no blank
/// lines, because a blank line ends an HTML block in Markdown. The output is deterministic.
pub fn diagram(message_window: &MessageWindow, nodes: &[usize]) -> String {
    svg::write(&Layout::new(Selection::new(message_window, nodes)))
}
