//! Tests the block that each kind of mark generates, and how changes are reported and accepted.

use crate::{PAGE, SERVER, with_page};

const TRACE: &str = "book/src/traces/a.json";

#[test]
fn a_listing_shows_an_item_with_its_callouts() {
    let (mark, notes) =
        ("<!-- listing echo/src/lib.rs:deliver\n① sleep\n-->\n", "\n- ① A pause.\n");
    let code = SERVER.split_once("\n\n").unwrap().1.replace(".await;", ".await; // ①");
    let page = with_page(&format!("{mark}{notes}")).accepted();
    assert_eq!(page, format!("{mark}`echo/src/lib.rs`\n```rust\n{code}```\n{notes}"));

    let python = with_page(&format!("<!-- listing a.py\n① print\n-->\n{notes}"));
    assert!(python.with("a.py", "print(1)\n").accepted().contains("```python\nprint(1) # ①\n"));
}

#[test]
fn a_table_ends_at_its_last_row() {
    let table = "<!-- table a.md -->\n| a |\n|---|\n| 1 |\n";
    assert_eq!(with_page(table).accepted(), table);
    with_page(&format!("{table}Text.\n")).fails_with("leave an empty line");
}

#[test]
fn a_diff_shows_three_lines_around_each_change() {
    let page = with_page("<!-- diff old.rs new.rs -->\n")
        .with("old.rs", "a\n1\n2\n3\n4\n5\n6\n7\n")
        .with("new.rs", "b\n1\n2\n3\n4\n5\n6\n7\nc\n")
        .accepted();
    let block = "`old.rs` → `new.rs` +2 −1\n```diff\n-a\n+b\n 1\n 2\n 3\n…\n 5\n 6\n 7\n+c\n```\n";
    assert!(page.ends_with(block), "{page}");
}

#[test]
fn a_mutation_shows_its_lines_and_its_command_and_can_be_linked() {
    let entry =
        "[slow]\nstage = 'echo'\nsays = 'Slow.'\nfind = '  a'\nreplace = '  b'\nrun = 'make run'";
    let with = |page| with_page(page).with("book/tools/runs/mutations.toml", entry);
    let page = with("[It](#mutation-slow)\n\n<!-- mutation slow -->\n").accepted();
    let block = "Slow. `echo/src/lib.rs` +1 −1\n```diff\n-a\n+b\n```\n```sh\nmake run\n\
                 git restore echo/src/lib.rs\n```\n";
    assert!(page.ends_with(block), "{page}");
    let page = with("<!-- mutation slow undo=later -->\n").accepted();
    assert!(page.ends_with("```sh\nmake run\n```\n"), "{page}");
    with("<!-- mutation slow undo=never -->\n").fails_with("only undo=later or commands=above");
    assert!(with("<!-- mutation slow commands=above -->\n").accepted().ends_with("+b\n```\n"));
    with("<!-- mutation fast -->\n").fails_with("no mutation `fast`. There are: slow");
}

#[test]
fn an_excerpt_of_a_diff_still_counts_every_change() {
    let with = |page| with_page(page).with("old.rs", "a\n").with("new.rs", "b\nc\n");
    let page = with("<!-- diff old.rs new.rs lines=1..1,3..3 -->\n").accepted();
    assert!(page.ends_with("+2 −1\n```diff\n-a\n…\n+c\n```\n"), "{page}");
    with("<!-- diff old.rs new.rs lines=1..4 -->\n").fails_with("within 1..3");
}

#[test]
fn an_omission_shows_its_command_and_the_rule_that_it_breaks() {
    let entry = "[passes.lazy]\nstage = 'echo'\nsays = 'Lazy.'\nfind = 'a'\nreplace = ''\nbreaks = 'it_works'";
    let with = |page| with_page(page).with("book/tools/runs/omitted_rules.toml", entry);
    let page = with("<!-- omission lazy -->\n\n<!-- broken lazy -->\n").accepted();
    assert!(page.contains("\ncargo test -p echo --test rules\n"), "{page}");
    assert!(page.contains("\nBroken rule: \"it works\" …\n"), "{page}");
    with("<!-- broken eager -->\n").fails_with("no entry `eager`");
}

