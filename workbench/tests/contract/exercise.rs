//! The steps that the suite performs to test each command.

use std::fs;

use crate::correct_servers::check_not_failed;
use crate::debug::check_debug;
use crate::matrix::{Case, Command, Host, Variation};
use crate::page::Page;
use crate::printed::follow;
use crate::rules::Rule::*;
use crate::rules::{
    self, SmallestRun, check_regression_test, check_run, check_story, check_summary,
};
use crate::sandbox::Output;
use crate::server::Bug;
use crate::session::{Attempt, Ran, SCENARIO, Session, line};
use crate::stored::{Outcome, Stored};
use crate::subjects::Symptom;

/// Every bug shows in one of this many consecutive seeds.
const MAX_SEEDS: u64 = 200;

/// Finds a seed, starting at `first`, that shows the bug, and runs the case's command with it.
pub fn exercise(session: &mut Session, first: &mut u64) -> Attempt {
    let Some((seed, simulated)) = failing_seed(session, *first)? else { return Ok(()) };
    *first = seed + 1;
    // It costs only two simulations, so every case does this.
    let debug = simulation_line(session, "wrong", seed).replacen("simulate", "debug", 1);
    check_debug(session, &debug, simulated.stored.as_ref());
    if session.case.variation == Variation::Scenario {
        let scenario = simulated.stored.as_ref().map(|stored| stored.text("scenario.toml"));
        let scenario = match scenario.filter(|text| !text.is_empty()) {
            Some(scenario) => scenario,
            // An abort stores no run, so take the plan, which is the same for any server.
            None => plan_of(session, seed)?,
        };
        // A challenge may skew clocks, which only a simulation can do.
        let is_possible = |line: &&str| session.is_simulated() || !line.contains(" clock = ");
        let scenario: String = scenario.split_inclusive('\n').filter(is_possible).collect();
        session.sandbox.write(SCENARIO, &scenario);
    }
    match session.case.command {
        Command::Run => run(session, seed),
        Command::Compare => compare(session, seed),
        Command::Shrink => shrink(session, seed),
        Command::Sweep => sweep(session, seed, simulated.outcome),
        Command::Interrupt => interrupt(session, seed),
        Command::Watch => watch(session, seed),
    }
}

fn simulation_line(session: &Session, stage: &str, seed: u64) -> String {
    let mut case = Case { host: Host::Simulated, ..session.case };
    if case.variation == Variation::Scenario {
        case.variation = Variation::Fixed;
    }
    line(case, "run", stage, &[("seed", seed.to_string())])
}

fn simulate(session: &mut Session, stage: &str, seed: u64) -> Attempt<Ran> {
    let host = std::mem::replace(&mut session.case.host, Host::Simulated);
    let ran = session.run(&simulation_line(session, stage, seed));
    session.case.host = host;
    ran
}

fn failing_seed(session: &mut Session, first: u64) -> Attempt<Option<(u64, Ran)>> {
    for seed in first..=first + MAX_SEEDS {
        let ran = simulate(session, "wrong", seed)?;
        if ran.shows(session.case.subject.symptom) {
            return Ok(Some((seed, ran)));
        }
        let is_hopeless = seed == first + MAX_SEEDS || ran.outcome.is_none();
        session.check(CommandsAgree, !is_hopeless, &ran.output, "no seed shows the bug");
        if is_hopeless {
            break;
        }
    }
    Ok(None)
}

fn plan_of(session: &mut Session, seed: u64) -> Attempt<String> {
    let stored = simulate(session, "right", seed)?.stored;
    Ok(stored.map(|stored| stored.text("scenario.toml")).unwrap_or_default())
}

/// Whether the bug aborts the simulator, which then leaves only an error message.
fn aborts_simulator(session: &Session) -> bool {
    session.is_simulated() && matches!(session.case.subject.symptom, Symptom::Abort(_))
}

/// Whether a search ends before its first run, because the program fails the start-up check.
fn fails_to_start(session: &Session) -> bool {
    !session.is_simulated() && session.case.subject.bug == Bug::PanicsInInit
}

