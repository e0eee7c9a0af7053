//! The tests of the book's builder, in one program that is linked once.

mod book;
mod made_up;
mod serve;
