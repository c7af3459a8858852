//! Signs the requests to a webhook in two forms: Trivet's own, and that of the specification Standard Webhooks.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::{digest, hmac};
use trivet_base::types::hex_bytes;

use crate::connections::Secrets;

/// The number of bytes of a body's hash in its id.
const ID_BYTES: usize = 16;

/// The keys of one receiver.
pub struct Signer {
    own_key: hmac::Key,
    /// Two during a rotation.
    standard_keys: Vec<hmac::Key>,
}

impl Signer {
    /// Derives the keys from the secrets.
    pub fn new(secrets: &Secrets) -> Result<Signer, String> {
        let secret = secrets.secret.as_deref().ok_or("`secret_file` is missing")?;
        let standard_keys = [secret].into_iter().chain(secrets.second_secret.as_deref()).map(standard_key).collect();
        Ok(Signer { own_key: hmac::Key::new(hmac::HMAC_SHA256, secret), standard_keys })
    }

    /// The headers for a body that is sent at this time.
    pub fn headers(&self, body: &[u8], seconds: u64) -> [(&'static str, String); 5] {
        let own = hex_bytes::encode(sign(&self.own_key, &format!("{seconds}."), body).as_ref());

        // Receivers skip an id that they know, so only an equal body may repeat it.
        let id = format!("msg_{}", hex_bytes::encode(&digest::digest(&digest::SHA256, body).as_ref()[..ID_BYTES]));
        let prefix = format!("{id}.{seconds}.");
        let standard = self.standard_keys.iter().map(|key| format!("v1,{}", STANDARD.encode(sign(key, &prefix, body))));

        [
            ("trivet-timestamp", seconds.to_string()),
            ("trivet-signature", format!("sha256={own}")),
            ("webhook-id", id),
            ("webhook-timestamp", seconds.to_string()),
            ("webhook-signature", standard.collect::<Vec<_>>().join(" ")),
        ]
    }
}

/// The specification writes a key in base64, after an optional prefix. Any other secret is its own key.
fn standard_key(secret: &[u8]) -> hmac::Key {
    let decoded = STANDARD.decode(secret.strip_prefix(b"whsec_").unwrap_or(secret)).ok();
    hmac::Key::new(hmac::HMAC_SHA256, decoded.as_deref().filter(|key| !key.is_empty()).unwrap_or(secret))
}

fn sign(key: &hmac::Key, prefix: &str, body: &[u8]) -> hmac::Tag {
    let mut signature = hmac::Context::with_key(key);
    signature.update(prefix.as_bytes());
    signature.update(body);
    signature.sign()
}
