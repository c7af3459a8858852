//! The commands that change a part of a row: patch, expire.

use std::time::Duration;

use trivet_base::document;
use trivet_base::types::{Comparison, FieldChange, FieldEdit, FieldTest, Test, Timestamp};

use super::data::{VALUE_WIDTH, show};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{text, time};

/// The operators of `--if`. A longer one comes before its prefix.
const OPERATORS: [(&str, Comparison); 7] = [
    ("==", Comparison::Equal),
    ("!=", Comparison::NotEqual),
    ("<=", Comparison::LessOrEqual),
    (">=", Comparison::GreaterOrEqual),
    ("=", Comparison::Equal),
    ("<", Comparison::Less),
    (">", Comparison::Greater),
];

/// Changes fields of a JSON document atomically; the other fields stay as written.
///
/// A PATH is a name, or names and list indexes with dots between them, such as items.0.price. Each option may be
/// repeated. The command applies all --remove, then all --set, then all --add. If the key is absent or a condition
/// does not hold, it changes nothing and exits with 3.
#[derive(Clone, Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("change").required(true).multiple(true))]
#[command(after_help = "\
Examples:
  trivet patch products p-1 --set 'name=\"Tea\"' --remove offer
  trivet patch accounts a-7 --add balance=-19.90 --if 'balance>=19.90'")]
pub struct Patch {
    /// Name of the table
    table: String,
    /// The key
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// Set a field to a JSON value; a text needs double quotes
    #[arg(long, value_name = "PATH=JSON", group = "change", value_parser = parse_set)]
    set: Vec<FieldChange>,
    /// Remove a field
    #[arg(long, value_name = "PATH", group = "change", value_parser = parse_path)]
    remove: Vec<String>,
    /// Add a decimal number to a field exactly; a missing field counts as 0
    #[arg(long, value_name = "PATH=NUMBER", group = "change", value_parser = parse_add)]
    add: Vec<FieldChange>,
    /// Only if a field compares so with a JSON value, by ==, !=, <, <=, > or >=
    #[arg(long = "if", value_name = "COMPARISON", value_parser = parse_comparison)]
    comparisons: Vec<FieldTest>,
    /// Only if the document has this field
    #[arg(long, value_name = "PATH", value_parser = parse_path)]
    if_present: Vec<String>,
    /// Only if the document lacks this field
    #[arg(long, value_name = "PATH", value_parser = parse_path)]
    if_absent: Vec<String>,
    /// Only if the key is at this version
    #[arg(long, value_name = "VERSION", value_parser = time::parse_version)]
    expect_version: Option<Timestamp>,
    /// The key is given as hex digits
    #[arg(long)]
    hex: bool,
}

/// Refuses `items[0]` and `items.-1`. A patch would read them as field names, and leave the list unchanged.
pub(crate) fn parse_path(path: &str) -> Result<String, String> {
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let is_negative = |text: &str| text.strip_prefix('-').is_some_and(is_digits);
    let mut bracketed = path.split('[').skip(1).filter_map(|rest| rest.split_once(']'));
    let has_brackets = bracketed.any(|(index, _)| is_digits(index) || is_negative(index));
    // An escaped dot does not end a step.
    let has_negative = path.replace(r"\\", "_").replace(r"\.", "_").split('.').any(is_negative);

    if has_brackets || has_negative {
        let advice = "a list index follows a dot and counts from 0, such as items.0; for a field that has this name, \
                      use a JSON line of `trivet batch`";
        return Err(advice.to_owned());
    }
    Ok(path.to_owned())
}

fn parse_set(text: &str) -> Result<FieldChange, String> {
    let (path, json) = text.split_once('=').ok_or("expected a field, = and a JSON value, such as price=5")?;
    checked(path, FieldEdit::Set(json.to_owned().into()))
}

fn parse_add(text: &str) -> Result<FieldChange, String> {
    let (path, number) = text.split_once('=').ok_or("expected a field, = and a number, such as stock=-1")?;
    checked(path, FieldEdit::Add(number.trim().to_owned()))
}

fn checked(path: &str, edit: FieldEdit) -> Result<FieldChange, String> {
    // Otherwise `stock+=1` would silently create the field `stock+`.
    if path.ends_with(['+', '-', ':']) {
        return Err("expected only = after the field, such as --add stock=-1".to_owned());
    }

    let change = FieldChange { path: parse_path(path.trim())?, edit };
    document::check_change(&change).map_err(|error| error.message)?;
    Ok(change)
}

fn parse_comparison(text: &str) -> Result<FieldTest, String> {
    let (path, rest) = text.split_at(text.find(['=', '!', '<', '>']).unwrap_or(text.len()));
    let found = OPERATORS.iter().find_map(|&(operator, comparison)| Some((comparison, rest.strip_prefix(operator)?)));
    let (comparison, operand) = found.ok_or("expected a field, an operator and a JSON value, such as 'stock>=2'")?;

    let test = FieldTest { path: parse_path(path.trim())?, comparison, operand: operand.trim().to_owned().into() };
    document::check_test(&test).map_err(|error| error.message)?;
    Ok(test)
}

