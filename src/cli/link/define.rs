//! `trivet link check`, `create` and `alter`, which read definitions from a file.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;
use trivet_base::catalog::change::LINKS_MAX;
use trivet_base::types::Link;
use trivet_client::Admin;
use trivet_link::{Connections, Preparation};
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{CreateLinkRequest, EarlierChanges, EarlierLink, Step};

use super::{derive, uncovered_columns};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{files, losses, rights};

/// Maximum size of a file with definitions. A derived file lists the columns of up to 1,000 tables.
const FILE_BYTES_MAX: usize = 4 << 20;

/// Tests the other systems of links from this machine. It needs no cluster, and copies no row.
///
/// For a database, it checks settings, rights and tables, and prints the statements that correct them. With --sql,
/// it prints them as a script for psql or mysql.
///
/// With --schema, it prints a file for `trivet apply` instead, with one link that copies tables by their primary keys.
/// Given views, the file has these views, and only the tables and columns that they use. Otherwise it has the tables
/// of --tables or of the whole schema, without the columns that look like secrets.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet link check --schema db0/shop my-orders.toml --connections connections.toml > shop.toml\n  trivet link check --schema db0/shop --tables orders,lines --connections connections.toml\n  trivet link check shop.toml --connections connections.toml\n  trivet link check shop.toml --sql db0 --connections connections.toml | psql shop"
)]
pub struct Check {
    /// File with the links, or with --schema, files with views; '-' reads the standard input
    #[arg(value_name = "FILE", required_unless_present = "schema")]
    files: Vec<PathBuf>,
    /// Print the tables and the link for this schema of a database
    #[arg(long, value_name = "CONNECTION/SCHEMA")]
    schema: Option<String>,
    /// With --schema: the tables to link, besides those of the views
    #[arg(long, value_name = "NAME,...", value_delimiter = ',', requires = "schema")]
    tables: Vec<String>,
    /// Print the SQL that prepares the database of this connection; exits with 1 if that is not enough
    #[arg(long, value_name = "CONNECTION", conflicts_with_all = ["schema", "tables"])]
    sql: Option<String>,
    /// File with the connections
    #[arg(long, value_name = "FILE")]
    connections: PathBuf,
}

/// Creates the links in a file. Each copies all rows of its source, and then their changes.
///
/// The link's table must exist, and a runner with its connections must be running. A link that exists with the same
/// definition stays as it is, so the command can be repeated. docs/build/links.md describes the fields.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet link create shop.toml\n  echo '[links.orders-out]\n  from = { table = \"orders\" }\n  to = { connection = \"search\" }' | trivet link create -\n  echo '[links.orders-in]\n  from = { connections = [\"db0\"], tables = \"shop.orders_{0..63}\" }\n  to = { table = \"orders\", key = \"{order_id}\" }' | trivet link create -"
)]
pub struct Create {
    /// File with the links; '-' reads the standard input
    file: PathBuf,
}

/// Gives existing links the definitions in a file. Each keeps its position, and copies only what the change requires.
///
/// A link from a database can change its tables, keys and columns. No link can change its connections. The command
/// fails if the link stops at its new definition, as for a column that its table lacks.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet link alter shop.toml")]
pub struct Alter {
    /// File with the links; '-' reads the standard input
    file: PathBuf,
    /// Confirm that columns which the link has kept out may reach Trivet
    #[arg(long)]
    yes: bool,
}

/// The content of a file with definitions.
#[derive(Serialize)]
pub struct Definitions {
    /// The links, by name.
    pub links: BTreeMap<String, Link>,
}

/// The links of a file that may also name their tables, as `link check --schema` prints it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WithTables {
    #[serde(default)]
    links: BTreeMap<String, Link>,
    #[serde(default, rename = "tables")]
    _tables: BTreeMap<String, BareTable>,
    #[serde(default, rename = "views")]
    _views: Option<NoViews>,
}

/// A section `[tables.NAME]` without fields. The commands for links would ignore any field.
#[derive(Deserialize)]
#[serde(try_from = "toml::Table")]
struct BareTable;

impl TryFrom<toml::Table> for BareTable {
    type Error = &'static str;

    fn try_from(fields: toml::Table) -> Result<BareTable, &'static str> {
        fields.is_empty().then_some(BareTable).ok_or("this command changes no table: use `trivet apply` for this file")
    }
}

/// The sections `[views.NAME]`, which the commands for links would ignore.
#[derive(Deserialize)]
#[serde(try_from = "toml::Table")]
enum NoViews {}

impl TryFrom<toml::Table> for NoViews {
    type Error = &'static str;

    fn try_from(_: toml::Table) -> Result<NoViews, &'static str> {
        Err("this command changes no view: use `trivet apply` for this file")
    }
}

impl From<WithTables> for Definitions {
    fn from(WithTables { links, .. }: WithTables) -> Definitions {
        Definitions { links }
    }
}

