//! Runs several programs on one core, and prints each one's throughput per CPU second.
//!
//! Each argument is `NAME=PATH`, where `PATH` is an executable built from `../servers`. All builds are compared with
//! the first. `--train PATH` instead runs every challenge once, to collect a profile from an instrumented build.

use std::io::read_to_string;
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, Instant};

use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;
use serde_json::Value as Json;

/// How long to keep rerunning the programs when comparing message rates with madsim and turmoil.
const MESSAGES_TIME: Duration = Duration::from_secs(15);
/// How long to keep rerunning the programs for each challenge.
const VERDICTS_TIME: Duration = Duration::from_secs(4);

/// Each challenge, and how many of its seeds run in about a second.
const CHALLENGES: [(&str, u32); 16] = [
    ("echo", 1500),
    ("unique-ids", 16),
    ("broadcast-3a", 200),
    ("broadcast-3b", 200),
    ("broadcast-3c", 100),
    ("broadcast-3d", 10),
    ("broadcast-3e", 16),
    ("counter", 100),
    ("kafka-5a", 40),
    ("kafka-5b", 20),
    ("kafka-5c", 32),
    ("txn-6a", 40),
    ("txn-6b", 24),
    ("txn-6c", 24),
    ("ids-restart", 100),
    ("broadcast-restart", 160),
];

/// A program's output, and its mean CPU time in seconds.
struct Timed {
    output: String,
    seconds: f64,
}

fn main() {
    #[cfg(target_os = "linux")]
    keep_to_one_core();
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [flag, program] = &arguments[..]
        && flag == "--train"
    {
        return train(program);
    }
    let builds = arguments.iter().map(|argument| argument.split_once('=').expect("NAME=PATH"));
    let (names, programs): (Vec<&str>, Vec<&str>) = builds.unzip();
    for latency in [0, 5] {
        messages(&names, &programs, latency);
    }
    verdicts(&names, &programs);
}

/// Pins this process and its children to one core. The children then take turns every few milliseconds, so background
/// load affects them equally. Pinning also limits our simulator to one core, like madsim and turmoil.
#[cfg(target_os = "linux")]
fn keep_to_one_core() {
    use nix::sched::{CpuSet, sched_getcpu, sched_setaffinity};
    let mut cores = CpuSet::new();
    cores.set(sched_getcpu().expect("this core")).expect("the number of a core");
    sched_setaffinity(nix::unistd::Pid::from_raw(0), &cores).expect("a single core");
}

/// Runs every challenge once to collect a profile, with different seeds from the timed runs.
fn train(program: &str) {
    for (challenge, seeds) in CHALLENGES {
        let flags = flags_of(challenge) + " --draw --seed 1000000";
        once(&mut sweep(program, challenge, seeds, &flags)).expect("a program that succeeds");
    }
}

fn messages(names: &[&str], programs: &[&str], latency: u32) {
    let peer = |name, seeds: u32| {
        let mut command =
            Command::new(std::env::current_exe().expect("a path").with_file_name(name));
        command.args([seeds, latency].map(|number| number.to_string()));
        command
    };
    // The madsim and turmoil programs perform 10 broadcasts per second, and no reads. In the workbench, half of the
    // operations are reads, so it needs `--rate 20` for the same number of broadcasts.
    let flags = format!(
        "-w broadcast --node-count 5 --time-limit 20 --rate 20 --latency {latency} --latency-dist uniform"
    );
    let mut commands = vec![peer("madsim", 30), peer("turmoil", 4)];
    commands.extend(programs.iter().map(|program| sweep(program, "broadcast-3c", 140, &flags)));
    let timed = in_turns(commands, MESSAGES_TIME)
        .into_iter()
        .map(|timed| timed.expect("a program that succeeds"));
    let rates: Vec<_> = timed.map(|timed| timed.messages() / timed.seconds).collect();
    println!("Messages per processor second, with a latency of {latency} ms:");
    for (name, own) in ["madsim", "turmoil"].iter().chain(names).zip(&rates) {
        println!("  {name:18}{}", compared(*own, rates[0]));
    }
    println!();
}

