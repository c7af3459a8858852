//! Released commands, arguments, flags and choices are still listed in the help texts.

use std::collections::BTreeSet;

use crate::harness::{binary, finish};
use crate::record::still_offered;

#[tokio::test(flavor = "multi_thread")]
async fn command_line_flags_of_earlier_releases_still_exist() {
    let mut offered = BTreeSet::new();
    walk(&mut Vec::new(), &mut offered);
    still_offered("flags.txt", &offered);
}

/// Adds to `offered` what the help texts of a command and of its subcommands list.
fn walk(path: &mut Vec<String>, offered: &mut BTreeSet<String>) {
    let help = finish(binary().args(&*path).arg("--help")).ok();
    let name = if path.is_empty() { "trivet".to_owned() } else { path.join(" ") };
    let (lines, below) = read(&help);
    offered.extend(lines.into_iter().map(|line| format!("{name} {line}")));
    for command in below {
        path.push(command);
        walk(path, offered);
        path.pop();
    }
}

/// Parses one help text. Returns the arguments, flags and choices that it lists, and the names of the subcommands.
fn read(help: &str) -> (Vec<String>, Vec<String>) {
    let (mut offered, mut below) = (Vec::new(), Vec::new());
    let (mut part, mut about, mut choices) = ("", String::new(), false);
    for line in help.lines() {
        let text = line.trim_start();
        let indent = line.len() - text.len();
        let first = text.split(' ').next().unwrap_or_default();
        if text.is_empty() {
            continue;
        }
        if indent == 0 {
            (part, choices) = (text, false);
        } else if lists_commands(part) && indent == 2 && first != "help" {
            below.push(first.to_owned());
        } else if part == "Arguments:" && indent == 2 {
            (about, choices) = (first.to_owned(), false);
            offered.push(about.clone());
        } else if indent <= 6 && text.starts_with('-') {
            // `-o, --output <OUTPUT>  How to print`: it matters whether the flag takes a value, not how the help names
            // the value.
            let names: Vec<&str> = text.split("  ").next().unwrap_or_default().split(", ").collect();
            let long = names[names.len() - 1];
            (about, choices) = (long.split([' ', '=', '[']).next().unwrap_or_default().to_owned(), false);
            let value = match long.find('<') {
                None => "",
                Some(_) if long.contains("[=") => "[=VALUE]",
                Some(_) => " VALUE",
            };
            offered.push(format!("{about}{value}"));
            if long.contains(" [<") {
                // `--wait [<DURATION>]` also works alone, and with an equals sign.
                offered.push(format!("{about}[=VALUE]"));
            }
            if names.len() > 1 {
                offered.push(format!("{}{value}", names[0]));
            }
        } else if let Some(listed) = text.strip_prefix("[possible values: ") {
            offered.extend(listed.trim_end_matches(']').split(", ").map(|choice| format!("{about} {choice}")));
        } else if text == "Possible values:" {
            choices = true;
        } else if choices && let Some(choice) = text.strip_prefix("- ") {
            offered.push(format!("{about} {}", choice.split(':').next().unwrap_or_default()));
        }
    }
    (offered, below)
}

/// Whether a heading stands above all subcommands, or above a group of them.
fn lists_commands(heading: &str) -> bool {
    heading == "Commands:" || heading.ends_with(" commands:")
}

#[test]
fn flags_arguments_and_subcommands_are_read_from_help_text() {
    let help = "\
Reads a key

Examples:
  trivet list

Write commands:
  put  Sets

Commands:
  list  Lists
  help  Print this message

Arguments:
  <TABLE>
          The table

  [FILE]
          The file

Options:
      --format <FORMAT>
          How

          Possible values:
          - csv:   Commas
          - jsonl: Lines

      --wait[=<DURATION>]
          Wait
      --hex
          In digits
      --level <LEVEL>
          [possible values: any, leader]
  -o, --output <OUTPUT>  How, in which form
";
    let (offered, below) = read(help);
    assert_eq!(below, ["put", "list"]);
    let expected = [
        "<TABLE>",
        "[FILE]",
        "--format VALUE",
        "--format csv",
        "--format jsonl",
        "--wait[=VALUE]",
        "--hex",
        "--level VALUE",
        "--level any",
        "--level leader",
        "--output VALUE",
        "-o VALUE",
    ];
    assert_eq!(offered, expected);
}
