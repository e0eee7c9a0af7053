//! The parts that all plots share: title, axes, fault shading, legend and dark theme.

use std::time::Duration;

use std::fmt::Write as _;
use std::io;
use std::ops::Range;

use plotters::coord::Shift;
use plotters::coord::ranged1d::{KeyPointHint, NoDefaultFormatting, Ranged, ValueFormatter};
use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};
use world::record::outages::{OutageKind, grouped};
use world::text::wrap_to;
use world::time::Time;

use super::Plot;
use super::marks::{Mark, colour};
use crate::output::run_info::RunInfo;
use crate::report::ticks::{Tick, ticks_between};

/// A plot's width in SVG units, chosen to fit a phone.
const WIDTH: u32 = 400;

/// A plot's height, excluding the title, note and legend.
const HEIGHT: u32 = 230;

/// The factor by which a plot is enlarged when it is opened as a standalone file.
const ALONE: u32 = 2;

/// The line height of the note.
const NOTE: i32 = 15;
/// The line height of the legend.
const LEGEND: i32 = 18;

/// The approximate width of a character.
const LETTER: f64 = 6.4;

/// The font size of ordinary text. The `plotters` crate divides SVG font sizes by 1.24, so this multiplies by 1.24.
const TEXT: f64 = 12.0 * 1.24;

pub struct Frame<'a> {
    pub across: Across<'a>,
    pub title: &'static str,
    /// A note that says what is omitted, or how to read the plot.
    pub note: String,
    /// The label of the vertical axis, with its unit.
    pub unit: &'a str,
    /// The ticks of the vertical axis. The axis ends at the last tick.
    pub ticks: Vec<Tick>,
    pub legend: Vec<(Mark, String)>,
    pub content: Vec<Item>,
}

pub enum Across<'a> {
    /// The time since the start of the run. Faults are shaded along this axis.
    Time(&'a RunInfo),
    /// A numeric range, with its axis label.
    Numbers { words: &'static str, from: f64, to: f64 },
}

impl Across<'_> {
    fn words(&self) -> &'static str {
        match self {
            Across::Time(_) => "time of the run (s)",
            Across::Numbers { words, .. } => words,
        }
    }

    fn axis(&self) -> Axis {
        let (start, end) = match *self {
            Across::Time(info) => (0.0, duration(info)),
            Across::Numbers { from, to, .. } => (from, to),
        };
        Axis { ticks: ticks_between(start, end), start, end }
    }

    /// The bands to shade, grouped by kind of fault. Kinds that didn't occur are omitted.
    fn shades(&self) -> Vec<Shade> {
        let Across::Time(info) = self else { return vec![] };
        let partitions =
            info.cutting_partitions().map(|partition| (partition.from, partition.until));
        let outages = |kind| {
            let of_kind = grouped(&info.outages).filter(|(outage, _)| outage.kind == kind);
            of_kind.map(|(outage, _)| (outage.from, outage.until)).collect()
        };
        // A destroyed node never returns. Mark its destruction with a thin band instead of shading the rest of the run.
        let thin = Duration::from_secs_f64(duration(info) / 200.0);
        let destructions =
            grouped(&info.outages).filter(|(outage, _)| outage.kind == OutageKind::Destroyed);
        let destructions = destructions.map(|(outage, _)| (outage.from, Some(outage.from + thin)));
        let shade = |words, colour, spans| Shade { words, colour, spans };
        let mut shades = vec![
            shade("network partitioned", colour::AMBER, partitions.collect()),
            shade("nodes down", colour::PURPLE, outages(OutageKind::Killed)),
            shade("nodes paused", colour::BLUE, outages(OutageKind::Paused)),
            shade("removed nodes destroyed", colour::MUTED, destructions.collect()),
        ];
        shades.retain(|shade| !shade.spans.is_empty());
        shades
    }
}

/// A kind of fault, and the intervals in which it was active.
struct Shade {
    words: &'static str,
    colour: RGBColor,
    spans: Vec<(Time, Option<Time>)>,
}

enum Sample {
    Mark(Mark),
    Shade(RGBColor),
}

/// An element of a plot. Its coordinates are in the units of the axes.
pub enum Item {
    /// A bar: its colour, whether it is filled, and two opposite corners.
    Bar(RGBColor, bool, [(f64, f64); 2]),
    Mark(Mark, (f64, f64)),
    Line(RGBColor, Vec<(f64, f64)>),
    Area(RGBColor, Vec<(f64, f64)>),
}

/// The run's duration in seconds, but at least 1. The time axis ends at this value.
pub fn duration(info: &RunInfo) -> f64 {
    info.end.seconds().max(1.0)
}

pub fn end(ticks: &[Tick]) -> f64 {
    ticks.last().map_or(1.0, |tick| tick.at)
}

/// A plot's header: the wrapped note, and the position of each legend entry.
struct Head {
    note: String,
    legend: Vec<((i32, i32), Sample, String)>,
    height: i32,
}

