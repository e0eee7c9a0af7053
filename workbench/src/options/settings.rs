//! Converts between a run's flags and the keys of a scenario file, which describes a run in TOML.

use std::collections::BTreeMap;

use clap::{Arg, Args, Command};
use serde::Serialize;
use serde_json::Value as Json;
use world::error::Error;
use world::plan::scenario::{DEFAULT_SEED, Scenario, ScenarioFile, render};

use crate::options::words::without_flags;
use crate::options::{Drawing, Options};

/// Prepended to other flags so that they can be parsed. `--workload` is the only required flag.
const ANY_WORKLOAD: [&str; 2] = ["--workload", "echo"];

/// The order of the keys in a saved scenario. Keys that are not listed come last.
const KEY_ORDER: &str = "
    workload node-count nodes concurrency
    latency latency-dist latency-until loss duplicate topology
    availability strict max-msgs-per-op max-failures excuse-outages max-median-latency max-latency
    key-count max-writes-per-key max-txn-length min-txn-length consistency-models
    max-staleness final-reads committed-offsets max-search-steps
    seed consensus initial-members separate-saves fifo capacity retries
    must-serve liveness probe-one-node max-disk-overhead write-free-reads max-downtime minority-links
    no-services max-service-bytes max-bytes-per-op max-key-share
    recovery-time one-final-reader no-cas read-fraction";

impl Options {
    /// Converts a scenario's keys to flags. Fails with the line number if the scenario or a flag's value is invalid.
    pub fn flags_of_scenario(file: &ScenarioFile) -> Result<Vec<String>, Error> {
        file.flags(&keys(), |words| {
            let whole = ANY_WORKLOAD.into_iter().chain(words.iter().map(String::as_str));
            let error = Options::parse(whole).err().map(|error| error.to_string());
            let what = error.as_deref().and_then(|error| error.lines().next());
            what.map_or(Ok(()), |what| Err(what.trim_start_matches("error: ").to_owned()))
        })
    }

    /// Like [`Options::flags_of_scenario`], for a command with `--strict=false`. A saved scenario spells out the default
    /// of `--must-serve`. This omits that flag if only `--strict` has implied it.
    pub fn lenient_flags_of_scenario(file: &ScenarioFile) -> Result<Vec<String>, Error> {
        let flags = Options::flags_of_scenario(file)?;
        let others = without_flags(flags.iter().map(String::as_str), &["--must-serve"], &[]);
        let must_serve =
            |flags: Vec<&str>| Options::parse(flags).ok().map(|parsed| parsed.must_serve());

        let saved = must_serve(flags.iter().map(String::as_str).collect());
        let is_default = saved == must_serve(others.clone());
        let is_default_anyway = saved == must_serve([&others[..], &["--strict=false"]].concat());
        if is_default && !is_default_anyway {
            return Ok(others.into_iter().map(str::to_owned).collect());
        }
        Ok(flags)
    }

    /// The options for running a scenario. Fails with the line number if the scenario is invalid.
    pub fn of_scenario(file: ScenarioFile) -> Result<Options, Error> {
        let options = Options::parse_scenario(file)?;
        options.check()?;
        Ok(options)
    }

    /// Like [`Options::of_scenario`], but doesn't check that this system can run the scenario.
    pub(crate) fn parse_scenario(file: ScenarioFile) -> Result<Options, Error> {
        let parse = |flags: Vec<String>| Options::parse(flags.iter().map(String::as_str));
        let options = match file.flags(&keys(), |_| Ok(())).map(parse) {
            Ok(Ok(options)) => Ok(options),
            // After an error, check the flags one by one. That is slower, but finds the line with the error.
            _ => parse(Options::flags_of_scenario(&file)?),
        };
        let options = options.map_err(|error| Error::Usage(error.to_string()))?;
        Ok(Options { scenario: Some(file), ..options })
    }

    /// The whole plan for `seed`, converted to a scenario. Fails with the line number if `--scenario` is invalid.
    pub fn whole_plan(&self, seed: u64) -> Result<Scenario, Error> {
        Ok(self.plan(seed)?.to_scenario(self.session().as_mut()))
    }

    /// The text of a scenario file with these flags, steps and seed.
    pub fn render_scenario(&self, scenario: &Scenario, seed: u64) -> String {
        self.clone().with_serving_probes().render_exactly(scenario, seed)
    }

    /// Like [`Options::render_scenario`], but adds no flag that only a run without a scenario has by default.
    pub(crate) fn render_exactly(&self, scenario: &Scenario, seed: u64) -> String {
        let file = render(&self.settings(seed), scenario, &self.nodes);
        match self.drawing {
            Drawing::Done => format!("# {}\n{file}", self.introduction()),
            Drawing::Off | Drawing::Except(_) => file,
        }
    }