/// Whether a search can shrink the failure. A missed target applies only to a whole run.
fn is_shrinkable(session: &Session) -> bool {
    let subject = session.case.subject;
    let is_warning = matches!(subject.symptom, Symptom::Warning(_));
    !is_warning
        && !subject.misses_targets()
        && !aborts_simulator(session)
        && !has_only_excused_failures(session)
}

/// In a scenario, frequent partitions excuse every failed operation, so no smaller run would fail.
fn has_only_excused_failures(session: &Session) -> bool {
    let Variation::Faults(faults) = session.case.variation else { return false };
    matches!(session.case.subject.bug, Bug::RejectsEveryOther | Bug::RejectsAdditions)
        && (faults.contains("partition") || faults == "any")
}

fn run(session: &mut Session, seed: u64) -> Attempt {
    let seed = [("seed", seed.to_string())];
    let right = session.run(&session.line("run", "right", &seed))?;
    check_not_failed(session, &right.output, right.outcome.as_slice());
    let ran = session.run(&session.line("run", "wrong", &seed))?;
    let fails = ran.shows(session.case.subject.symptom);
    session.expect(CommandsAgree, fails, &ran.output, "it doesn't fail as the simulation does")?;
    check_run(session, &ran);
    let (Some(stored), Some(outcome)) = (&ran.stored, &ran.outcome) else { return Ok(()) };
    reread(session, &ran, stored, outcome)?;
    follow(session, &ran.output, std::slice::from_ref(outcome))
}

/// The index, `check`, `report`, `diagram` and `trace` agree with the run that they read.
fn reread(session: &mut Session, ran: &Ran, stored: &Stored, outcome: &Outcome) -> Attempt {
    let class = outcome.class();
    let index = Stored(session.sandbox.path("store"));
    let rows = index.select("index.html", &format!("tbody tr:first-child.{class}"));
    session.check(CommandsAgree, rows.len() == 1, &ran.output, "the index has another verdict");

    let page = stored.text("report.html");
    fs::remove_file(stored.0.join("report.html")).expect("a report");
    let report = session.run("workbench report")?.output;
    let is_same = stored.text("report.html") == page;
    session.check(CommandsAgree, is_same, &report, "the report has changed");
    for (command, start) in [("workbench diagram", "<svg"), ("workbench trace", "{")] {
        // A run that ends during its set-up has nothing to draw.
        if start == "<svg" && session.case.subject.bug == Bug::PanicsInInit {
            continue;
        }
        let output = session.run(command)?.output;
        session.check(CommandsAgree, output.text.starts_with(start), &output, "it shows nothing");
    }
    if !outcome.is("failed") {
        let check = session.run("workbench check store/latest")?.output;
        let is_same = check.status == ran.output.status
            && without_progress(&ran.output).contains(&without_progress(&check));
        session.check(CommandsAgree, is_same, &check, "its summary differs from the run's");
    }
    Ok(())
}

/// Removes lines such as `drawing the report …`, which appear only if the machine is slow.
fn without_progress(output: &Output) -> String {
    output.text.split_inclusive('\n').filter(|line| !line.ends_with(" …\n")).collect()
}

fn compare(session: &mut Session, seed: u64) -> Attempt {
    let draws = matches!(session.case.variation, Variation::Draw | Variation::Churn);
    let draw = if draws { "DRAW=yes" } else { "DRAW=no" };
    let symptom = session.case.subject.symptom;
    let passes = matches!(symptom, Symptom::Warning(_));
    let line = session.line("run", "right", &seeds_up_to(seed));
    let output = session.run(&(line.replacen("simulate", "compare", 1) + " FROM=wrong"))?.output;
    if aborts_simulator(session) {
        rules::check_symptom_is_named(session, &output);
        return Ok(());
    }
    let differs = output.says(&format!("seed {seed}: wrong")) || output.says("The first 3");
    session.check(CommandsAgree, differs != passes, &output, "it disagrees with a single run");
    if !passes {
        follow(session, &output, &[])?;
    }
    // `make progress` takes no faults, and starts at seed 1.
    if !matches!(session.case.variation, Variation::Faults(_)) && seed <= MAX_SEEDS {
        let output = session.run(&format!("make progress SEEDS={seed} {draw}"))?.output;
        let agrees = output.says("wrong fails") != passes && !output.says("right fails");
        session.check(CommandsAgree, agrees, &output, "it disagrees with a single run");
    }
    Ok(())
}

