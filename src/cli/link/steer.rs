//! The commands that change a link or wait for it. A command succeeds only when the runner's status shows its effect.

use std::time::Duration;

use serde_json::json;
use trivet_base::runtime::{Clock, Instant, sleep};
use trivet_base::types::{LinkAction, LinkReport, LinkState, Timestamp};
use trivet_client::Client;

use super::{find, show};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{text, time};

/// How often a waiting command reads the status.
const POLL_EVERY: Duration = Duration::from_millis(100);
/// How long `link create` waits for the start of a link.
const START_MAX: Duration = Duration::from_secs(5);
/// A runner reports every second. After this many milliseconds without a status, it has probably ended.
const SILENT_MS: u64 = 2_500;
/// Longest timeout: a week.
const TIMEOUT_MAX: Duration = Duration::from_secs(7 * 86_400);

#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// Name of the link
    name: String,
    /// How long to wait for the link's runner
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = time::parse_duration)]
    timeout: Duration,
}

/// Drops a link with its position and its dead letters. The table and the target keep their data.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet link drop orders-out --yes")]
pub struct Drop {
    /// Name of the link
    name: String,
    /// Confirm that unsent changes are never to be sent
    #[arg(long)]
    yes: bool,
}

/// Runs `link drop`.
pub async fn drop(Drop { name, yes }: Drop, global: &Global) -> Ended {
    if !yes {
        return Err(Stop::usage(format!(
            "the link {name} loses its position and its dead letters; add --yes to confirm"
        )));
    }
    global.connect().await?.admin().change_link(&name, LinkAction::Drop).await?;
    say!("{}", if global.json() { json!({"dropped": name}).to_string() } else { format!("dropped link {name}") });
    Ok(Exit::Ok)
}

/// Waits briefly for the start of a link. Fails if it stops before its first record, as in the folder of another link.
pub async fn check_start(name: &str, global: &Global) -> Ended<()> {
    let watch = Watch::new(Args { name: name.to_owned(), timeout: START_MAX }, global).await?;
    match watch.until("started", |link| link.state() != LinkState::Starting || link.status.error.is_some()).await {
        Ok(link) if link.state() == LinkState::Stopped && link.status.keep_from == Timestamp::ZERO => {
            refuse_stop(&link)
        }
        _ => Ok(()),
    }
}

/// Runs `link wait`.
pub async fn wait(args: Args, global: &Global) -> Ended {
    let link = Watch::new(args, global).await?.until_delivered().await?;
    refuse_stop(&link)?;
    refuse_dead_letters(&link)?;
    print(&link, "has delivered all writes", global)
}

/// Runs `link pause`, `resume`, `sweep` and `retry`.
pub async fn request(args: Args, action: LinkAction, global: &Global) -> Ended {
    let watch = Watch::new(args, global).await?;
    watch.client.admin().change_link(&watch.name, action).await?;
    let mut link = watch.until("confirmed the request, which stays in force", |link| is_handled(link, action)).await?;
    if link.state() == LinkState::NotRunning {
        return Err(unavailable(&link, "confirmed the request, which stays in force"));
    }
    if action == LinkAction::Retry {
        if link.status.bad_rows > 0 {
            // A corrected row arrives as a change.
            link = watch.until_delivered().await?;
        }
        refuse_dead_letters(&link)?;
    }
    if action != LinkAction::Pause {
        refuse_stop(&link)?;
    }
    let result = match action {
        LinkAction::Pause => "is paused",
        LinkAction::Sweep => "sends all rows again",
        LinkAction::Retry => "has no dead letters",
        LinkAction::Resume | LinkAction::Drop => "continues",
    };
    print(&link, result, global)
}

/// Whether the runner has handled all requests of this kind, or there is no runner to wait for.
fn is_handled(link: &LinkReport, action: LinkAction) -> bool {
    let (requested, handled) = (link.row.requests, link.status.handled);
    match action {
        _ if link.state() == LinkState::NotRunning => true,
        LinkAction::Pause => link.state() == LinkState::Paused,
        LinkAction::Sweep => handled.sweeps == requested.sweeps,
        LinkAction::Retry => handled.retries == requested.retries,
        LinkAction::Resume | LinkAction::Drop => handled.resumes == requested.resumes,
    }
}

/// Reads the status of one link until a deadline.
struct Watch {
    client: Client,
    name: String,
    clock: Clock,
    deadline: Instant,
}

impl Watch {
    async fn new(Args { name, timeout }: Args, global: &Global) -> Ended<Watch> {
        let clock = Clock::system();
        let deadline = clock.now() + timeout.min(TIMEOUT_MAX);
        Ok(Watch { client: global.connect().await?, name, clock, deadline })
    }

    /// Waits until the link has reached `goal`, also through an outage.
    async fn until(&self, goal: &str, is_reached: impl Fn(&LinkReport) -> bool) -> Ended<LinkReport> {
        loop {
            let stop = match find(&self.client, &self.name).await {
                Ok(link) if is_reached(&link) => return Ok(link),
                Ok(link) => unavailable(&link, goal),
                Err(error) => Stop::from(error),
            };
            if stop.exit != Exit::Unavailable || self.clock.now() >= self.deadline {
                return Err(stop);
            }
            sleep(POLL_EVERY).await;
        }
    }

    /// Waits until the link has passed a new snapshot, is paused or has stopped. The result depends on no clock.
    async fn until_delivered(&self) -> Ended<LinkReport> {
        let table = find(&self.client, &self.name).await?.row.link.from.table;
        let version = self.client.snapshot(&[&table]).await?;
        self.until("delivered all writes", |LinkReport { row, status, .. }| {
            let has_passed = status.state == LinkState::Following && status.keep_from >= version;
            row.paused || (status.handled == row.requests && (has_passed || status.state == LinkState::Stopped))
        })
        .await
    }
}

fn unavailable(link: &LinkReport, goal: &str) -> Stop {
    let (connection, table) = (&link.row.link.to.connection, &link.row.link.from.table);
    let why = match (link.state(), &link.status.error) {
        _ if link.status_age_ms > SILENT_MS => {
            format!("start a runner whose connection {connection} allows the table {table}")
        }
        (_, Some(error)) => error.clone(),
        (LinkState::Following, None) => {
            "try a longer --timeout; files count only when they close, after `to.interval` (60s by default)".to_owned()
        }
        (state, None) => format!("it is {}; try a longer --timeout", state.as_str()),
    };
    Stop { exit: Exit::Unavailable, message: format!("link {} has not {goal}: {why}", link.name) }
}

fn refuse_stop(LinkReport { name, row, status, .. }: &LinkReport) -> Ended<()> {
    if row.paused {
        return Err(Stop::error(format!("link {name} is paused: run `trivet link resume {name}`")));
    }
    if status.state == LinkState::Stopped {
        return Err(Stop::error(format!("link {name} has stopped: {}", status.error.as_deref().unwrap_or_default())));
    }
    Ok(())
}

fn refuse_dead_letters(LinkReport { name, status, .. }: &LinkReport) -> Ended<()> {
    if status.bad_rows == 0 {
        return Ok(());
    }
    let letters = text::count(status.bad_rows, "dead letter");
    Err(Stop { exit: Exit::Mismatch, message: format!("link {name} has {letters}: see `trivet link bad {name}`") })
}

fn print(link: &LinkReport, result: &str, global: &Global) -> Ended {
    say!("{}", if global.json() { show::to_json(link).to_string() } else { format!("link {} {result}", link.name) });
    Ok(Exit::Ok)
}
