//! Tests of a node as a real process, with pipes. `protocol.rs` tests the content of replies.
//!
//! This program is both the tests and, if `RUN_AS_NODE` is set, the node that this variable names.

#![expect(clippy::disallowed_methods, reason = "no process here is simulated")]

mod server;

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, ExitCode, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use common::Host;
use libtest_mimic::{Arguments, Trial};
use server::Server;
use server::keeper::Keeper;

/// A generous timeout. A node that is silent for this long has failed.
const PATIENCE: Duration = Duration::from_secs(300);

const INIT: &str = r#"{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}"#;
const ASK: &str = r#"{"type":"ask","msg_id":2}"#;

macro_rules! tests {
    ($($name:ident),* $(,)?) => {
        vec![$(Trial::test(stringify!($name), || {
            $name();
            Ok(())
        })),*]
    };
}

fn main() -> ExitCode {
    match std::env::var("RUN_AS_NODE").as_deref() {
        Ok("keeper") => return common::run::<Keeper>(),
        Ok("panics") => {
            let _ = common::catch_panic(|| panic!("inside a handler"));
            panic!("outside a handler");
        }
        Ok(_) => return common::run::<Server>(),
        Err(_) => {}
    }
    let tests = tests![
        a_line_that_is_not_a_message_is_logged,
        after_a_panic_the_node_still_replies_to_reads,
        a_panic_outside_a_handler_is_still_printed,
        a_saved_value_survives_a_restart,
        a_second_process_waits_for_the_disk_until_the_first_has_ended,
        after_a_failed_save_a_node_replies_or_exits_as_it_has_chosen,
        a_log_can_be_appended_to_truncated_and_replaced,
        after_a_failed_append_a_log_keeps_failing_until_a_restart,
        an_unexpected_reply_is_dropped,
        when_stdin_closes_handlers_finish,
        when_stdin_closes_slow_handlers_are_stopped_in_time,
        when_stdout_closes_the_node_exits_quietly,
        a_closed_stderr_does_not_end_the_node,
        a_flood_gets_replies_in_order,
        a_line_beyond_16_mib_is_skipped,
        a_reply_does_not_wait_for_the_next_line,
        the_node_stops_reading_while_stdout_is_not_read,
        stdin_may_be_a_file,
        a_restarted_node_drops_a_reply_to_its_predecessor,
        message_ids_follow_the_restart_count_if_it_is_known,
        message_ids_start_at_1_if_stdin_is_a_file,
    ];
    libtest_mimic::run(&Arguments::from_args(), tests).exit_code()
}

