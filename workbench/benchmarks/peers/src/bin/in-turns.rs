//! Starts programs in turns, and prints how much each gets done in a second of the processor's time.
//!
//! Each argument is `NAME=PATH`, of a build of `../servers`. The others are compared with the first.

use std::process::Command;

use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;
use serde_json::Value as Json;

const TURNS: usize = 5;

/// The challenges, each with as many seeds as take about half a second.
const CHALLENGES: [(&str, u32); 16] = [
    ("echo", 500),
    ("unique-ids", 8),
    ("broadcast-3a", 100),
    ("broadcast-3b", 100),
    ("broadcast-3c", 50),
    ("broadcast-3d", 8),
    ("broadcast-3e", 8),
    ("counter", 50),
    ("kafka-5a", 20),
    ("kafka-5b", 10),
    ("kafka-5c", 16),
    ("txn-6a", 20),
    ("txn-6b", 12),
    ("txn-6c", 12),
    ("ids-restart", 50),
    ("broadcast-restart", 80),
];

/// What a program printed, and its processor seconds in each turn.
#[derive(Clone, Default)]
struct Timed {
    output: String,
    seconds: Vec<f64>,
}

fn main() {
    #[cfg(target_os = "linux")]
    keep_to_one_core();
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let builds = arguments.iter().map(|argument| argument.split_once('=').expect("NAME=PATH"));
    let (names, programs): (Vec<&str>, Vec<&str>) = builds.unzip();
    for latency in [0, 5] {
        messages(&names, &programs, latency);
    }
    verdicts(&names, &programs);
}

/// The peers have one thread, and a sweep has one for each core. Cores slow each other down, most of all the two halves
/// of one, so a second is worth the same to all only if all have a single core.
#[cfg(target_os = "linux")]
fn keep_to_one_core() {
    use nix::sched::{CpuSet, sched_getcpu, sched_setaffinity};
    let mut cores = CpuSet::new();
    cores.set(sched_getcpu().expect("this core")).expect("the number of a core");
    sched_setaffinity(nix::unistd::Pid::from_raw(0), &cores).expect("a single core");
}

fn messages(names: &[&str], programs: &[&str], latency: u32) {
    let peer = |name, seeds: u32| {
        let mut command =
            Command::new(std::env::current_exe().expect("a path").with_file_name(name));
        command.args([seeds, latency].map(|number| number.to_string()));
        command
    };
    // Half of the operations are reads, which the peers are spared.
    let flags = format!(
        "-w broadcast --node-count 5 --time-limit 20 --rate 20 --latency {latency} --latency-dist uniform"
    );
    let mut commands = vec![peer("madsim", 30), peer("turmoil", 4)];
    commands.extend(programs.iter().map(|program| sweep(program, "broadcast-3c", 70, &flags)));
    let timed = in_turns(commands).into_iter().map(|timed| timed.expect("a program that succeeds"));
    let rates: Vec<_> = timed.map(|timed| timed.rates(timed.messages())).collect();
    println!("Messages per processor second, with a latency of {latency} ms:");
    for (name, own) in ["madsim", "turmoil"].iter().chain(names).zip(&rates) {
        println!("  {name:18}{}", compared(own, &rates[0]));
    }
    println!();
}

fn verdicts(names: &[&str], programs: &[&str]) {
    // Not every commit can draw conditions. Without that, runs are longer, and fewer seeds will do.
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
        );
        let rates = |timed: &Timed| timed.rates(60.0 * f64::from(seeds));
        let first = timed.iter().flatten().next().expect("a program that succeeds");
        let cells = timed.iter().map(|timed| match timed {
            Some(timed) if timed.messages() == first.messages() => {
                compared(&rates(timed), &rates(first))
            }
            Some(_) => format!("{:>17}", "other runs"),
            None => format!("{:>17}", "refused"),
        });
        println!("  {challenge:18}{}", cells.collect::<String>());
    }
}

/// The flags of a challenge, with its targets.
fn flags_of(challenge: &str) -> String {
    let lines =
        include_str!("../../../../challenges.mk").lines().filter_map(|line| line.split_once('='));
    let own = lines.filter(|(name, _)| name.trim().trim_end_matches("_targets") == challenge);
    own.map(|(_, flags)| flags).collect()
}

fn sweep(program: &str, challenge: &str, seeds: u32, flags: &str) -> Command {
    let mut command = Command::new(program);
    command.env("SERVER", challenge).args(["outcomes", "--seeds", &seeds.to_string()]);
    command.args(flags.split_whitespace());
    command
}

/// Times the commands. None for one that fails, as an earlier commit does on a later challenge.
fn in_turns(mut commands: Vec<Command>) -> Vec<Option<Timed>> {
    let mut all = vec![Some(Timed::default()); commands.len()];
    for _ in 0..TURNS {
        for (command, timed) in commands.iter_mut().zip(&mut all) {
            let before = seconds_of_children();
            let ended = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
            match timed {
                Some(timed) if ended.status.success() => {
                    timed.seconds.push(seconds_of_children() - before);
                    timed.output = String::from_utf8_lossy(&ended.stdout).into_owned();
                }
                _ => *timed = None,
            }
        }
    }
    all
}

fn seconds_of_children() -> f64 {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN).expect("the usage of children");
    (usage.user_time() + usage.system_time()).num_microseconds() as f64 / 1e6
}

impl Timed {
    /// A peer prints their number, and a sweep a line of JSON for each run.
    fn messages(&self) -> f64 {
        let of_line = |line| match serde_json::from_str(line).ok()? {
            Json::Number(messages) => messages.as_f64(),
            run => Some(run["operations"].as_f64()? * run["msgs_per_op"].as_f64()?),
        };
        self.output.lines().map(|line| of_line(line).expect("a count of messages")).sum()
    }

    fn rates(&self, work: f64) -> Vec<f64> {
        self.seconds.iter().map(|seconds| work / seconds).collect()
    }
}

/// The median rate, and the median of its ratios to the `others` of the same turn.
fn compared(rates: &[f64], others: &[f64]) -> String {
    let ratios = rates.iter().zip(others).map(|(own, other)| own / other);
    format!("{:10.0} {:5.2}x", median(rates.to_vec()), median(ratios.collect()))
}

fn median(mut numbers: Vec<f64>) -> f64 {
    numbers.sort_by(f64::total_cmp);
    numbers[numbers.len() / 2]
}
