//! Quantiles, computed as in Jepsen.

/// The quantiles that are reported for latencies: min, p50, p95, p99 and max.
pub const QUANTILE_POINTS: [f64; 5] = [0.0, 0.5, 0.95, 0.99, 1.0];

/// Latencies at [`QUANTILE_POINTS`], in whole milliseconds.
pub type Quantiles = [u64; QUANTILE_POINTS.len()];

/// The latency at each of the [`QUANTILE_POINTS`], or `None` if there are no latencies.
pub(crate) fn quantiles(mut latencies: Vec<u64>) -> Option<Quantiles> {
    latencies.sort_unstable();
    at_points(&latencies, QUANTILE_POINTS)
}

/// The [quantile] of `sorted` values at each of the points, or `None` if there are no values.
pub fn at_points<T: Copy, const N: usize>(sorted: &[T], points: [f64; N]) -> Option<[T; N]> {
    let first = *quantile(sorted, 0.0)?;
    Some(points.map(|point| quantile(sorted, point).copied().unwrap_or(first)))
}

/// Jepsen's quantile: the item at index `min(n - 1, floor(n * point))`, or `None` if `sorted` is empty.
pub fn quantile<T>(sorted: &[T], point: f64) -> Option<&T> {
    let index = (sorted.len() as f64 * point).floor() as usize;
    sorted.get(index.min(sorted.len().checked_sub(1)?))
}
