//! The settings of a table as a part of its staging name, by which an interrupted restore finds the table again.

use trivet_base::fingerprint::FingerprintText;
use trivet_base::types::Partitioning;
use trivet_wire::admin::NewTable;

/// The text that every build hashes for these settings.
pub(super) fn settings_text(settings: &NewTable) -> String {
    let partitioning = match &settings.partitioning {
        Partitioning::Hash => "Hash".to_owned(),
        Partitioning::Range { group_delimiter } => {
            format!("Range {{ group_delimiter: {} }}", group_delimiter.fingerprint_text())
        }
    };

    let fields = [
        format!("name: {}", settings.name.fingerprint_text()),
        format!("partitioning: {partitioning}"),
        format!("shards: {}", settings.shards),
        format!("split_points: {}", settings.split_points.fingerprint_text()),
        format!("replication: {}", settings.replication.fingerprint_text()),
        format!("read_replicas: {}", settings.read_replicas),
        format!("read_replica_zone: {}", settings.read_replica_zone.fingerprint_text()),
        format!("history_ms: {}", settings.history_ms),
        format!("dry_run: {}", settings.dry_run),
    ];
    format!("NewTable {{ {} }}", fields.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_have_the_texts_that_the_releases_hashed() {
        assert_eq!(
            settings_text(&NewTable::hash("", 8)),
            "NewTable { name: \"\", partitioning: Hash, shards: 8, split_points: [], replication: None, \
             read_replicas: 0, read_replica_zone: None, history_ms: 3600000, dry_run: false }"
        );

        let range = NewTable {
            partitioning: Partitioning::Range { group_delimiter: Some("/".into()) },
            replication: Some(5),
            read_replicas: 1,
            read_replica_zone: Some("west".into()),
            ..NewTable::range("", vec!["g".into(), "p".into()])
        };
        assert_eq!(
            settings_text(&range),
            "NewTable { name: \"\", partitioning: Range { group_delimiter: Some(\"/\") }, shards: 3, \
             split_points: [b\"g\", b\"p\"], replication: Some(5), read_replicas: 1, \
             read_replica_zone: Some(\"west\"), history_ms: 3600000, dry_run: false }"
        );
    }
}
