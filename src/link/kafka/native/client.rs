//! Creates and destroys a client of one topic.

use std::ffi::{CString, c_int, c_void};
use std::ptr::{null, null_mut};
use std::sync::Arc;

use parking_lot::Mutex;
use rdkafka::ClientConfig;
use rdkafka::bindings::*;

use super::Owned;
use super::callbacks::CallbackState;
use crate::connections::{Kafka, Secrets};

const COMMON: &[(&str, &str)] = &[
    ("client.id", "trivet"),
    ("allow.auto.create.topics", "false"),
    ("enable.metrics.push", "false"),
    ("enable.ssl.certificate.verification", "true"),
    ("ssl.endpoint.identification.algorithm", "https"),
    ("socket.keepalive.enable", "true"),
    ("socket.nagle.disable", "true"),
    ("socket.timeout.ms", "30000"),
    ("reconnect.backoff.max.ms", "2000"),
];
const CONSUMER: &[(&str, &str)] = &[
    ("isolation.level", "read_committed"),
    ("auto.offset.reset", "error"),
    ("enable.auto.commit", "false"),
    ("auto.commit.enable", "false"),
    ("enable.auto.offset.store", "false"),
    ("enable.partition.eof", "true"),
    ("check.crcs", "true"),
    // Only an empty answer reveals the end of a partition, so this wait adds to the age after a transaction.
    ("fetch.wait.max.ms", "100"),
    // All partitions share one queue. It can exceed its bounds by one answer of each broker.
    ("queued.max.messages.kbytes", "16384"),
    ("queued.min.messages", "50000"),
    ("fetch.max.bytes", "4194304"),
    ("fetch.queue.backoff.ms", "10"),
];
const PRODUCER: &[(&str, &str)] = &[
    ("enable.idempotence", "true"),
    ("acks", "all"),
    ("compression.type", "lz4"),
    ("linger.ms", "5"),
    ("message.timeout.ms", "30000"),
    // The topic decides which row is too large. Batches stay far below its default limit.
    ("message.max.bytes", "67108864"),
    ("batch.size", "262144"),
];

/// Keeps OpenSSL from freeing its state at the exit of the process, while threads of librdkafka still use it.
const OPENSSL_INIT_NO_ATEXIT: u64 = 0x8_0000;

unsafe extern "C" {
    fn OPENSSL_init_crypto(options: u64, settings: *const c_void) -> c_int;
}

/// What a client does with records.
#[derive(Clone, Copy)]
pub enum ClientRole {
    /// It reads committed records, without a consumer group.
    Consumer,
    /// It reads all records. An open transaction of another producer must not hide those of a sweep.
    Searcher,
    /// It writes records.
    Producer,
    /// It only tries to reach all brokers, and so finds the unlisted ones.
    Scout,
}

/// A client of one topic, with connections of its own.
pub struct Client(Option<Handles>);

/// The objects of a client, in the order of their destruction.
pub(super) struct Handles {
    pub queue: Owned<rd_kafka_queue_t>,
    pub topic: Owned<rd_kafka_topic_t>,
    pub client: Owned<rd_kafka_t>,
    pub shared: Arc<CallbackState>,
    pub name: CString,
    /// The partitions that a consumer reads.
    pub started: Mutex<Vec<i32>>,
}

// SAFETY: librdkafka permits calls on these objects from any thread.
unsafe impl Send for Handles {}
// SAFETY: it also permits them from several threads at once.
unsafe impl Sync for Handles {}

impl Client {
    /// Creates a client, which connects in the background. Errors omit the texts of librdkafka, which repeat settings.
    pub fn new(kafka: &Kafka, secrets: &Secrets, topic: &str, role: ClientRole) -> Result<Client, String> {
        let (kind, own) = match role {
            ClientRole::Consumer | ClientRole::Searcher | ClientRole::Scout => {
                (rd_kafka_type_t::RD_KAFKA_CONSUMER, CONSUMER)
            }
            ClientRole::Producer => (rd_kafka_type_t::RD_KAFKA_PRODUCER, PRODUCER),
        };
        let mut settings = access(kafka, secrets)?;
        settings.extend(COMMON.iter().chain(own).map(|&(name, value)| (name.to_owned(), value.to_owned())));
        if matches!(role, ClientRole::Searcher) {
            settings.set("isolation.level", "read_uncommitted");
        }
        if matches!(role, ClientRole::Scout) {
            settings.set("enable.sparse.connections", "false");
        }

        let settings = settings.create_native_config();
        let settings = settings.map_err(|_| "the user, `password_file` or `ca_file` has a zero byte: remove it")?;
        let invalid = "the name of the topic is invalid: correct it";
        let name = CString::new(topic).map_err(|_| invalid)?;

        let shared = Arc::new(CallbackState { brokers: kafka.brokers.clone(), notes: Mutex::default() });
        let mut reason = [0; 512];
        // SAFETY: `shared` outlives the client. A client that was created owns its settings.
        unsafe {
            OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, null());
            shared.install(settings.ptr());
            let client = Owned(rd_kafka_new(kind, settings.ptr(), reason.as_mut_ptr(), reason.len()), rd_kafka_destroy);
            if client.0.is_null() {
                return Err(
                    "cannot create a client of Kafka: check that `ca_file` has certificates in PEM format, and \
                            that the runner may start further threads"
                        .into(),
                );
            }
            std::mem::forget(settings);

            let topic = Owned(rd_kafka_topic_new(client.0, name.as_ptr(), null_mut()), rd_kafka_topic_destroy);
            if topic.0.is_null() {
                return Err(invalid.into());
            }
            let queue = Owned(rd_kafka_queue_new(client.0), rd_kafka_queue_destroy);
            Ok(Client(Some(Handles { queue, topic, client, shared, name, started: Mutex::default() })))
        }
    }

    pub(super) fn handles(&self) -> &Handles {
        self.0.as_ref().expect("only `drop` takes the handles")
    }
}

/// A broker in the form `HOST:PORT`.
pub fn address((host, port): &(String, u16)) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// The settings for addresses, TLS and the login.
fn access(kafka: &Kafka, secrets: &Secrets) -> Result<ClientConfig, String> {
    let mut settings = ClientConfig::new();
    settings.set("bootstrap.servers", kafka.brokers.iter().map(address).collect::<Vec<_>>().join(","));

    let transport = if kafka.uses_tls { "ssl" } else { "plaintext" };
    settings.set("security.protocol", transport);
    if let (Some(user), Some(password)) = (&kafka.user, &secrets.password) {
        let password =
            str::from_utf8(password).map_err(|_| "`password_file` is not UTF-8: save it in that encoding")?;
        settings.set("security.protocol", format!("sasl_{transport}")).set("sasl.mechanism", kafka.mechanism);
        settings.set("sasl.username", user).set("sasl.password", password);
    }

    if let Some(pem) = &secrets.ca {
        settings.set("ssl.ca.pem", String::from_utf8_lossy(pem));
    }
    Ok(settings)
}

impl Drop for Client {
    fn drop(&mut self) {
        // The destruction waits for the threads of librdkafka, which may be waiting for a name server.
        let handles = self.0.take();
        let _ = std::thread::Builder::new().name("kafka-close".into()).spawn(move || drop(handles));
    }
}

impl Drop for Handles {
    fn drop(&mut self) {
        // SAFETY: the objects are still valid. A consumer ignores the purge.
        unsafe {
            rd_kafka_purge(self.client.0, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
            for partition in self.started.get_mut() {
                rd_kafka_consume_stop(self.topic.0, *partition);
            }
            rd_kafka_poll(self.client.0, 0);
        }
    }
}