#[test]
fn a_snapshot_is_shown_without_its_header_whatever_it_holds() {
    let page = with_page("<!-- file a.snap lang=json lines=2..4 -->\n")
        .with("a.snap", "---\nsource: a.rs\n---\none\n```\n\n<!-- two\nthree\n")
        .accepted();
    assert!(page.ends_with("-->\n````json\n```\n\n<!-- two\n````\n"), "{page}");
}

#[test]
fn a_changed_line_of_code_fails_with_a_diff_until_it_is_accepted() {
    let repository = with_page("# Page\n\n<!-- listing echo/src/lib.rs:LIMIT -->\n\nAfter.\n");
    let before = repository.accepted();
    let repository = repository.with("echo/src/lib.rs", "const LIMIT: u64 = 2;\n");
    let said = repository.comparing().check(PAGE).unwrap_err();
    assert!(
        said.starts_with("book/src/page.md:3: listing echo/src/lib.rs:LIMIT is out of"),
        "{said}"
    );
    assert!(said.contains("-const LIMIT: u64 = 1;\n+const LIMIT: u64 = 2;\n"), "{said}");
    assert_eq!(repository.page(), before);
    assert_eq!(repository.accepted(), before.replace("= 1", "= 2"));
}

#[test]
fn an_output_is_compared_on_every_page_that_shows_it() {
    let repository = with_page("<!-- output run.txt -->\n")
        .with("README.md", "<!-- output run.txt lines=2..2 -->\n");
    repository.accepting().keep("run.txt", "one\ntwo\n").unwrap();
    let book = repository.comparing();
    book.keep("run.txt", "one\ntwo\n").unwrap();
    let said = book.keep("run.txt", "one\nthree\n").unwrap_err();
    assert!(said.contains("page.md:1: ") && said.contains("README.md:1: "), "{said}");
    assert!(book.keep("run", "").unwrap_err().starts_with("no page shows run"));
}

#[test]
fn tests_that_accept_at_once_lose_none_of_each_others_blocks() {
    let names: Vec<String> = (0..40).map(|number| format!("run-{number}.txt")).collect();
    let page: String = names.iter().map(|name| format!("<!-- output {name} -->\n\n")).collect();
    let repository = with_page(&page);
    std::thread::scope(|scope| {
        for name in &names {
            scope.spawn(|| repository.accepting().keep(name, name).unwrap());
        }
    });
    names.iter().for_each(|name| repository.comparing().keep(name, name).unwrap());
}

#[test]
fn a_picture_is_a_file_whose_numbers_count_as_shown() {
    let svg = "<svg aria-label=\"A run\" width=\"260\"><text>250 ms</text></svg>";
    let repository =
        with_page("<!-- picture a.svg -->\n\n*250 ms*\n").with("book/src/pictures/a.svg", "");
    repository.accepting().keep("a.svg", svg).unwrap();
    let page = repository.accepted();
    assert!(page.contains("-->\n![A run](pictures/a.svg)\n"), "{page}");
    let said = repository.comparing().keep("a.svg", &svg.replace("ms", "s")).unwrap_err();
    assert!(said.starts_with("book/src/pictures/a.svg is out of date"), "{said}");
    repository.with(PAGE, &page.replace("250", "260")).fails_with("shows 260 nowhere else");
}

