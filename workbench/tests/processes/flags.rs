//! Invalid flags cause exit status 254, and an error that says how to fix them.

use std::ffi::OsStr;
use std::process::Output;

use crate::harness::{Launcher, this_program, workbench};
use crate::simulated::simulation;

crate::tests![
    wrong_flags_are_rejected,
    the_limit_on_faults_applies_to_every_flag_that_plans_them,
    a_flag_with_the_wrong_dash_is_not_passed_to_the_node,
    a_stray_word_meant_for_the_workbench_is_not_passed_to_the_node,
    the_error_for_an_unknown_flag_suggests_passing_it_after_two_dashes,
    arguments_reach_the_node_without_dashes_too,
    maelstrom_only_commands_and_flags_get_an_alternative,
    help_exits_successfully,
    help_groups_the_flags_under_headings,
    short_help_fits_two_screens_and_has_a_valid_example,
    flags_without_effect_are_reported_and_accepted,
    a_series_stores_each_seed_and_exits_with_the_worst_verdict,
    a_series_ends_at_the_largest_seed,
];

fn wrong_flags_are_rejected() {
    for (flags, words) in [
        ("-w echo --fast", "unexpected argument '--fast'"),
        ("", "--workload <NAME>"),
        (
            "-w rumours",
            "[possible values: echo, unique-ids, broadcast, g-counter, pn-counter, g-set, kafka, lin-kv, txn-rw-register, txn-list-append]",
        ),
        ("-w echo --nemesis flood", "[possible values: partition, kill, pause]"),
        ("-w echo --nemesis partition,flood", "'flood'"),
        ("-w echo --topology ring", "[possible values: grid, line, tree, tree3, tree4, total]"),
        (
            "-w echo --latency-dist normal",
            "[possible values: constant, uniform, exponential, spiky]",
        ),
        ("-w echo --rate -5", "'--rate <HZ>': expected a number from 0"),
        ("-w echo --rate NaN", "'--rate <HZ>': expected a number from 0"),
        ("-w echo --time-limit 0", "'--time-limit <SECONDS>': expected a number above 0"),
        ("-w echo --nemesis-interval inf", "'--nemesis-interval <SECONDS>': expected a number"),
        ("-w echo --nemesis-interval 0.0005", "expected a number from 0.001 to 1000000"),
        ("-w echo --concurrency 0", "expected a number of clients from 1 to 10000, or a multiple"),
        ("-w echo --concurrency x", "expected a number of clients from 1 to 10000, or a multiple"),
        (
            "-w echo --concurrency 100000",
            "expected a number of clients from 1 to 10000, or a multiple",
        ),
        ("-w echo --concurrency 0n", "expected a number of clients from 1 to 10000, or a multiple"),
        ("-w echo --time-limit 20s", "up to 1000000, without a unit or a comma"),
        ("-w echo --rate 1,000", "from 0 to 1000000, without a unit or a comma"),
        ("-w echo --max-failures 1e3", "expected an integer from 0 to"),
        ("-w kafka --key-count 1000001", "expected an integer from 1 to 1000000"),
        ("-w echo --node-count 0", "expected a number of nodes from 1"),
        ("-w echo --latency -1", "'--latency <MS>': expected an integer number of milliseconds"),
        ("-w echo --latency 1.5", "'--latency <MS>': expected an integer number of milliseconds"),
        ("-w echo --latency 2000000", "milliseconds from 0 to 1000000"),
        ("-w echo --availability 2", "expected `total`, or a fraction"),
        ("-w echo --availability 3/2", "expected `total`, or a fraction"),
        ("-w echo --seed x", "'--seed <NUMBER>'"),
        ("-w echo --test-count 0", "'--test-count <N>'"),
        ("-w echo --nodes a,c1", "a node cannot be called `c1`"),
        ("-w echo --store=", "a value is required for '--store <FOLDER>'"),
        ("-w echo --rte 5", "unexpected argument '--rte'"),
        ("-w ECHO", "'ECHO' for '--workload <NAME>': write it in lower case, `echo`"),
    ] {
        let finished = Launcher::of("good").flags(flags).run().fails(254, &["error: ", words]);
        assert_eq!(finished.stdout, "", "{flags}");
        assert!(finished.stderr.ends_with('\n'), "{flags}: {}", finished.stderr);
        assert!(!finished.store.exists(), "{flags}: nothing has run");
    }
    let launcher = Launcher::of("good").flags("-w echo --node-count 25 --concurrency 500n");
    launcher
        .run()
        .fails(254, &["--concurrency 500n means 12500 clients for 25 nodes: the limit is 10000"]);
    let words =
        "--max-latency checks the values that clients add to the cluster, and echo has none";
    let finished = Launcher::of("good").flags("-w echo --max-latency 9").run().fails(254, &[words]);
    assert!(!finished.store.exists());
    let launcher = Launcher::of("good").flags("-w echo").without_program();
    launcher.run().fails(254, &["--bin <PROGRAM>"]);
}

