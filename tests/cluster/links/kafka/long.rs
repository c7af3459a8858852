//! More faults, the speed of a round trip, and a real broker.

use std::time::Instant;

use rand::SeedableRng;
use rand::rngs::SmallRng;
use rand::seq::SliceRandom;
use rdkafka::ClientConfig;
use rdkafka::admin::{AdminClient, AdminOptions, NewPartitions, NewTopic, TopicReplication};
use rdkafka::producer::Producer;
use tokio::runtime::Handle;

use super::case::{Case, sink, source};
use super::mock::Mock;
use super::round_trip::{self, Fault};
use super::topic::{Topic, WITHIN};
use crate::harness::{Cluster, rounds};
use crate::links::site::Site;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice kafka"]
async fn a_round_trip_ends_equal_after_all_faults_in_any_order() {
    for seed in (1..=rounds(3)).map(u64::from) {
        let mut faults = [Fault::KilledRunner, Fault::FrozenRunner, Fault::KilledNode, Fault::NewLeaders, Fault::Sweep];
        faults.shuffle(&mut SmallRng::seed_from_u64(seed));
        round_trip::run(seed, 3, &faults).await;
    }
}

/// Prints the rows a second of a first copy, and of changes while an import makes them. `KAFKA_ROWS` sets their number.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "a measurement"]
async fn speed_of_a_round_trip() {
    let count: usize = std::env::var("KAFKA_ROWS").map_or(200_000, |text| text.parse().expect("a number of rows"));
    let mock = Mock::start(3);
    // A partition of the mock keeps 5 MiB.
    mock.create(32);
    let site = round_trip::site(&mock, 3, 8).await;
    for file in ["first.jsonl", "second.jsonl"] {
        let row = |id| {
            let text: String = (0..15).map(|_| format!("{:016x}", trivet_base::runtime::random_u64())).collect();
            format!("{{\"id\":\"{id:09}\",\"text\":\"{text:.228}\"}}\n")
        };
        site.write(file, &(0..count).map(row).collect::<String>());
    }
    let import = |file: &str| drop(site.run(&format!("import trip {file} --key {{id}}")).ok());
    import("first.jsonl");
    let phases: [(&str, &dyn Fn()); 2] = [
        ("first copy", &|| round_trip::create_links(&site)),
        ("changes, with their import", &|| import("second.jsonl")),
    ];
    for (phase, start) in phases {
        let began = Instant::now();
        start();
        round_trip::wait(&site);
        let rate = count as f64 / began.elapsed().as_secs_f64();
        assert_eq!(round_trip::assert_equal(&site).await, count);
        println!("note: table, topic, table with {count} rows of 256 bytes, {phase}: {rate:.0} rows a second");
    }
}

/// `KAFKA_CONNECTION` names a file with the fields of one connection, without a heading and without `tables`. Its paths
/// are absolute, and its user may create topics and use transactions.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "long"]
async fn a_real_broker_hides_aborted_records_refuses_large_ones_and_adds_partitions() {
    let Some(path) = std::env::var_os("KAFKA_CONNECTION") else {
        println!("skipped: no real Kafka was tested, because KAFKA_CONNECTION is not set");
        return;
    };
    let fields = std::fs::read_to_string(path).expect("the file of KAFKA_CONNECTION");
    let name = format!("trivet-test-{:x}", trivet_base::runtime::random_u64());
    let topic = Topic { settings: settings(&fields.parse().expect("TOML")), name: name.clone() };
    let (admin, options): (AdminClient<_>, _) = (topic.settings.create().expect("a client"), AdminOptions::new());
    let new = NewTopic::new(&name, 1, TopicReplication::Fixed(-1)).set("max.message.bytes", "10000");
    admin.create_topics([&new], &options).await.expect("an answer").remove(0).expect("created");

    let site = Site::with(Cluster::of(1).await, &format!("[real]\ntables = ['real', 'copy']\n{fields}")).await;
    let [real, copy] = ["real", "copy"].map(|name| Case { site: &site, name, runtime: Handle::current() });
    tokio::task::block_in_place(|| {
        let large: String = (0..2_000).map(|_| format!("{:x}", trivet_base::runtime::random_u64())).collect();
        for line in ["table create @ --hash", "table create copy --hash", "put @ a {}", &format!("put @ large {large}")]
        {
            real.run(line);
        }
        site.create(&(sink("real") + &source("real", "copy")).replace("'t'", &format!("'{name}'"))).ok();
        real.settles(&["large"]);
        let open = topic.begin(&[(0, "aborted", Some("{}"))]);
        copy.has("a={}");
        open.abort_transaction(WITHIN).expect("aborted");
        topic.begin(&[(0, "b", Some("{}"))]).commit_transaction(WITHIN).expect("committed");
        let added = real.runtime.block_on(admin.create_partitions([&NewPartitions::new(&name, 2)], &options));
        added.expect("an answer").remove(0).expect("added");
        topic.send(&[(1, "c", Some("{}"))]);
        copy.has("a={} b={} c={}");
    });
    admin.delete_topics(&[&name], &options).await.expect("an answer").remove(0).expect("deleted");
}

/// The settings of the test's own clients.
fn settings(fields: &toml::Table) -> ClientConfig {
    let text = |name: &str| fields.get(name).and_then(toml::Value::as_str);
    let address = text("url").and_then(|url| url.strip_prefix("kafka://")).expect("a `url`");
    let transport = if fields.get("tls") == Some(&false.into()) { "plaintext" } else { "ssl" };
    let mut settings = ClientConfig::new();
    settings.set("bootstrap.servers", address).set("security.protocol", transport);
    settings.extend(text("ca_file").map(|path| ("ssl.ca.location".to_owned(), path.to_owned())));
    if let Some((user, address)) = address.split_once('@') {
        let password = std::fs::read_to_string(text("password_file").expect("`password_file`")).expect("a password");
        settings.set("bootstrap.servers", address).set("security.protocol", format!("sasl_{transport}"));
        settings.set("sasl.mechanism", text("sasl").unwrap_or("SCRAM-SHA-512").to_uppercase());
        settings.set("sasl.username", user).set("sasl.password", password.trim_end());
    }
    settings
}
