//! Checks the book's pages, and keeps the outputs, listings and pictures in them up to date.
//!
//! A page is plain Markdown. A *mark* is an HTML comment that names a source, such as a file. The mark's *block* is the
//! generated content directly below it. `CONTRIBUTING.md` lists the kinds of mark.

mod block;
mod book;
mod callout;
mod check;
mod page;
mod repository;

pub use book::Book;