fn the_limit_on_faults_applies_to_every_flag_that_plans_them() {
    for faults in [
        "--nemesis kill",
        "--faults kill",
        "--faults pause,loss",
        "--faults partition",
        "--faults any",
    ] {
        let flags = "-w echo --rate 0 --time-limit 1000000 --nemesis-interval 0.001";
        let options: workbench::options::Options =
            format!("{flags} {faults}").parse().expect("flags");
        let error = options.check().expect_err(faults).to_string();
        assert!(error.contains("plan 1000000000 faults"), "{faults}: {error}");
    }
}

/// Web pages often turn `--` into a typographic dash, and people copy commands from them.
fn a_flag_with_the_wrong_dash_is_not_passed_to_the_node() {
    for (typed, cause) in [
        ("–-nemesis partition", "starts with U+2013"),
        ("—nemesis partition", "starts with U+2014"),
        ("-nemesis partition", "has no flag `-nemesis`"),
    ] {
        let launcher = Launcher::of("good").flags("-w unique-ids --node-count 2").flags(typed);
        let finished = launcher.run().fails(254, &["error: ", cause]);
        assert!(!finished.store.exists(), "{typed}: nothing has run");
    }
    let launcher = Launcher::of("tells-its-arguments").flags("-w echo --node-count 1");
    let finished = launcher.arguments(["–-nemesis", "“x”", " "]).run().ends(0, &[]);
    let log = finished.text("node-logs/n0.log");
    assert!(log.contains(r#"arguments ["–-nemesis", "“x”", " "]"#), "{log}");
}

fn a_stray_word_meant_for_the_workbench_is_not_passed_to_the_node() {
    for (words, advice) in [
        (&["--faults", "partition", "kill"][..], "write `--faults partition,kill`"),
        (&["--faults", "partition kill"], "separate the values with commas, `partition,kill`"),
        (&["--draw", "yes"], "To pass `yes` to the node, put it after `--`."),
        (&["SEED=1"], "`SEED=1` is a make variable, not a flag: write `--seed 1`"),
    ] {
        let launcher = Launcher::of("good").flags("-w echo").with(|command, _| command.args(words));
        let finished = launcher.run().fails(254, &["error: ", advice]);
        assert!(!finished.store.exists(), "{words:?}: nothing has run");
    }
}

fn the_error_for_an_unknown_flag_suggests_passing_it_after_two_dashes() {
    for (flags, for_node, similar) in [
        ("--version v0", "--version v0", None),
        ("-jar node.jar --rate 5", "-jar node.jar", None),
        ("-workers 3 --quiet", "-workers 3 --quiet", None),
        ("--rte 5", "--rte 5", Some("'--rate'")),
    ] {
        let launcher =
            Launcher::of("good").without_program().flags("-w echo --bin node").flags(flags);
        let stderr = launcher.run().fails(254, &[&format!("`-- {for_node}`")]).stderr;
        let tip = stderr.lines().find_map(|line| line.split_once("similar argument exists: "));
        assert_eq!(tip.map(|(_, flag)| flag), similar, "{stderr}");
    }
}

fn arguments_reach_the_node_without_dashes_too() {
    for (words, has_note) in [("fast 7", false), ("--seed 1 fast 7", true)] {
        let launcher = Launcher::of("tells-its-arguments").without_program();
        let launcher = launcher.flags("-w echo --node-count 1 --bin");
        let launcher = launcher.with(|command, _| command.arg(this_program())).flags(words);
        let finished = launcher.run().ends(0, &[]);
        assert!(finished.text("node-logs/n0.log").contains(r#"arguments ["fast", "7"]"#));
        assert_eq!(finished.stderr.contains("`fast 7` goes to the node"), has_note, "{words}");
    }
}

fn maelstrom_only_commands_and_flags_get_an_alternative() {
    for (words, instead) in [
        ("serve --port 8080", "Maelstrom's `serve`: open store/index.html"),
        ("demo", "Maelstrom's `demo`: `make run MODULE=echo`"),
        ("doc", "Maelstrom's `doc`: `make book`"),
        ("analyze -t -1", "Maelstrom's `analyze`: `workbench check store/latest`"),
        ("test -w echo --nodes-file a", "Maelstrom's `--nodes-file`: name the nodes with --nodes"),
    ] {
        let words: Vec<&OsStr> = words.split(' ').map(OsStr::new).collect();
        let Output { status, stderr, .. } = workbench(&words);
        let stderr = String::from_utf8(stderr).expect("text");
        assert!(stderr.starts_with("error: ") && stderr.contains(instead), "{words:?}: {stderr}");
        assert!(!stderr.contains("tip:"), "{stderr}");
        assert_eq!(status.code(), Some(254), "{words:?}");
    }
}

/// Maelstrom accepts these flags too.
fn flags_without_effect_are_reported_and_accepted() {
    let flags = "-w echo --node-count 1 --nemesis-interval 3 --topology line --latency-dist uniform \
         --consistency-models read-committed --no-ssh";
    let finished = Launcher::of("good").flags(flags).run().ends(0, &[]);
    for words in [
        "--nemesis-interval has no effect without --nemesis\n",
        "--topology has no effect on echo: ",
        "--latency-dist has no effect without --latency\n",
        "--consistency-models has no effect on echo\n",
        "--no-ssh has no effect on echo\n",
    ] {
        assert!(finished.stderr.contains(words), "{words}: {}", finished.stderr);
    }
    let flags = "-w unique-ids --node-count 3 --latency-dist uniform --latency 1 --nemesis";
    let launcher = Launcher::of("good")
        .flags(flags)
        .with(|command, _| command.args(["partition, partition", "--nemesis-interval", "3"]));
    let finished = launcher.run().ends(0, &["Partitions "]);
    assert!(!finished.stderr.contains("no effect"), "{}", finished.stderr);
}

fn a_series_stores_each_seed_and_exits_with_the_worst_verdict() {
    let flags = "-w echo --node-count 1 --seed 5 --test-count 3";
    let finished = Launcher::of_script(SECOND_RUN_IS_WRONG).flags(flags).with(|command, folder| {
        command.env("NODE", this_program());
        command.env("RUNS", folder.join("runs"))
    });
    let finished = finished.run();
    assert_eq!(finished.code, Some(1), "{}{}", finished.stdout, finished.stderr);
    let last = finished.stdout.lines().last();
    assert_eq!(last, Some("3 runs: 2 valid, 1 invalid (seed 6)"), "{}", finished.stdout);
    for seed in 5..8 {
        assert!(finished.stdout.contains(&format!("\nSeed            {seed}\n")));
    }
    let runs = finished.store.join("echo").read_dir().expect("a folder").count();
    assert_eq!(runs, 3 + 1, "and the link to the latest");
}

fn a_series_ends_at_the_largest_seed() {
    let flags = format!("-w echo --node-count 1 --seed {} --test-count 2", u64::MAX);
    let finished = Launcher::of("good").flags(&flags).run();
    assert_eq!(finished.code, Some(0), "{}", finished.stderr);
    assert!(finished.stdout.ends_with("\n1 run: 1 valid\n"), "{}", finished.stdout);
}

/// A node that counts its runs in a file. In the second run, its first echo is wrong.
const SECOND_RUN_IS_WRONG: &str = r#"
    echo run >> "$RUNS"
    case $(wc -l < "$RUNS") in
        *2) RUN_AS_NODE=answers exec "$NODE" echo '{"type":"echo_ok","echo":"no"}' 1 ;;
        *) RUN_AS_NODE=good exec "$NODE" ;;
    esac
"#;

fn help_exits_successfully() {
    let finished = Launcher::of("good").flags("--help").run().fails(0, &[]);
    // clap does not wrap the usage line.
    let is_narrow = |line: &str| line.starts_with("Usage: ") || line.chars().count() <= 80;
    assert!(finished.stdout.lines().all(is_narrow), "wider than a terminal:\n{}", finished.stdout);
    for flag in ["--workload", "--bin", "--nemesis-interval", "--log-net-recv", "--seed"] {
        assert!(finished.stdout.contains(flag), "{flag} is not in:\n{}", finished.stdout);
    }
}

fn help_groups_the_flags_under_headings() {
    for launcher in [Launcher::of("good").flags("--help"), simulation("sweep --help")] {
        let help = launcher.run().fails(0, &[]).stdout;
        let section = |heading: &str| {
            let lines = help.lines().skip_while(|line| *line != heading).skip(1);
            lines.take_while(|line| !line.starts_with(char::is_alphabetic)).collect::<String>()
        };
        for (heading, flag) in [
            ("Options:", "--help"),
            ("Seeds and scenarios:", "--draw"),
            ("Cluster and workload:", "--node-count"),
            ("Network:", "--loss"),
            ("Faults:", "--nemesis-interval"),
            ("Checks:", "--max-failures"),
            ("Logs, registers and transactions:", "--key-count"),
            ("Output:", "--store"),
        ] {
            assert!(section(heading).contains(flag), "{flag} is not under {heading}\n{help}");
        }
    }
}

fn short_help_fits_two_screens_and_has_a_valid_example() {
    let help = |line: &str| {
        let output = workbench(&line.split(' ').map(OsStr::new).collect::<Vec<_>>());
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stdout).expect("text")
    };
    let overview = help("-h");
    let list = overview.lines().skip_while(|line| *line != "Commands:").skip(1);
    let names = list.map_while(|line| line.strip_prefix("  ")?.split(' ').next());
    let names: Vec<_> = names.filter(|name| !["", "help"].contains(name)).collect();
    assert!(names.contains(&"test"), "{overview}");
    for name in names {
        let short = help(&format!("{name} -h"));
        assert!(short.lines().count() <= 48, "{short}");
        let (_, example) = short.split_once("Example:\n  workbench ").expect(&short);
        let example = example.split(['\n', '>']).next().expect("a line").trim();
        // An unknown flag or an invalid value would be rejected before `-h` is reached.
        assert!(help(&format!("{example} -h")).lines().count() <= 48, "{example}");
    }
    let simulated = simulation("sweep -h").run().fails(0, &[]).stdout;
    assert!(simulated.lines().count() <= 48 && !simulated.contains("--bin"), "{simulated}");
    let long = help("test --help");
    assert!(long.contains("Each node starts in"), "--help keeps every sentence: {long}");
}
