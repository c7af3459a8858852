//! The layout of `trivet --help`: examples first, then the commands in groups.
//!
//! clap lists all commands under one heading. So this layout hides them, and renders a list for each group. Only the
//! help uses it: completions, manual pages and error messages need the commands to be visible.

use clap::Command;

/// The help is wrapped at this column, or at the edge of a narrower terminal.
pub const WIDTH_MAX: usize = 100;

/// The first steps.
pub const EXAMPLES: &str = "\
Examples:
  trivet dev                          # runs one node, and shows how to use it
  trivet table create carts --hash
  trivet put carts 42 '{\"items\": 3}'
  trivet get carts 42 -o json
  trivet scan carts --prefix 4 --limit 10
  trivet cluster status
  trivet help put                     # the options and examples of a command";

/// The text below the options.
pub const NOTES: &str = "\
Commands that read or write data take a TABLE, then a KEY. You can connect to any node of the cluster.

A TIME is written like 2026-01-31T12:00:00Z. A day such as 2026-01-31 means its start in UTC.

Exit codes:
  0 done   1 failed   2 wrong usage   3 not found, or a condition did not hold
  4 unavailable, timed out or outcome unknown   5 cluster not healthy
  6 verification found a mismatch   7 denied";

/// Each heading with its commands. The tests that parse the help recognise a heading by its last word.
pub const GROUPS: &[(&str, &[&str])] = &[
    ("Setup commands", &["dev", "serve", "table", "view", "apply", "completions", "version"]),
    ("Read commands", &["get", "scan", "lookup", "history", "snapshot", "watch"]),
    ("Write commands", &["put", "del", "cas", "incr", "patch", "expire", "batch", "transact", "rollback"]),
    ("Application commands", &["order", "queue", "lease", "rule"]),
    ("Data transfer commands", &["import", "export", "backup", "restore", "link", "mirror"]),
    ("Cluster commands", &["cluster", "node", "zone", "shard", "slow", "bench", "drill", "debug"]),
    ("Security commands", &["login", "logout", "user", "role", "token", "cert", "auth", "plan", "approve"]),
];

/// Gives the help of `root` this layout. The help of each command stays as it is. Without `width`, the
/// terminal decides where the lists wrap.
pub fn lay_out(root: Command, width: Option<usize>) -> Command {
    let groups: String = GROUPS.iter().map(|(heading, names)| render_group(&root, heading, names, width)).collect();

    // The examples contain braces, which have a meaning in a template.
    let about = format!("{}\n\n{EXAMPLES}", root.get_about().unwrap_or_default());
    let template = format!("{{about}}\n\n{{usage-heading}} {{usage}} <COMMAND>\n\n{groups}{{all-args}}{{after-help}}");

    root.about(about).help_template(template).after_help(NOTES).mut_subcommands(|command| command.hide(true))
}

fn render_group(root: &Command, heading: &'static str, names: &[&str], width: Option<usize>) -> String {
    let members = names.iter().filter_map(|name| root.find_subcommand(name));
    let in_order = members.enumerate().map(|(position, command)| command.clone().display_order(position));

    let mut group = Command::new(heading)
        .subcommands(in_order)
        .subcommand_help_heading(heading)
        .disable_help_flag(true)
        .disable_help_subcommand(true)
        .max_term_width(WIDTH_MAX)
        .help_template("{all-args}");
    if let Some(width) = width {
        group = group.term_width(width);
    }
    format!("{}\n", group.render_help().ansi())
}
