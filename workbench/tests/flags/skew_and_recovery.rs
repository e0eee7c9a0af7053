//! `--clock-skew` and `--recovery-time`: what they change in a plan.

use workbench::options::Options;
use world::plan::step::{Action, Step};
use world::time::Time;

fn options(flags: &str) -> Options {
    format!("-w g-set --node-count 20 --nemesis kill {flags}").parse().unwrap()
}

#[test]
fn skew_gives_each_clock_one_offset_within_the_limit_and_changes_nothing_else() {
    if runner::system::skip_without_interception() {
        return;
    }
    let plan = options("--clock-skew 100").whole_plan(1).unwrap();
    let (clocks, others) = plan.steps.split_at(20);
    let mut offsets = vec![];
    for (node, Step { at, action }) in clocks.iter().enumerate() {
        let Action::Clock(change) = action else { panic!("{action:?}") };
        assert_eq!((*at, change.node, change.error.drift()), (Time::ZERO, node, 0.0));
        offsets.push(change.error.offset());
    }
    let offsets = || offsets.iter().copied();
    assert!(offsets().all(|offset| offset.abs() <= 0.1));
    assert!(offsets().any(|offset| offset < -0.05) && offsets().any(|offset| offset > 0.05));
    assert_eq!(others, options("").whole_plan(1).unwrap().steps);
}

#[test]
fn clock_faults_replace_skew() {
    let plan = |flags| options(flags).whole_plan(1).unwrap();
    assert_eq!(plan("--clock-skew 100 --faults clock"), plan("--faults clock"));
}

#[test]
fn the_final_reads_follow_the_recovery_time() {
    let final_time = |flags| {
        let options = options(flags);
        options.run_settings().final_time(&options.plan(1).unwrap(), Time::from_millis(3_000))
    };
    assert_eq!(final_time(""), Time::from_millis(13_000));
    assert_eq!(final_time("--recovery-time 0.5"), Time::from_millis(3_500));
}
