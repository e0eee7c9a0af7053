//! A test for each page, named by its path: nothing on it is out of date or broken.

use book_check::Book;
use libtest_mimic::{Arguments, Trial};

fn main() {
    let test = |page: String| Trial::test(page.clone(), move || Ok(Book::here().check(&page)?));
    let tests = Book::here().pages().into_iter().map(test).collect();
    libtest_mimic::run(&Arguments::from_args(), tests).exit();
}
