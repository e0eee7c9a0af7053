//! A seed gives the run that it has always given: people have seeds in their tests and their notes.

use workbench::options::Options;
use workbench::simulation::judge_run;

use crate::explain::chance;

/// Has no way to be accepted anew: the hashes are those of the same nodes under commit d4d4841.
#[test]
fn every_workload_gives_the_journals_of_the_last_release() {
    const WORKLOADS: &str = "echo unique-ids broadcast g-set g-counter pn-counter kafka lin-kv \
                             txn-rw-register txn-list-append";
    const FAULTS: &str = "--nemesis partition --nemesis-interval 1 --loss 0.1 --duplicate 0.1 \
                          --latency 20 --latency-dist exponential";
    let mut lines = String::new();
    for workload in WORKLOADS.split(' ') {
        for (name, faults) in [("plain", ""), ("faults", FAULTS)] {
            let flags = format!(
                "-w {workload} --node-count 3 --concurrency 2n --rate 50 --time-limit 3 {faults}"
            );
            let options: Options = flags.parse().unwrap();
            lines += &format!("{workload} {name}");
            for seed in 1..=5 {
                let run = judge_run(chance::nodes(options.workload, seed), &options, seed).unwrap();
                let [a, b, c, d, ..] = hmac_sha256::Hash::hash(run.journal.as_bytes());
                lines += &format!(" {:08x}", u32::from_be_bytes([a, b, c, d]));
            }
            lines += "\n";
        }
    }
    assert!(lines == include_str!("seeds.txt"), "these are not the hashes of seeds.txt:\n{lines}");
}
