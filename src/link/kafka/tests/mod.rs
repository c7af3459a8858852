//! Tests of the formats, the cursor and the search for stale keys. They need no broker.

mod formats;
mod logs;

use super::format::Decoder;
use crate::context::Failure;
use crate::source::EventKind;

/// The decoder of a link with these further lines of TOML.
fn decoder(more: &str) -> Result<Decoder, Failure> {
    Decoder::new(
        &toml::from_str(&format!("from.connections = ['c']\nfrom.topic = 't'\nto.table = 't'\n{more}")).unwrap(),
    )
}

/// `-KEY` for a deletion, `KEY=DOCUMENT` for a put and `KEY! REASON` for a dead letter.
fn shown(kind: &EventKind) -> String {
    let EventKind::Changed { old, new, .. } = kind else { return "passed".into() };
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let old = old.iter().filter(|old| new.as_ref().is_none_or(|row| row.key != **old));
    let new = new.iter().map(|row| match (text(row.key.as_bytes()), &row.value) {
        (key, Ok(value)) if row.kept.is_empty() => format!("{key}={}", text(value)),
        (key, Ok(value)) => format!("{key}={} keeps {}", text(value), row.kept.join(",")),
        (key, Err(why)) => format!("{key}! {why}"),
    });
    old.map(|key| format!("-{}", text(key.as_bytes()))).chain(new).collect::<Vec<_>>().join(" ")
}
