//! A diagram's time axis. If several events happen at the same instant, the diagram spreads them out to show their
//! order. The axis labels such a *widened instant* with a single time.

use world::time::Time;

use super::layout::Layout;
use crate::report::ticks::Tick;

/// The minimum distance between two ticks.
const APART: f64 = 64.0;

/// The ticks for the time range that is shown. Their spacing is 1, 2 or 5 times a power of ten.
pub fn ticks(layout: &Layout) -> Vec<Tick> {
    let window = layout.selection.window;
    let needed = APART / layout.moments.scale();
    let powers = (3..=12).map(|power| 10_i64.pow(power));
    let mut steps = powers.flat_map(|power| [power, 2 * power, 5 * power]);
    let step = steps.find(|&step| step as f64 >= needed).unwrap_or(10_i64.pow(13));
    let decimals = (0..9).find(|&decimals| step % 10_i64.pow(9 - decimals) == 0).unwrap_or(9);
    let first = window.from.nanos().div_euclid(step);
    let last = window.to.nanos().div_euclid(step);
    let nanos = (first..=last).map(|number| number * step);
    let shown = nanos.filter(|&nanos| nanos >= window.from.nanos());
    let tick = |nanos: i64| Tick {
        at: layout.begin(Time::from_nanos(nanos)),
        label: format!("{:.*} s", decimals as usize, nanos as f64 / 1e9),
    };
    shown.map(tick).collect()
}

/// The left and right edge of each widened instant (see `moments`), and a time label if there is room.
pub fn wide(layout: &Layout) -> Vec<(f64, f64, Option<String>)> {
    let mut free = f64::NEG_INFINITY;
    let label = |time: Time| {
        let (left, right) = (layout.begin(time), layout.end(time));
        let text = time.to_string();
        let (middle, half) = (f64::midpoint(left, right), super::labels::width(&text) / 2.0);
        let fits = middle - half >= free;
        if fits {
            free = middle + half + 4.0;
        }
        (left, right, fits.then_some(text))
    };
    layout.moments.wide().map(label).collect()
}
