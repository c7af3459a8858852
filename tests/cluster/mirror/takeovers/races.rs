//! Changes of tables and views that race a switch. Each is either refused, or reaches the new primary.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::Barrier;
use tokio_util::sync::CancellationToken;
use trivet_base::types::{Reason, Result, is_mirrored};
use trivet_wire::admin::{NewTable, NewView, TableChange};

use super::{copy_all, hand_over, run_all};
use crate::mirror::pair::{Pair, Region};

/// Maximum number of changes of one kind. The last one waits for the handover, however slow that is.
const CHANGES_MAX: u64 = 200;

#[derive(Clone, Copy, Debug)]
enum Change {
    Create,
    View,
    Rename,
    Ttl,
    Truncate,
}

impl Change {
    async fn make(self, region: &Region, number: u64) -> Result<()> {
        let admin = region.client.admin();
        let of = |table: &str| TableChange { table: table.into(), ..TableChange::default() };
        match self {
            Change::Create => admin.create_table(NewTable::hash(format!("c{number}"), 1)).await.map(drop),
            Change::View => {
                let rest = "kind = 'rekeyed'\n[[sources]]\ntable = 't'\npartition_by = 'group'";
                admin.create_view(NewView::of(&format!("name = 'v{number}'\n{rest}"))).await.map(drop)
            }
            Change::Rename => {
                let new_name = Some(format!("r{number}"));
                admin.alter_table(TableChange { new_name, ..of(&format!("r{}", number - 1)) }).await.map(drop)
            }
            Change::Ttl => admin.alter_table_with_ttl(of("a"), Some(Duration::from_secs(number))).await.map(drop),
            Change::Truncate => admin.truncate_table("e", false).await.map(drop),
        }
    }

    /// Makes one change, waits for the start, and continues until the cluster refuses. Returns the number of successes.
    async fn race(self, region: &Region, start: &Barrier, handed_over: &CancellationToken) -> u64 {
        self.make(region, 1).await.expect("a primary accepts the change");
        start.wait().await;
        for number in 2..=CHANGES_MAX {
            if number == CHANGES_MAX {
                handed_over.cancelled().await;
            }
            if let Err(error) = self.make(region, number).await {
                assert_eq!(error.reason, Reason::ReadOnlyTable, "{self:?}: {error}");
                return number - 1;
            }
        }
        panic!("{self:?} is never refused");
    }
}

/// The user's tables and views, with their default TTLs.
async fn tables(region: &Region) -> BTreeMap<String, Option<u64>> {
    let all = region.client.admin().tables().await.expect("the tables").into_iter().map(|details| details.table);
    all.filter(|table| is_mirrored(&table.name)).map(|table| (table.name, table.default_ttl_ms)).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn the_new_primary_has_exactly_the_acknowledged_changes_of_tables_and_views() {
    let Pair { mut east, mut west } = Pair::mirrored(1).await;
    for name in ["a", "e", "r0"] {
        east.cluster.create_hash_table(name, 1).await;
    }
    run_all(&east, &["put e k old", "put r0 k kept"]);
    copy_all(&east, &mut west).await;
    // On a slow machine, this runner would cancel the handover.
    east.stop_runner();

    let changes = [Change::Create, Change::View, Change::Rename, Change::Ttl, Change::Truncate];
    let start = Barrier::new(changes.len() + 1);
    let schema = async || {
        let all = east.client.admin().mirror_schema(None).await.expect("the schema").tables.expect("visible");
        all.into_iter().map(|it| (it.table.id, it.table.name, it.table.default_ttl_ms)).collect::<Vec<_>>()
    };
    let handed_over = CancellationToken::new();
    let races = join_all(changes.map(|change| change.race(&east, &start, &handed_over)));
    let (counts, at_handover) = tokio::join!(races, async {
        start.wait().await;
        hand_over(&east, &west).await;
        handed_over.cancel();
        schema().await
    });
    assert_eq!(schema().await, at_handover, "the last round could miss a later change");

    tokio::join!(east.start_runner(), west.start_runner());
    west.switch().await;
    east.catch_up();

    let [created, views, renamed, ttl, _] = counts[..] else { panic!("{counts:?}") };
    let new = (1..=created).map(|number| format!("c{number}")).chain((1..=views).map(|number| format!("v{number}")));
    let names = new.chain([format!("r{renamed}"), "e".into(), "t".into()]);
    let expected: BTreeMap<_, _> = names.map(|name| (name, None)).chain([("a".into(), Some(ttl * 1_000))]).collect();
    for region in [&west, &east] {
        assert_eq!(tables(region).await, expected, "{}", region.name);
        assert_eq!(region.rows(&format!("r{renamed}")).await["k"], "kept");
        assert_eq!(region.rows("e").await, BTreeMap::new());
    }
}
