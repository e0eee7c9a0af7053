//! A run's report: how it handles a node's output, and how it is opened.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use rustix::process::{Pid, getpgid};

use crate::command;
use crate::harness::{Finished, Launcher, RUN_AS_NODE, this_program, wait_until};

crate::tests![
    a_hostile_node_cannot_break_the_page,
    the_story_of_a_crash_has_the_last_lines_of_a_long_log,
    a_failure_to_write_the_report_does_not_change_the_verdict,
    the_browser_is_detached_from_the_workbench,
    without_a_display_no_page_is_opened,
];

/// A node that answers `init`, writes invalid UTF-8 and HTML markup, and exits.
const HOSTILE: &str = r#"
    read line
    echo '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'
    printf '\377\376 \033[2J</script><img src=x onerror=alert(1)><!--\n' >&2
    printf '</script><img src=x onerror=alert(1)>\033[2J\n'
    read line
    exit 3
"#;

fn a_hostile_node_cannot_break_the_page() {
    let finished = Launcher::of_script(HOSTILE).flags("-w echo --node-count 1").run();
    assert!(!finished.stderr.contains('\u{1b}'), "the terminal is safe:\n{}", finished.stderr);
    let finished =
        finished.fails(255, &["n0 exited with status 3", "its report is ", "report.html"]);
    let page = finished.text("report.html");
    assert!(page.contains("</span> Failed</span> n0 exited with status 3"), "{page}");
    assert!(page.contains("\\u{1b}[2J&#60;/script&#62;&#60;img src=x"), "{page}");
    assert!(!page.contains("<img") && !page.contains('\u{1b}'), "{page}");
}

fn the_story_of_a_crash_has_the_last_lines_of_a_long_log() {
    let script = r#"
        read line
        seq 200 >&2
        echo '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'
        read line
        echo 'giving up' >&2
        exit 3
    "#;
    let finished = Launcher::of_script(script).flags("-w echo --node-count 1").run();
    let page = finished.fails(255, &["n0 exited with status 3"]).text("report.html");
    let (_, story) = page.split_once("<pre class=\"story\"").expect("a story");
    let (story, _) = story.split_once("</pre>").expect("its end");
    let (_, after) = story.split_once("n0 logs: giving up\n").unwrap_or_else(|| panic!("{story}"));
    assert!(after.contains("n0 exited with status 3") && story.lines().count() < 60, "{story}");
}

/// Writing the report fails because a folder has taken its name.
fn a_failure_to_write_the_report_does_not_change_the_verdict() {
    let script = "mkdir -p \"$STORE/latest/report.html/folder\"; exec \"$NODE\"";
    let launcher =
        Launcher::of_script(script).flags("-w echo --node-count 1").with(|command, folder| {
            let node = this_program();
            command.env(RUN_AS_NODE, "good").env("NODE", node).env("STORE", folder.join("store"))
        });
    let finished = launcher.run().ends(0, &["every reply returned what was sent"]);
    assert!(
        finished.stderr.contains("No report of this run: could not write "),
        "{}",
        finished.stderr
    );
}

/// A run, and a fake browser that records its process ID and waits for a write to the pipe `end`.
fn run_with_browser() -> Finished {
    let finished = Launcher::of("good").flags("-w echo --node-count 1 --time-limit 0.1").run();
    let browser = "#!/bin/sh\necho $$ >\"$HERE/new\"\nmv \"$HERE/new\" \"$HERE/browser.pid\"\nread end <\"$HERE/end\"\n";
    let script = "printf '%s' \"$1\" >browser && chmod +x browser && mkfifo end";
    let status = Command::new("sh")
        .args(["-c", script, "sh", browser])
        .current_dir(finished.folder.path())
        .status();
    assert!(status.expect("sh").success());
    finished.ends(0, &[])
}

/// `workbench report --open` in a folder with a store and a browser.
fn open_report(folder: &Path) -> Command {
    let mut command = command::workbench();
    command.args(["report", "--open"]).current_dir(folder).env("HERE", folder);
    command
        .env("BROWSER", folder.join("browser"))
        .env("DISPLAY", ":0")
        .env_remove("WAYLAND_DISPLAY");
    command.stdin(Stdio::null()).stdout(Stdio::piped());
    command
}

/// Without a desktop environment, xdg-open runs until the browser exits.
fn the_browser_is_detached_from_the_workbench() {
    let finished = run_with_browser();
    let folder = finished.folder.path();
    let mut report = open_report(folder).spawn().expect("the workbench");
    wait_until("the end of the workbench", || report.try_wait().expect("a child"));
    let text = std::io::read_to_string(report.stdout.take().expect("stdout")).expect("text");
    assert!(text.starts_with("Opened file:///"), "{text}");

    let number = fs::read_to_string(folder.join("browser.pid")).expect("the browser's number");
    let browser = Pid::from_raw(number.trim().parse().expect("a number"));
    assert_eq!(getpgid(browser).ok(), browser, "it is in a group of its own, and gets no Ctrl-C");
    fs::write(folder.join("end"), "now\n").expect("a browser that still runs");
}

fn without_a_display_no_page_is_opened() {
    if cfg!(target_os = "macos") {
        return;
    }
    let finished = run_with_browser();
    let folder = finished.folder.path();
    let output = open_report(folder).env("DISPLAY", "").output().expect("the workbench");
    let text = String::from_utf8(output.stdout).expect("text");
    assert!(text.starts_with("There is no display here. The page is file:///"), "{text}");
    assert!(!folder.join("browser.pid").exists());
}
