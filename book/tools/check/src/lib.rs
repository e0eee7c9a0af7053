//! Checks the book's pages, and keeps the outputs, listings and pictures in them up to date.
//!
//! A page is plain Markdown. Generated content is in a *block*, directly below a *mark*: an HTML
//! comment that names the content's source. `CONTRIBUTING.md` lists the kinds of mark.

mod block;
mod book;
mod callout;
mod check;
mod page;
mod repository;

pub use book::Book;
