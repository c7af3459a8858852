//! The settings and the stored state of a switch that turns itself off. `limits::Breaker` decides when.

use serde::{Deserialize, Serialize};

use super::Rule;
use crate::types::check_table_name;

/// The shortest and the longest `pause`, in milliseconds. The latter also bounds `after`.
const PAUSE_MS_MIN: u64 = 1_000;
const PAUSE_MS_MAX: u64 = 86_400_000;

/// When a switch turns itself off and on again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AutoOff {
    /// The table or view whose calls are watched.
    pub table: String,
    /// The table is unhealthy if more than this many calls of a thousand fail.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub errors_per_mille: Option<u16>,
    /// The table is unhealthy if its calls take more than this many milliseconds on average.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub latency_ms: Option<u64>,
    /// With fewer calls than this in the last five seconds, the table counts as healthy.
    pub min_calls: u32,
    /// The switch turns off when the table has been unhealthy for this many milliseconds.
    pub after_ms: u64,
    /// The switch turns on again when the table has been healthy for this many milliseconds.
    pub pause_ms: u64,
}

impl Default for AutoOff {
    fn default() -> AutoOff {
        let table = String::new();
        AutoOff { table, errors_per_mille: None, latency_ms: None, min_calls: 10, after_ms: 10_000, pause_ms: 60_000 }
    }
}

/// Why a switch has turned itself off.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tripped {
    /// What was measured, for people.
    pub reason: String,
    /// When it turned off, in milliseconds since 1970.
    pub since_ms: u64,
    /// For how many milliseconds the table must be healthy. It grows if the switch keeps turning off.
    pub pause_ms: u64,
}

impl Rule {
    pub(super) fn check_auto_off(&self) -> Result<(), String> {
        let Some(auto) = &self.auto_off else {
            let has_state = self.tripped.is_some() || self.overruled;
            return if has_state { Err("`tripped` and `overruled` need `auto_off`".to_owned()) } else { Ok(()) };
        };

        let why = if self.has_effect() {
            "it is only for switches: remove the effect on calls"
        } else if check_table_name(&auto.table).is_err() {
            "`table` must be the name of one table"
        } else if auto.errors_per_mille.is_none() && auto.latency_ms.is_none() {
            "add `errors`, such as \"5%\", or `latency`, such as \"200ms\""
        } else if auto.errors_per_mille.is_some_and(|errors| errors >= 1_000) {
            "`errors` must be below 100%"
        } else if !(PAUSE_MS_MIN..=PAUSE_MS_MAX).contains(&auto.pause_ms) || auto.after_ms > PAUSE_MS_MAX {
            "`pause` lies between 1s and 1d, and `after` is at most 1d"
        } else if self.on && self.tripped.is_some() {
            "a switch with `tripped` is off: remove `tripped`"
        } else {
            return Ok(());
        };
        Err(format!("auto_off: {why}"))
    }
}
