//! The Content Security Policy of a page, which allows only the page's own scripts.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hmac_sha256::Hash;

/// Builds a policy that forbids all network requests and lets only `scripts` run. It lists the scripts by hash.
pub fn policy(scripts: &[&str]) -> String {
    let hash =
        |script: &&str| format!(" 'sha256-{}'", STANDARD.encode(Hash::hash(script.as_bytes())));
    let scripts: String = scripts.iter().map(hash).collect();
    format!(
        "default-src 'none'; style-src 'unsafe-inline'; script-src{scripts}; \
         base-uri 'none'; form-action 'none'"
    )
}

#[cfg(test)]
mod tests {
    use super::policy;

    #[test]
    fn scripts_are_known_by_their_hashes() {
        let expected = "script-src 'sha256-RFWPLDbv2BY+rCkDzsE+0fr8ylGr2R2faWMhq4lfEQc=';";
        assert!(policy(&["doSomething();"]).contains(expected), "{}", policy(&["doSomething();"]));
    }
}
