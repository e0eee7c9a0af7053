//! Random numbers. A run has one seed, and derives a separate generator from it for each purpose.
//! That way, the purposes are independent: sampling an extra latency doesn't change which partitions occur.

use rand::SeedableRng;
use rand::rngs::StdRng;

/// The deterministic generator for a `seed` and a `purpose`, such as `"nemesis"` or `"node n3"`.
/// Only the first 24 bytes of `purpose` are used, so purposes must differ within those bytes.
pub fn generator(seed: u64, purpose: &str) -> StdRng {
    let mut bytes = [0; 32];
    bytes[..8].copy_from_slice(&seed.to_le_bytes());
    for (byte, letter) in bytes[8..].iter_mut().zip(purpose.bytes()) {
        *byte = letter;
    }
    StdRng::from_seed(bytes)
}

#[cfg(test)]
mod tests {
    use rand::RngExt;

    use super::generator;

    #[test]
    fn a_stream_depends_on_the_seed_and_the_purpose() {
        let first = |seed, purpose| generator(seed, purpose).random::<u64>();
        assert_eq!(first(1, "nemesis"), first(1, "nemesis"));
        assert_ne!(first(1, "nemesis"), first(2, "nemesis"));
        assert_ne!(first(1, "node n1"), first(1, "node n2"));
    }
}
