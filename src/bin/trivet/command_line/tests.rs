//! Tests of the whole command line.

use std::time::Duration;

use clap::FromArgMatches;
use trivet_cli::common::wait::WaitArgs;

use super::*;

/// Appends the help texts of a command and all its subcommands, each under its full name. The flags of `serve` are
/// tested with the server.
#[cfg(not(feature = "peers"))]
fn helps(command: &mut clap::Command, name: &str, into: &mut String) {
    into.push_str(&format!("$ {name} --help\n{}\n", command.render_long_help()));
    for below in command.get_subcommands_mut().filter(|below| !matches!(below.get_name(), "serve" | "help")) {
        let name = format!("{name} {}", below.get_name());
        helps(below, &name, into);
    }
}

#[test]
#[cfg(not(feature = "peers"))]
fn every_command_has_a_help_text() {
    let mut command = overview::lay_out(Cli::command().term_width(100), Some(100));
    command.build();
    let mut text = String::new();
    helps(&mut command, "trivet", &mut text);
    trivet_cli::golden!("src/bin/trivet/golden/help.txt", &text);
    for (at, _) in text.match_indices("\n$ ") {
        let help = text[at + 1..].split("\n$ ").next().unwrap_or_default();
        let is_group = help.contains("\nCommands:\n");
        assert!(is_group || help.contains("\nExample"), "no example: {}", help.lines().next().unwrap_or_default());
    }
}

#[test]
fn every_command_is_in_exactly_one_group() {
    let root = Cli::command();
    let visible = root.get_subcommands().filter(|command| !command.is_hide_set());
    let mut commands: Vec<&str> = visible.map(clap::Command::get_name).collect();
    commands.sort_unstable();

    let mut grouped: Vec<&str> = overview::GROUPS.iter().flat_map(|(_, names)| names.iter().copied()).collect();
    grouped.sort_unstable();
    assert_eq!(grouped, commands, "list each command once in GROUPS of src/bin/trivet/overview.rs");

    for (heading, _) in overview::GROUPS {
        assert!(heading.ends_with(" commands"), "the reference would miss the group {heading}");
    }
}

#[test]
fn every_summary_begins_with_a_verb_in_the_third_person() {
    let root = Cli::command();
    let mut pending: Vec<&clap::Command> = root.get_subcommands().collect();
    while let Some(command) = pending.pop() {
        let summary = command.get_about().unwrap_or_default().to_string();
        let verb = summary.split([' ', ',']).next().unwrap_or_default();
        assert!(verb.ends_with('s'), "write \"Lists\", not \"List\": {}: {summary}", command.get_name());
        pending.extend(command.get_subcommands());
    }
}

#[test]
fn every_way_to_ask_for_help_shows_the_examples_and_then_the_groups() {
    for line in ["trivet -h", "trivet --help", "trivet help"] {
        let arguments: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let help = Cli::from_arguments(&arguments).expect_err("the help").to_string();

        let headings: Vec<&str> = help.lines().filter(|line| line.ends_with(':') && !line.starts_with(' ')).collect();
        assert!(headings.starts_with(&["Examples:", "Setup commands:"]), "{line}: {help}");
        assert!(!headings.contains(&"Commands:"), "{line}: {help}");
    }
}

fn parse(line: &str) -> Result<Cli, clap::error::ErrorKind> {
    let arguments: Vec<OsString> = line.split(' ').map(OsString::from).collect();
    Cli::from_arguments(&arguments).map_err(|error| error.kind())
}

