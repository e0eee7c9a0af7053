//! Layout and accessibility checks. Each returns one readable line per problem.

use crate::{Page, Result};

/// The maximum number of times that `focus_problems` presses Tab.
const STOPS: usize = 150;

impl Page {
    /// The elements that make the whole page scroll sideways. Content that scrolls inside its own container is allowed.
    pub async fn overflows(&self) -> Result<Vec<String>> {
        self.evaluate(include_str!("checks/overflow.js")).await
    }

    /// Visible text with less contrast than WCAG 2.2 level AA requires: a ratio of 4.5:1, or 3:1 for large text.
    pub async fn low_contrasts(&self) -> Result<Vec<String>> {
        self.evaluate(include_str!("checks/contrast.js")).await
    }

    /// Presses Tab repeatedly to check that the focus moves forwards, avoids hidden elements, and is visibly marked.
    pub async fn focus_problems(&self) -> Result<Vec<String>> {
        self.run(include_str!("checks/focus.js")).await?;
        for _ in 0..STOPS {
            self.press("Tab").await?;
            if !self.evaluate::<bool>("window.focusCheck.look()").await? {
                break;
            }
        }
        self.evaluate("window.focusCheck.found").await
    }
}