type Plane<'a> = DrawingArea<SVGBackend<'a>, Cartesian2d<Axis, Axis>>;
type Drawn<T = ()> = Result<T, DrawingAreaErrorKind<io::Error>>;

struct Axis {
    ticks: Vec<Tick>,
    start: f64,
    end: f64,
}

impl Ranged for Axis {
    type FormatOption = NoDefaultFormatting;
    type ValueType = f64;

    fn range(&self) -> Range<f64> {
        self.start..self.end
    }

    fn map(&self, value: &f64, (from, to): (i32, i32)) -> i32 {
        let part = (value - self.start) / (self.end - self.start);
        from + (part * f64::from(to - from)).round() as i32
    }

    fn key_points<Hint: KeyPointHint>(&self, hint: Hint) -> Vec<f64> {
        let ticks = if hint.weight().allow_light_points() { &[] } else { self.ticks.as_slice() };
        ticks.iter().map(|tick| tick.at).collect()
    }
}

impl ValueFormatter<f64> for Axis {
    fn format_ext(&self, value: &f64) -> String {
        let tick = self.ticks.iter().find(|tick| tick.at == *value);
        tick.map_or_else(String::new, |tick| tick.label.clone())
    }
}

impl Frame<'_> {
    pub fn draw(&self, file: &'static str) -> io::Result<Plot> {
        let head = self.head();
        let height = head.height as u32 + HEIGHT;
        let mut svg = String::new();
        {
            let root = SVGBackend::with_string(&mut svg, (WIDTH, height)).into_drawing_area();
            self.draw_on(&root, &head).map_err(io::Error::other)?;
            root.present().map_err(io::Error::other)?;
        }
        Ok(Plot { file, label: self.title, svg: self.decorated(&svg, height) })
    }

    fn draw_on(&self, root: &DrawingArea<SVGBackend, Shift>, head: &Head) -> Drawn {
        let (top, body) = root.split_vertically(head.height);
        self.draw_head(&top, head)?;
        let labels = self.ticks.iter().map(|tick| tick.label.chars().count());
        let widest = labels.max().unwrap_or_default() as f64 * LETTER;
        let up = Axis { ticks: self.ticks.clone(), start: 0.0, end: end(&self.ticks) };
        let mut chart = ChartBuilder::on(&body)
            .margin_left(4)
            .margin_right(16)
            .margin_top(8)
            .x_label_area_size(44)
            .y_label_area_size(widest as i32 + 34)
            .build_cartesian_2d(self.across.axis(), up)?;
        self.faults(chart.plotting_area())?;
        let text = ("sans-serif", TEXT).into_font().color(&colour::MUTED);
        chart
            .configure_mesh()
            .light_line_style(TRANSPARENT)
            .bold_line_style(colour::GRID)
            .axis_style(colour::MUTED)
            .label_style(text.clone())
            .axis_desc_style(text)
            .x_desc(self.across.words())
            .y_desc(self.unit)
            .draw()?;
        self.content.iter().try_for_each(|item| item.draw(chart.plotting_area()))
    }

    /// Lays out the note and the legend, on as many lines as they need.
    fn head(&self) -> Head {
        // The margin keeps a line in a wide font from being cut off.
        let note = wrap_to((f64::from(WIDTH - 20) / LETTER) as usize, "", "", &self.note);
        let mut legend = vec![];
        let mut corner = (10, 30 + NOTE * note.lines().count() as i32 + 10);
        let entries = self.legend.iter().map(|(mark, words)| (Sample::Mark(*mark), words.as_str()));
        let shades = self.across.shades().into_iter();
        for (mark, words) in
            entries.chain(shades.map(|shade| (Sample::Shade(shade.colour), shade.words)))
        {
            let width = 30 + (words.chars().count() as f64 * LETTER) as i32;
            if corner.0 > 10 && corner.0 + width > WIDTH as i32 {
                corner = (10, corner.1 + LEGEND);
            }
            legend.push((corner, mark, words.to_owned()));
            corner.0 += width;
        }
        Head { note, legend, height: corner.1 + LEGEND / 2 }
    }

    fn draw_head(&self, area: &DrawingArea<SVGBackend, Shift>, head: &Head) -> Drawn {
        let font = |size: f64| ("sans-serif", size * 1.24).into_font();
        let title = font(14.0).style(FontStyle::Bold).color(&colour::INK);
        area.draw(&Text::new(self.title, (4, 8), title))?;
        for (y, line) in (30..).step_by(NOTE as usize).zip(head.note.lines()) {
            area.draw(&Text::new(line, (4, y), font(12.0).color(&colour::MUTED)))?;
        }
        let text = font(12.0).color(&colour::INK).pos(Pos::new(HPos::Left, VPos::Center));
        for ((x, y), mark, words) in &head.legend {
            match mark {
                Sample::Mark(mark) => area.draw(&mark.at((*x, *y)))?,
                Sample::Shade(colour) => {
                    let swatch = [(x - 5, y - 6), (x + 5, y + 6)];
                    area.draw(&Rectangle::new(swatch, colour.mix(SHADE).filled()))?;
                    area.draw(&Rectangle::new(swatch, *colour))?;
                }
            }
            area.draw(&Text::new(words.as_str(), (x + 10, *y), text.clone()))?;
        }
        Ok(())
    }

    /// Draws the faults as shaded bands, with a line at each edge.
    fn faults(&self, plane: &Plane) -> Drawn {
        let Across::Time(info) = self.across else { return Ok(()) };
        let (end, top) = (duration(info), end(&self.ticks));
        for Shade { colour, spans, .. } in self.across.shades() {
            for (from, until) in spans {
                let [from, until] =
                    [from, until.unwrap_or(info.end)].map(|time| time.seconds().clamp(0.0, end));
                plane.draw(&Rectangle::new(
                    [(from, 0.0), (until, top)],
                    colour.mix(SHADE).filled(),
                ))?;
                for edge in [from, until] {
                    plane.draw(&PathElement::new([(edge, 0.0), (edge, top)], colour))?;
                }
            }
        }
        Ok(())
    }

    /// Adds the dark mode style sheet, and a label for screen readers.
    fn decorated(&self, svg: &str, high: u32) -> String {
        let body = svg.split_once('>').map_or(svg, |(_, body)| body);
        let (width, height) = (ALONE * WIDTH, ALONE * high);
        format!(
            "<svg class=\"plot\" role=\"img\" aria-label=\"{}\" width=\"{width}\" height=\"{height}\" \
             viewBox=\"0 0 {WIDTH} {high}\" xmlns=\"http://www.w3.org/2000/svg\">\n{}{}",
            self.title,
            style(),
            body.trim_start()
        )
    }
}

