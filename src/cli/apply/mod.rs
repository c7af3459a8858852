//! `trivet apply`: brings the cluster to the state that a file declares.
//!
//! `file` reads the file, and one call lists the objects of the cluster. `settings`, `tables`, `links`, `rows`, `rules`
//! and `roles` compare the two, and add steps to a `plan`. `show` describes the steps, `rights`, `row_rules` and
//! `rehearsal` check them, and `steps` sends them. Each is an ordinary request with the condition that its objects are
//! still as the plan saw them. If no step is left, `pending` checks that the views serve. `export` writes a file.
//! `link_effects` finds what a changed link does to its readers, `waiting` serves `--wait`, and `view_files` reads and
//! writes the views of a derived file. `order_views` protects the views of the order service.

mod exact;
mod export;
mod file;
mod link_effects;
mod links;
mod locality;
mod order_views;
mod pending;
mod plan;
mod rehearsal;
mod rights;
mod roles;
mod row_rules;
mod rows;
mod rules;
mod settings;
mod shop_settings;
mod show;
mod steps;
mod tables;
mod view_files;
mod waiting;

use std::path::PathBuf;

use serde::Serialize;
use trivet_base::runtime::Clock;
use trivet_client::{CallerRights, Client};
use trivet_wire::proto::v1::{ListObjectsResponse, ObjectKind};

use self::file::ApplyFile;
pub use self::file::DeclaredView;
use self::plan::{ApplyOptions, ApplyPlan};
use self::row_rules::RowRules;
pub use self::view_files::{read_views, view_section};
use self::waiting::Waiting;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::{Global, Output};
use crate::common::wait::{WaitArgs, describe_wait};
use crate::common::{files, losses, text};
use crate::security::approvals::report_proposed;

/// Maximum size of a file.
const FILE_BYTES_MAX: usize = 16 << 20;

/// Makes tables, views, rules, links, roles, settings and some rows match a file.
///
/// The command compares the file with the cluster, and changes what differs. Objects that the file omits stay, and so
/// do the pauses and switches of operators. A run that was interrupted can be repeated. docs/operate/apply.md describes
/// the file.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet apply --export > shop.toml\n  trivet apply shop.toml --dry-run\n  trivet apply shop.toml --wait\n  trivet apply shop.toml --check --prune"
)]
#[command(mut_arg(
    "wait",
    describe_wait(
        "Create views after links have filled their tables, and wait up to this long until all serve; exits with 4 if it takes longer",
        None
    )
))]
#[command(mut_arg("wait", |wait| wait.conflicts_with("mode")), mut_arg("timeout", |it| it.conflicts_with("mode")))]
pub struct Args {
    /// File in TOML; '-' reads the standard input
    #[arg(required_unless_present = "export")]
    file: Option<PathBuf>,
    /// Show the steps with their old values and costs; change nothing
    #[arg(long, group = "mode")]
    dry_run: bool,
    /// Like --dry-run, and exit with 6 if the cluster differs from the file, or if a view does not serve as in the file
    #[arg(long, group = "mode")]
    check: bool,
    /// Store the steps for approval by a second user; change nothing
    #[arg(long, group = "mode")]
    propose: bool,
    /// Print the objects of the cluster as a file
    #[arg(long, group = "mode", conflicts_with_all = ["file", "prune", "switches"])]
    export: bool,
    /// Drop the views, rules, links, roles and settings that the file omits; tables and rows always stay
    #[arg(long)]
    prune: bool,
    /// Also turn existing rules on or off as the file says, remove shares and ends that it omits, and prune switches that are off
    #[arg(long)]
    switches: bool,
    /// Confirm the steps that drop an object, empty a view, shorten a history or a time to live, remove voters, or take keys or tables from a link; with --export, accept a file without what you may not read
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    wait: WaitArgs,
    /// The same as -o json
    #[arg(long)]
    json: bool,
}

/// The result of a run for programs.
#[derive(Serialize)]
struct RunReport<'a> {
    steps: Vec<show::StepReport<'a>>,
    done: usize,
    warnings: &'a [String],
    errors: &'a [String],
    pending: &'a [String],
}

