//! Copies of the checkpoints, for use outside a clone of the repository.
//!
//! A build script could list the files, but cargo would then recompile the workbench whenever an editor creates a
//! temporary file in one of their folders.

macro_rules! checkpoint {
    ($challenge:literal, $file:literal) => {
        ($challenge, $file, include_str!(concat!("../../checkpoints/", $challenge, "/", $file)))
    };
}

/// The challenge, the file name and the text of each checkpoint.
pub const BUILT_IN: &[(&str, &str, &str)] = &[
    checkpoint!("backup-async", "1-one-primary.toml"),
    checkpoint!("backup-async", "2-a-failover.toml"),
    checkpoint!("backup-async", "3-a-backup-with-the-data.toml"),
    checkpoint!("backup-async", "4-one-request-at-a-time.toml"),
    checkpoint!("backup-async", "5-a-lagging-backup.toml"),
    checkpoint!("backup-sync", "1-one-request-at-a-time.toml"),
    checkpoint!("backup-sync", "2-a-backup-that-misses-a-copy.toml"),
    checkpoint!("backup-sync", "3-the-other-backup.toml"),
    checkpoint!("backup-views", "1-a-restart.toml"),
    checkpoint!("backup-views", "2-an-isolated-primary.toml"),
    checkpoint!("backup-views", "3-an-outdated-backup.toml"),
    checkpoint!("backup-views", "4-one-request-at-a-time.toml"),
    checkpoint!("broadcast-3c", "1-a-long-backlog.toml"),
    checkpoint!("broadcast-3d", "1-a-long-backlog.toml"),
    checkpoint!("broadcast-3e", "1-a-long-backlog.toml"),
    checkpoint!("broadcast-overload", "1-a-long-backlog.toml"),
    checkpoint!("broadcast-restart", "1-a-long-backlog.toml"),
    checkpoint!("causal-broadcast", "1-causal-order-despite-a-long-wait.toml"),
    checkpoint!("causal-broadcast", "2-a-long-backlog.toml"),
    checkpoint!("commit-record", "1-a-key-with-a-history.toml"),
    checkpoint!("counter", "1-a-fresh-first-read.toml"),
    checkpoint!("counter", "2-slow-replies.toml"),
    checkpoint!("counter", "3-a-slow-request.toml"),
    checkpoint!("heartbeat", "1-suspecting-and-trusting-again.toml"),
    checkpoint!("heartbeat", "2-repeated-outages.toml"),
    checkpoint!("heartbeat-gossip", "1-cut-links.toml"),
    checkpoint!("heartbeat-gossip", "2-a-crash.toml"),
    checkpoint!("heartbeat-gossip", "3-a-restart.toml"),
    checkpoint!("heartbeat-gossip", "4-a-long-split.toml"),
    checkpoint!("heartbeat-gossip", "5-repeated-outages.toml"),
    checkpoint!("ids-restart", "1-a-long-incarnation.toml"),
    checkpoint!("ids-restart", "2-a-clock-that-goes-back.toml"),
    checkpoint!("kafka-5b", "1-shared-logs-and-commits.toml"),
    checkpoint!("kafka-5b", "2-a-burst-of-sends.toml"),
    checkpoint!("kafka-5b", "3-slow-replies.toml"),
    checkpoint!("kafka-5b", "4-a-slow-request.toml"),
    checkpoint!("kafka-5c", "1-shared-logs-and-commits.toml"),
    checkpoint!("kafka-5c", "2-a-burst-of-sends.toml"),
    checkpoint!("kafka-5c", "3-slow-replies.toml"),
    checkpoint!("kafka-wal", "1-a-clean-restart.toml"),
    checkpoint!("paxos", "1-one-proposer.toml"),
    checkpoint!("paxos", "2-competing-proposers.toml"),
    checkpoint!("paxos", "3-a-restart.toml"),
    checkpoint!("paxos", "4-one-request-at-a-time.toml"),
    checkpoint!("paxos", "5-an-even-split.toml"),
    checkpoint!("paxos", "6-a-restarted-proposer.toml"),
    checkpoint!("percolator", "1-a-key-with-a-history.toml"),
    checkpoint!("percolator", "2-a-late-lock.toml"),
    checkpoint!("quorum", "1-one-copy.toml"),
    checkpoint!("quorum", "2-overlapping-majorities.toml"),
    checkpoint!("quorum", "3-a-partial-write.toml"),
    checkpoint!("quorum", "4-one-request-at-a-time.toml"),
    checkpoint!("quorum", "5-an-even-split.toml"),
    checkpoint!("raft-dedup", "1-an-idle-cluster.toml"),
    checkpoint!("raft-election", "1-one-election.toml"),
    checkpoint!("raft-election", "2-a-lost-leader.toml"),
    checkpoint!("raft-election", "3-a-restarted-voter.toml"),
    checkpoint!("raft-election", "4-a-stable-leader.toml"),
    checkpoint!("raft-election", "5-an-even-split.toml"),
    checkpoint!("raft-leadership", "1-a-leader-that-cannot-receive.toml"),
    checkpoint!("raft-leadership", "2-a-disruptive-follower.toml"),
    checkpoint!("raft-leadership", "3-a-returning-follower.toml"),
    checkpoint!("raft-leadership", "4-one-request-at-a-time.toml"),
    checkpoint!("raft-log", "1-log-replication.toml"),
    checkpoint!("raft-log", "2-a-lagging-follower.toml"),
    checkpoint!("raft-log", "3-conflicting-entries.toml"),
    checkpoint!("raft-log", "4-an-idle-cluster.toml"),
    checkpoint!("raft-membership", "1-only-members-count.toml"),
    checkpoint!("raft-membership", "2-new-members.toml"),
    checkpoint!("raft-membership", "3-two-majorities.toml"),
    checkpoint!("raft-membership", "4-one-request-at-a-time.toml"),
    checkpoint!("raft-membership", "5-a-cluster-of-one.toml"),
    checkpoint!("raft-reads", "1-reads-without-writes.toml"),
    checkpoint!("raft-reads", "2-a-new-leader.toml"),
    checkpoint!("raft-reads", "3-a-deposed-leader.toml"),
    checkpoint!("raft-reads", "4-one-request-at-a-time.toml"),
    checkpoint!("raft-replication", "1-one-leader.toml"),
    checkpoint!("raft-replication", "2-a-leader-without-a-majority.toml"),
    checkpoint!("raft-replication", "3-an-outdated-candidate.toml"),
    checkpoint!("raft-replication", "4-an-idle-cluster.toml"),
    checkpoint!("raft-sessions", "1-one-request-at-a-time.toml"),
    checkpoint!("raft-snapshots", "1-a-small-disk.toml"),
    checkpoint!("raft-snapshots", "2-a-restart.toml"),
    checkpoint!("raft-snapshots", "3-a-lagging-follower.toml"),
    checkpoint!("raft-snapshots", "4-one-request-at-a-time.toml"),
    checkpoint!("shard-raft", "1-two-groups.toml"),
    checkpoint!("shard-raft", "2-a-move.toml"),
    checkpoint!("shard-raft", "3-a-lost-node-in-each-group.toml"),
    checkpoint!("shard-raft", "4-a-deposed-leader.toml"),
    checkpoint!("shard-raft", "5-a-late-copy.toml"),
    checkpoint!("shard-raft", "6-a-rejected-copy.toml"),
    checkpoint!("shard-raft", "7-a-stuck-handover.toml"),
    checkpoint!("shard-raft", "8-a-late-acknowledgement.toml"),
    checkpoint!("shard-raft", "9-a-redirected-copy.toml"),
    checkpoint!("shard-raft", "10-a-returning-shard.toml"),
    checkpoint!("shard-routing", "1-one-owner.toml"),
    checkpoint!("shard-routing", "2-redirects.toml"),
    checkpoint!("shard-routing", "3-a-move.toml"),
    checkpoint!("shard-routing", "4-late-messages.toml"),
    checkpoint!("two-phase-commit", "1-one-transaction-at-a-time.toml"),
    checkpoint!("two-phase-commit", "2-concurrent-transactions.toml"),
    checkpoint!("two-phase-commit", "3-a-crashed-coordinator.toml"),
    checkpoint!("txn-6b", "1-replication-within-the-deadline.toml"),
    checkpoint!("txn-6b", "2-wrong-clocks.toml"),
    checkpoint!("txn-6b", "3-overwritten-values.toml"),
    checkpoint!("txn-6c", "1-replication-within-the-deadline.toml"),
    checkpoint!("txn-6c", "2-wrong-clocks.toml"),
    checkpoint!("txn-6c", "3-overwritten-values.toml"),
];

