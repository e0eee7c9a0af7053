//! Measures `workbench check` as a process, next to a process that reads the same file into porcupine-rs.

use std::error::Error;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

use crate::files::Notation;
use crate::{ROUNDS, files, histories, porcupine};

const OPERATIONS_PER_KEY: usize = 200;

const IN_EDN: &str = "  the same in Jepsen's EDN";

/// A program's name in the table, its path, and the arguments before the history's path.
type Checker<'a> = (&'a str, &'a Path, &'a [&'a str]);

/// Prints a table for valid histories of up to `operations` operations.
pub fn compare(workbench: &Path, operations: usize) -> Result<(), Box<dyn Error>> {
    let this_program = env::current_exe()?;
    let file = this_program.with_file_name("history");
    print_row(["history", "file", "program", "time", "memory"]);
    for keys in [operations / 10, operations].map(|count| count / OPERATIONS_PER_KEY) {
        let registers = histories::keyed(keys, OPERATIONS_PER_KEY);
        fs::write(&file, files::registers(&registers, Notation::Json))?;
        let checkers: [Checker; 2] = [
            ("workbench", workbench, &["check", "--strict-nil"]),
            ("porcupine-rs", &this_program, &["porcupine"]),
        ];
        print_medians(
            &format!("{} register operations", keys * OPERATIONS_PER_KEY),
            &file,
            &checkers,
        )?;
        // Only the workbench reads EDN.
        fs::write(&file, files::registers(&registers, Notation::Edn))?;
        print_medians(IN_EDN, &file, &checkers[..1])?;
    }
    let count = operations / 10;
    let checkers: [Checker; 1] = [("workbench", workbench, &["check"])];
    fs::write(&file, files::transactions(count, Notation::Json))?;
    print_medians(&format!("{count} serial transactions"), &file, &checkers)?;
    fs::write(&file, files::transactions(count, Notation::Edn))?;
    print_medians(IN_EDN, &file, &checkers)?;
    Ok(fs::remove_file(file)?)
}

/// The program that competes with the workbench. Fails unless the history is linearizable.
pub fn check_with_porcupine(file: &Path) -> Result<(), Box<dyn Error>> {
    for (key, calls) in files::read_registers(file)? {
        if !porcupine_rs::check_operations(&porcupine::convert(&calls)) {
            return Err(format!("key {key} is not linearizable").into());
        }
    }
    Ok(())
}

fn print_medians(history: &str, file: &Path, checkers: &[Checker]) -> Result<(), Box<dyn Error>> {
    let mut rounds = vec![vec![]; checkers.len()];
    for _ in 0..ROUNDS {
        for (checker, costs) in checkers.iter().zip(&mut rounds) {
            costs.push(measure(checker, file)?);
        }
    }
    let megabytes = |bytes: f64| format!("{:.0} MB", bytes / 1e6);
    let size = megabytes(file.metadata()?.len() as f64);
    for ((name, ..), mut costs) in checkers.iter().zip(rounds) {
        costs.sort_by(|one, other| one.0.total_cmp(&other.0));
        let (seconds, bytes) = costs[ROUNDS / 2];
        print_row([history, &size, name, &format!("{seconds:.2} s"), &megabytes(bytes)]);
    }
    Ok(())
}

/// Returns the processor time in seconds, and the peak memory in bytes. Fails unless the checker accepts the history.
fn measure(
    (name, program, arguments): &Checker,
    file: &Path,
) -> Result<(f64, f64), Box<dyn Error>> {
    let mut command = Command::new("time");
    command.args(["-f", "%U %S %M"]).arg(program).args(*arguments).arg(file);
    let output = command.output().map_err(|error| format!("install GNU time: {error}"))?;
    let [stdout, stderr] =
        [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
    let words = stderr.lines().last().unwrap_or_default().split(' ');
    match words.filter_map(|word| word.parse().ok()).collect::<Vec<f64>>()[..] {
        [user, system, kibibytes] if output.status.success() => {
            Ok((user + system, kibibytes * 1024.0))
        }
        _ => Err(format!("{name} failed on {}:\n{stdout}{stderr}", file.display()).into()),
    }
}

fn print_row([history, file, program, time, memory]: [&str; 5]) {
    println!("{history:<28} {file:>7}  {program:<12} {time:>8} {memory:>8}");
}