fn verdicts(names: &[&str], programs: &[&str]) {
    // Builds of older commits don't support `--draw`. A run is slower without it, so use fewer seeds in that case.
    let can_draw = sweep(programs[0], "echo", 1, "-w echo --draw")
        .output()
        .is_ok_and(|ended| ended.status.success());
    println!("Verdicts per processor minute{}:", if can_draw { "" } else { ", with DRAW=no" });
    println!("{:20}{}", "", names.iter().map(|name| format!("{name:>17}")).collect::<String>());
    for (challenge, seeds) in CHALLENGES {
        let (draw, seeds) = if can_draw { (" --draw", seeds) } else { ("", seeds / 6) };
        let flags = flags_of(challenge) + draw;
        let timed = in_turns(
            programs.iter().map(|program| sweep(program, challenge, seeds, &flags)).collect(),
            VERDICTS_TIME,
        );
        let rate = |timed: &Timed| 60.0 * f64::from(seeds) / timed.seconds;
        let first = timed.iter().flatten().next().expect("a program that succeeds");
        let cells = timed.iter().map(|timed| match timed {
            Some(timed) if timed.messages() == first.messages() => {
                compared(rate(timed), rate(first))
            }
            Some(_) => format!("{:>17}", "other runs"),
            None => format!("{:>17}", "refused"),
        });
        println!("  {challenge:18}{}", cells.collect::<String>());
    }
}

/// The flags of a challenge in `challenges.mk`, including the flags that set its performance targets.
fn flags_of(challenge: &str) -> String {
    let lines =
        include_str!("../../../../challenges.mk").lines().filter_map(|line| line.split_once('='));
    let own = lines.filter(|(name, _)| name.trim().trim_end_matches("_targets") == challenge);
    // Older commits don't know every race, and all builds must do the same work. `--races` is a line's last flag.
    own.filter_map(|(_, flags)| flags.split(" --races").next()).collect()
}

fn sweep(program: &str, challenge: &str, seeds: u32, flags: &str) -> Command {
    let mut command = Command::new(program);
    command.env("SERVER", challenge).args(["outcomes", "--seeds", &seeds.to_string()]);
    command.args(flags.split_whitespace());
    command
}

/// Runs the commands concurrently, repeating each one until `time` has passed, and returns their timings. A timing is
/// `None` if its command fails. That happens when a build of an old commit doesn't know a newer challenge.
fn in_turns(commands: Vec<Command>, time: Duration) -> Vec<Option<Timed>> {
    let end = Instant::now() + time;
    let start = |command| thread::spawn(move || repeat(command, end));
    let running: Vec<_> = commands.into_iter().map(start).collect();
    running.into_iter().map(|thread| thread.join().expect("no panic")).collect()
}

fn repeat(mut command: Command, end: Instant) -> Option<Timed> {
    let mut all = vec![once(&mut command)?];
    while Instant::now() < end {
        all.push(once(&mut command)?);
    }
    let seconds = all.iter().map(|timed| timed.seconds).sum::<f64>() / all.len() as f64;
    Some(Timed { seconds, ..all.pop()? })
}

fn once(command: &mut Command) -> Option<Timed> {
    /// `getrusage` reports only the total CPU time of all children. To time one child, we measure how much the total
    /// grows during `wait`. This lock stops other threads from calling `wait` during the measurement.
    static WAITING: Mutex<()> = Mutex::new(());
    let started = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn();
    let mut child = started.unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let output = read_to_string(child.stdout.take().expect("a pipe")).expect("text");
    let _alone = WAITING.lock();
    let before = seconds_of_children();
    let status = child.wait().expect("a child");
    status.success().then(|| Timed { output, seconds: seconds_of_children() - before })
}

fn seconds_of_children() -> f64 {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN).expect("the usage of children");
    (usage.user_time() + usage.system_time()).num_microseconds() as f64 / 1e6
}

impl Timed {
    /// The total number of messages. madsim and turmoil print it. For a sweep, we compute it from each run's JSON.
    fn messages(&self) -> f64 {
        let of_line = |line| match serde_json::from_str(line).ok()? {
            Json::Number(messages) => messages.as_f64(),
            run => Some(run["operations"].as_f64()? * run["msgs_per_op"].as_f64()?),
        };
        self.output.lines().map(|line| of_line(line).expect("a count of messages")).sum()
    }
}

fn compared(rate: f64, other: f64) -> String {
    format!("{rate:10.0} {:5.2}x", rate / other)
}