/// The links of a file that may also have the other sections of `trivet apply`.
#[derive(Deserialize)]
struct AmongOthers {
    #[serde(default)]
    links: BTreeMap<String, Link>,
}

impl From<AmongOthers> for Definitions {
    fn from(AmongOthers { links }: AmongOthers) -> Definitions {
        Definitions { links }
    }
}

/// Runs `link check`.
pub async fn check(args: Check, global: &Global) -> Ended {
    if let Some(place) = &args.schema {
        return derive::print_file(place, &args.files, &args.tables, &args.connections, global).await;
    }
    let [file] = &args.files[..] else {
        return Err(Stop::usage("only --schema takes several files: check one file with links at a time"));
    };

    let links = read::<AmongOthers>(file)?;
    let connections = Connections::read(&args.connections)?;
    if let Some(connection) = &args.sql {
        return print_script(&connections, connection, &links, global).await;
    }

    let mut rows = Vec::new();
    let mut exit = Exit::Ok;
    for (name, link) in &links {
        let checked = trivet_link::check(&connections, name, link).await;
        let notes = checked.clone().unwrap_or_default();
        let error = checked.err().map(|error| error.message);
        notes.iter().for_each(|note| eprintln!("trivet: link {name}: note: {note}"));
        if let Some(error) = &error {
            eprintln!("trivet: link {name}: {error}");
            exit = Exit::Error;
        } else if !global.json() {
            match link.connections() {
                [one] => say!("link {name}: the connection {one} works"),
                several => say!("link {name}: the connections {} work", several.join(", ")),
            }
        }
        rows.push(json!({"name": name, "error": error, "notes": notes}));
    }

    if global.json() {
        global.say_rows(rows)?;
    }
    Ok(exit)
}

/// Runs `link check --sql`. It repeats the causes on the standard error, because a pipe hides the comments.
async fn print_script(
    connections: &Connections,
    connection: &str,
    links: &BTreeMap<String, Link>,
    global: &Global,
) -> Ended {
    let prepared = trivet_link::prepare(connections, connection, links).await;
    let Preparation { script, corrected, mut remaining, .. } = prepared.map_err(|error| Stop::error(error.message))?;

    // The check of the tables needs a prepared server.
    if corrected.is_empty() && remaining.is_empty() {
        for (name, link) in links.iter().filter(|(_, link)| link.from.connections.iter().any(|it| it == connection)) {
            let checked = trivet_link::check(connections, name, link).await;
            checked.iter().flatten().for_each(|note| eprintln!("trivet: link {name}: note: {note}"));
            remaining.extend(checked.err().map(|error| format!("link {name}: {}", error.message)));
        }
    }

    corrected.iter().for_each(|cause| eprintln!("trivet: in the script: {cause}"));
    remaining.iter().for_each(|cause| eprintln!("trivet: not in the script: {cause}"));
    if global.json() {
        say!("{}", json!({"script": script, "corrected": corrected, "remaining": remaining}));
    } else {
        say_text!("{script}");
    }
    Ok(if remaining.is_empty() { Exit::Ok } else { Exit::Error })
}

/// What a command does with the definitions of a file.
#[derive(Clone, Copy)]
enum LinkChange {
    Create,
    Alter { may_uncover: bool },
}

/// Runs `link create`.
pub async fn create(args: Create, global: &Global) -> Ended {
    define(&args.file, LinkChange::Create, global).await
}

/// Runs `link alter`.
pub async fn alter(args: Alter, global: &Global) -> Ended {
    define(&args.file, LinkChange::Alter { may_uncover: args.yes }, global).await
}

/// Sends the definitions of a file to the cluster, and fails if one of the links cannot start.
async fn define(file: &Path, change: LinkChange, global: &Global) -> Ended {
    let links = read::<WithTables>(file)?;
    let admin = global.connect().await?.admin();
    let mut altered = Vec::new();
    if let LinkChange::Alter { may_uncover } = change {
        altered = admin.links().await?;
        altered.retain(|old| links.get(&old.name).is_some_and(|new| *new != old.row.link));
        losses::confirm(
            altered.iter().flat_map(|old| uncovered_columns(&old.row.link, &links[&old.name])),
            may_uncover,
        )?;
    }
    if links.len() > 1 {
        rehearse(&links, change, &admin).await?;
    }

    for (name, link) in &links {
        match change {
            LinkChange::Create => match admin.create_link(name, link).await? {
                created if global.json() => say!("{}", json!({"name": name, "created": created})),
                true => say!("created link {name}"),
                false => say!("link {name} exists already"),
            },
            LinkChange::Alter { .. } => match admin.alter_link(name, link).await? {
                altered if global.json() => say!("{}", json!({"name": name, "altered": altered})),
                true => say!("altered link {name}"),
                false => say!("link {name} has this definition already"),
            },
        }
    }

    // Check the starts last, so that a link that stops does not keep the others from being defined.
    for name in links.keys() {
        super::steer::check_start(name, altered.iter().any(|old| old.name == *name), global).await?;
    }
    Ok(Exit::Ok)
}

