//! The metrics by table. The busiest tables have series of their own, and the rest share one.
//!
//! This file writes the Prometheus text itself, because the metrics recorder cannot remove a series. Each call is added
//! to exactly one series, so no counter falls when a table gains or loses its own.

use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Number of tables with series of their own.
const NAMED_MAX: usize = 100;
/// The busiest tables are chosen again after this many ticks.
const CHOOSE_EVERY_TICKS: u64 = 60;
/// The label of the rest. A table with this name always belongs to the rest.
const OTHER: &str = "other";

/// The reads or the writes of a table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct CallCounts {
    pub calls: u64,
    pub failures: u64,
    pub micros: u64,
}

#[derive(Default)]
pub(super) struct BusiestTables {
    named: BTreeMap<String, [CallCounts; 2]>,
    other: [CallCounts; 2],
    /// The calls of each table since the last choice.
    recent: BTreeMap<String, u64>,
    ticks: u64,
}

impl BusiestTables {
    /// Adds the reads and writes of one tick. A dropped table has no name.
    pub(super) fn tick<'a>(
        &mut self,
        tables: impl Iterator<Item = (Option<&'a str>, [CallCounts; 2])>,
        exists: impl Fn(&str) -> bool,
    ) {
        for (name, counts) in tables {
            let mut totals = &mut self.other;
            if let Some(name) = name.filter(|name| *name != OTHER) {
                // Tables without their own label are counted too, so that they can be chosen next time.
                *self.recent.entry(name.to_owned()).or_default() += counts[0].calls + counts[1].calls;
                if self.named.len() < NAMED_MAX || self.named.contains_key(name) {
                    totals = self.named.entry(name.to_owned()).or_default();
                }
            }

            for (total, more) in totals.iter_mut().zip(counts) {
                total.calls += more.calls;
                total.failures += more.failures;
                total.micros = total.micros.wrapping_add(more.micros);
            }
        }

        self.ticks += 1;
        if self.ticks.is_multiple_of(CHOOSE_EVERY_TICKS) {
            self.choose(exists);
        }
    }

    fn choose(&mut self, exists: impl Fn(&str) -> bool) {
        let recent = std::mem::take(&mut self.recent);
        let named = std::mem::take(&mut self.named);
        let new = recent.keys().filter(|name| !named.contains_key(*name));
        let mut ranked: Vec<&String> = named.keys().chain(new).filter(|name| exists(name)).collect();
        // The sort is stable, so a table loses its series only to a busier one.
        ranked.sort_by_key(|name| Reverse(recent.get(*name)));
        let series = |name: &String| (name.clone(), named.get(name).copied().unwrap_or_default());
        self.named = ranked.into_iter().take(NAMED_MAX).map(series).collect();
    }

    pub(super) fn render(&self) -> String {
        [
            self.counter("trivet_table_calls_total", "Calls from clients", |counts| counts.calls as f64),
            self.counter("trivet_table_call_failures_total", "Calls that failed", |counts| counts.failures as f64),
            self.counter("trivet_table_call_seconds_total", "Time that calls took", |counts| {
                counts.micros as f64 / 1e6
            }),
        ]
        .concat()
    }

    fn counter(&self, metric: &str, help: &str, value: fn(&CallCounts) -> f64) -> String {
        let mut text = format!("# HELP {metric} {help}, by table and kind\n# TYPE {metric} counter\n");
        // The names of tables contain no character that a label would have to escape.
        for (table, counts) in self.named.iter().map(|(name, counts)| (&**name, counts)).chain([(OTHER, &self.other)]) {
            for (kind, counts) in ["read", "write"].into_iter().zip(counts) {
                text.push_str(&format!("{metric}{{table=\"{table}\",kind=\"{kind}\"}} {}\n", value(counts)));
            }
        }
        text + "\n"
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hundred_busiest_tables_have_their_own_series() {
        let mut tables: Vec<(String, u64)> = (1..=102).map(|number| (format!("t{number}"), number)).collect();
        tables.push((OTHER.to_owned(), 1_000));
        let mut busiest = BusiestTables::default();
        let mut after = |ticks, dropped: &str| {
            for _ in 0..ticks {
                let reads = |calls| [CallCounts { calls, ..CallCounts::default() }, CallCounts::default()];
                busiest.tick(tables.iter().map(|(name, calls)| (Some(&**name), reads(*calls))), |name| name != dropped);
            }
            let text = busiest.render();
            assert_eq!(text.matches("trivet_table_calls_total{").count(), 2 * (NAMED_MAX + 1));
            ["t1", "t3", "t102", OTHER].map(|table| {
                let series = format!("trivet_table_calls_total{{table=\"{table}\",kind=\"read\"}} ");
                text.lines().find_map(|line| line.strip_prefix(&series)?.parse::<u64>().ok())
            })
        };
        assert_eq!(after(1, ""), [Some(1), Some(3), None, Some(1_203)]);
        assert_eq!(after(60, ""), [None, Some(61 * 3), Some(102), Some(60 * 1_203 + 1_003)]);
        assert_eq!(after(59, "t102")[2], None);
    }
}