fn a_line_that_is_not_a_message_is_logged() {
    let mut node = Process::initialised();
    node.write("hello\n");
    node.write("\n");
    node.write(b"{\"src\":\"\xff\xfe\"}\n");
    node.write(r#"{"src":"c2","dest":"n1"}"#.to_string() + "\n");
    node.write("x".repeat(1_000_000) + "\n");
    node.tell(r#"{"type":"read","msg_id":2}"#);
    assert_eq!(node.line(), said(r#"{"type":"read_ok","sum":0,"in_reply_to":2}"#));
    let log = node.end().log;
    let lines: Vec<&str> = log.lines().collect();
    assert_eq!(lines.len(), 5, "{log}");
    assert_eq!(lines[0], "this line is not a message (not a JSON object): hello");
    assert_eq!(lines[1], "this line is not a message (empty): ");
    assert!(lines[2].contains('\u{fffd}'), "{}", lines[2]);
    assert!(lines[3].contains("missing field `body`"), "{}", lines[3]);
    assert!(lines[4].ends_with("xxx… (1000000 bytes)"), "{}", lines[4]);
    assert!(lines[4].len() < 300, "{}", lines[4]);
}

fn after_a_panic_the_node_still_replies_to_reads() {
    let mut node = Process::initialised();
    node.tell(r#"{"type":"add","amount":3}"#);
    node.tell(r#"{"type":"panic","msg_id":2}"#);
    let error = r#"{"type":"error","code":13,"text":"the handler panicked: as asked, at 3""#;
    assert_eq!(node.line(), said(&format!(r#"{error},"in_reply_to":2}}"#)));
    node.tell(r#"{"type":"read","msg_id":3}"#);
    assert_eq!(node.line(), said(r#"{"type":"read_ok","sum":3,"in_reply_to":3}"#));
    let log = node.end().log;
    // The node logs one line. Rust's own message about a panic would be a second one.
    assert!(log.starts_with("the handler panicked at common/tests/server/mod.rs:"), "{log}");
    assert!(log.ends_with(": as asked, at 3\n") && log.lines().count() == 1, "{log}");
}

fn a_panic_outside_a_handler_is_still_printed() {
    let output = node_command().env("RUN_AS_NODE", "panics").output().expect("this program");
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(log.contains("outside a handler") && !log.contains("inside a handler"), "{log}");
}

fn a_saved_value_survives_a_restart() {
    let disk = empty_folder("restart");
    let holds_seven = said(r#"{"type":"ok","value":7,"in_reply_to":2}"#);
    for request in [r#"{"type":"save","msg_id":2,"value":7}"#, r#"{"type":"load","msg_id":2}"#] {
        let mut node = Process::keeper(&disk);
        node.tell(request);
        assert_eq!(node.line(), holds_seven);
    }
}

fn a_second_process_waits_for_the_disk_until_the_first_has_ended() {
    let disk = empty_folder("two-processes");
    let mut first = Process::keeper(&disk);
    first.tell(r#"{"type":"load","msg_id":2}"#);
    first.line();

    let mut second = Process::keeper(&disk);
    second.tell(r#"{"type":"load","msg_id":2}"#);
    drop(second.stdin.take());
    let mut log = String::new();
    let mut stderr = BufReader::new(second.child.stderr.take().expect("a piped stderr"));
    stderr.read_line(&mut log).expect("a readable stderr");
    assert_eq!(
        log,
        format!("waiting for another process to release the disk {}\n", disk.display())
    );

    first.tell(r#"{"type":"save","msg_id":3,"value":7}"#);
    first.line();
    first.child.kill().expect("a running node");
    assert_eq!(second.line(), said(r#"{"type":"ok","value":7,"in_reply_to":2}"#));
}

fn after_a_failed_save_a_node_replies_or_exits_as_it_has_chosen() {
    let disk = empty_folder("failed-save");
    // A save starts by creating a file with this name.
    fs::create_dir(disk.join("disk.new")).expect("a folder");
    let mut node = Process::keeper(&disk);
    node.tell(r#"{"type":"save","msg_id":2,"value":7}"#);
    assert!(node.line().contains(r#""code":13,"text":"cannot save to the disk"#));

    node.tell(r#"{"type":"save_or_exit","msg_id":3,"value":7}"#);
    let log = read_to_end(node.child.stderr.take().expect("a piped stderr"));
    assert_eq!(node.lines.recv_timeout(PATIENCE), Err(RecvTimeoutError::Disconnected));
    assert_eq!(wait(&mut node.child).code(), Some(1));
    let log = log.recv_timeout(PATIENCE).expect("the end of stderr");
    assert!(log.starts_with("error at common/tests/server/keeper.rs:"), "{log}");
    assert!(log.contains("cannot save to the disk") && log.contains("disk.json"), "{log}");
}

fn a_log_can_be_appended_to_truncated_and_replaced() {
    let disk = empty_folder("log");
    let mut node = Process::keeper(&disk);
    node.tell(r#"{"type":"truncate","msg_id":2,"value":0}"#);
    assert_eq!(node.line(), said(r#"{"type":"ok","value":null,"in_reply_to":2}"#));
    for (method, value, log) in [
        ("append", r#""abc""#, "abc"),
        ("sync", "null", "abc"),
        ("truncate", "9", "abc"),
        ("truncate", "2", "ab"),
        ("append", r#""d""#, "abd"),
        ("save", "7", "7"),
        ("append", r#""e""#, "7e"),
        ("replace", r#""fg""#, "fg"),
        ("append", r#""h""#, "fgh"),
        ("truncate", "0", ""),
        ("append", r#""i""#, "i"),
    ] {
        node.tell(&format!(r#"{{"type":"{method}","msg_id":2,"value":{value},"as_log":true}}"#));
        let reply = node.line();
        assert!(reply.contains(&format!(r#""value":"{log}""#)), "{method} {value}: {reply}");
    }
    node.tell(r#"{"type":"truncate","msg_id":2,"value":0}"#);
    assert_eq!(node.line(), said(r#"{"type":"ok","value":null,"in_reply_to":2}"#));
}

fn after_a_failed_append_a_log_keeps_failing_until_a_restart() {
    let append = r#"{"type":"append","msg_id":2,"value":"a","as_log":true}"#;
    let disk = empty_folder("failed-append");
    fs::create_dir(disk.join("disk.json")).expect("a folder");
    let mut node = Process::keeper(&disk);
    node.tell(append);
    assert!(node.line().contains(r#""code":13,"text":"cannot append to the disk"#));

    fs::remove_dir(disk.join("disk.json")).expect("an empty folder");
    for request in [append, r#"{"type":"sync","msg_id":2}"#] {
        node.tell(request);
        assert!(node.line().contains("restart the node, because of an earlier failure"));
    }
    node.end();
    let mut node = Process::keeper(&disk);
    node.tell(append);
    assert!(node.line().contains(r#""value":"a""#));
}

fn an_unexpected_reply_is_dropped() {
    let mut node = Process::initialised();
    node.tell(r#"{"type":"read_ok","sum":9,"in_reply_to":1}"#);
    node.tell(r#"{"type":"reed","in_reply_to":2,"msg_id":7}"#);
    node.tell(r#"{"type":"read","msg_id":3}"#);
    assert_eq!(node.line(), said(r#"{"type":"read_ok","sum":0,"in_reply_to":3}"#));
    assert_eq!(node.end().log, "");
}

fn when_stdin_closes_handlers_finish() {
    let mut node = Process::initialised();
    node.tell(r#"{"type":"tick","msg_id":2}"#);
    node.tell(r#"{"type":"slow","msg_id":3,"millis":20}"#);
    let end = node.end();
    let expected = [
        said(r#"{"type":"started","in_reply_to":2}"#),
        said(r#"{"type":"slow_ok","in_reply_to":3}"#),
    ];
    assert_eq!(end.lines, expected);
}

fn when_stdin_closes_slow_handlers_are_stopped_in_time() {
    let mut node = Process::initialised();
    node.tell(r#"{"type":"stuck","msg_id":2}"#);
    let closed = Instant::now();
    let end = node.end();
    assert!(closed.elapsed() >= Duration::from_secs(1), "it takes its time to answer");
    assert!(end.lines.is_empty(), "{:?}", end.lines);
    assert_eq!(end.log, "gave up 1s after the last input; unanswered: 1\n");
}

fn when_stdout_closes_the_node_exits_quietly() {
    let mut child = spawn();
    drop(child.stdout.take());
    let mut stdin = child.stdin.take().expect("a piped stdin");
    let line = message(r#"{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}"#);
    stdin.write_all(line.as_bytes()).expect("a node that reads");
    // stdin stays open, so that only stdout can end the node.
    let log = read_to_end(child.stderr.take().expect("a piped stderr"));
    assert_eq!(log.recv_timeout(PATIENCE).expect("the end of stderr"), "");
    assert!(wait(&mut child).success());
    drop(stdin);
}

fn a_closed_stderr_does_not_end_the_node() {
    let mut node = Process::initialised();
    drop(node.child.stderr.take());
    node.write("hello\n");
    node.tell(r#"{"type":"panic","msg_id":2}"#);
    assert!(node.line().contains(r#""code":13"#));
    node.tell(r#"{"type":"read","msg_id":3}"#);
    assert_eq!(node.line(), said(r#"{"type":"read_ok","sum":0,"in_reply_to":3}"#));
    node.end();
}

fn a_flood_gets_replies_in_order() {
    const COUNT: usize = 20_000;
    let mut node = Process::initialised();
    let flood: String =
        (2..COUNT).map(|id| message(&format!(r#"{{"type":"read","msg_id":{id}}}"#))).collect();
    // The node stops reading while its replies are not read, so write from another thread.
    let mut stdin = node.stdin.take().expect("an open stdin");
    let writer = thread::spawn(move || stdin.write_all(flood.as_bytes()).map(|()| stdin));
    for id in 2..COUNT {
        let reply = format!(r#"{{"type":"read_ok","sum":0,"in_reply_to":{id}}}"#);
        assert_eq!(node.line(), said(&reply));
    }
    node.stdin = writer.join().expect("a writer that does not panic").ok();
    node.end();
}

fn a_line_beyond_16_mib_is_skipped() {
    let mut node = Process::initialised();
    let ten_megabytes = "x".repeat(10_000_000);
    node.tell(&format!(r#"{{"type":"read","msg_id":2,"more":"{ten_megabytes}"}}"#));
    assert_eq!(node.line(), said(r#"{"type":"read_ok","sum":0,"in_reply_to":2}"#));
    let before = node.resident_memory();
    node.write(ten_megabytes.repeat(10));
    // The last bytes may still be in the pipe.
    node.write("\n");
    node.tell(r#"{"type":"read","msg_id":3}"#);
    assert_eq!(node.line(), said(r#"{"type":"read_ok","sum":0,"in_reply_to":3}"#));
    if let (Some(before), Some(after)) = (before, node.resident_memory()) {
        let grown = after.saturating_sub(before);
        assert!(grown < 30_000, "100 MB in a line made the node grow by {grown} KiB");
    }
    let log = node.end().log;
    assert!(log.starts_with("this line is not a message (longer than 16 MiB): xxx"), "{log}");
    assert!(log.ends_with("xxx… (100000000 bytes)\n") && log.len() < 300, "{log}");
}

fn a_reply_does_not_wait_for_the_next_line() {
    let mut node = Process::initialised();
    let next = message(r#"{"type":"read","msg_id":3}"#);
    let (beginning, rest) = next.split_at(20);
    node.write(message(r#"{"type":"read","msg_id":2}"#) + beginning);
    assert_eq!(node.line(), said(r#"{"type":"read_ok","sum":0,"in_reply_to":2}"#));
    node.write(rest);
    assert_eq!(node.line(), said(r#"{"type":"read_ok","sum":0,"in_reply_to":3}"#));
    node.end();
}

fn the_node_stops_reading_while_stdout_is_not_read() {
    let mut node = Process::initialised();
    let mut stdin = node.stdin.take().expect("an open stdin");
    let request = message(r#"{"type":"read","msg_id":2}"#);
    let (sender, taken) = channel();
    let writer = thread::spawn(move || {
        while stdin.write_all(request.as_bytes()).is_ok() && sender.send(request.len()).is_ok() {}
    });
    let mut bytes = 0;
    while let Ok(length) = taken.recv_timeout(Duration::from_millis(300)) {
        bytes += length;
        assert!(bytes < 2_000_000, "the node keeps reading, though its replies are not read");
    }
    assert!(node.child.try_wait().expect("a child").is_none(), "the node has ended");
    assert_eq!(node.line(), said(r#"{"type":"read_ok","sum":0,"in_reply_to":2}"#));
    drop(node);
    writer.join().expect("a writer that ends with the node");
}

fn stdin_may_be_a_file() {
    let init = message(INIT);
    let read = message(r#"{"type":"read","msg_id":2}"#);
    // Some editors begin a file with a byte-order mark.
    let lines = output_for_file("read", &format!("\u{feff}{init}{read}"));
    let said_ok = [
        said(r#"{"type":"init_ok","in_reply_to":1}"#),
        said(r#"{"type":"read_ok","sum":0,"in_reply_to":2}"#),
    ];
    assert_eq!(lines, said_ok);
}

/// As under Maelstrom, nothing tells the second process that it is a restart.
fn a_restarted_node_drops_a_reply_to_its_predecessor() {
    let old_id = Process::initialised().ask();
    let mut node = Process::initialised();
    let new_id = node.ask();
    node.tell(&format!(r#"{{"type":"read_ok","sum":1,"in_reply_to":{old_id}}}"#));
    node.tell(&format!(r#"{{"type":"read_ok","sum":2,"in_reply_to":{new_id}}}"#));
    assert_ne!(node.line(), said(r#"{"type":"ask_ok","sum":1,"in_reply_to":2}"#));
    // A peer may read JSON numbers as doubles.
    assert!((1..1 << 53).contains(&new_id), "{new_id}");
}

fn message_ids_follow_the_restart_count_if_it_is_known() {
    for (restarts, first_id) in [("0", 1), ("2", 2_000_000_001)] {
        let child = node_command().env(Host::RESTARTS_VARIABLE, restarts).spawn();
        assert_eq!(Process::of(child.expect("a node")).init().ask(), first_id);
    }
}

fn message_ids_start_at_1_if_stdin_is_a_file() {
    let lines = output_for_file("ask", &(message(INIT) + &message(ASK)));
    assert_eq!(msg_id(&lines[1]), 1);
}

/// The stdout of a node whose stdin is a file. `name` keeps the files of concurrent tests apart.
fn output_for_file(name: &str, input: &str) -> Vec<String> {
    let path = std::env::temp_dir().join(format!("common-stdin-{name}-{}", std::process::id()));
    std::fs::write(&path, input).expect("a temporary file");
    let file = std::fs::File::open(&path).expect("the same file");
    let output = node_command().stdin(file).output();
    let _ = std::fs::remove_file(&path);
    let stdout = String::from_utf8(output.expect("a node that ends").stdout).expect("UTF-8");
    stdout.lines().map(str::to_owned).collect()
}

fn msg_id(line: &str) -> i64 {
    let message: serde_json::Value = serde_json::from_str(line).expect("a line of JSON");
    message["body"]["msg_id"].as_i64().expect("a request")
}

/// A node in a process of its own, killed if the test fails.
struct Process {
    child: Child,
    stdin: Option<ChildStdin>,
    /// The lines of stdout. Apart from a buffer, they are read only when the test asks for them.
    lines: Receiver<String>,
}

/// The output of a node after its stdin was closed, and its whole log.
struct End {
    lines: Vec<String>,
    log: String,
}

impl Process {
    fn start() -> Process {
        Process::of(spawn())
    }

    fn of(mut child: Child) -> Process {
        let stdout = BufReader::new(child.stdout.take().expect("a piped stdout"));
        let (sender, lines) = sync_channel(0);
        thread::spawn(move || {
            for line in stdout.lines().map_while(Result::ok) {
                if sender.send(line).is_err() {
                    return;
                }
            }
        });
        Process { stdin: child.stdin.take(), child, lines }
    }

    fn initialised() -> Process {
        Process::start().init()
    }

    /// An initialised [`Keeper`] whose disk is the given folder.
    fn keeper(disk: &Path) -> Process {
        let mut command = node_command();
        command.env("RUN_AS_NODE", "keeper").env(Host::DISK_VARIABLE, disk);
        Process::of(command.spawn().expect("this program, once more")).init()
    }

    fn init(mut self) -> Process {
        self.tell(INIT);
        assert_eq!(self.line(), said(r#"{"type":"init_ok","in_reply_to":1}"#));
        self
    }

    /// Makes the node send an RPC, and returns its `msg_id`.
    fn ask(&mut self) -> i64 {
        self.tell(ASK);
        msg_id(&self.line())
    }

    fn write(&mut self, bytes: impl AsRef<[u8]>) {
        let stdin = self.stdin.as_mut().expect("an open stdin");
        stdin.write_all(bytes.as_ref()).expect("a node that reads");
    }

    fn tell(&mut self, body: &str) {
        self.write(message(body));
    }

    fn line(&mut self) -> String {
        self.lines.recv_timeout(PATIENCE).expect("one more line on stdout")
    }

    /// The node's resident memory in KiB, according to `ps`. Many containers don't have that program.
    fn resident_memory(&self) -> Option<u64> {
        let id = self.child.id().to_string();
        let output = Command::new("ps").args(["-o", "rss=", "-p", &id]).output().ok()?;
        String::from_utf8_lossy(&output.stdout).trim().parse().ok()
    }

    /// Closes stdin, and waits for the node to exit with success.
    fn end(mut self) -> End {
        drop(self.stdin.take());
        let log = self.child.stderr.take().map(read_to_end);
        let status = wait(&mut self.child);
        assert!(status.success(), "{status}");
        let log = log.map(|log| log.recv_timeout(PATIENCE).expect("the end of stderr"));
        End { lines: self.lines.iter().collect(), log: log.unwrap_or_default() }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn empty_folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("disks").join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).expect("a folder");
    folder
}

fn spawn() -> Child {
    node_command().spawn().expect("this program, once more")
}

fn node_command() -> Command {
    let mut command = Command::new(std::env::current_exe().expect("the path of this program"));
    command.env("RUN_AS_NODE", "1").env_remove(Host::RESTARTS_VARIABLE);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// Reads a stream to its end in a thread, so that waiting for it can be bounded.
fn read_to_end(mut stream: impl Read + Send + 'static) -> Receiver<String> {
    let (sender, text) = channel();
    thread::spawn(move || {
        let mut text = String::new();
        let _ = stream.read_to_string(&mut text);
        let _ = sender.send(text);
    });
    text
}

fn wait(child: &mut Child) -> std::process::ExitStatus {
    let start = Instant::now();
    loop {
        if let Some(status) = child.try_wait().expect("a child to wait for") {
            return status;
        }
        assert!(start.elapsed() < PATIENCE, "the node did not exit");
        thread::sleep(Duration::from_millis(5));
    }
}

/// The line of a message from c1 to n1.
fn message(body: &str) -> String {
    format!("{{\"src\":\"c1\",\"dest\":\"n1\",\"body\":{body}}}\n")
}

/// The line of a message from n1 to c1.
fn said(body: &str) -> String {
    format!(r#"{{"src":"n1","dest":"c1","body":{body}}}"#)
}
