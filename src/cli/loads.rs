//! `trivet table list --sort`: the sizes of tables, and how much they are used.

use std::collections::HashMap;

use clap::ValueEnum;
use trivet_wire::admin::{TableDetails, TableLoad};

use super::render;
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;

/// The column by which tables are sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum SortBy {
    /// By name
    Name,
    /// Most rows first
    Rows,
    /// Largest first
    Size,
    /// Most reads first
    Reads,
    /// Most writes first
    Writes,
    /// Most reads and writes first
    Requests,
}

/// Runs `table list --sort`.
pub async fn list(sort: SortBy, global: &Global) -> Ended {
    let admin = global.connect().await?.admin().within(global.deadline);
    let mut details: HashMap<_, _> = admin.tables().await?.into_iter().map(|table| (table.table.id, table)).collect();
    let loads = admin.table_loads().await?;
    eprint!("{}", render::missing_nodes(&loads.missing));

    let mut list: Vec<_> =
        loads.tables.into_iter().filter_map(|load| Some((details.remove(&load.id)?, load))).collect();
    let key = |load: &TableLoad| match sort {
        SortBy::Name => (None, None),
        SortBy::Rows => (load.rows, None),
        // New tables have no sorted files yet, so their rows decide.
        SortBy::Size => (load.bytes, load.rows),
        SortBy::Reads => (Some(whole(load.reads_per_second)), None),
        SortBy::Writes => (Some(whole(load.writes_per_second)), None),
        SortBy::Requests => (Some(requests(load)), None),
    };
    list.sort_by(|(_, one), (_, two)| key(two).cmp(&key(one)).then_with(|| one.name.cmp(&two.name)));

    if global.json() {
        let row = |(details, load): &(TableDetails, TableLoad)| {
            let mut row = render::table_json(details);
            row["rows"] = load.rows.into();
            row["bytes"] = load.bytes.into();
            row["requests_per_second"] = requests(load).into();
            row["reads_per_second"] = whole(load.reads_per_second).into();
            row["writes_per_second"] = whole(load.writes_per_second).into();
            row
        };
        global.say_rows(list.iter().map(row).collect())?;
    } else {
        say_text!("{}", render::loads(&list));
    }
    Ok(Exit::Ok)
}

/// Rounds a rate up, so that only an idle table shows 0.
fn whole(rate: f64) -> u64 {
    rate.ceil() as u64
}

fn requests(load: &TableLoad) -> u64 {
    whole(load.reads_per_second + load.writes_per_second)
}