fn shrink(session: &mut Session, seed: u64) -> Attempt {
    let symptom = session.case.subject.symptom;
    let line = session.line("shrink", "wrong", &[("seed", seed.to_string())]);
    if let Symptom::Warning(_) = symptom {
        let output = session.sandbox.start(&line).finish();
        let says_why = output.status == Some(254) && output.says("nothing to shrink");
        session.check(NoPanicNoSilence, says_why, &output, "it doesn't say that the run is valid");
        return Ok(());
    }
    // With `any`, only some seeds have partitions.
    if has_only_excused_failures(session) && plan_of(session, seed)?.contains("partition") {
        let output = session.sandbox.start(&line).finish();
        // Real processes run the seed only as a scenario, in which its failed operations are excused.
        let why = match session.is_simulated() {
            true => "too few operations succeeded",
            false => "Failed operations don't count here",
        };
        let says_why = output.status == Some(254) && output.says(why);
        // With real processes, an operation may happen to fail outside the partitions.
        session.expect(
            NoPanicNoSilence,
            says_why,
            &output,
            "it doesn't say why it can't shrink",
        )?;
        let run = simulate(session, "wrong", seed)?.output;
        session.check(PrintedCommandsWork, !run.says("make shrink"), &run, "it suggests shrinking");
        return Ok(());
    }
    let ran = session.run(&line)?;
    if fails_to_start(session) {
        rules::check_symptom_is_named(session, &ran.output);
        return Ok(());
    }
    session.expect(CommandsAgree, ran.shows(symptom), &ran.output, "it fails in another way")?;
    check_run(session, &ran);
    if let Some(stored) = ran.stored.as_ref().filter(|_| is_shrinkable(session)) {
        let scenario = stored.text("scenario.toml");
        check_story(session, &ran.output, SmallestRun::of_shrink(&ran.output.text, &scenario));
        follow(session, &ran.output, ran.outcome.as_slice())?;
        check_regression_test(session, &ran.output, &scenario)?;
    }
    Ok(())
}

/// A few seeds that include `seed`. If possible, `seed` is not the first, so that a printed command
/// that names the first seed by mistake is caught.
fn seeds_up_to(seed: u64) -> Vec<(&'static str, String)> {
    vec![("seed", seed.saturating_sub(3).max(1).to_string()), ("seeds", "4".to_owned())]
}

fn sweep(session: &mut Session, seed: u64, simulated: Option<Outcome>) -> Attempt {
    let right = session.run(&session.line("sweep", "right", &seeds_up_to(seed)))?;
    let outcomes = right.stored.map(|stored| stored.outcomes()).unwrap_or_default();
    check_not_failed(session, &right.output, &outcomes);

    let Ran { output, stored, .. } =
        session.run(&session.line("sweep", "wrong", &seeds_up_to(seed)))?;
    let outcomes = stored.map(|stored| stored.outcomes()).unwrap_or_default();
    check_summary(session, &output, &outcomes);
    if aborts_simulator(session) || fails_to_start(session) {
        return Ok(());
    }
    let is_found = outcomes.iter().any(|outcome| outcome.shows(session.case.subject.symptom));
    session.expect(CommandsAgree, is_found, &output, "it doesn't find the bug")?;
    // A sweep of a scenario may start at another seed. A storm ends a sweep early.
    let swept = outcomes.iter().find(|outcome| outcome.seed == seed);
    if session.is_simulated() && swept.is_some() {
        let problem = format!("it has {swept:?}, and the single run {simulated:?}");
        session.check(CommandsAgree, swept == simulated.as_ref(), &output, &problem);
    }
    if is_shrinkable(session) {
        session.check(NoPanicNoSilence, shows_smallest(&output.text), &output, "no smallest run");
    }
    if outcomes.iter().any(Outcome::has_failed) {
        follow(session, &output, &outcomes)?;
    }
    Ok(())
}

fn shows_smallest(text: &str) -> bool {
    text.contains("\nSmallest") || text.contains("\nThe scenario")
}