#[test]
fn valid_command_lines_are_parsed_and_invalid_ones_refused() {
    Cli::command().debug_assert();
    for good in [
        "trivet get t k --as-of 7",
        "trivet -o json get t k --level max-age=2s",
        "trivet put t k v --ttl 30m --endpoints a:1,b:2",
        "trivet put t k --file x",
        "trivet incr t k -5",
        "trivet incr t k -5 --min -3",
        "trivet cas t k v --absent --ttl 5s",
        "trivet scan t -o jsonl",
        "trivet get t k --endpoints a:1,[::1]:2,",
        "trivet cas t k v --absent",
        "trivet cas t k --delete --expect-version 7",
        "trivet scan t --tag a --reverse --limit 5",
        "trivet rollback t k --to 7 --dry-run",
        "trivet watch t --tag a --previous --only puts --after 7 --limit 3 --cursors",
        "trivet import t f.csv --key {a}/{b}",
        "trivet table create t --hash --shards 8",
        "trivet table create t --range --split a --split b --group-delimiter /",
        "trivet view create - --wait --replication 1 --history 7d",
        "trivet view create --wait=5m v.toml",
        "trivet view create v.toml --dry-run -o json",
        "trivet queue take q --follow",
        "trivet zone evacuate z --wait 5s --dry-run",
        "trivet mirror switch --timeout 5s --dry-run",
        "trivet view verify v --repair",
        "trivet view drop v --dry-run",
        "trivet order setup --shards 3 --dry-run",
        "trivet order create --user 42 --key k --amount 12.50 --item p-1:2:6.25 --created 2026-01-31T12:00:00Z",
        "trivet order transition o-1 paid --if-version 7 --request r",
        "trivet order list 42 --status paid --status refunded --limit 5 --level at-least=7",
        "trivet order archive --older-than 90d --limit 5 --dry-run",
        "trivet shard checksum --all",
        "trivet rule apply - --dry-run",
        "trivet rule on new-cart --share 12.5% --for 2h",
        "trivet queue work mails --concurrency 4 -- sh -c true",
        "trivet bench sale --items 5 -o json",
        "trivet rule off a b --dry-run",
        "trivet rule check login --key k --address ::1 --cost 2 --dry-run",
        "trivet get t k --or-older any --on-behalf-of user-7",
        "trivet cluster status --wait 60s -o json",
        "trivet bench --mix read=95,write=5 --distribution zipfian:0.99 --pids 1,2,3",
        "trivet bench --verify j --ops 5",
        "trivet debug recover plan a.json b.json --lost 3,4 --lost 5 --save p",
        "trivet debug recover apply p --data d --dry-run",
        "trivet debug recover apply p --data d --yes-i-accept-that-data-may-be-lost",
    ] {
        assert!(parse(good).is_ok(), "{good}: {:?}", parse(good).err());
    }
    for bad in [
        "trivet get t",
        "trivet get t k --as-of 7 --level any",
        "trivet put t k",
        "trivet put t k v --file x",
        "trivet put t k v --ttl 5",
        "trivet cas t k v",
        "trivet cas t k --delete --absent --ttl 5s",
        "trivet get t k --endpoints a:1,b",
        "trivet get t k --endpoints http://a:1",
        "trivet get t k --endpoints a:0",
        "trivet cas t k v --absent --expect x",
        "trivet scan t --tag a --prefix b",
        "trivet watch t --only both",
        "trivet watch t --resume 00 --checkpoint f",
        "trivet import t f --key orders",
        "trivet table create t",
        "trivet table create t --hash --range",
        "trivet table create t --hash --split a",
        "trivet table create t --range --shards 3",
        "trivet view create",
        "trivet view create v.toml --wait --dry-run",
        "trivet apply shop.toml --wait --dry-run",
        "trivet link check shop.toml --tables orders --connections c.toml",
        "trivet link check --schema db/shop --sql db --connections c.toml",
        "trivet view create --wait v.toml --dry-run",
        "trivet view create v.toml --timeout 5m --dry-run",
        "trivet view create v.toml --wait 5",
        "trivet node drain 4 --timeout 5m --dry-run",
        "trivet node decommission --wait 5",
        "trivet lease run --wait 1m -- true",
        "trivet queue take q --follow --wait 1s",
        "trivet queue take q --follow --timeout 1s",
        "trivet cluster status --wait soon",
        "trivet link wait l --timeout",
        "trivet view create v.toml --replication 0",
        "trivet view verify",
        "trivet order create --user 42 --key k",
        "trivet order create --user 42 --key k --amount -5",
        "trivet order create --user 42 --key k --amount 5 --item p-1:none",
        "trivet order transition o-1 lost",
        "trivet order list 42 --status lost",
        "trivet order list 42 --limit 0",
        "trivet order archive",
        "trivet shard checksum",
        "trivet queue work mails",
        "trivet queue revive mails",
        "trivet bench queue q --put 1 --take 1",
        "trivet bench --rate 5 sale",
        "trivet rule off",
        "trivet rule check login --cost 0",
        "trivet rule on a --share 10",
        "trivet get t k --as-of 7 --or-older 5m",
        "trivet bench --mix reads=1",
        "trivet bench --rate 0",
        "trivet bench --time 5s --ops 5",
        "trivet debug recover apply p --data d",
    ] {
        assert!(parse(bad).is_err(), "{bad}");
    }
}

const DAY_SECONDS: u64 = 86_400;

/// The commands that wait, each with its limit in seconds without an option.
const WAITING_COMMANDS: &[(&str, Option<u64>)] = &[
    ("cluster status", None),
    ("cluster balance", None),
    ("node drain 4", None),
    ("node decommission 4", None),
    ("shard merge 3 7", None),
    ("shard move 3 --from 1 --to 4", None),
    ("view create v.toml", None),
    ("view rebuild v", None),
    ("queue take q", Some(0)),
    ("lease run l -- true", Some(0)),
    ("zone evacuate z", Some(60)),
    ("zone serve z", Some(60)),
    ("zone prefer z", Some(60)),
    ("mirror create c", Some(60)),
    ("mirror switch", Some(60)),
    ("link wait l", Some(300)),
    ("link pause l", Some(300)),
    ("link resume l", Some(300)),
    ("link sweep l", Some(300)),
    ("link retry l", Some(300)),
    ("mirror wait", Some(300)),
    ("mirror resume", Some(300)),
    ("link verify l", Some(DAY_SECONDS)),
    ("mirror verify", Some(DAY_SECONDS)),
];

