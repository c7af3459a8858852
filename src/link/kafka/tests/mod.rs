//! Tests of the formats, the cursor and the search for stale keys. They need no broker.

mod formats;
mod logs;
mod recorded;

use trivet_base::types::LinkId;

use super::format::RecordDecoder;
use crate::context::{Context, Failure};
use crate::source::EventKind;

/// The context of a running link from this topic, with these further lines of TOML.
fn context(topic: &str, more: &str) -> Context {
    let link = format!("from.connections = ['c']\nfrom.topic = '{topic}'\nto.table = 't'\n{more}");
    Context { id: LinkId(1), ..Context::for_check("l", toml::from_str(&link).unwrap()) }
}

/// The decoder of a link with these further lines of TOML.
fn decoder(more: &str) -> Result<RecordDecoder, Failure> {
    RecordDecoder::new(&context("t", more))
}

/// `-KEY` for a deletion, `-KEY?` or `-FIELDS?` for a vague one, `KEY=DOCUMENT` for a put and `KEY! REASON` for a dead letter.
fn shown(kind: &EventKind) -> String {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let (old, new) = match kind {
        EventKind::Changed { old, new, .. } => (old, new),
        EventKind::VaguelyDeleted(deletion) => {
            let key = deletion.probable_key.as_ref().map(|key| text(key.as_bytes()));
            return format!("-{}?", key.unwrap_or_else(|| format!("{:?}", deletion.fields)));
        }
        EventKind::Emptied => return "emptied".into(),
        _ => return "passed".into(),
    };
    let old = old.iter().filter(|old| new.as_ref().is_none_or(|row| row.key != **old));
    let new = new.iter().map(|row| match (text(row.key.as_bytes()), &row.value) {
        (key, Ok(value)) if row.kept.is_empty() => format!("{key}={}", text(value)),
        (key, Ok(value)) => format!("{key}={} keeps {}", text(value), row.kept.join(",")),
        (key, Err(why)) => format!("{key}! {why}"),
    });
    old.map(|key| format!("-{}", text(key.as_bytes()))).chain(new).collect::<Vec<_>>().join(" ")
}
