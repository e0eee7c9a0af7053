//! Every command and every page explains a failing run in the same words.

use std::fs;

use scraper::Html;
use serde_json::{Value as Json, json};

use crate::assessment::assert_says;
use crate::harness::workbench;
use crate::simulated::{RUN_AS_SIMULATION, simulation};
use crate::watch::{Watch, launcher};

crate::tests![a_failure_has_one_explanation];

/// This server counts its IDs only in memory, so it repeats them after a kill.
const SERVER: &str = "silent";

const SCENARIO: &str = "workload = 'unique-ids'\nnode-count = 1\nsteps = [
    { at = 0, node = 'n0', op = 'generate' },
    { at = 0.1, kill = 'n0' },
    { at = 0.1, start = 'n0' },
    { at = 0.2, node = 'n0', op = 'generate' },
]";

fn text_of_page(html: &str) -> String {
    Html::parse_document(html).root_element().text().collect::<Vec<_>>().join(" ")
}

fn a_failure_has_one_explanation() {
    // The other commands get the smallest run that `watch` has found.
    let watch = launcher(SERVER, "-- -w unique-ids --node-count 1 --scenario kill.toml").with(
        |command, folder| {
            fs::write(folder.join("kill.toml"), SCENARIO).expect("a file");
            command
        },
    );
    let watch = Watch::of(watch);
    let scenario = watch.wait_for("invalid")["smallest"].as_str().expect("a scenario").to_owned();
    let experiment: Json =
        serde_json::from_str(&watch.post("/lab/read", &json!(scenario)).1).expect("an experiment");
    let lab: Json = serde_json::from_str(&watch.post("/lab/ask", &json!({"run": experiment})).1)
        .expect("a run");
    let mut with_headline = vec![text_of_page(&watch.get("/report?1")), watch.end().stdout];

    let run = |command: &str| {
        let launcher = simulation(&format!("{command} --scenario smallest.toml"));
        let launcher = launcher.with(|command, folder| {
            fs::write(folder.join("smallest.toml"), &scenario).expect("a file");
            command.env(RUN_AS_SIMULATION, SERVER).current_dir(folder)
        });
        launcher.run()
    };
    let (single, shrunk, sweep) = (run("test"), run("shrink"), run("sweep --seeds 1"));
    let sweep_page = fs::read_to_string(sweep.store.join("sweep/latest/report.html"));
    with_headline.push(text_of_page(&single.text("report.html")));
    workbench(&["report".as_ref(), single.store.join("latest").as_ref()]);
    with_headline.push(text_of_page(&single.text("report.html")));
    let others =
        [single.stdout, shrunk.stdout, sweep.stdout, text_of_page(&sweep_page.expect("a page"))];

    let lines = lab["why"][0]["lines"].as_array().expect("an explanation");
    assert!(lines.contains(&json!("n0 never used its disk")), "{lines:?}");
    for output in with_headline.iter().chain(&others) {
        lines.iter().for_each(|line| assert_says(output, line.as_str().expect("a sentence")));
    }
    for output in &with_headline {
        let headline = lab["verdict"]["points"][0].as_str().expect("a headline");
        assert_says(&output.to_lowercase(), &headline.to_lowercase());
    }
}