/// The time limit of a command with these options.
fn wait_limit(command: &str, options: &str) -> Option<Duration> {
    let (own, child) = command.split_at(command.find(" -- ").unwrap_or(command.len()));
    let line = format!("trivet {own} {options} {child}");
    let root = Cli::command().try_get_matches_from(line.split_whitespace()).expect(&line);

    let (_, group) = root.subcommand().expect("a command");
    let (_, matches) = group.subcommand().expect("a subcommand");
    WaitArgs::from_arg_matches(matches).expect(&line).limit()
}

/// All values of a valid command line, for comparisons.
fn meaning(command: &str) -> String {
    format!("{:?}", parse(&format!("trivet {command}")).expect(command).verb)
}

#[test]
fn all_commands_that_wait_accept_the_same_forms_and_keep_their_defaults() {
    for &(command, default) in WAITING_COMMANDS {
        for (options, seconds) in [
            ("", default),
            ("--wait", Some(DAY_SECONDS)),
            ("--wait -o json", Some(DAY_SECONDS)),
            ("--wait 30s", Some(30)),
            ("--wait=30s", Some(30)),
            ("--timeout 30s", Some(30)),
            ("--wait --timeout=30s", Some(30)),
        ] {
            assert_eq!(wait_limit(command, options), seconds.map(Duration::from_secs), "{command} {options}");
        }
    }
}

#[test]
fn wait_may_precede_an_argument() {
    for (line, same) in [
        ("view create --wait v.toml", "view create v.toml --wait=1d"),
        ("apply --wait shop.toml", "apply shop.toml --wait=1d"),
        ("view create --wait -", "view create - --wait=1d"),
        ("view create --wait 01.toml", "view create 01.toml --wait=1d"),
        ("view create --wait 5m", "view create 5m --wait=1d"),
        ("view create --wait 5m v.toml", "view create v.toml --wait=5m"),
        ("-o json view rebuild --wait v", "view rebuild v --wait=1d"),
        ("node drain --wait 5m 4", "node drain 4 --wait=5m"),
        ("lease run --wait l -- job --wait x", "lease run l --wait=1d -- job --wait x"),
    ] {
        assert_eq!(meaning(line), meaning(same));
    }
}

#[test]
fn the_arguments_of_another_program_stay_as_they_are() {
    for line in ["dev job --wait x", "lease run l -- job --wait x"] {
        assert!(meaning(line).contains(r#"["job", "--wait", "x"]"#), "{line}");
    }
}

#[test]
fn all_options_for_moments_accept_the_same_forms() {
    for option in [
        "get t k --as-of",
        "scan t --as-of",
        "lookup v --as-of",
        "export t --as-of",
        "restore place --as-of",
        "rollback t k --to",
        "watch t --after",
        "order list 42 --since",
        "order list 42 --until",
        "order create --user 42 --key k --amount 5 --created",
        "queue reschedule q k --at",
    ] {
        let midnight = meaning(&format!("{option} 2026-01-31T00:00:00Z"));
        for same in ["2026-01-31", "2026-01-31T02:00:00.000+02:00"] {
            assert_eq!(meaning(&format!("{option} {same}")), midnight);
        }

        for wrong in ["2026-02-30", "2026-01-31T12:00:00", "1969-12-31", "today"] {
            assert!(parse(&format!("trivet {option} {wrong}")).is_err(), "{option} {wrong}");
        }
    }
}

fn tips(line: &str) -> Vec<String> {
    let arguments: Vec<OsString> = line.split(' ').map(OsString::from).collect();
    let message = Cli::from_arguments(&arguments).expect_err(line).to_string();
    message.lines().filter(|line| line.contains("tip:")).map(str::to_owned).collect()
}

#[test]
fn a_habit_of_another_tool_gets_one_hint_with_the_right_command() {
    for (line, advised) in [
        ("trivet set k v", "'trivet put TABLE KEY VALUE'"),
        ("trivet --endpoints a:1 SET t k v --ttl 1m", "'trivet put TABLE KEY VALUE'"),
        ("trivet ping", "'trivet cluster status'"),
        ("trivet status --json", "'trivet cluster status'"),
        ("trivet keys *", "'trivet scan TABLE'"),
        ("trivet ttl t k", "'trivet get TABLE KEY -o json'"),
        ("trivet count t", "'trivet scan TABLE --count'"),
        ("trivet get t k --json", "'-o json'"),
        ("trivet put t k v --json", "'-o json'"),
        ("trivet --json table list", "'-o json'"),
        ("trivet order list ana --json", "'-o json'"),
    ] {
        let tips = tips(line);
        assert!(matches!(&tips[..], [tip] if tip.ends_with(advised)), "{line}: {tips:?}");
    }

    for (_, _, command) in hints::FOREIGN_COMMANDS {
        assert!(parse(command).is_ok(), "{command}");
    }
}

#[test]
fn other_unknown_commands_get_hints_by_their_spelling() {
    assert!(tips("trivet tabel list").concat().contains("'table'"));
    assert!(!tips("trivet table set").concat().contains("trivet put"));
}
