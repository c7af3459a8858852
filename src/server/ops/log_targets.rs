//! Translates between the two names of a module that logs.
//!
//! Log lines and filters such as `info,trivet::views=warn` name a module by its public path. An event carries the path in
//! the crate that contains the module, `trivet_node::views`.

use std::fmt;

use tracing::{Event, Subscriber};
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::registry::LookupSpan;

/// The crates that log, each with its modules that have a public path of their own.
const CRATES: &[(&str, &[&str])] = &[
    ("base", &["access", "catalog", "keyspace", "limits", "runtime", "types"]),
    ("wire", &[]),
    ("projection", &[]),
    ("storage", &[]),
    ("client", &["orders", "queue"]),
    ("raft", &[]),
    ("shard", &[]),
    ("node", &["membership", "monitor", "peers", "replicas", "router", "rules", "security", "views"]),
    ("control", &["placement", "recover"]),
    ("server", &["console", "ops", "service", "testing"]),
];

/// The folders of a crate that only group its modules. Public paths leave them out.
const FOLDERS: &[(&str, &[&str])] = &[
    ("client", &["routing"]),
    ("control", &["balancing", "catalog_writes", "nodes", "policies", "schema", "sharding"]),
];

/// Modules that had another name in a release, with today's name. A filter may use either.
const RENAMED: &[(&str, &str)] = &[
    ("channel::link", "channel::transport"),
    ("control::standing", "control::node_states"),
    ("peers::links", "peers::connections"),
    ("raft::birth", "raft::initial_state"),
    ("router::door", "router::entry_point"),
    ("service::door", "service::entry_point"),
];

/// Formats events like `F`, but with the public paths of their modules.
pub struct PublicPaths<F>(pub F);

impl<S, N, F> FormatEvent<S, N> for PublicPaths<F>
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
    F: FormatEvent<S, N>,
{
    fn format_event(&self, context: &FmtContext<'_, S, N>, mut writer: Writer<'_>, event: &Event<'_>) -> fmt::Result {
        let target = event.metadata().target();
        let Some(public) = public_path(target) else { return self.0.format_event(context, writer, event) };
        let mut line = String::new();
        self.0.format_event(context, Writer::new(&mut line), event)?;
        writer.write_str(&line.replacen(target, &public, 1))
    }
}

/// The public path of an event's target; `None` for the targets of other libraries.
fn public_path(target: &str) -> Option<String> {
    let path = target.strip_prefix("trivet_")?;
    let (name, inside) = path.split_once("::").unwrap_or((path, ""));
    let (_, modules) = CRATES.iter().find(|(known, _)| *known == name)?;

    if let Some((folder, module)) = inside.split_once("::")
        && folders_of(name).contains(&folder)
    {
        return Some(format!("trivet::{name}::{module}"));
    }

    let has_own_path = inside.split("::").next().is_some_and(|first| modules.contains(&first));
    Some(format!("trivet::{}", if has_own_path { inside } else { path }))
}

fn folders_of(crate_name: &str) -> &'static [&'static str] {
    FOLDERS.iter().find(|(name, _)| *name == crate_name).map_or(&[], |(_, folders)| folders)
}

/// Returns the filter with further directives, which give the events of each module the level that the filter names for
/// the module's public path.
pub fn translate(filter: &str) -> String {
    let filter = RENAMED.iter().fold(filter.to_owned(), |filter, (former, name)| filter.replace(former, name));
    let directives: Vec<(&str, &str)> = filter.split(',').map(target_and_rest).collect();
    let mut added = Vec::new();
    for (name, modules) in CRATES {
        let own = format!("trivet_{name}");
        let translated = directives_for(&directives, name, &own);
        // A directive for a crate would also match its other modules, so they get their general level back.
        let covers_modules = translated.iter().any(|directive| target_and_rest(directive).0 == own);
        added.extend(translated);
        for module in *modules {
            let target = format!("{own}::{module}");
            if covers_modules {
                added.push(format!("{target}={}", general_level(&directives)));
            }
            added.extend(directives_for(&directives, module, &target));
        }
    }
    // Of two directives for one target, the later one counts. So the filter itself comes last.
    added.extend(filter.split(',').map(str::to_owned));
    added.into_iter().flat_map(in_all_folders).collect::<Vec<_>>().join(",")
}

/// Returns the directive, after a copy for each folder in which its module may lie.
fn in_all_folders(directive: String) -> Vec<String> {
    let mut all = Vec::new();
    if let Some((name, inside)) = directive.strip_prefix("trivet_").and_then(|path| path.split_once("::")) {
        all.extend(folders_of(name).iter().map(|folder| format!("trivet_{name}::{folder}::{inside}")));
    }

    all.push(directive);
    all
}

/// Splits a directive after its target: `a::b[span]=info` into `a::b` and `[span]=info`.
fn target_and_rest(directive: &str) -> (&str, &str) {
    directive.split_at(directive.find(['=', '[']).unwrap_or(directive.len()))
}

/// The directives that match the public path of a module or a path inside of it, rewritten for `target`.
fn directives_for(directives: &[(&str, &str)], module: &str, target: &str) -> Vec<String> {
    let mut found: Vec<(&str, &str)> =
        directives.iter().filter_map(|(path, rest)| Some((path.strip_prefix("trivet::")?, *rest))).collect();
    // A target matches every path that begins with it, and the longest target counts.
    found.sort_by_key(|(path, _)| path.len());
    let inside = |path| if module.starts_with(path) { Some("") } else { str::strip_prefix(path, module) };
    found.into_iter().filter_map(|(path, rest)| Some(format!("{target}{}{rest}", inside(path)?))).collect()
}

/// The level of Trivet's modules that have no directive of their own.
fn general_level<'a>(directives: &[(&'a str, &'a str)]) -> &'a str {
    let of_trivet = directives.iter().rfind(|(target, rest)| *target == "trivet" && !rest.starts_with('['));
    let of_all = directives
        .iter()
        .rfind(|(text, rest)| rest.is_empty() && !text.is_empty() && text.parse::<LevelFilter>().is_ok());
    match (of_trivet, of_all) {
        (Some((_, rest)), _) => rest.strip_prefix('=').unwrap_or("trace"),
        (None, Some((level, _))) => level,
        (None, None) => "off",
    }
}
