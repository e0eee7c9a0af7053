//! Tests the checks of handwritten text, on pages with one mistake each.

use crate::with_page;

#[test]
fn links_reach_headings_by_the_ids_that_github_gives_them() {
    let links = "[a](#one--two) [b](page.md#one--two-1) <https://jepsen.io>";
    with_page(&format!("## One & `two`\n\n## One & two\n\n{links}\n")).accepted();
}

#[test]
fn what_would_not_read_on_github_is_refused() {
    for (typed, problem) in [
        ("[a](pages.md)", "the link pages.md is broken: there is no such file"),
        ("![a](a.svg)", "the link a.svg is broken"),
        ("[a](#pages)", "the link #pages is broken: that page has only page"),
        ("[a](../../Makefile)", "the link ../../Makefile is broken: the built book has only"),
        ("![a](https://example.org/a.png)", "https://example.org/a.png is fetched from elsewhere"),
        ("{{#include a.rs}}", "only mdBook expands a directive"),
        ("```text\n```", "this block is empty"),
        ("<script></script>", "<script>: use Markdown"),
        ("A Vec<u8>.", "<u8>: use Markdown"),
        ("<a id=\"page\"></a>", "<a id=\"page\">: the page has this id twice"),
        ("- ① One.", "no listing above has the callout ①"),
    ] {
        with_page(&format!("# Page\n\n{typed}\n")).fails_with(&format!("page.md:3: {problem}"));
    }
}

#[test]
fn a_redirect_leads_from_a_missing_address_to_an_existing_one() {
    let check = |old: &str, new: &str| {
        let config = format!("[output.html.redirect]\n'{old}' = '{new}'");
        with_page("# Page\n").with("book/book.toml", &config).comparing().check_redirects()
    };
    check("/old.html", "page.html").unwrap();
    check("/page.html#old", "page.html#page").unwrap();
    for (old, new, problem) in [
        ("/old.html", "gone.html", "to gone.html is broken: there is no page gone.md"),
        ("/old.html", "page.html#gone", "is broken: that page has only page"),
        ("/old.html", "page.md", "ends in .html"),
        ("/page.html#page", "page.html", "/page.html#page still exists"),
    ] {
        let problems = check(old, new).expect_err(problem);
        assert!(problems.contains(problem), "{problems}");
    }
}

#[test]
fn numbers_in_citations_need_no_exception() {
    let citation =
        "Lamport, 1978. [Chapter 101,\npage 558](https://a.org/1145_(2)/359545), RFC 9562";
    with_page(&format!("{citation}, <https://a.org/123>\n")).accepted();
    with_page(&format!("{citation}\nOf 1,978.\n")).fails_with(":3: the page shows 1,978 nowhere");
    with_page("[All 558 runs](page.md)\n").fails_with("the page shows 558 nowhere");
}

#[test]
fn every_page_is_in_the_summary() {
    with_page("# Page\n").with("book/src/SUMMARY.md", "").fails_with("add it to SUMMARY.md");
}

#[test]
fn a_page_of_the_course_ends_with_a_link_to_the_next() {
    let with = |page: &str, summary: &str| {
        with_page(page).with("book/src/b.md", "").with("book/src/SUMMARY.md", summary)
    };
    let course = "- [A](page.md)\n\n# Electives\n\n  - [B](b.md)\n";
    with("# A\n\n**Next:** [B](b.md)\n", course).accepted();
    for page in
        ["# A\n", "# A\n\n**Next:** [A](page.md)\n", "# A\n\n**Next:** [B](b.md)\n\nMore.\n"]
    {
        with(page, course).fails_with("end this page with the paragraph `**Next:** [B](b.md)`");
    }
    with("# A\n", "- [A](page.md)\n\n# Guides\n\n- [B](b.md)\n").accepted();
}

#[test]
fn captions_of_a_replay_have_times_in_order() {
    let begin = "<!-- replay a.json -->\n\n> **Replay.** A run.\n>\n> - **4.060 s** One.\n";
    let with = |caption| with_page(&format!("{begin}> - {caption}\n"));
    with("**4.310 s** Two.").accepted();
    with("**3.000 s** Two.").fails_with(":6: captions must be in order of time");
    with("5 Two.").fails_with(":6: write a caption as");
    with("**4.310 s** Value 123.").fails_with(":6: the page shows 123 nowhere else");
}

#[test]
fn a_command_names_a_target_and_a_stage() {
    let with = |command: &str| with_page(&format!("```sh\n{command}\n```\n"));
    with("make new MODULE=mine FROM=echo\nmake run MODULE=mine SEED=1").accepted();
    with("make runs MODULE=echo").fails_with(":2: the Makefile has no target `runs`");
    let with = |summary| {
        with("make run MODULE=mine")
            .with("book/src/other.md", "make new MODULE=mine FROM=echo")
            .with("book/src/SUMMARY.md", summary)
    };
    with("[A](other.md) [B](page.md)").accepted();
    with("[A](page.md) [B](other.md)").fails_with("there is no such stage. There are: echo");
}