    /// The names and values of the flags that differ from their defaults, in the order of [`KEY_ORDER`].
    pub(crate) fn settings(&self, seed: u64) -> Vec<(String, String)> {
        let seed = (seed != DEFAULT_SEED).then_some(seed);
        let mut options = Options { seed, ..self.clone() };
        // In a scenario, `--consensus` does just one thing: it adds the rule that reads must find every written key.
        // Omit the flag if it would make no difference.
        options.consensus &= self.requires_keys();
        // A scenario generates no operations. Keep `--read-fraction` only if it makes the checks more lenient.
        options.workload_options.read_fraction.take_if(|_| !self.is_mostly_reads());
        let mut given = values(&options);
        let settings = keys().into_iter().filter_map(|flag| {
            let (name, value) = given.remove_entry(flag.get_long()?)?;
            let is_default = flag.get_default_values().iter().any(|default| *default == *value);
            (!is_default).then_some((name, value))
        });
        settings.collect()
    }
}

/// The flags that a scenario may use as keys. These are all the flags that `Options` serializes.
fn keys() -> Vec<Arg> {
    let mut command = Options::augment_args(Command::new("scenario"));
    command.build();
    let options = Options::parse(ANY_WORKLOAD).ok().map(serde_json::to_value);
    let Some(Ok(Json::Object(names))) = options else { return vec![] };
    let is_key = |flag: &&Arg| flag.get_long().is_some_and(|name| names.contains_key(name));
    let mut keys: Vec<Arg> = command.get_arguments().filter(is_key).cloned().collect();
    keys.sort_by_cached_key(|flag| {
        let position = KEY_ORDER.split_whitespace().position(|key| Some(key) == flag.get_long());
        position.unwrap_or(usize::MAX)
    });
    keys
}

/// Like [`values`], but without the switches that are off.
pub(super) fn given(flags: &impl Serialize) -> BTreeMap<String, String> {
    let mut given = values(flags);
    given.retain(|_, value| value != "false");
    given
}

/// The flags that have a value, with that value as on a command line. A switch is `true` or `false`.
fn values(flags: &impl Serialize) -> BTreeMap<String, String> {
    let Ok(Json::Object(flags)) = serde_json::to_value(flags) else { return BTreeMap::new() };
    let given = flags.into_iter().filter_map(|(name, value)| Some((name, word(&value)?)));
    given.collect()
}

/// Formats a value for a command line. Returns `None` for a flag that is not set.
fn word(value: &Json) -> Option<String> {
    match value {
        Json::Null => None,
        Json::String(text) => Some(text.clone()),
        // Format a float without a trailing `.0`, so that 30.0 becomes 30.
        Json::Number(number) if !number.is_u64() => {
            number.as_f64().map(|number| number.to_string())
        }
        Json::Array(list) => {
            let words: Vec<String> = list.iter().filter_map(word).collect();
            (!words.is_empty()).then(|| words.join(","))
        }
        Json::Bool(_) | Json::Number(_) | Json::Object(_) => Some(value.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn flags_survive_a_round_trip_through_a_scenario() {
        let flags = "-w broadcast --nodes a,b --concurrency 3 --topology line --latency 70 --latency-until 2.5 \
                     --latency-dist uniform --loss 0.1 --duplicate 0.25 --availability 0.5 --strict=false \
                     --max-msgs-per-op 9.5 --max-median-latency 100 --max-latency 200 --seed 7 --key-count 3 \
                     --consistency-models read-committed,prefix";
        let options: Options = flags.parse().unwrap();
        let file = options.render_scenario(&Scenario::default(), 7);
        let read = Options::of_scenario(ScenarioFile::new("file", file)).unwrap();
        assert_eq!(Options { scenario: None, ..read }, options);
    }

    #[test]
    fn a_saved_scenario_orders_its_keys_regardless_of_their_groups() {
        let flags = "-w lin-kv --node-count 3 --no-cas --recovery-time 2 --liveness 5 --fifo --separate-saves --loss 0.1";
        let settings = flags.parse::<Options>().unwrap().settings(7);
        let keys: Vec<String> = settings.into_iter().map(|(key, _)| key).collect();
        assert_eq!(
            keys.join(" "),
            "workload node-count loss seed separate-saves fifo liveness recovery-time no-cas"
        );
    }

    #[test]
    fn a_lenient_command_drops_only_the_serving_check_that_strict_implies() {
        for (keys, is_kept) in [
            ("must-serve = 'cluster'", false),
            ("must-serve = 'every-node'", true),
            ("must-serve = 'cluster'\nstrict = false", true),
        ] {
            let file = ScenarioFile::new("file", format!("workload = 'echo'\n{keys}"));
            let flags = Options::lenient_flags_of_scenario(&file).unwrap();
            assert_eq!(flags.contains(&"--must-serve".to_owned()), is_kept, "{keys}");
        }
    }

    #[test]
    fn a_node_name_may_look_like_a_number() {
        for name in ["7", "007", "0x10", "1e999"] {
            let options: Options = format!("-w echo --nodes {name}").parse().unwrap();
            let file = options.render_scenario(&Scenario::default(), 1);
            let read = Options::of_scenario(ScenarioFile::new("file", file.as_str()));
            assert_eq!(read.unwrap().nodes, options.nodes, "{file}");
        }
    }

    #[test]
    fn a_number_may_be_written_as_toml_allows() {
        for latency in ["100", "1_00", "0x64", "0o144", "0b1100100"] {
            let file = format!("workload = 'echo'\nlatency = {latency}");
            let read = Options::of_scenario(ScenarioFile::new("file", file)).unwrap();
            assert_eq!(read.network.latency, Duration::from_millis(100), "{latency}");
        }
    }
}
