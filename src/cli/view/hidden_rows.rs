//! Warns of a merged view that hides rows: of several rows of one source with the same tag, it shows only one.
//!
//! The check reads the first rows of each source with ordinary scans. So it warns only of rows that it has seen.

use std::collections::HashMap;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::Clock;
use trivet_base::types::{Edition, ReadLevel, ScanBounds};
use trivet_client::Client;
use trivet_projection::{Definition, Kind, Projector};
use trivet_wire::admin::ViewDetails;

use super::serving::ServingView;
use crate::common::text;

/// Maximum number of rows that the check reads from one source. It also bounds the tags that it remembers.
const SAMPLE_ROWS_MAX: usize = 20_000;
/// The check requests no further page of a source after this time, and waits no longer for one page.
const SAMPLE_TIME_MAX: Duration = Duration::from_secs(1);

/// Two rows of one source that belong to the same merged document.
struct SharedTag {
    tag: Bytes,
    keys: [Bytes; 2],
}

/// Prints a warning for each source of which the view hides rows. Sources that the caller cannot scan get none.
pub async fn warn(client: &Client, view: &ViewDetails) {
    let parsed = Definition::parse_without_expressions(&view.definition).ok();
    let Some(definition) = parsed.filter(|definition| definition.kind == Kind::Merged) else { return };

    let name = &view.table.table.name;
    let serving =
        ServingView::list(client).await.unwrap_or_default().into_iter().find(|it| it.definition.name == *name);
    let edition = serving.map_or(Edition::of_level(client.level()), |serving| serving.edition);
    let Ok(projector) = Projector::new(&definition, edition) else { return };

    for (source, table) in definition.source_tables().into_iter().enumerate() {
        let Some(SharedTag { tag, keys }) = find_shared_tag(client, &projector, edition, (source, table)).await else {
            continue;
        };
        eprintln!(
            "warning: several rows of {table} belong to one document of {name}, such as {} and {} to {{{}}}; a merged \
             view shows only the row with the smallest key, and hides the others. To get all of them, create a view \
             with kind = \"rekeyed\" and the same tables and partition_by, and read it with `trivet lookup`",
            text::show(&keys[0]),
            text::show(&keys[1]),
            text::show(&tag),
        );
    }
}

async fn find_shared_tag(
    client: &Client,
    projector: &Projector,
    edition: Edition,
    (source, table): (usize, &str),
) -> Option<SharedTag> {
    let clock = Clock::system();
    let until = clock.now() + SAMPLE_TIME_MAX;
    let table = client.table(table).at(ReadLevel::Any).within(SAMPLE_TIME_MAX);
    let mut scan = table.scan(ScanBounds::All).limit(SAMPLE_ROWS_MAX as u64);

    let mut key_of_tag: HashMap<Bytes, Bytes> = HashMap::new();
    while clock.now() < until {
        for row in scan.next_page().await.ok()??.body.rows {
            let Some(value) = row.value.filter(|_| edition.has_expiring_rows() || row.expires_ms.is_none()) else {
                continue;
            };
            // A copy, because the row's own key would keep its whole page in memory.
            let key = Bytes::copy_from_slice(&row.key);

            for part in projector.contributions(source, &key, &value).unwrap_or_default() {
                if let Some(other) = key_of_tag.get(&part.tag) {
                    return Some(SharedTag { tag: part.tag, keys: [other.clone(), key] });
                }
                if key_of_tag.len() < SAMPLE_ROWS_MAX {
                    key_of_tag.insert(part.tag, key.clone());
                }
            }
        }
    }
    None
}
