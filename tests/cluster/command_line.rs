//! What the command line prints and reads: control characters, closed pipes, limits, and the consumers of `watch`.

use std::process::{Command, Stdio};

use crate::harness::{
    Cluster, DEADLINE, Finished, HEALTHY_WITHIN, binary_path, command_line, eventually, finish, run, wait,
};

/// Runs a shell script in the cluster's directory. The script calls the binary as `$T`.
fn shell(cluster: &Cluster, script: &str) -> Finished {
    let script = script.replace("$T ", &format!("\"$T\" --deadline={}s ", DEADLINE.as_secs()));
    let mut command = run("sh".as_ref());
    command.args(["-c", &script]).current_dir(cluster.root()).env("T", binary_path());
    finish(command.env("TRIVET_ENDPOINTS", cluster.endpoints().join(",")))
}

/// Runs a command whose outputs have no reader, and returns its exit code.
fn with_closed_outputs(command: &mut Command) -> i32 {
    let closed = || std::io::pipe().expect("a pipe").1;
    wait(command.stdin(Stdio::null()).stdout(closed()).stderr(closed()).spawn().expect("started"), HEALTHY_WITHIN).code
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn commands_escape_text_bound_their_input_and_survive_closed_pipes() {
    let cluster = Cluster::with_table(1).await;
    let sh = |script: &str| shell(&cluster, script);
    for script in [
        r"printf 'id,a\033[31m\n1,2\n2,x\n' | $T import t - --key '{id}' --dry-run",
        r#"$T table create g --range --group-delimiter "$(printf '\033c')"; $T table list"#,
        r#"$T import t "$(printf 'no\033file')""#,
        r#"printf '%s\n' '[r]' 'match = { user = "a\u001b" }' 'refuse = true' >r; $T rule apply r && $T rule list"#,
        r#"$T table create e --hash && $T put e k '{"user\u001b":1}' && printf '%s' '{"name":"w","kind":"rekeyed",
            "sources":[{"table":"e","partition_by":"user"}]}' >w.json && $T view create w.json --wait"#,
    ] {
        let said = sh(script).said();
        assert!(!said.contains('\x1b') && said.contains("1b"), "{script}: {said}");
    }
    assert_eq!(
        sh(r"printf 'a\033' | $T put t raw - >/dev/null; $T get t raw").ok(),
        "a\x1b\n",
        "a pipe gets the value"
    );
    let at_terminal = sh(r#"script -qec '$T get t raw' /dev/null </dev/null"#).ok();
    assert!(!at_terminal.contains('\x1b') && at_terminal.contains("1b"), "{at_terminal:?}");

    assert_eq!(sh("$T put t -1 -5 >/dev/null && $T incr t -1 -2").ok(), "-7\n");
    assert_eq!(sh("$T cas t -1 -9 --expect -8").out, "not swapped: the value is -7, not -8\n");
    sh(r#"printf '\357\273\277{"put":"k","value":"v"}' | $T batch t -"#).ok();
    sh("$T put t far x --ttl 9999999999d && $T export t --prefix far --format csv | $T import t -").ok();
    sh("$T man new/pages && test -e new/pages/trivet.1").ok();
    for (script, code, complaint) in [
        ("$T put t k --file /dev/zero", 1, "too long"),
        ("$T batch t /dev/zero", 1, "too long"),
        ("$T rule apply /dev/zero", 1, "too long"),
        (r#"yes '{"delete":"k"}' | head -1025 | $T batch t - --dry-run"#, 1, "BATCH_TOO_LARGE"),
        (
            r#"printf '{"id":1,"v":"%01048576d"}' 0 | $T import t - --key '{id}' --dry-run"#,
            1,
            "line 1: VALUE_TOO_LARGE",
        ),
        ("$T get t k --on-behalf-of $(printf %01025d 0)", 2, "at most 1024 bytes"),
        ("$T dev --log bogus true", 0, "not a log level"),
    ] {
        let refused = sh(script);
        assert!(refused.code == code && refused.err.contains(complaint), "{script}: {refused:?}");
    }

    sh("$T queue put q k --attempts 1").ok();
    for (line, code) in
        [("get t missing", 3), ("cas t k x --absent", 3), ("scan t", 0), ("queue work q --until-empty -- false", 0)]
    {
        let mut command = command_line(&Vec::from_iter(line.split(' ')));
        command.env("TRIVET_ENDPOINTS", cluster.endpoints().join(","));
        assert_eq!(with_closed_outputs(&mut command), code, "{line}");
    }

    let view = r#"{"name":"v","kind":"aggregate","shards":1,"sources":[{"table":"d","partition_by":"user"}],
        "aggregates":{"rows":"count"}}"#;
    std::fs::write(cluster.root().join("view.json"), view).expect("written");
    sh(r#"$T table create d --hash && $T put d k '{"user":42}' && $T view create view.json --wait"#).ok();
    assert_eq!(sh("$T get v 42").err, "trivet: no value for key 42; did you mean '{42}'?\n");

    let status = sh("$T view pause v >/dev/null && $T cluster status").ok();
    assert!(status.contains("the view v is paused; `trivet view resume v` resumes it"), "{status}");
    let said = sh("$T shard describe 999").err;
    assert!(said.contains("there is no shard 999;"), "{said}");
    // The node escapes the name of a place itself, so JSON has a backslash in its text.
    sh(r#"$T backup "$(printf 'a\033b')" --table d --hold 1ms"#).ok();
    eventually("the name of the overdue place is escaped", || async {
        let status = sh("$T cluster status -o json").out;
        if status.contains(r"a\\u{1b}b is") { Ok(()) } else { Err(status) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_checkpoint_of_a_watch_passes_exactly_the_changes_that_were_consumed() {
    let cluster = Cluster::with_table(1).await;
    let sh = |script: &str| shell(&cluster, script);
    let before = cluster.trivet(&["put", "t", "{a}0", "v", "-o", "json"]).json();
    // The changes of a batch have one version, so no cursor lies between them.
    sh(r#"seq 7 | sed 's/.*/{"put":"{a}&","value":"v"}/' | $T batch t -"#).ok();
    let after = before["version"].as_str().expect("a string");

    let watch = "$T watch t --checkpoint place";
    sh(&format!("{watch} --after {after} | head -1")).ok();
    let failed = sh(&format!("{watch} -- sh -c 'cat; exit 9'"));
    assert!(failed.code == 1 && failed.err.contains("exited with 9"), "{failed:?}");
    let portions = ["--limit 2", "--limit 2 -- cat", "--limit 3 >file; cat file"];
    let printed = portions.map(|rest| sh(&format!("{watch} {rest}")).ok()).concat();
    let mut keys: Vec<&str> = printed.lines().filter_map(|line| line.split_whitespace().nth(2)).collect();
    keys.sort_unstable();
    assert_eq!(keys.concat(), "{a}1{a}2{a}3{a}4{a}5{a}6{a}7");
}