/// Runs `apply`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let global = &Global { output: if args.json { Output::Json } else { global.output }, ..global.clone() };
    let Some(path) = &args.file else { return print_export(args.yes, global).await };

    let now_ms = Clock::system().wall_ms();
    let file = ApplyFile::parse(&files::read_text(path, FILE_BYTES_MAX)?, now_ms);
    let file = file.map_err(|why| Stop::error(why).about(path.display()))?;

    let client = global.connect().await?;
    let mut waiting = args.wait.limit().map(|limit| Waiting::new(&file, limit));
    let options = ApplyOptions {
        prune: args.prune,
        switches: args.switches,
        waits: waiting.is_some(),
        level: client.level(),
        now_ms,
    };
    let list = client.admin().objects().await?;
    let has_tls = list.tls;
    let caller = client.admin().rights().await?;

    let mut plan = make_plan(&file, list, options, &caller, &client, global).await?;
    let mut refusals = rights::check(&plan.steps, caller, RowRules::load(&plan, &client, global).await?);
    let runs = !args.dry_run && !args.propose && !args.check;
    if args.dry_run {
        // A reviewer may preview the steps that another caller will run.
        plan.warnings.extend(refusals.by_rights.take().map(|stop| stop.message));
    }
    plan.warnings.iter().for_each(|warning| eprintln!("warning: {warning}"));
    plan.obstacles.iter().for_each(|obstacle| eprintln!("trivet: {}: {obstacle}", path.display()));

    let number = text::count(plan.steps.len(), "step");
    let is_blocked = !plan.obstacles.is_empty();
    if let Some(waiting) = waiting.as_mut().filter(|_| plan.steps.is_empty() && !is_blocked) {
        waiting.finish(&client, global).await?;
    }
    if !plan.pending.is_empty() {
        let summary =
            format!("no step is left, but these views do not serve as in the file: {}", plan.pending.join(", "));
        return preview(&plan, &summary, if args.check { Exit::Mismatch } else { Exit::Ok }, global);
    } else if plan.steps.is_empty() && !is_blocked {
        return preview(&plan, "the cluster matches the file", Exit::Ok, global);
    } else if args.check {
        return preview(&plan, "the cluster differs from the file", Exit::Mismatch, global);
    } else if is_blocked {
        return summarize(&plan, 0, "nothing done", global).map(|()| Exit::Error);
    }

    let loss = plan.steps.iter().any(|step| step.destroys).then_some("a step causes a loss");
    if let Err(stop) = losses::confirm(loss, args.yes || !runs) {
        preview(&plan, &format!("{number}; nothing done"), Exit::Usage, global)?;
        return Err(stop);
    }

    // Check all steps before the first one runs, so that a refusal does not leave the file half applied.
    let untouched =
        |stop: Stop| Stop { message: format!("{}\nsteps done: 0 of {}", stop.message, plan.steps.len()), ..stop };
    let mut checked = match refusals.by_rights.or(refusals.by_rules) {
        Some(stop) => Err(untouched(stop)),
        None => rehearsal::rehearse(&plan.steps, &client).await,
    };
    if checked.is_ok() && runs && has_tls {
        checked = rehearsal::check_approvals(&plan.steps, &client).await.map_err(untouched);
    }
    plan.obstacles.extend(checked.as_ref().err().map(|stop| stop.message.clone()));

    if args.dry_run {
        preview(&plan, &format!("{number}; nothing done (--dry-run)"), Exit::Ok, global)?;
        return checked.map(|()| Exit::Ok);
    } else if args.propose {
        checked?;
        let proposed = client.admin().propose(rehearsal::calls(&plan.steps)).await?;
        let diff: String = plan.steps.iter().map(show::text).collect();
        if global.json() {
            diff.lines().for_each(|line| eprintln!("{line}"));
        } else {
            say_text!("{diff}");
        }
        return report_proposed(global, &proposed);
    }

    let mut done = 0;
    let mut ended = checked;
    if ended.is_ok() {
        ended = steps::run(&plan.steps, &mut done, waiting.as_mut(), &client, global).await;
    }
    if let Some(waiting) = waiting.as_mut().filter(|_| ended.is_ok()) {
        ended = waiting.finish(&client, global).await;
    }
    if ended.is_ok() || global.json() {
        summarize(&plan, done, &format!("{number} done"), global)?;
    }
    ended.map(|()| Exit::Ok)
}

