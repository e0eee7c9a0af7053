//! One test per page checks for outdated or broken content. Two more check the redirects and all other Markdown.

use book_check::Book;
use libtest_mimic::{Arguments, Trial};

fn main() {
    let test = |page: String| Trial::test(page.clone(), move || Ok(Book::here().check(&page)?));
    let mut tests: Vec<Trial> = Book::here().pages().into_iter().map(test).collect();
    tests.push(Trial::test("redirects", || Ok(Book::here().check_redirects()?)));
    tests.push(Trial::test("other_documents", || Ok(Book::here().check_other_documents()?)));
    libtest_mimic::run(&Arguments::from_args(), tests).exit();
}
