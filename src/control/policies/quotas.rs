//! Adds up the bytes of the tables that quotas count, and stores the sums in their rules. Each node then reads from its
//! catalog cache whether to refuse writes.

use std::collections::BTreeMap;

use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::types::{Result, Rule};
use trivet_node::rules::RowBytesAsk;

use crate::catalog_writes::writer::CatalogWriter;
use crate::policies::rules::replace_unless_changed;
use crate::requests::gather;

/// Updates the used bytes of all quotas that are on.
pub async fn measure(writer: &CatalogWriter) -> Result<()> {
    let node = writer.node();
    let directory = node.directory();
    let now_ms = node.clock().wall_ms();
    let quotas = Vec::from_iter(directory.rules().filter(|(_, rule)| rule.quota_bytes.is_some() && rule.is_on(now_ms)));
    if quotas.is_empty() {
        return Ok(());
    }

    let mut question = RowBytesAsk::default();
    for (_, rule) in &quotas {
        let ids = || counted_tables(&directory, rule).map(|table| table.descriptor.id);
        question.tables.extend(ids());
        question.full.extend(ids().filter(|_| rule.exceeds_quota() && !rule.observe));
    }
    let (answers, _) = gather(node, &question).await;
    let sizes = BTreeMap::from_iter(answers.into_iter().flatten().map(|(shard, epoch, bytes)| ((shard, epoch), bytes)));

    // A size counts only for the shard's present epoch. Otherwise a split could count rows twice.
    for (name, rule) in quotas {
        let shards = counted_tables(&directory, rule).flat_map(|table| table.shards.iter());
        let parts: Vec<Option<u64>> = shards.map(|shard| sizes.get(&(shard.id, shard.epoch)).copied()).collect();
        let Some(measured) = rule.with_used_bytes(parts.iter().flatten().sum(), !parts.contains(&None)) else {
            continue;
        };

        let is_written = replace_unless_changed(writer, name, rule, &measured).await?;
        if is_written && measured.exceeds_quota() && !rule.exceeds_quota() {
            tracing::warn!(rule = name, used = measured.quota_in_words(), "tables have exceeded their quota");
        }
    }
    Ok(())
}

fn counted_tables<'a>(directory: &'a Directory, rule: &'a Rule) -> impl Iterator<Item = &'a TableEntry> {
    let tables = directory.tables().map(|table| &**table);
    tables.filter(|table| rule.counts_bytes_of(&table.descriptor.name) && !directory.is_dropped(table.descriptor.id))
}