/// Plans all steps. Rules and roles come late, because they could refuse the other steps.
async fn make_plan<'a>(
    file: &'a ApplyFile,
    list: ListObjectsResponse,
    options: ApplyOptions,
    caller: &CallerRights,
    client: &Client,
    global: &Global,
) -> Ended<ApplyPlan<'a>> {
    let admin = client.admin();
    check_access(file, &list)?;
    let hidden = hidden(&list).filter(|_| options.prune);
    let mut plan = ApplyPlan::new(file, list.objects, options);
    plan.warnings.extend(hidden);
    if file.is_empty() {
        plan.warnings.push("the file declares nothing".to_owned());
    }

    settings::settings(&mut plan, &admin).await?;
    links::drops(&mut plan)?;
    links::refuse_used_folders(&mut plan, &admin).await?;
    links::warn_of_stops(&mut plan, &admin).await;
    tables::tables(&mut plan)?;
    tables::warn_of_zones(&mut plan, &admin).await?;
    if options.waits {
        link_effects::refuse_waits_for_old_views(&mut plan, &admin).await?;
        links::creations(&mut plan)?;
    }
    tables::views(&mut plan, client).await?;
    locality::localities(&mut plan, &admin).await?;
    if !options.waits {
        links::creations(&mut plan)?;
    }
    link_effects::warn_of_views_across_links(&mut plan)?;
    let unread = rows::rows(&mut plan, client, global).await?;
    tables::prune_views(&mut plan);

    // Rows that could not be read come after the grants, and before the caller can lose a right.
    rules::rules(&mut plan, &admin).await?;
    roles::prune_roles(&mut plan, &admin).await?;
    roles::grants(&mut plan)?;
    rows::unread_rows(&mut plan, unread)?;
    roles::revokes(&mut plan, caller)?;
    rehearsal::refuse_mirrored(&mut plan, client).await;

    if plan.steps.is_empty() && plan.obstacles.is_empty() && !options.waits {
        pending::find(&mut plan, &admin).await;
    }
    Ok(plan)
}

/// Refuses roles and settings that the caller cannot compare.
fn check_access(file: &ApplyFile, list: &ListObjectsResponse) -> Ended<()> {
    let role = file.roles.keys().next();
    let setting = file.settings.keys().next();
    if let Some(role) = role.filter(|_| !list.tls) {
        return Err(Stop::error(file.at(role, "roles need TLS: start the nodes with --tls DIR, or remove the roles")));
    }

    for (name, kind, right) in [(role, ObjectKind::Role, "users"), (setting, ObjectKind::Setting, "monitor")] {
        if let Some(name) = name.filter(|_| list.hidden.contains(&kind.into())) {
            let why =
                format!("reading {}s needs the right '{right}': use another identity, or remove them", kind.noun());
            return Err(Stop { exit: Exit::Denied, message: file.at(name, why) });
        }
    }
    Ok(())
}

/// Names the kinds of objects that the caller may not see completely.
fn hidden(list: &ListObjectsResponse) -> Option<String> {
    let kinds: Vec<String> = list.hidden().map(|kind| format!("{}s", kind.noun())).collect();
    (!kinds.is_empty()).then(|| format!("you may not see all {}, so some may be left out", kinds.join(", ")))
}

async fn print_export(is_confirmed: bool, global: &Global) -> Ended {
    if global.json() {
        return Err(Stop::usage("--export prints only TOML: remove the option for JSON"));
    }
    let client = global.connect().await?;
    let admin = client.admin();
    let mut list = admin.objects().await?;
    export::complete_timed_switches(&mut list.objects, &admin).await?;
    let (settings, omissions) = shop_settings::exported(&list.objects, &client).await?;
    losses::confirm(hidden(&list).into_iter().chain(omissions), is_confirmed)?;

    say_text!("{}{settings}", export::file(&list.objects, &admin.declared_localities().await?));
    Ok(Exit::Ok)
}

/// Prints a plan that does not run.
fn preview(plan: &ApplyPlan<'_>, summary: &str, exit: Exit, global: &Global) -> Ended {
    if !global.json() {
        say_text!("{}", plan.steps.iter().map(show::text).collect::<String>());
    }
    summarize(plan, 0, summary, global).map(|()| exit)
}

/// Prints the last line, or the whole result as JSON.
fn summarize(plan: &ApplyPlan<'_>, done: usize, summary: &str, global: &Global) -> Ended<()> {
    if global.json() {
        let steps = plan.steps.iter().map(show::report).collect();
        let report =
            RunReport { steps, done, warnings: &plan.warnings, errors: &plan.obstacles, pending: &plan.pending };
        say!("{}", serde_json::to_string(&report).map_err(|error| Stop::error(error.to_string()))?);
    } else {
        say!("{summary}");
    }
    Ok(())
}
