//! One test per page checks for outdated or broken content. Another test checks the redirects.

use book_check::Book;
use libtest_mimic::{Arguments, Trial};

fn main() {
    let test = |page: String| Trial::test(page.clone(), move || Ok(Book::here().check(&page)?));
    let mut tests: Vec<Trial> = Book::here().pages().into_iter().map(test).collect();
    tests.push(Trial::test("redirects", || Ok(Book::here().check_redirects()?)));
    libtest_mimic::run(&Arguments::from_args(), tests).exit();
}