#[cfg(test)]
mod tests {
    use std::path::Path;

    use workbench_make::Workspace;
    use workbench_make::course::Course;

    use super::BUILT_IN;
    use crate::checkpoint::Checkpoint;

    #[test]
    fn every_checkpoint_declares_its_kind_and_the_steps_come_first() {
        for checkpoints in BUILT_IN.chunk_by(|one, next| one.0 == next.0) {
            let is_final = checkpoints.iter().map(|(challenge, file, text)| {
                assert!(text.contains("\ncheckpoint = "), "{challenge}/{file} has no kind");
                text.contains("\ncheckpoint = \"final\"")
            });
            assert!(is_final.is_sorted(), "{} has a step after a final test", checkpoints[0].0);
        }
    }

    #[test]
    fn the_list_has_every_checkpoint_of_the_course_in_order() {
        let root = Path::new(env!("CARGO_WORKSPACE_DIR"));
        let workspace = Workspace::read(root).unwrap();
        for step in Course::read(&workspace).unwrap().steps() {
            let on_disk = Checkpoint::of_challenge(root, &step.challenge).unwrap();
            let on_disk: Vec<_> = on_disk.iter().map(|one| one.path.file_name().unwrap()).collect();
            let listed = BUILT_IN.iter().filter(|(challenge, ..)| *challenge == step.challenge);
            let listed: Vec<&str> = listed.map(|(_, file, _)| *file).collect();
            assert_eq!(on_disk, listed, "update BUILT_IN for {}", step.challenge);
        }
    }
}
