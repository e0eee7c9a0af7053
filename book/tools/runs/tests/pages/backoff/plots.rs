//! Draws retries on a linear time axis. All times are in milliseconds.

use crate::plot::{LEFT, Plot, RIGHT};

/// `RPC_TIMEOUT` in stage 3c.
const TIMEOUT: i64 = 1000;

/// A row for each attempt, with bars for its timeout and its backoff. The last attempt succeeds.
pub fn timeouts_and_backoffs(attempts: &[i64], heal: i64) -> String {
    let mut plot = Plot::until(7000);
    let top = |row: usize| 24 + 22 * row;
    let bottom = top(attempts.len());
    plot.bar("partition", [0, heal], 4, bottom - 4);
    plot.text("end", plot.x(heal) - 5.0, 18, "partition");
    plot.text("", plot.x(heal) + 5.0, 18, "healed");
    plot.text("", LEFT + 1.0, 18, "timeout");
    for (row, &[sent, retried]) in attempts.array_windows().enumerate() {
        let timed_out = sent + TIMEOUT;
        plot.bar("timeout", [sent, timed_out], top(row) + 5, 4);
        plot.bar("orange", [timed_out, retried], top(row), 14);
        let label = format!("{} ms{}", retried - timed_out, if row == 0 { " backoff" } else { "" });
        plot.text("orange", plot.x(retried) + 4.0, top(row) + 11, &label);
    }
    let last = attempts.len() - 1;
    plot.dot(plot.x(attempts[last]), top(last) + 7, 4);
    plot.text("blue", plot.x(attempts[last]) + 8.0, top(last) + 11, "ok");
    plot.row_label(bottom / 2, "attempts");
    plot.time_axis(bottom, 1);
    plot.svg(bottom + 22, "Attempts during a partition. The timeouts are equal, and each backoff is longer than the last.")
}

/// A panel for each policy, with a row for each value and a mark for each attempt. A value's last attempt succeeds.
pub fn herd(panels: &[(&str, Vec<Vec<i64>>)]) -> String {
    const ROW: usize = 2;
    let mut plot = Plot::until(8000);
    plot.path("rejected", &format!("M{LEFT} 6v8"));
    plot.text("", LEFT + 7.0, 14, "rejected attempt");
    plot.dot(160.0, 10, 3);
    plot.text("", 168.0, 14, "accepted attempt");
    let mut top = 50;
    for (title, values) in panels {
        let bottom = top + ROW * values.len();
        let times = values.concat();
        let last = *times.iter().max().expect("an attempt");
        let total = format!("{} attempts, {:.0} s", times.len(), last as f64 / 1e3);
        plot.text("title", 4.0, top - 9, title);
        plot.text("end", RIGHT + 10.0, top - 9, &total);
        let mut waiting = 0;
        for (row, times) in values.iter().enumerate() {
            let y = top + ROW * row;
            let (&accepted, rejected) = times.split_last().expect("an attempt");
            let visible = rejected.iter().filter(|time| **time <= plot.end);
            let marks: Vec<_> =
                visible.map(|time| format!("M{:.1} {y}v{ROW}", plot.x(*time))).collect();
            plot.path("rejected", &marks.concat());
            if accepted <= plot.end {
                plot.dot(plot.x(accepted), y + ROW / 2, ROW);
            } else {
                waiting += 1;
            }
        }
        if waiting > 0 {
            plot.text("end", RIGHT + 10.0, top + 7, &format!("{waiting} values to go →"));
        }
        plot.row_label(top.midpoint(bottom), &format!("{} values", values.len()));
        plot.time_axis(bottom + 3, 1);
        top = bottom + 54;
    }
    let label = "Attempts over time. A constant delay retries without a break. Doubling retries in waves, \
                 each with one success. Jitter spreads the attempts out.";
    plot.svg(top - 28, label)
}
