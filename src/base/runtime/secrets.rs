//! Cryptography, and random bytes for secrets. A simulation replaces neither.

use rustls::crypto::CryptoProvider;

/// The algorithms of all TLS connections.
#[expect(deprecated, reason = "ring has no post-quantum algorithms, but the others need a C library")]
pub fn cryptography() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// Random bytes from the operating system, for tokens and salts.
pub fn secret_bytes<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    cryptography().secure_random.fill(&mut bytes).expect("the system provides random bytes");
    bytes
}
