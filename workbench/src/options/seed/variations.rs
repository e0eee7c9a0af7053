//! The *variations* of a challenge: with `--draw`, each seed randomises its run's latency, rate, length and clients.
//!
//! The *challenge* is the run that the flags describe before randomisation. The random choices must expose bugs, but
//! must not make a correct node fail. So they follow these rules:
//!
//! - A run is never longer than its challenge.
//! - A run has more operations than its challenge only if operations cause no messages between nodes.
//! - If the nodes have a limited capacity, the load stays that of the challenge.
//! - If only a fraction of the operations must succeed, that fraction doesn't apply at a higher rate than the challenge's.
//! - Added latency ends before the recovery phase, so that a slow node can catch up.
//! - Limits on messages, bytes, hot keys and latency apply only to seeds that run the challenge unchanged.
//!
//! Churn and races have rules of their own.

use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use world::checker::Availability;
use world::network::Distribution::{self, Exponential, Spiky, Uniform};
use world::plan::{Draw, Plan};
use world::random;

use super::faults::with_faults_of;
use super::schedule::{self, VARIATION_PERIOD, Variation};
use super::{outages, pick};
use crate::options::draw_flag::Flag;
use crate::options::{Concurrency, MAX_WORKERS, Options};

/// The maximum number of operations, except in a `Whole` or `Heavy` run.
const FEW_OPERATIONS: f64 = 600.0;

/// The factor by which a `Heavy` run multiplies the number of operations.
const HEAVY: f64 = 12.0;

/// `(length in seconds, mean latency in milliseconds, latency distribution)` of a short run. An `Instant` run uses only
/// the length.
type ShortRun = (f64, u64, Distribution);

/// Short runs for workloads whose requests may need many round trips. The runs last at most 2 s. In a longer run, the
/// added latency could cause client timeouts or excessively stale reads.
const FOR_REQUESTS: [ShortRun; 5] =
    [(0.5, 5, Uniform), (1.0, 2, Exponential), (0.5, 2, Spiky), (1.0, 2, Spiky), (2.0, 2, Spiky)];

/// Short runs without faults, for workloads whose nodes forward values to each other, such as broadcast.
/// Latency must be low, because a correct node may contact its peers one at a time and wait for each acknowledgement.
const FOR_VALUES: [ShortRun; 3] = [(1.0, 20, Uniform), (2.0, 10, Exponential), (4.0, 20, Uniform)];

/// Like `FOR_VALUES`, for runs with faults. Latency can be high, because the nodes must already handle timeouts.
const FOR_VALUES_WITH_FAULTS: [ShortRun; 4] =
    [(2.0, 20, Uniform), (2.0, 100, Exponential), (5.0, 100, Uniform), (10.0, 100, Exponential)];

/// Chooses the seed's settings. Flags that come after `--draw` on the command line keep their values.
pub(super) fn draw(options: &mut Options, variation: Variation, seed: u64) {
    let length = options.time_limit.as_secs_f64();
    match variation {
        Variation::Whole => {}
        Variation::Heavy => resize(options, length, options.rate * length * HEAVY),
        Variation::Light => resize(options, length, few_operations(options)),
        Variation::Instant | Variation::Delayed => draw_short(options, variation, seed),
    }
}

/// Whether the flags leave the variations anything to change. They may rule out another load, length and latency.
pub(super) fn have_effect(options: &Options) -> bool {
    (0..VARIATION_PERIOD).any(|seed| {
        let challenge = with_faults_of(options.clone(), seed);
        let mut varied = challenge.clone();
        draw(&mut varied, schedule::variation(options, seed), seed);
        varied != challenge
    })
}

fn draw_short(options: &mut Options, variation: Variation, seed: u64) {
    let rng = &mut random::generator(seed, "conditions");
    let (seconds, mean, distribution) = pick(short_runs(options), rng);
    let seconds = seconds.min(options.time_limit.as_secs_f64());

    resize(options, seconds, few_operations(options) * pick(&[0.5, 1.0], rng));
    draw_clients_and_gaps(options, rng);
    draw_writes_per_key(options, rng);
    if variation == Variation::Delayed {
        delay(options, seconds, mean, distribution);
    }
}

