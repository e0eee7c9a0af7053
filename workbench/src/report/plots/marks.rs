//! The marks that show a plot's data points. Each mark has a shape and a colour.

use std::collections::BTreeSet;

use plotters::element::DynElement;
use plotters::prelude::*;
use world::compact::CollectCompact;

/// A plot's colours. In dark mode, a style sheet replaces them: see [`super::frame`]. Apart from the three greys, the
/// colours come from Okabe and Ito's colour-blind-safe palette.
pub mod colour {
    use plotters::style::RGBColor;

    pub const INK: RGBColor = RGBColor(0x1C, 0x1E, 0x21);
    pub const MUTED: RGBColor = RGBColor(0x5A, 0x5F, 0x66);
    pub const GRID: RGBColor = RGBColor(0xE3, 0xE5, 0xE8);
    pub const BLUE: RGBColor = RGBColor(0x00, 0x72, 0xB2);
    pub const GREEN: RGBColor = RGBColor(0x00, 0x9E, 0x73);
    pub const VERMILION: RGBColor = RGBColor(0xD5, 0x5E, 0x00);
    pub const PURPLE: RGBColor = RGBColor(0xCC, 0x79, 0xA7);
    pub const AMBER: RGBColor = RGBColor(0xE6, 0x9F, 0x00);
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MarkShape {
    Dot,
    Ring,
    Cross,
    Plus,
    Triangle,
    Diamond,
    Square,
    Box,
    Star,
    Dash,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mark {
    pub shape: MarkShape,
    pub colour: RGBColor,
}

impl Mark {
    /// The mark, positioned at the given coordinates.
    pub fn at<'a, B: DrawingBackend + 'a, C: Clone + 'a>(self, point: C) -> DynElement<'a, B, C> {
        let fill = self.colour.filled();
        let line = self.colour.stroke_width(1);
        let stroke = |points: Vec<(i32, i32)>| PathElement::new(points, line);
        let mark = EmptyElement::at(point);
        match self.shape {
            MarkShape::Dot => (mark + Circle::new((0, 0), 3, fill)).into_dyn(),
            MarkShape::Ring => (mark + Circle::new((0, 0), 3, line)).into_dyn(),
            MarkShape::Cross => {
                (mark + stroke(vec![(-3, -3), (3, 3)]) + stroke(vec![(-3, 3), (3, -3)])).into_dyn()
            }
            MarkShape::Plus => {
                (mark + stroke(vec![(-4, 0), (4, 0)]) + stroke(vec![(0, -4), (0, 4)])).into_dyn()
            }
            MarkShape::Triangle => {
                (mark + Polygon::new(vec![(-4, 3), (4, 3), (0, -4)], fill)).into_dyn()
            }
            MarkShape::Diamond => {
                (mark + stroke(vec![(-4, 0), (0, -4), (4, 0), (0, 4), (-4, 0)])).into_dyn()
            }
            MarkShape::Square => (mark + Rectangle::new([(-3, -3), (3, 3)], fill)).into_dyn(),
            MarkShape::Box => (mark + Rectangle::new([(-3, -3), (3, 3)], line)).into_dyn(),
            MarkShape::Star => (mark
                + stroke(vec![(-3, -3), (3, 3)])
                + stroke(vec![(-3, 3), (3, -3)])
                + stroke(vec![(-4, 0), (4, 0)]))
            .into_dyn(),
            MarkShape::Dash => (mark + stroke(vec![(-4, 0), (4, 0)])).into_dyn(),
        }
    }
}

/// A plot with more marks than this is slow to open, and no clearer.
const MAX_MARKS: usize = 1_200;

/// Merges overlapping marks, if there are too many. The plot is divided into a grid, and all points in a cell become
/// one mark at the cell's centre. The grid is as fine as `MAX_MARKS` allows. `width` and `height` are the ranges of the
/// axes.
pub fn thinned(points: Vec<(f64, f64)>, width: f64, height: f64) -> Vec<(f64, f64)> {
    if points.len() <= MAX_MARKS {
        return points;
    }
    let mut columns = 400.0;
    loop {
        let (across, up) = (width / columns, height * 2.0 / columns);
        let cell = |&(x, y): &(f64, f64)| ((x / across) as i64, (y / up) as i64);
        let cells: BTreeSet<(i64, i64)> = points.iter().map(cell).collect_compact();
        if cells.len() <= MAX_MARKS {
            let middle = |(column, row)| ((column as f64 + 0.5) * across, (row as f64 + 0.5) * up);
            return cells.into_iter().map(middle).collect();
        }
        columns /= 2.0;
    }
}