#[test]
fn a_trace_cannot_end_its_comment() {
    let repository = with_page("<!-- replay a.json at=4 -->\n\n> **Replay.** A run.\n");
    repository.accepting().keep("a.json", r#"{"a":"-->"}"#).unwrap();
    assert_eq!(repository.comparing().read(TRACE).unwrap(), "{\"a\":\"--\\u003e\"}\n");
}

#[test]
fn accepting_moves_an_inline_trace_into_a_file() {
    let page =
        |block| format!("<!-- replay a.json -->\n<!-- {block} -->\n\n> **Replay.** A run.\n");
    let repository = with_page(&page("{}"));
    repository.comparing().check(PAGE).unwrap();
    repository.accepting().keep("a.json", "{}").unwrap();
    assert_eq!(repository.accepted(), page("{{#include traces/a.json}}"));
    repository.comparing().keep("a.json", "{}").unwrap();
    let said = repository.comparing().keep("a.json", "[]").unwrap_err();
    assert!(said.starts_with(&format!("{TRACE} is out of date")), "{said}");
}

#[test]
fn a_trace_that_no_page_shows_still_needs_a_test() {
    let names = with_page("").with(TRACE, "{}").comparing().kept_names().unwrap();
    assert_eq!(Vec::from_iter(names), ["a.json"]);
}

#[test]
fn a_gap_between_ranges_of_lines_is_marked() {
    let page = with_page("<!-- file a.txt lines=2..3,4..4,6..6 -->\n")
        .with("a.txt", "1\n2\n3\n4\n5\n6\n7\n")
        .accepted();
    assert!(page.ends_with("```text\n2\n3\n4\n…\n6\n```\n"), "{page}");
}

#[test]
fn accepting_does_not_touch_a_page_where_a_block_has_no_clear_end() {
    for (rest, problem) in [
        (" -->\nTyped.\n", "page.md:2: leave an empty line"),
        (" -->\n```text\nold\n```\nTyped.\n", "page.md:5: leave an empty line"),
        (" -->\n```text\nold\n\nTyped.\n\n```sh\nls\n```\n", "page.md:2: this code is not closed"),
        ("\n\nTyped. -->\n", "page.md:1: a mark begins a line with <!-- and ends"),
    ] {
        let page = format!("<!-- file Makefile{rest}");
        let repository = with_page(&page);
        repository.fails_with(problem);
        assert_eq!(repository.page(), page);
    }
}

#[test]
fn a_wrong_mark_is_named_with_its_line() {
    for (mark, problem) in [
        ("ouput a.txt", ":1: there is no mark `ouput`"),
        ("listing a.rs", ":1: there is no file a.rs"),
        ("listing ../a.rs", "without `..`"),
        ("listing echo/src/lib.rs:send", "no item `send`. It has: LIMIT, deliver"),
        ("listing echo/src/lib.rs\n① LIMIT", ":2: ① LIMIT: 3 of the lines"),
        ("listing echo/src/lib.rs\nsleep", ":2: `sleep` is not a callout"),
        ("listing echo/src/lib.rs\n② sleep", "② is out of order"),
        ("listing echo/src/lib.rs\n① sleep", "the list below explains none"),
        ("diff Makefile", "name two files"),
        ("diff Makefile Makefile", "are the same"),
        ("diff Makefile echo/src/lib.rs\n① PHONY", "① PHONY: 0 of the lines"),
        ("file Makefile lines=1..2", "within 1..1"),
        ("file Makefile lines=0..1", "within 1..1"),
        ("file Makefile lines=1..1,1..1", "give ascending ranges"),
        ("file Makefile lines=1..1,", "give ascending ranges"),
        ("file Makefile 1..1", "only lang=… and lines=…"),
        ("replay a.json", "write a label below"),
    ] {
        with_page(&format!("<!-- {mark} -->\n")).fails_with(problem);
    }
}

#[test]
fn a_source_mark_links_to_every_file_of_a_stage_with_the_server_first() {
    let repository = with_page("<!-- source echo -->\n")
        .with("echo/src/main.rs", "")
        .with("echo/src/a.rs", "")
        .with("echo/src/a/b.rs", "");
    let links = "[lib.rs](../../echo/src/lib.rs), [a.rs](../../echo/src/a.rs), \
                 [a/b.rs](../../echo/src/a/b.rs), [main.rs](../../echo/src/main.rs)";
    let expected = format!("<!-- source echo -->\nThe whole source of `echo`: {links}.\n");
    assert_eq!(repository.accepted(), expected);
    with_page("<!-- source ehco -->\n").fails_with("there is no stage ehco");
}

#[test]
fn only_a_source_mark_may_link_to_a_file_outside_the_book() {
    with_page("The whole source of `echo`: [lib.rs](../../echo/src/lib.rs).\n")
        .fails_with("the built book has only what is in book/src/");
}