fn few_operations(options: &Options) -> f64 {
    (options.rate * options.time_limit.as_secs_f64()).min(FEW_OPERATIONS)
}

pub(super) fn plan(options: &Options, draw: &Draw, seed: u64) -> Plan {
    let plan =
        Plan::drawn(draw.clone(), seed).with_node_faults(outages::nemesis(options, draw, seed));
    let plan = options.with_reconfigurations(plan, draw, &[], seed);
    match options.clock_nemesis(seed) {
        Some(nemesis) => plan.with_clock_faults(nemesis),
        None => plan,
    }
}

/// Sets the main phase's length and its approximate number of operations. Flags after `--draw` keep their values.
fn resize(options: &mut Options, seconds: f64, operations: f64) {
    if !may_draw_load(options) {
        return;
    }
    // If the rate is fixed and low, don't shorten the run, because a short run would have hardly any operations.
    let has_enough = options.may_draw(Flag::Rate) || options.rate * seconds >= operations / 4.0;
    if options.may_draw(Flag::TimeLimit) && has_enough && options.may_draw(Flag::NemesisInterval) {
        options.time_limit = Duration::from_secs_f64(seconds);
    }
    let rate = (operations / options.time_limit.as_secs_f64()).floor();
    if options.may_draw(Flag::Rate) && rate > 0.0 {
        if rate > options.rate && options.may_draw(Flag::Availability) {
            options.availability.take_if(|required| *required != Availability::Total);
        }
        options.rate = rate;
    }
}

fn draw_clients_and_gaps(options: &mut Options, rng: &mut StdRng) {
    if !may_draw_load(options) {
        return;
    }
    let (factor, gaps) = (pick(&[1, 2, 4, 4], rng), pick(&[2, 4, 10], rng));
    if options.may_draw(Flag::Concurrency) && options.workers() * factor <= MAX_WORKERS {
        let (Concurrency::Workers(count) | Concurrency::PerNode(count)) = &mut options.concurrency;
        *count *= factor;
    }
    if options.may_draw(Flag::NemesisInterval) && !options.nemesis.is_empty() {
        let gap = (options.time_limit / gaps).max(Duration::from_millis(1));
        options.nemesis_interval = Some(gap.min(options.nemesis_interval()));
    }
}

/// Limits some runs to two writes per key, so that more of the writes get checked. The final reads can see only the
/// last write to each key.
fn draw_writes_per_key(options: &mut Options, rng: &mut StdRng) {
    if options.workload_options.final_reads
        && options.may_draw(Flag::MaxWritesPerKey)
        && rng.random()
    {
        options.workload_options.max_writes_per_key = Some(2);
    }
}

/// Adds latency for the first `seconds`, unless the challenge already has latency.
fn delay(options: &mut Options, seconds: f64, mean: u64, distribution: Distribution) {
    if options.may_draw(Flag::Latency)
        && options.network.latency.is_zero()
        && options.nodes.count() > 1
    {
        options.network.latency = Duration::from_millis(mean);
        options.network.latency_dist.get_or_insert(distribution);
        options.network.latency_until.get_or_insert(Duration::from_secs_f64(seconds));
    }
}

fn short_runs(options: &Options) -> &'static [ShortRun] {
    match options.workload.values() {
        None => &FOR_REQUESTS,
        Some(_) if options.nemesis.is_empty() => &FOR_VALUES,
        Some(_) => &FOR_VALUES_WITH_FAULTS,
    }
}

fn may_draw_load(options: &Options) -> bool {
    must_answer_all(options) && options.network.capacity.is_none()
}

/// Whether every request to a correct node must succeed. Only then is it safe to shorten the run. Otherwise a
/// correct node might reject all of a short run's requests, for example during an election, and the run would fail.
fn must_answer_all(options: &Options) -> bool {
    let is_required = options.availability == Some(Availability::Total)
        || options.targets.max_failures == Some(0);
    (is_required && options.outage_kinds().is_empty())
        || (options.nemesis.is_empty() && options.network.loss == 0.0)
}
