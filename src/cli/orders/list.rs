//! `trivet order list`: the orders of one user or of the whole shop.

use bytes::Bytes;
use trivet_client::orders::{ListParams, Orders, PAGE_SIZE_MAX, PageParams, Selection, Status};

use super::read::{ArchiveChoice, Freshness};
use super::render;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{text, time};
use crate::scan::FilterArgs;

const LIMIT_DEFAULT: u64 = 50;

/// Lists or counts the orders of a user or of the whole shop, newest first.
///
/// By default, the list includes every order that was created or changed before. With --level at-least=VERSION, it is
/// only certain to include the write that printed this version, and the command responds sooner.
///
/// Without a user, the command scans all orders, unless you have run `trivet order setup --index`.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order list 42\n  trivet order list 42 --status paid --status shipped --limit 10\n  trivet order list 42 --level at-least=117637120008060935 -o json\n  trivet order list --status paid --oldest-first\n  trivet order list --step packed --filter 'amount > 100'\n  trivet order list --since 2026-01-01 --count\n  trivet order list --changed-since 2026-01-31T12:00:00Z"
)]
pub struct Args {
    /// Id of the user [default: all users]
    user: Option<String>,
    #[command(flatten)]
    filter: Filter,
    /// Maximum number of orders to show
    #[arg(long, value_name = "N", default_value_t = LIMIT_DEFAULT, value_parser = clap::value_parser!(u64).range(1..))]
    limit: u64,
    /// Continue at this token, which another page has printed
    #[arg(long, value_name = "TOKEN")]
    page: Option<String>,
    /// Begin with the oldest order
    #[arg(long)]
    oldest_first: bool,
    /// Print only the number of orders
    #[arg(long, conflicts_with_all = ["limit", "page", "oldest_first", "level", "max_source_age"])]
    count: bool,
    #[command(flatten)]
    freshness: Freshness,
}

/// Selects orders.
#[derive(Clone, Debug, clap::Args)]
pub struct Filter {
    /// Only orders in this status; may be repeated
    #[arg(long, value_name = "STATUS", value_parser = super::parse_status)]
    status: Vec<Status>,
    /// Only orders created at or after this time: 2026-01-31T12:00:00Z, or a day in UTC such as 2026-01-31
    #[arg(long, value_name = "TIME", value_parser = time::parse_moment_ms)]
    since: Option<u64>,
    /// Only orders created before this time, or before this day begins
    #[arg(long, value_name = "TIME", value_parser = time::parse_moment_ms)]
    until: Option<u64>,
    /// Only orders that were changed in any way at or after this time, or this changed_ms; 0 selects all
    #[arg(long, value_name = "TIME", value_parser = parse_changed_since)]
    changed_since: Option<u64>,
    /// Only orders that are at this named step
    #[arg(long, value_name = "STEP")]
    step: Option<String>,
    #[command(flatten)]
    fields: FilterArgs,
    #[command(flatten)]
    archive: ArchiveChoice,
}

impl Filter {
    fn suits_list_of_user(&self) -> bool {
        let needs_documents = self.step.is_some() || self.changed_since.is_some() || !self.fields.tests.is_empty();
        !needs_documents && self.archive.choice() != Some(true)
    }

    /// The orders that pass, of one user or of all.
    pub fn selection(&self, user_id: Option<String>) -> Selection {
        let mut selection = Selection::all();
        selection.statuses.clone_from(&self.status);
        selection.since_ms = self.since;
        selection.until_ms = self.until;
        selection.changed_since_ms = self.changed_since;
        selection.user_id = user_id;
        selection.with_archived = self.archive.choice() == Some(true);
        selection.live_only = self.archive.choice() == Some(false);
        selection.step.clone_from(&self.step);
        selection.filter.clone_from(&self.fields.tests);
        selection
    }
}

/// A sync begins with 0. Any other number must be a plausible time, because one in a wrong unit would miss changes.
fn parse_changed_since(text: &str) -> Result<u64, String> {
    if text == "0" { Ok(0) } else { super::parse_created(text) }
}

/// Runs `order list`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let token = args.page.as_deref().map(text::unhex).transpose().map_err(Stop::usage)?;
    let orders = args.freshness.connect(global).await?;

    if args.count {
        let count = orders.count(&args.filter.selection(args.user)).await?.body;
        say!("{}", if global.json() { serde_json::json!({"count": count}) } else { count.into() });
        return Ok(Exit::Ok);
    }
    match &args.user {
        Some(user_id) if !args.oldest_first && args.filter.suits_list_of_user() => {
            list_of_user(&orders, user_id, token, &args, global).await
        }
        _ => list_page(&orders, token, &args, global).await,
    }
}

/// Prints orders from the view of orders by user, which needs no right on their table.
async fn list_of_user(
    orders: &Orders,
    user_id: &str,
    page_token: Option<Bytes>,
    args: &Args,
    global: &Global,
) -> Ended {
    let mut params = ListParams {
        user_id: user_id.to_owned(),
        statuses: args.filter.status.clone(),
        since_ms: args.filter.since,
        until_ms: args.filter.until,
        page_token,
        level: args.freshness.level,
        ..ListParams::default()
    };

    let mut shown = 0;
    loop {
        params.page_size = page_size(args.limit - shown);
        let answer = orders.list(&params).await?;
        if global.json() {
            say_text!("{}", render::listed_json(&answer)?);
        } else {
            say_text!("{}", render::listed(&answer, shown == 0));
        }

        shown += answer.body.orders.len() as u64;
        params.page_token.clone_from(&answer.body.page_token);
        let Some(token) = &params.page_token else {
            if !global.json() {
                say!("{}, {}", text::count(shown, "order"), render::age(&answer.header));
            }
            break;
        };
        if shown >= args.limit {
            say_more(token);
            break;
        }
    }
    Ok(Exit::Ok)
}

/// Prints whole orders, and the tokens of the pages before and after them.
async fn list_page(orders: &Orders, page_token: Option<Bytes>, args: &Args, global: &Global) -> Ended {
    let mut params = PageParams::of(args.filter.selection(args.user.clone()));
    params.oldest_first = args.oldest_first;
    params.level = args.freshness.level;
    params.page_token = page_token;
    params.page_size = page_size(args.limit);

    let goes_back = trivet_orders::goes_back(&params);
    let mut answer = orders.page(&params).await?;
    loop {
        let page = &mut answer.body;
        let left = args.limit - page.orders.len() as u64;
        let onward = if goes_back { &page.previous_token } else { &page.page_token };
        let Some(token) = onward.clone().filter(|_| left > 0) else { break };

        params.page_size = page_size(left);
        let further = orders.page(&params.at(token)).await?.body;
        if goes_back {
            page.orders.splice(..0, further.orders);
            page.previous_token = further.previous_token;
        } else {
            page.orders.extend(further.orders);
            page.page_token = further.page_token;
        }
    }

    let page = &answer.body;
    if global.json() {
        say_text!("{}", render::page_json(&answer)?);
    } else {
        say_text!("{}", render::page(&answer));
    }
    if let Some(token) = &page.previous_token {
        eprintln!("go back with --page {}", text::hex(token));
    }
    page.page_token.iter().for_each(say_more);
    Ok(Exit::Ok)
}

fn page_size(left: u64) -> u32 {
    u32::try_from(left).unwrap_or(PAGE_SIZE_MAX).min(PAGE_SIZE_MAX)
}

fn say_more(token: &Bytes) {
    eprintln!("there may be more orders; continue with --page {}", text::hex(token));
}