/// Fails if the cluster would refuse the request for one of the links, so that the command changes none of them.
async fn rehearse(links: &BTreeMap<String, Link>, change: LinkChange, admin: &Admin) -> Ended<()> {
    let caller = admin.rights().await?;
    links.values().try_for_each(|link| rights::require_for_link(&caller, link))?;

    // A dry run needs a runner, which the repetition of an existing link does not.
    let existing = admin.links().await?;
    let mut earlier = EarlierChanges::default();
    for (name, link) in links {
        if existing.iter().any(|old| old.name == *name && old.row.link == *link) {
            continue;
        }

        let mut request = match change {
            LinkChange::Create => CreateLinkRequest::of(name, link),
            LinkChange::Alter { .. } => CreateLinkRequest::altering(name, link),
        };
        request.dry_run = Some(earlier.clone());
        earlier.created.push(EarlierLink { name: name.clone(), definition: request.definition.clone() });
        admin.run_step(&Step { expected: Vec::new(), request: Some(Request::CreateLink(request)) }).await?;
    }
    Ok(())
}

fn read<T: DeserializeOwned + Into<Definitions>>(file: &Path) -> Ended<BTreeMap<String, Link>> {
    parse::<T>(&files::read_text(file, FILE_BYTES_MAX)?).map_err(|why| Stop::error(why).about(file.display()))
}

fn parse<T: DeserializeOwned + Into<Definitions>>(text: &str) -> Result<BTreeMap<String, Link>, String> {
    let Definitions { links } = toml::from_str::<T>(text).map_err(|error| explain_toml(text, &error))?.into();
    if links.is_empty() {
        return Err("the file has no link: begin one with [links.NAME]".to_owned());
    }
    if links.len() > LINKS_MAX {
        return Err(format!(
            "the file has {} links, but a cluster takes at most {LINKS_MAX}: remove some",
            links.len()
        ));
    }

    links.iter().try_for_each(|(name, link)| link.check(name)).map_err(|error| error.message)?;
    Ok(links)
}

/// The line and the cause of an error in a file that may contain links.
pub fn explain_toml(text: &str, error: &toml::de::Error) -> String {
    // The library would repeat the line and the value, which may be a URL with a password.
    let before = text.bytes().take(error.span().map_or(0, |span| span.start));
    let line = 1 + before.filter(|byte| *byte == b'\n').count();

    match error.message().rsplit_once(", expected ") {
        Some(("unknown field `connection`", expected)) if expected.contains("`connections`") => {
            format!("line {line}: `from` takes a list: write `connections = [\"NAME\"]` in place of `connection`")
        }
        Some((_, "a sequence")) => format!("line {line}: expected a list in brackets, such as [\"NAME\"]"),
        Some((found, expected)) if found.starts_with("invalid type") => format!("line {line}: expected {expected}"),
        _ => format!("line {line}: {}", error.message()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<BTreeMap<String, Link>, String> {
        super::parse::<WithTables>(text)
    }

    const START: &str = "[links.out]\nfrom = { table = 'orders' }\n";

    #[test]
    fn a_printed_definition_can_be_read_again() {
        let links = parse(&format!("{START}to = {{ connection = 'lake', path = 'a/b' }}\nmax_lag = '1m'")).unwrap();
        assert_eq!(parse(&toml::to_string(&Definitions { links: links.clone() }).unwrap()), Ok(links));
    }

    #[test]
    fn a_file_has_no_more_links_than_a_cluster_takes() {
        let link = |number| format!("[links.l{number}]\nfrom.table = 't'\nto.connection = 'c'\n");
        let file = |links: usize| (0..links).map(link).collect::<String>();
        assert!(parse(&file(LINKS_MAX)).is_ok());
        assert!(parse(&file(LINKS_MAX + 1)).unwrap_err().contains("at most 64"));
    }

    #[test]
    fn errors_name_the_mistake_and_repeat_no_password() {
        for (line, expected) in [
            ("to = 'https://a:hunter2@b'", "line 3: expected a table such as"),
            ("to = { url = 'https://a:hunter2@b' }", "line 3: unknown field `url`"),
            ("to = https://a:hunter2@b", "line 3: "),
            ("to = { connection = 'https://a:hunter2@b' }", "connections file"),
            ("to = {}\n[links.in]\nfrom.connection = 'hunter2'", "line 5: `from` takes a list"),
            ("to.exclude = 'hunter2'", "line 3: expected a list"),
            ("[tables.orders]\nkey = 'hunter2'", "line 3: this command changes no table"),
            ("[views.mine]\nkind = 'hunter2'", "this command changes no view"),
            ("", "`to.connection` is missing"),
        ] {
            let error = parse(&format!("{START}{line}")).unwrap_err();
            assert!(error.contains(expected) && !error.contains("hunter2"), "{error}");
        }
        assert!(parse("").unwrap_err().contains("[links.NAME]"));
    }
}
