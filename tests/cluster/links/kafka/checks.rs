//! What `link check` says about the records and the brokers of a topic.

use super::case::{sink, source};
use super::mock::Mock;
use crate::harness::{Finished, binary, finish};

fn check(connection: &str, definition: &str) -> Finished {
    let directory = tempfile::tempdir().expect("a directory");
    for (name, text) in [("connections.toml", connection), ("link.toml", definition)] {
        std::fs::write(directory.path().join(name), text).expect("written");
    }
    finish(binary().args("link check link.toml --connections connections.toml".split(' ')).current_dir(&directory))
}

#[test]
#[ignore = "slice kafka"]
fn the_check_decodes_records_and_shows_a_document_without_excluded_fields() {
    let mock = Mock::start(1);
    let topic = mock.create(2);
    let says = |more: &str, code: i32, parts: &[&str]| {
        let found = check(&mock.connection("bus"), &(source("bus", "bus") + "to.exclude = ['card']\n" + more));
        let said = found.said();
        assert!(found.code == code && parts.iter().all(|part| said.contains(part)), "{found:?}");
        assert!(!said.contains("secret"), "{found:?}");
    };
    says("", 0, &["no record"]);

    let event = r#"{"op":"c","after":{"id":1,"user":4,"card":"secret"}}"#;
    topic.send(&[(1, r#"{"id":1}"#, Some(event)), (0, "stray", Some("secret"))]);
    says("", 0, &[r#"{"op":"c","after":{"id":1,"user":4}}"#, "events of Debezium", "1 of 2 sampled records"]);
    says("from.format = 'debezium'", 1, &["has no schema"]);
    says(
        "from.format = 'debezium'\nfrom.types.id = 'plain'\nto.key = '{user}/{id}'",
        0,
        &[r#"the key 4/1 would have the document {"id":1,"user":4}"#, r#"lack the field "user""#],
    );
}

#[test]
#[ignore = "slice kafka"]
fn the_check_prints_a_line_with_all_brokers() {
    let mock = Mock::start(3);
    mock.create(3);
    // The first broker advertises another spelling of this address.
    let url = mock.addresses()[0].replace("127.0.0.1", "127.1");
    let connection = format!("[bus]\nurl = 'kafka://{url}'\ntls = false\ntables = ['bus']\n");
    for definition in [source("bus", "bus"), sink("bus")] {
        let said = check(&connection, &definition).said();
        let line = said.find("brokers = [").and_then(|start| said[start..].lines().next()).expect(&said);
        assert!(mock.addresses().iter().all(|address| line.contains(address)), "{line}");
        check(&format!("{connection}{line}"), &definition).ok();
    }
}
