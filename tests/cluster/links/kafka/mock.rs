//! The mock cluster of librdkafka, with the topic `t`. It listens on free loopback ports.

use std::ffi::{CStr, CString};
use std::io::{Read, Write};
use std::net::TcpStream;

use rdkafka::ClientConfig;
use rdkafka::bindings::*;
use rdkafka::producer::{BaseProducer, Producer};
use rdkafka::types::{RDKafkaApiKey, RDKafkaRespErr};

use super::topic::Topic;

const TOPIC: &CStr = c"t";

/// A cluster. Its owner does not know the brokers, so it connects to no address that they advertise.
pub struct Mock {
    cluster: *mut rd_kafka_mock_cluster_t,
    _owner: BaseProducer,
}

// SAFETY: the functions of the mock take its lock, or send a command to its thread.
unsafe impl Sync for Mock {}

impl Drop for Mock {
    fn drop(&mut self) {
        // SAFETY: the owner still exists.
        unsafe { rd_kafka_mock_cluster_destroy(self.cluster) };
    }
}

// SAFETY, for all methods: the cluster is valid until the drop, and copies its arguments.
impl Mock {
    pub fn start(brokers: i32) -> Mock {
        let owner: BaseProducer = ClientConfig::new().create().expect("a client");
        let cluster = unsafe { rd_kafka_mock_cluster_new(owner.client().native_ptr(), brokers) };
        assert!(!cluster.is_null());
        unsafe { rd_kafka_mock_set_controller_id(cluster, 1) };
        Mock { cluster, _owner: owner }
    }

    pub fn addresses(&self) -> Vec<String> {
        let list = unsafe { CStr::from_ptr(rd_kafka_mock_cluster_bootstraps(self.cluster)) };
        list.to_string_lossy().split(',').map(String::from).collect()
    }

    /// Sets the errors of the next requests of a kind.
    pub fn fail(&self, request: RDKafkaApiKey, errors: &[RDKafkaRespErr]) {
        unsafe { rd_kafka_mock_clear_request_errors(self.cluster, request.into()) };
        if !errors.is_empty() {
            unsafe {
                rd_kafka_mock_push_request_errors_array(self.cluster, request.into(), errors.len(), errors.as_ptr())
            };
        }
    }

    /// Sets the error in the descriptions of the topic.
    pub fn fail_topic(&self, error: RDKafkaRespErr) {
        unsafe { rd_kafka_mock_topic_set_error(self.cluster, TOPIC.as_ptr(), error) };
    }

    /// A broker that is not running closes each connection at its next request. The mock's own outage binds the port
    /// again, and aborts if another test is just starting a process, which still has a copy of the socket.
    pub fn set_running(&self, is_running: bool) {
        use RDKafkaApiKey::{ApiVersion, Fetch, ListOffsets, Metadata};
        let errors = vec![RDKafkaRespErr::RD_KAFKA_RESP_ERR__TRANSPORT; if is_running { 0 } else { 10_000 }];
        [ApiVersion, Metadata, Fetch, ListOffsets].into_iter().for_each(|request| self.fail(request, &errors));
    }

    pub fn set_leader(&self, partition: i32, broker: i32) {
        succeeds(unsafe { rd_kafka_mock_partition_set_leader(self.cluster, TOPIC.as_ptr(), partition, broker) });
    }

    /// Appends the marker of a commit to a partition. The mock's own markers have no checksum, so links refuse them.
    pub fn append_marker(&self, partition: i32) {
        let sized = |bytes: Vec<u8>| [(bytes.len() as u32).to_be_bytes().to_vec(), bytes].concat();
        let (one, record) = (1_u32.to_be_bytes(), [32, 0, 0, 0, 8, 0, 0, 0, 1, 12, 0, 0, 0, 0, 0, 0, 0]);
        // The flags of a marker, no offset delta or times, no producer, and one record.
        let checked = [&[0, 0x30][..], &[0; 20], &[0xff; 14], &one, &record].concat();
        let shift = |crc: u32, _| (crc >> 1) ^ ((crc & 1) * 0x82f6_3b78);
        let crc32c = !checked.iter().fold(!0, |crc, byte| (0..8).fold(crc ^ u32::from(*byte), shift));
        let batch = [vec![0; 8], sized([&[0, 0, 0, 0, 2][..], &crc32c.to_be_bytes(), &checked].concat())].concat();
        // Produce in version 3, without names of a client and a transaction, with all acknowledgements.
        let head = [&[0, 0, 0, 3][..], &one, &[0xff; 6], &one].concat();
        let request = [&head[..], &one, b"\0\x01t", &one, &partition.to_be_bytes(), &sized(batch)].concat();
        let (mut broker, mut answer) = (TcpStream::connect(&self.addresses()[0]).expect("connected"), [0; 25]);
        broker.write_all(&sized(request)).and_then(|()| broker.read_exact(&mut answer)).expect("an answer");
        assert_eq!(answer[23..], [0, 0], "the code of the error");
    }

    /// A connection that permits the tables `NAME` and `NAME_copy`.
    pub fn connection(&self, name: &str) -> String {
        let all = self.addresses();
        let tables = format!("tables = ['{name}', '{name}_copy']");
        format!("[{name}]\nurl = 'kafka://{}'\nbrokers = {:?}\ntls = false\n{tables}\n", all[0], &all[1..])
    }

    pub fn create(&self, partitions: i32) -> Topic {
        self.create_named("t", partitions)
    }

    pub fn create_named(&self, name: &str, partitions: i32) -> Topic {
        let text = CString::new(name).expect("a name");
        succeeds(unsafe { rd_kafka_mock_topic_create(self.cluster, text.as_ptr(), partitions, 1) });
        let settings = ClientConfig::new().set("bootstrap.servers", self.addresses().join(",")).clone();
        Topic { settings, name: name.into() }
    }

    pub fn recreate(&self, partitions: i32) {
        succeeds(unsafe { rd_kafka_mock_topic_delete(self.cluster, TOPIC.as_ptr()) });
        self.create(partitions);
    }

    /// Speaks the protocol of a broker without ids of topics. A recreated topic then looks truncated or enlarged.
    pub fn hide_ids(&self) {
        for (request, newest) in [(RDKafkaApiKey::Metadata, 9), (RDKafkaApiKey::Fetch, 11)] {
            succeeds(unsafe { rd_kafka_mock_set_apiversion(self.cluster, request.into(), 0, newest) });
        }
    }

    /// Removes the records of partition 0 before an offset.
    pub fn expire(&self, offset: i64) {
        succeeds(unsafe { rd_kafka_mock_partition_delete_records(self.cluster, TOPIC.as_ptr(), 0, offset) });
    }

    /// Makes the cluster advertise another listener of the test for a broker.
    pub fn advertise(&self, broker: i32, host: &str, port: u16) {
        let host = CString::new(host).expect("a host");
        unsafe { rd_kafka_mock_broker_set_host_port(self.cluster, broker, host.as_ptr(), port.into()) };
    }
}

#[track_caller]
fn succeeds(code: RDKafkaRespErr) {
    assert_eq!(code, RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR);
}
