//! Adds up the bytes of the tables that quotas count, and stores the sums in their rules. Each node then reads from its
//! catalog cache whether to refuse writes.
//!
//! A restore keeps two copies of each table that it replaces: first the one that it fills, then the former one. Tables
//! that fit their quota must survive that, so the second copies are free. But any client can give a table such a name,
//! so they are free only up to the size of the quota.

use std::collections::BTreeMap;

use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::types::{Result, Rule};
use trivet_client::leftovers::{is_leftover, is_staging};
use trivet_node::rules::RowBytesAsk;

use crate::balancing::families::final_name;
use crate::catalog_writes::writer::CatalogWriter;
use crate::policies::rules::replace_unless_changed;
use crate::requests::gather;

/// Updates the used bytes of all quotas that are on.
pub async fn measure(writer: &CatalogWriter) -> Result<()> {
    let directory = writer.node().directory();
    let now_ms = writer.node().clock().wall_ms();
    let quotas = directory.rules().filter(|(_, rule)| rule.quota_bytes.is_some() && rule.is_on(now_ms));
    let (of_history, of_rows): (Vec<_>, Vec<_>) = quotas.partition(|(_, rule)| rule.limits_history());

    measure_alike(writer, &directory, of_rows).await?;
    measure_alike(writer, &directory, of_history).await
}

/// Updates quotas that all count rows, or all count history.
async fn measure_alike(writer: &CatalogWriter, directory: &Directory, quotas: Vec<(&str, &Rule)>) -> Result<()> {
    let Some((_, first)) = quotas.first() else { return Ok(()) };

    let mut question = RowBytesAsk { of_history: first.limits_history(), ..RowBytesAsk::default() };
    for (_, rule) in &quotas {
        let ids = || counted_tables(directory, rule).map(|table| table.descriptor.id);
        question.tables.extend(ids());
        question.full.extend(ids().filter(|_| rule.exceeds_quota() && !rule.observe));
    }
    let (answers, _) = gather(writer.node(), &question).await;
    let sizes = BTreeMap::from_iter(answers.into_iter().flatten().map(|(shard, epoch, bytes)| ((shard, epoch), bytes)));

    // A size counts only for the shard's present epoch. Otherwise a split could count rows twice.
    for (name, rule) in quotas {
        let mut tables = Vec::new();
        let mut has_all_shards = true;
        for table in counted_tables(directory, rule) {
            let parts = Vec::from_iter(table.shards.iter().map(|shard| sizes.get(&(shard.id, shard.epoch)).copied()));
            has_all_shards &= !parts.contains(&None);
            tables.push((table.descriptor.name.as_str(), parts.iter().flatten().sum::<u64>()));
        }

        let used = used_bytes(&tables, rule.quota_bytes.unwrap_or_default());
        let Some(measured) = rule.with_used_bytes(used, has_all_shards) else { continue };

        let is_written = replace_unless_changed(writer, name, rule, &measured).await?;
        if is_written && measured.exceeds_quota() && !rule.exceeds_quota() {
            tracing::warn!(rule = name, used = measured.quota_in_words(), "tables have exceeded their quota");
        }
    }
    Ok(())
}

/// The use of a quota by tables with these names and sizes.
fn used_bytes(tables: &[(&str, u64)], quota: u64) -> u64 {
    // If the table that a restore fills outgrows the present one, it counts instead.
    let mut first_copies: BTreeMap<&str, u64> = BTreeMap::new();
    for &(name, bytes) in tables.iter().filter(|(name, _)| !is_leftover(name) || is_staging(name)) {
        let largest = first_copies.entry(final_name(name)).or_default();
        *largest = bytes.max(*largest);
    }

    let all: u64 = tables.iter().map(|(_, bytes)| bytes).sum();
    let second_copies = all - first_copies.values().sum::<u64>();
    all - second_copies.min(quota)
}

fn counted_tables<'a>(directory: &'a Directory, rule: &'a Rule) -> impl Iterator<Item = &'a TableEntry> {
    let tables = directory.tables().map(|table| &**table);
    tables.filter(|table| rule.counts_bytes_of(&table.descriptor.name) && !directory.is_dropped(table.descriptor.id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_second_copies_of_a_restore_are_free_up_to_the_size_of_the_quota() {
        assert_eq!(used_bytes(&[("a", 60), ("b", 10)], 100), 70);
        assert_eq!(used_bytes(&[("a", 60), ("a.restoring-1f", 50), ("b.restoring-1f", 10)], 100), 70);
        assert_eq!(used_bytes(&[("a", 60), ("a.restoring-1f", 110)], 100), 110);
        assert_eq!(used_bytes(&[("a", 60), ("a.replaced-7", 90)], 100), 60);
        assert_eq!(used_bytes(&[("a", 60), ("a.replaced-7", 90), ("b.replaced-8", 90)], 100), 140);
    }
}