/// A condition as a part of a sentence.
fn describe(test: &Test) -> String {
    let field = match test {
        Test::Field(field) => field,
        Test::Version(version) => return format!("version {version}"),
        _ => return "a condition".to_owned(),
    };

    let path = text::show(field.path.as_bytes());
    match OPERATORS.iter().find(|(_, comparison)| *comparison == field.comparison) {
        Some((operator, _)) => format!("{path} {operator} {}", text::show(&field.operand)),
        None if field.comparison == Comparison::Present => format!("{path} is present"),
        None => format!("{path} is absent"),
    }
}

/// Runs `patch`.
pub async fn patch(args: Patch, global: &Global) -> Ended {
    let key = text::argument(&args.key, args.hex).map_err(Stop::usage)?;
    let removals = args.remove.into_iter().map(|path| FieldChange { path, edit: FieldEdit::Remove });
    let changes = removals.chain(args.set).chain(args.add).collect();

    let mut fields = args.comparisons;
    for (paths, comparison) in [(args.if_present, Comparison::Present), (args.if_absent, Comparison::Absent)] {
        fields.extend(paths.into_iter().map(|path| FieldTest { path, comparison, operand: Default::default() }));
    }
    let fields = fields.into_iter().map(|field| Test::Field(Box::new(field)));
    // With this condition, an absent key is an outcome. Otherwise it has the same error as a value that is no document.
    let tests: Vec<Test> = fields.chain(args.expect_version.map(Test::Version)).chain([Test::Present]).collect();

    let answer = global.connect().await?.table(&*args.table).patch(key, changes, tests.clone()).await?;
    let Some(observed) = answer.body.observed.as_ref().filter(|_| !global.json()) else {
        return show(&answer, "patched, version", global);
    };

    match (&observed.current, tests.get(observed.condition as usize)) {
        (Some(current), Some(test)) => {
            let value = text::show_within(&current.value, Some(VALUE_WIDTH));
            say!(
                "not patched: expected {}; the key has version {} and value {value}",
                describe(test),
                current.timestamp
            );
        }
        _ => say!("not patched: the key does not exist"),
    }
    Ok(Exit::NotFound)
}

/// A time to live, or none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ttl(pub Option<Duration>);

/// Parses a duration of at least a millisecond, or `never`.
pub fn parse_ttl(text: &str) -> Result<Ttl, String> {
    if text == "never" {
        return Ok(Ttl(None));
    }
    let ttl = time::parse_duration(text)?;
    if ttl < Duration::from_millis(1) {
        return Err("a time to live is at least 1ms; write 'never' for none".to_owned());
    }
    Ok(Ttl(Some(ttl)))
}

/// Sets, changes or removes the time to live of a key; the value stays.
///
/// The key gets a new version. Exits with 3 if the key does not exist.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet expire sessions s-9 30m\n  trivet expire sessions s-9 never")]
pub struct Expire {
    /// Name of the table
    table: String,
    /// The key
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// The key expires after this duration from now, or never
    #[arg(value_name = "DURATION|never", value_parser = parse_ttl)]
    ttl: Ttl,
    /// The key is given as hex digits
    #[arg(long)]
    hex: bool,
}

/// Runs `expire`.
pub async fn expire(args: Expire, global: &Global) -> Ended {
    let key = text::argument(&args.key, args.hex).map_err(Stop::usage)?;
    let answer = global.connect().await?.table(&*args.table).expire(key, args.ttl.0).await?;
    if !answer.body.applied && !global.json() {
        say!("not applied: the key does not exist");
        return Ok(Exit::NotFound);
    }

    let label = match args.ttl.0 {
        Some(ttl) => format!("expires in {}, version", time::show_duration_ms(ttl.as_millis() as u64)),
        None => "never expires, version".to_owned(),
    };
    show(&answer, &label, global)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn list_indexes_in_brackets_or_below_zero_are_refused() {
        for wrong in ["items[0]", "items[-1]", "a.items[12].b", "items.-1", "items.-1.b", r"a\\.-1"] {
            assert!(parse_path(wrong).is_err_and(|error| error.contains("items.0")), "{wrong}");
            assert!(parse_set(&format!("{wrong}=1")).is_err(), "{wrong}");
            assert!(parse_comparison(&format!("{wrong} != 1")).is_err(), "{wrong}");
        }
        for right in ["items.0", "a[b]", "a[]", "a-1", "a.-b", r"a\.-1"] {
            assert_eq!(parse_path(right).as_deref(), Ok(right));
        }
    }

    #[test]
    fn options_of_a_patch_are_split_at_their_first_operator() {
        for (text, described) in [
            ("stock>=2", "stock >= 2"),
            ("a.0 < -1.5", "a.0 < -1.5"),
            (r#"state="a<=b""#, r#"state == "a<=b""#),
            ("paid!=true", "paid != true"),
        ] {
            let test = parse_comparison(text).expect(text);
            assert_eq!(describe(&Test::Field(Box::new(test))), described);
        }
        for wrong in ["stock", "stock!2", "stock=>2", "==2", "state==open", "paid<true"] {
            assert!(parse_comparison(wrong).is_err(), "{wrong}");
        }
        assert_eq!(parse_set(r#"a="=""#).map(|change| change.edit), Ok(FieldEdit::Set(r#""=""#.into())));
        assert!(parse_set("a=open").is_err_and(|error| error.starts_with("the value is not JSON")));
        assert!(["a", "a=x", "a+=1", "=1"].iter().all(|wrong| parse_add(wrong).is_err()));
        assert!(parse_ttl("0s").is_err() && parse_ttl("never") == Ok(Ttl(None)));
    }
}
