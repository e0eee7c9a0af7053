//! `--churn`: chooses each seed's settings for a *churn run*, which is a short run with frequent faults.
//! `world::plan::churn` plans the run.
//!
//! No single setting finds every bug. At a high request rate, new writes overwrite the evidence of a bug. Without
//! latency, no message overtakes another. If faults are too frequent, servers with long timeouts never elect a leader.
//! So each seed picks its own combination of settings. This is known as swarm testing.

use std::time::Duration;

use rand::rngs::StdRng;
use world::error::Error;
use world::names::NodeNames;
use world::network::Distribution::{Constant, Exponential, Spiky};
use world::plan::churn::churn;
use world::plan::scenario::TimedStep;
use world::plan::{Draw, Plan};
use world::random;

use super::Options;
use super::added_flags::LIVENESS_WORKLOADS;
use super::sample::{Drawing, pick};

/// The maximum number of operations and faults in a run. There is a limit because they are all planned in advance.
pub(super) const MAX_STEPS: f64 = 1e6;

/// Churn runs don't check cost limits such as `--max-bytes-per-op`. If the user sets a cost limit, one in this many
/// seeds gets a normal run, so that the limit is still checked.
const SEEDS_PER_WHOLE_RUN: u64 = 200;

impl Options {
    /// Whether `--draw` produces churn runs. `--churn` is ignored if `--faults` is given.
    pub(super) fn draws_churn(&self) -> bool {
        self.added().churn && !self.has_fault_flag()
    }

    /// Whether the faults may be so frequent that a correct server answers nothing before the liveness check.
    pub(crate) fn may_prevent_all_service(&self) -> bool {
        let has_churn =
            self.added().churn && (self.drawing != Drawing::Off || self.has_fault_flag());
        // The checks find all other faults in the history.
        let has_only_loss = self.loss > 0.0 && self.nemesis.is_empty();
        has_churn || (has_only_loss && self.added().liveness.is_some())
    }

    /// Chooses the seed's settings. Flags that come after `--draw` on the command line keep their values.
    pub(super) fn draw_churn(&mut self, seed: u64) {
        let limits_costs = self.added().max_bytes_per_op.or(self.added().max_key_share).is_some()
            || self.targets.max_msgs_per_op.is_some();
        if limits_costs && seed % SEEDS_PER_WHOLE_RUN == 5 {
            return;
        }
        match self.race_of(seed) {
            Some(race) => self.draw_race(race, seed),
            None => self.draw_churn_run(seed),
        }
        self.draw_downtime_check(seed);
    }

    fn draw_churn_run(&mut self, seed: u64) {
        self.added_mut().is_churn_run = true;
        let rng = &mut random::generator(seed, "churn");
        // For one seed in three, triple all durations, so that servers with long timeouts make progress too.
        let scale = pick(&[1, 1, 3], rng);
        let millis = |millis: u64| Duration::from_millis(millis * scale);
        let (length, gap) = (pick(&[4_000, 10_000], rng), pick(&[200, 700], rng));
        let rate = pick(if scale == 1 { &[0.3, 3.0, 10.0] } else { &[0.1, 1.0, 3.0] }, rng);
        let (latency, distribution) = pick(&[(5, Constant), (30, Exponential), (50, Spiky)], rng);
        let duplicate = pick(&[0.0, self.duplicate], rng);
        self.draw_nodes(rng);
        if self.may_draw("time_limit") {
            self.time_limit = millis(length);
        }
        if self.may_draw("nemesis_interval") {
            self.nemesis_interval = Some(millis(gap));
        }
        if self.may_draw("rate") {
            self.rate = rate;
        }
        if self.may_draw("duplicate") {
            self.duplicate = duplicate;
        }
        if self.may_draw("latency") && self.nodes.count() > 1 {
            self.latency = millis(latency);
            if self.may_draw("latency_dist") {
                self.latency_dist = Some(distribution).filter(|chosen| *chosen != Constant);
            }
            // A latency that is close to a server's timeouts can stall the server. So if latency can be high, turn it
            // off after the main phase.
            if scale > 1 || distribution == Spiky {
                self.latency_until.get_or_insert(self.time_limit);
            }
        }
    }

    /// Gives most seeds only three nodes, because a small cluster needs fewer coincidences to trigger a bug.
    fn draw_nodes(&mut self, rng: &mut StdRng) {
        let counts = match self.added().initial_members {
            // Prefer small clusters here too, so that fewer faults are wasted on spares.
            Some(initial) => [initial + 2, 2 * initial, self.nodes.count()],
            None => [3, 3, self.nodes.count()],
        };
        self.limit_nodes(pick(&counts, rng));
    }

    /// Keeps only the first `count` nodes, unless `--nodes` or `--node-count` comes after `--draw`.
    pub(super) fn limit_nodes(&mut self, count: usize) {
        if self.may_draw("node_count") && self.may_draw("nodes") {
            let names: Vec<String> = self.nodes.iter().take(count).map(str::to_owned).collect();
            self.nodes = NodeNames::try_from(names).expect("some of the names of a cluster");
        }
    }

    pub(super) fn churn_plan(&self, draw: &Draw, seed: u64) -> Result<Plan, Error> {
        let gap = self.nemesis_interval();
        if (self.rate + 1.0 / gap.as_secs_f64()) * self.time_limit.as_secs_f64() > MAX_STEPS {
            return Err(Error::Asked(format!(
                "--churn is for short runs, of at most {MAX_STEPS} operations and faults: lower --rate or --time-limit"
            )));
        }
        let scenario = churn(draw, gap, &self.outage_kinds(), self.session().as_mut(), seed);
        let is_fault = |step: &TimedStep| step.is_fault() && !step.is_recovery();
        let faults: Vec<_> =
            scenario.timeline().into_iter().filter(is_fault).map(|step| step.at()).collect();
        Ok(self.with_reconfigurations(
            Plan::written(&scenario, self.workers(), seed),
            draw,
            &faults,
            seed,
        ))
    }

    pub(super) fn check_churn(&self) -> Result<(), Error> {
        let why = if !self.draws_churn() {
            return Ok(());
        } else if !self.supports_liveness() {
            let workload = self.workload().name();
            &format!("--churn is for {LIVENESS_WORKLOADS}, not for {workload}: remove the flag")
        } else if self.nemesis.is_empty() {
            "--churn has no effect without faults: add --nemesis partition,kill"
        } else if self.added().liveness.is_none() {
            "--churn needs --liveness, because a correct server may fail every operation during churn: add --liveness 5"
        } else {
            return Ok(());
        };
        Err(Error::Asked(why.into()))
    }
}
