//! Checks the book's pages, and keeps the outputs, listings and pictures in them up to date.
//!
//! A page is plain Markdown. What comes from the code is in a *block*, below a *mark*: a comment that says where
//! it comes from. `CONTRIBUTING.md` lists the marks.

mod block;
mod book;
mod callout;
mod check;
mod page;
mod repository;

pub use book::Book;