#[test]
fn a_large_number_is_shown_calculated_or_an_exception() {
    let with = |text: &str| with_page(&format!("<!-- output a -->\n```\n1200\n```\n\n{text}\n"));
    with("Of 1,200, n100 lost 12: 1,200 − 2 · 11 = 1,178, and 1,178 / 11 = 107.1.").accepted();
    with("Of 1,300.").fails_with(":6: the page shows 1,300 nowhere else");
    with("1,200 − 2 · 11 = 1,187.").fails_with(":6: this sum is 1178, not 1,187");
    with("1,300 − 2 · 11 = 1,278.").fails_with("the page shows 1,278 nowhere else");

    let excepted = |text| with(text).with("book/numbers.toml", "[page]\n'1,300' = 'measured'");
    excepted("Of 1,300.").accepted();
    excepted("Of 1,200.").fails_with("1,300 needs no exception");
    with("").with("book/numbers.toml", "[gone]").fails_with("there is no page gone.md");
}

#[test]
fn a_command_that_an_interactive_shell_misreads_is_rejected() {
    for (command, problem) in [
        ("make run  # it's quick", "zsh doesn't skip a pasted comment"),
        ("# Run it.", "zsh doesn't skip a pasted comment"),
        ("pip install tool[all]", "a shell expands a pasted `[`"),
        ("curl localhost/?run", "a shell expands a pasted `?`"),
        ("echo \"it's!done\"", "a shell expands a pasted `!`"),
    ] {
        with_page(&format!("```sh\nls\n{command}\n```\n"))
            .fails_with(&format!("page.md:3: {problem}"));
    }
    with_page("Type `git show HEAD^!`.\n").fails_with("page.md:1: a shell expands");
    with_page("```sh\necho '# [a]!' \"b? #\" \\! a#b $? $(ls)\n```\n").accepted();
}

#[test]
fn commands_are_checked_in_every_document_of_ours() {
    let check = |path| {
        with_page("").with(path, "```bash\nls # all\n```\n").comparing().check_other_documents()
    };
    assert!(check("echo/docs/notes.md").unwrap_err().starts_with("echo/docs/notes.md:2: "));
    check("target/notes.md").unwrap();
}

#[test]
fn only_a_table_or_code_may_follow_the_goal() {
    let with = |text: &str| with_page(&format!("# Page\n\n## Your turn\n\n{text}\n"));
    with("`send` sends.\n\nYou're done when it passes:\n\n```sh\nls\n```\n\n| a |\n|---|")
        .accepted();
    with("You're done when it passes.\n\n<details>\n\nA hint.\n\n</details>\n\nMore.").accepted();
    with("You're done when it passes.\n\n`send` sends.")
        .fails_with(":3: move this paragraph above \"You're done when\": `send` sends.");
    with("`send` sends.").fails_with(":3: state the goal");
}

#[test]
fn every_checkpoint_needs_a_hint() {
    let with = |list: &str, hints: &str| {
        with_page(&format!(
            "# Page\n\n## Your turn\n\n{list}\n\nYou're done when it passes.\n\n\
             <details><summary>Hint: if you miss a checkpoint</summary>\n\n{hints}\n\n</details>\n"
        ))
        .with("workbench/checkpoints/page/1-one.toml", "")
        .with("workbench/checkpoints/page/2-two.toml", "")
    };
    let list = "1. **One.** Start.\n2. **Two.** Finish.";
    with(list, "- **One.** Save.\n- **Two.** Load.").accepted();
    with(list, "- **Two.** Load.").fails_with(":3: add a hint that starts with **One.**");
    with("1. **One.** Start.", "- **One.** Save.").fails_with(":3: list each checkpoint");
}

#[test]
fn a_sentence_can_name_the_only_checkpoint() {
    let with = |hint: &str| {
        with_page(&format!(
            "# Page\n\n## Your turn\n\nIt is called **One**.\n\nYou're done when it passes.\n\n\
             <details><summary>Hint: if you miss a checkpoint</summary>\n\n{hint}\n\n</details>\n"
        ))
        .with("workbench/checkpoints/page/1-one.toml", "")
    };
    with("- **One.** Save.").accepted();
    with("- **Two.** Load.").fails_with(":3: add a hint that starts with **One.**");
}

#[test]
fn an_exercise_that_edits_our_stage_says_how_to_undo_that_outside_its_solution() {
    let with = |task: &str| {
        with_page(&format!(
            "# Page\n\n## Exercises\n\n**1. Edit.** {task}\n\n\
             <details>\n\nRun `git restore echo`.\n\n</details>\n"
        ))
    };
    with("Finish with `git restore echo`.").accepted();
    with("Start with `make new`.").accepted();
    with("Remove a line.").fails_with(":5: only the solution undoes this exercise");
}
