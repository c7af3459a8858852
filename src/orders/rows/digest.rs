//! The digests that rows have instead of personal data. The input of a digest is a part of the stored format.

use sha2::{Digest as _, Sha256};
use trivet_wire::orders::{Amount, Submission};

/// The digest of some texts, in hexadecimal digits.
pub fn digest_of(texts: &[&str]) -> String {
    let mut digest = Digest(Sha256::new());
    texts.iter().for_each(|text| digest.add(text));
    digest.finish()
}

/// The first 128 bits of SHA-256. Each part has its length before it, so different parts never give the same input.
pub struct Digest(Sha256);

impl Digest {
    /// The digest of a submission, to which a caller may add more.
    pub fn of(submission: &Submission, created_ms: Option<u64>) -> Digest {
        let mut digest = Digest(Sha256::new());
        digest.add(&submission.business_key);
        digest.add(&submission.user_id);
        digest.add_number(Some(submission.amount.hundredths()));
        digest.add_number(created_ms);

        digest.add_number(Some(submission.items.len() as u64));
        for item in &submission.items {
            digest.add(&item.product_id);
            digest.add_number(Some(item.quantity.into()));
            digest.add_number(item.price.map(Amount::hundredths));
        }
        digest
    }

    /// Adds a text.
    pub fn add(&mut self, text: &str) {
        self.add_number(Some(text.len() as u64));
        self.0.update(text);
    }

    /// Adds a number, or its absence.
    pub fn add_number(&mut self, number: Option<u64>) {
        self.0.update([u8::from(number.is_some())]);
        self.0.update(number.unwrap_or_default().to_be_bytes());
    }

    /// The digest in hexadecimal digits.
    pub fn finish(self) -> String {
        let bits = *self.0.finalize().first_chunk().expect("SHA-256 has 32 bytes");
        format!("{:032x}", u128::from_be_bytes(bits))
    }
}
