//! The tests of the book builder. They are one executable, so that they are linked only once.

mod book;
mod made_up;
mod serve;
