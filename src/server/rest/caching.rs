//! How long caches may keep a response, so that no reader gets a state older than its `max_age`.
//!
//! A standard cache subtracts `Age` from `max-age`. nginx does not: it ignores `Age`, keeps a response to the end of its
//! last second, and passes it on without adding the time that it was stored. So nginx gets its own lifetime in
//! `X-Accel-Expires`, and browsers behind a shared cache get `max-age=0`.

use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, header};

/// The lifetime of a response in caches, in whole seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CacheLifetime {
    /// The age of the state, rounded up.
    age: u64,
    /// The age at which the response is stale.
    max_age: u64,
    /// Whether shared caches may store the response.
    is_public: bool,
}

impl CacheLifetime {
    /// The lifetime of a state that is at most `age` old, and has a row that expires after `expires_in`.
    pub(super) fn new(
        max_age: Duration,
        age: Duration,
        expires_in: Option<Duration>,
        is_public: bool,
    ) -> CacheLifetime {
        let age = age.as_secs().saturating_add(1);
        let at_expiry = expires_in.map_or(u64::MAX, |left| age.saturating_add(left.as_secs()));
        // Caches need not understand greater numbers.
        let max_age = max_age.as_secs().min(at_expiry).min(i32::MAX as u64);
        CacheLifetime { age, max_age, is_public }
    }

    fn nginx_seconds(self) -> u64 {
        self.max_age.saturating_sub(self.age).saturating_sub(1)
    }

    /// Whether the response may be a 304. If a 304 has no lifetime, nginx renews its copy with the lifetime of the first
    /// response.
    pub(super) fn may_confirm(self) -> bool {
        !self.is_public || self.nginx_seconds() > 0
    }

    pub(super) fn write_to(self, headers: &mut HeaderMap) {
        let CacheLifetime { age, max_age, is_public } = self;
        let control = if is_public {
            headers.insert("x-accel-expires", self.nginx_seconds().into());
            format!("public, max-age=0, s-maxage={max_age}")
        } else {
            headers.insert(header::VARY, HeaderValue::from_static("authorization"));
            format!("private, max-age={max_age}")
        };
        headers.insert(header::CACHE_CONTROL, HeaderValue::try_from(control).expect("the text is ASCII"));
        headers.insert(header::AGE, age.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_cache_keeps_a_response_beyond_its_max_age_or_its_expiry() {
        let samples = [0, 1, 999, 1_000, 1_001, 2_500, 3_000, 4_999, 5_000, 60_000];
        for (max_age, age, expires_in) in
            samples.iter().flat_map(|&a| samples.iter().flat_map(move |&b| samples.map(|c| (a, b, c))))
        {
            let ms = Duration::from_millis;
            let lifetime = CacheLifetime::new(ms(max_age), ms(age), Some(ms(expires_in)), true);
            let allowed_ms = max_age.saturating_sub(age).min(expires_in);
            let standard_ms = lifetime.max_age.saturating_sub(lifetime.age) * 1_000;
            let nginx_ms = if lifetime.nginx_seconds() > 0 { (lifetime.nginx_seconds() + 1) * 1_000 } else { 0 };
            assert!(standard_ms.max(nginx_ms) <= allowed_ms, "{max_age} {age} {expires_in}: {lifetime:?}");
            assert!(standard_ms + 2_000 > allowed_ms, "{max_age} {age} {expires_in}: {lifetime:?}");
        }
    }
}