/// A sweep explains its first failure while it continues, and Ctrl-C gives its summary so far.
fn interrupt(session: &mut Session, seed: u64) -> Attempt {
    // With more seeds, make would choose a profile-guided build.
    let settings = [("seed", seed.to_string()), ("seeds", "99999".to_owned())];
    let mut job = session.sandbox.start(&session.line("sweep", "wrong", &settings));
    let is_shrinkable = is_shrinkable(session);
    job.wait_for(|text| {
        // Progress lines may appear before any run has ended.
        let has_result = text
            .lines()
            .any(|line| line.contains(" of 99999 seeds") && !line.contains(" 0 of 99999 seeds"));
        let has_news = if is_shrinkable { shows_smallest(text) } else { has_result };
        has_news.then_some(())
    });
    let output = session.interrupt(job)?;
    if aborts_simulator(session) || fails_to_start(session) {
        rules::check_symptom_is_named(session, &output);
        return Ok(());
    }
    let outcomes = session.latest().map(|stored| stored.outcomes()).unwrap_or_default();
    let is_early = (1..99_999).contains(&outcomes.len());
    session.check(NoPanicNoSilence, is_early, &output, "it was silent until its end");
    check_summary(session, &output, &outcomes);
    Ok(())
}

fn watch(session: &mut Session, seed: u64) -> Attempt {
    let settings = [seeds_up_to(seed), vec![("port", "0".to_owned())]].concat();
    let mut job = session.sandbox.start(&session.line("watch", "wrong", &settings));
    let page = Page::of(&mut job);
    let state = page.as_ref().and_then(|page| job.wait_for(|_| page.final_state()));
    let state = state.unwrap_or_default();
    let smallest = state["smallest"].as_str();
    let in_lab = page.as_ref().zip(smallest).filter(|_| state["has_lab"] == true);
    let in_lab = in_lab.map(|(page, scenario)| page.run(&page.read(scenario)));
    let is_settled = page.is_some_and(|page| page.state()["version"] == state["version"]);
    let output = session.interrupt(job)?;

    let passes = matches!(session.case.subject.symptom, Symptom::Warning(_));
    let agrees = match state["kind"].as_str() {
        Some("invalid") => !passes,
        // A few short runs may show too little for a pass.
        Some("valid" | "unknown") => passes,
        _ => false,
    };
    session.expect(CommandsAgree, agrees, &output, &format!("its page says {}", state["kind"]))?;
    session.check(NeverBlamesItsOwnActions, is_settled, &output, "it starts again by itself");
    rules::check_symptom_is_named(session, &output);
    if is_shrinkable(session) && !fails_to_start(session) {
        session.expect(NoPanicNoSilence, smallest.is_some(), &output, "no smallest run")?;
        check_story(
            session,
            &output,
            SmallestRun::of_watch(&output.text, smallest.unwrap_or_default()),
        );
    }
    if let Some(run) = in_lab {
        check_lab(session, &run, &output);
    }
    if let Some(scenario) = smallest.filter(|_| is_shrinkable(session)) {
        check_regression_test(session, &output, scenario)?;
    }
    if passes { Ok(()) } else { follow(session, &output, &[]) }
}

/// The lab shows the smallest run as the terminal does.
fn check_lab(session: &mut Session, run: &serde_json::Value, output: &Output) {
    // The lab rejects a run that is too large for it, and says so.
    if run.is_string() {
        let says_why = session.case.subject.bug == Bug::Storms || run.to_string().contains("lab");
        return session.check(CommandsAgree, says_why, output, &format!("the lab says {run}"));
    }
    let kind = &run["verdict"]["kind"];
    session.check(CommandsAgree, kind == "invalid", output, &format!("the lab says {kind}"));
    // Other subjects use the unique-ids workload too, but their banner must not blame the IDs.
    let blames_ids = run["promise"].as_str().is_some_and(|banner| banner.contains("IDs are equal"));
    let has_duplicates = session.case.subject.symptom == Symptom::Invalid(&["duplicated-ids"]);
    let problem = format!("the lab's banner is {}", run["promise"]);
    session.check(CausesAreSupported, blames_ids == has_duplicates, output, &problem);
    let reasons = run["why"][0]["lines"].to_string();
    let last = rules::times_in(&reasons).into_iter().reduce(f64::max);
    let reaches = last.is_none_or(|last| rules::replay_includes(&run["trace"], last));
    session.check(EvidenceContainsTheViolation, reaches, output, "the lab's replay misses it");
}
