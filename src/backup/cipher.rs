//! Encryption of the files of a backup with age (age-encryption.org), so that other tools can decrypt them too.
//!
//! Only the public key is needed to take a backup. Manifests are not encrypted, because the next backup reads them.

use std::collections::BTreeSet;
use std::io::{Read, Write};
use std::path::PathBuf;

use age::{DecryptError, Decryptor, Encryptor, Identity, IdentityFile};

use crate::error::{BackupError, Cause, Result};
use crate::seal::checksum;

/// Length of the fingerprint of a key, in hex digits.
const FINGERPRINT_DIGITS: usize = 16;

/// A public key, as `age-keygen` prints it.
#[derive(Clone, Debug)]
pub enum PublicKey {
    /// A key that is also safe against quantum computers: `age1pq1…`.
    Hybrid(Box<age::pq::Recipient>),
    /// A key of older versions of age: `age1…`.
    #[expect(deprecated, reason = "most tools still make such keys")]
    Classic(age::x25519::Recipient),
}

impl PublicKey {
    fn recipient(&self) -> &dyn age::Recipient {
        match self {
            PublicKey::Hybrid(key) => key.as_ref(),
            PublicKey::Classic(key) => key,
        }
    }
}

/// Parses the public keys of `--encrypt-to`. Errors never repeat a text, because it may be a private key.
pub fn parse_public_keys(texts: &[String]) -> Result<Vec<PublicKey>> {
    let parse = |text: &String| {
        let classic = || text.parse().ok().map(PublicKey::Classic);
        let key = text.parse().ok().map(|key| PublicKey::Hybrid(Box::new(key))).or_else(classic);
        key.ok_or_else(|| {
            let what = if text.contains("AGE-SECRET-KEY") { "a private key" } else { "not a public key of age" };
            BackupError::new(
                Cause::InvalidOptions,
                format!(
                    "the value of --encrypt-to is {what}: `age-keygen -y FILE` prints the public key, such as age1…"
                ),
            )
        })
    };
    let keys = texts.iter().map(parse).collect::<Result<Vec<_>>>()?;

    let hybrid = keys.iter().filter(|key| matches!(key, PublicKey::Hybrid(_))).count();
    if hybrid != 0 && hybrid != keys.len() {
        return Err(BackupError::new(
            Cause::InvalidOptions,
            "age cannot encrypt to age1pq1… keys and age1… keys together: use keys of one kind",
        ));
    }
    Ok(keys)
}

/// Short texts by which a later backup recognises these keys: the start of the SHA-256 of each.
pub fn fingerprints(keys: &[PublicKey]) -> BTreeSet<String> {
    let text = |key: &PublicKey| match key {
        PublicKey::Hybrid(key) => key.to_string(),
        PublicKey::Classic(key) => key.to_string(),
    };
    keys.iter().map(|key| checksum(text(key).as_bytes())[..FINGERPRINT_DIGITS].to_owned()).collect()
}

/// Encrypts a file so that the owner of any of these keys can read it.
pub fn encrypt(keys: &[PublicKey], plain: &[u8]) -> Result<Vec<u8>> {
    let failed = |error: String| BackupError::new(Cause::Internal, format!("cannot encrypt: {error}"));
    let keys = keys.iter().map(PublicKey::recipient);
    let encryptor = Encryptor::with_recipients(keys).map_err(|error| failed(error.to_string()))?;

    let mut out = encryptor.wrap_output(Vec::with_capacity(plain.len())).map_err(|error| failed(error.to_string()))?;
    out.write_all(plain)?;
    Ok(out.finish()?)
}

/// The private keys that the user gave.
#[derive(Default)]
pub struct PrivateKeys(Vec<Box<dyn Identity + Send + Sync>>);

impl PrivateKeys {
    /// Reads key files, as `age-keygen` writes them.
    pub fn read(files: &[PathBuf]) -> Result<PrivateKeys> {
        let mut keys = Vec::new();
        for file in files {
            let cannot = |error: String| {
                BackupError::new(Cause::Store, format!("cannot read the key in {}: {error}", file.display()))
            };
            let read = IdentityFile::from_file(file.to_string_lossy().into_owned());
            let read = read.map_err(|error| cannot(error.to_string()))?.into_identities();
            keys.extend(read.map_err(|error| cannot(error.to_string()))?);
        }
        Ok(PrivateKeys(keys))
    }

    /// Whether there is no key.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Decrypts a file. The message of the error lacks its subject. A missing or wrong key is a usage error.
    pub fn decrypt(&self, content: &[u8]) -> Result<Vec<u8>> {
        if self.is_empty() {
            return Err(BackupError::new(
                Cause::InvalidOptions,
                "is encrypted: give the file of the private key with --key",
            ));
        }

        let damaged = |error: String| BackupError::new(Cause::Damaged, format!("cannot be decrypted: {error}"));
        let decryptor = Decryptor::new_buffered(content).map_err(|error| damaged(error.to_string()))?;
        let keys = self.0.iter().map(|key| key.as_ref() as &dyn Identity);
        let mut plain = Vec::new();
        let mut reader = decryptor.decrypt(keys).map_err(|error| match error {
            DecryptError::NoMatchingKeys => {
                BackupError::new(Cause::InvalidOptions, "is encrypted for another key than --key has")
            }
            error => damaged(error.to_string()),
        })?;
        reader.read_to_end(&mut plain).map_err(|error| damaged(error.to_string()))?;
        Ok(plain)
    }
}