const SHADE: f64 = 0.16;

impl Item {
    fn draw(&self, plane: &Plane) -> Drawn {
        match self {
            Item::Bar(colour, is_filled, corners) => {
                if *is_filled {
                    plane.draw(&Rectangle::new(*corners, colour.filled()))?;
                }
                plane.draw(&Rectangle::new(*corners, *colour))
            }
            Item::Mark(mark, point) => plane.draw(&mark.at(*point)),
            Item::Line(colour, points) => {
                let line = PathElement::new(points.clone(), colour.stroke_width(2));
                plane.draw(&line)
            }
            Item::Area(colour, points) => {
                let area = Polygon::new(points.clone(), colour.mix(0.18).filled());
                plane.draw(&area)
            }
        }
    }
}

/// Each plot colour, its CSS variable, and its dark mode counterpart.
const COLOURS: [(RGBColor, &str, RGBColor); 8] = [
    (colour::INK, "ink", RGBColor(0xEC, 0xED, 0xEE)),
    (colour::MUTED, "muted", RGBColor(0xA6, 0xAD, 0xB5)),
    (colour::GRID, "grid", RGBColor(0x33, 0x38, 0x3E)),
    (colour::BLUE, "blue", RGBColor(0x56, 0xB4, 0xE9)),
    (colour::GREEN, "green", RGBColor(0x2F, 0xC4, 0x9A)),
    (colour::VERMILION, "vermilion", RGBColor(0xF0, 0x80, 0x30)),
    (colour::PURPLE, "purple", RGBColor(0xDF, 0x9A, 0xC2)),
    (colour::AMBER, "amber", RGBColor(0xE6, 0x9F, 0x00)),
];

/// A style sheet that overrides the SVG's colours. It follows the system's theme or, in an mdBook, the book's theme.
///
/// A plot in a file of its own also gets a background, because WebKit draws an image in light colours even on a dark page.
fn style() -> String {
    let hex = |RGBColor(red, green, blue): RGBColor| format!("#{red:02X}{green:02X}{blue:02X}");
    let mut rules = String::from("svg.plot:root{background:var(--paper)}\n");
    let mut light = String::from("--paper:#FFFFFF;");
    let mut dark = String::from("--paper:#16181D;");
    for (light_colour, name, dark_colour) in COLOURS {
        let day = hex(light_colour);
        for property in ["fill", "stroke"] {
            let _ = writeln!(rules, ".plot [{property}=\"{day}\"]{{{property}:var(--{name})}}");
        }
        let _ = write!(light, "--{name}:{day};");
        let _ = write!(dark, "--{name}:{};", hex(dark_colour));
    }
    format!(
        "<style>\n.plot text{{font-family:system-ui,sans-serif}}\n{rules}\
         .plot,.light .plot,.rust .plot{{{light}}}\n\
         .coal .plot,.navy .plot,.ayu .plot{{{dark}}}\n\
         @media (prefers-color-scheme:dark){{:root:not(.light,.rust) .plot,svg.plot:root{{{dark}}}}}\n\
         @media print{{.plot{{{light}}}}}\n</style>\n"
    )
}
