//! Measures how soon clients learn that an operator has turned a rule on or off (`--switches`).

use std::time::Duration;

use futures::future::join_all;
use hdrhistogram::Histogram;
use trivet_base::runtime::{Clock, sleep, timeout};
use trivet_client::Client;
use trivet_wire::admin::{RuleSwitch, RulesChange};

use super::percentiles::Percentiles;
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;

/// The rule that is switched. It is dropped at the end.
const RULE: &str = "bench-switch";
/// How often a client looks at the rule.
const POLL_INTERVAL: Duration = Duration::from_millis(1);
/// Longest wait until a client knows the new state.
const KNOWN_WITHIN: Duration = Duration::from_secs(10);

/// Turns a rule on and off this many times. Measures the time from the operator's call until each client knows.
pub async fn run(switches: u32, clients: u16, global: &Global) -> Ended {
    let admin = global.connect().await?.admin();
    let clock = Clock::system();
    let mut all: Vec<Client> = Vec::new();
    for _ in 0..clients {
        all.push(global.connect().await?);
    }

    let micros = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
    let mut times = Histogram::<u64>::new_with_bounds(1, micros(KNOWN_WITHIN), 3).expect("the bounds are valid");
    for round in 0..switches {
        let on = round % 2 == 1;
        let switch = RuleSwitch { name: RULE.to_owned(), on, ..RuleSwitch::default() };
        let change = RulesChange { switches: vec![switch], ..RulesChange::default() };

        let begun = clock.now();
        let learned = all.iter().map(|client| async {
            while client.is_on(RULE) != on {
                sleep(POLL_INTERVAL).await;
            }
            clock.now() - begun
        });
        let (applied, learned) = futures::join!(admin.apply_rules(change), timeout(KNOWN_WITHIN, join_all(learned)));

        applied?;
        let learned =
            learned.ok_or_else(|| Stop::error(format!("a client did not learn the change in {KNOWN_WITHIN:?}")))?;
        learned.iter().for_each(|took| times.saturating_record(micros(*took)));
    }
    admin.apply_rules(RulesChange { drop: vec![RULE.to_owned()], ..RulesChange::default() }).await?;

    let spread = Percentiles::from_histogram(&times);
    if global.json() {
        say!("{}", serde_json::json!({"clients": clients, "switches": switches, "learned": spread}));
    } else {
        let ms = |micros: u64| micros as f64 / 1e3;
        let Percentiles { samples, p50_us, p99_us, max_us } = spread;
        say!("{clients} clients learned {switches} changes ({samples} samples)");
        say!("  p50 {:.1} ms   p99 {:.1} ms   max {:.1} ms", ms(p50_us), ms(p99_us), ms(max_us));
    }
    Ok(Exit::Ok)
}
