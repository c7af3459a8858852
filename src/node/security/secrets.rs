//! The text of tokens: `trivet.NAME.SECRET`, with 256 random bits in hex. The name finds the stored hash.

use sha2::{Digest, Sha256};
use trivet_base::access::Credential;
use trivet_base::runtime::secret_bytes;
use trivet_base::types::hex_bytes::encode as hex;
use trivet_base::types::{Error, Reason, Result};

/// The beginning of every token, by which scanners can find a leaked one.
const BEGINNING: &str = "trivet.";
const SECRET_BYTES: usize = 32;
/// Maximum length of the text of a token.
const TEXT_BYTES_MAX: usize = 160;

/// A new token.
pub struct NewSecret {
    /// The text for the caller.
    pub text: String,
    /// The hash for the catalog.
    pub hash: String,
}

impl NewSecret {
    /// Creates a token with this name.
    pub fn named(name: &str) -> NewSecret {
        let text = format!("{BEGINNING}{name}.{}", hex(&secret_bytes::<SECRET_BYTES>()));
        NewSecret { hash: hash(&text), text }
    }
}

/// A new name for the token of a login. The tokens of programs have no `~` in their names.
pub fn login_name(user: &str) -> String {
    format!("{user}~{}", hex(&secret_bytes::<4>()))
}

/// Reads the text of a token.
pub(super) fn credential(text: &str) -> Result<Credential> {
    match text.strip_prefix(BEGINNING).and_then(|rest| rest.rsplit_once('.')) {
        Some((name, secret)) if secret.len() == 2 * SECRET_BYTES && text.len() <= TEXT_BYTES_MAX => {
            Ok(Credential::Token { name: name.to_owned(), hash: hash(text) })
        }
        _ => Err(Error::new(
            Reason::Unauthenticated,
            "the token is malformed: send `authorization: Bearer` with the whole text from `trivet token create`",
        )),
    }
}

fn hash(text: &str) -> String {
    hex(&Sha256::digest(text))
}
