//! Formats the cluster and its data for the terminal: plain tables without borders, one item per row.
//!
//! Everything here is a pure function from values to text or JSON. Versions are 64-bit numbers, which not every JSON
//! parser reads exactly, so in JSON they are strings. [`Table`] aligns columns. The submodules are `data` for keys,
//! values and answers, `cluster` for nodes, tables and shards, `views` and `documents` for views, `monitoring`
//! for problems and slow calls, and `rules`.

mod cluster;
mod data;
mod documents;
mod monitoring;
mod rules;
mod views;

use comfy_table::presets::NOTHING;
use comfy_table::{ContentArrangement, Table as Grid};

pub use cluster::{
    balance, balance_json, balancing, balancing_json, checksum, checksum_json, loads, node_json, nodes, owned, shard,
    shard_json, shards, status, status_json, table, table_json, tables, upgrade,
};
pub use data::{
    change_json, change_line, get_json, header_json, history_table, not_applied, outcome_json, row_json, scan_table,
};
pub use documents::{json as documents_json, sample as sampled_documents};
pub use monitoring::{missing_nodes, slow_call_json, slow_calls, slow_group_json, slow_groups};
pub use rules::{allowance, allowance_json, forecast_json, forecasts, rules, rules_json};
pub use views::{
    ShardComparison, verification, verification_json, view, view_json, view_pausing, view_progress, views,
};

use crate::common::{output, text};

/// What a `pause` or `resume` command requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PauseAction {
    /// Stop the background work.
    Pause,
    /// Continue it.
    Resume,
}

/// A text table: a header and rows, each column as wide as its widest cell.
pub struct Table {
    grid: Grid,
}

impl Table {
    /// The header is printed in capitals. An empty one is left out.
    pub fn new(header: &[&str]) -> Table {
        let mut grid = Grid::new();
        grid.load_style(NOTHING).set_content_arrangement(ContentArrangement::Disabled).force_no_tty();
        if !header.is_empty() {
            grid.set_header(header.iter().map(|name| name.to_uppercase()).collect::<Vec<_>>());
        }
        Table { grid }
    }

    /// Adds a row. Control characters are escaped, so a cell cannot break the lines or the columns.
    pub fn row(&mut self, cells: Vec<String>) {
        let shown = |cell: &String| output::escaped(&text::show(cell.as_bytes())).into_owned();
        self.grid.add_row(cells.iter().map(shown).collect::<Vec<_>>());
    }

    /// Renders the table, without spaces at the ends of lines.
    pub fn render(&self) -> String {
        let mut text = String::new();
        for line in self.grid.lines() {
            text.push_str(line.strip_prefix(' ').unwrap_or(&line).trim_end());
            text.push('\n');
        }
        text
    }
}
