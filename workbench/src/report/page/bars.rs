//! A timeline of operations, with one bar for each.

use askama::Template;
use world::text::truncate;
use world::time::Time;
use world::workload::explanation::{Bar, Bars};

/// The width of the picture in SVG units, chosen to fit a phone.
const WIDTH: f64 = 400.0;
const WORDS: f64 = 140.0;

const ROW: f64 = 20.0;

/// The minimum width of a bar, so that it stays visible.
const SHORTEST: f64 = 3.0;

const MAX_CHARS: usize = 22;

#[derive(Template)]
#[template(path = "bars.svg")]
struct BarPicture<'a> {
    note: &'a str,
    height: f64,
    rows: Vec<BarRow>,
    from: Time,
    to: Time,
}

struct BarRow {
    words: String,
    top: f64,
    left: f64,
    width: f64,
    /// The x coordinate of the dot that marks when the operation took effect, if there is such a moment.
    moment: Option<f64>,
}

pub fn draw(bars: &Bars) -> String {
    let all = &bars.bars;
    let ends = all.iter().filter_map(|bar| bar.to);
    let from = all.iter().map(|bar| bar.from).min().unwrap_or(Time::ZERO);
    let to = ends.chain(all.iter().map(|bar| bar.from)).max().unwrap_or(from);
    let length = to.since(from).as_secs_f64().max(f64::MIN_POSITIVE);
    let x_of = |time: Time| {
        let part = time.since(from).as_secs_f64() / length;
        tenths(WORDS + part * (WIDTH - WORDS - SHORTEST))
    };
    let rows = all.iter().zip(0_u32..).map(|(bar, row)| {
        let Bar { words, from, to: end, moment } = bar;
        let left = x_of(*from);
        let width = tenths((x_of(end.unwrap_or(to)) - left).max(0.0) + SHORTEST);
        let moment = moment.map(|moment| tenths(x_of(moment) + SHORTEST / 2.0));
        BarRow { words: truncate(words, MAX_CHARS), top: f64::from(row) * ROW, left, width, moment }
    });
    let rows: Vec<BarRow> = rows.collect();
    let picture =
        BarPicture { note: &bars.note, height: (rows.len() + 1) as f64 * ROW, rows, from, to };
    // Writing to a String never fails.
    picture.render().unwrap_or_default()
}

fn tenths(value: f64) -> f64 {
    (value * 10.0).round() / 10.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bars_span_their_operations_and_one_without_a_moment_is_highlighted() {
        let bar = |words: &str, from, to: Option<i64>, moment: Option<i64>| Bar {
            words: words.into(),
            from: Time::from_millis(from),
            to: to.map(Time::from_millis),
            moment: moment.map(Time::from_millis),
        };
        let bars = vec![
            bar("first", 100, Some(200), Some(150)),
            bar("<never ends>", 200, None, None),
            bar("last", 300, Some(300), Some(300)),
        ];
        let svg = draw(&Bars { note: "a & b".into(), bars });
        // The timeline covers 200 ms and is 257 SVG units wide.
        assert!(svg.contains(r#"x="140" y="4" width="131.5""#), "{svg}");
        assert!(svg.contains(r#"x="268.5" y="24" width="131.5""#), "{svg}");
        assert!(svg.contains(r#"x="397" y="44" width="3""#), "{svg}");
        assert_eq!(svg.matches("impossible").count(), 1, "{svg}");
        assert_eq!(svg.matches("<circle").count(), 2, "{svg}");
        assert!(!svg.contains("<never") && !svg.contains("a & b"), "text stays text: {svg}");
    }
}
