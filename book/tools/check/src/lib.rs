//! Checks the book's pages, and keeps the outputs, listings and pictures in them up to date.
//!
//! A page is plain Markdown. A *mark* is an HTML comment that says what to show, such as `<!-- file Cargo.toml -->`.
//! The generated content directly below a mark is its *block*. `book/CONTRIBUTING.md` lists the kinds of mark.

mod block;
mod book;
mod callout;
mod check;
mod page;
mod repository;

pub use book::Book;
