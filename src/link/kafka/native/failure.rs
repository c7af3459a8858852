//! Explains the errors of librdkafka by their codes, because its texts contain addresses.

use std::collections::BTreeSet;
use std::ffi::c_int;

use rdkafka::bindings::rd_kafka_poll;

use super::{Client, Code};
use crate::context::Failure;

impl Client {
    /// Runs the pending callbacks, and waits this long for the first one. Fails if only a new client can continue.
    pub fn serve(&self, wait_ms: c_int) -> Result<(), Code> {
        let handles = self.handles();
        // SAFETY: the client is valid.
        unsafe { rd_kafka_poll(handles.client.0, wait_ms) };
        let notes = handles.shared.notes.lock();
        match notes.cause {
            _ if !notes.unlisted.is_empty() => Err(Code::AllBrokersDown),
            Some(code @ (Code::Authentication | Code::Fatal)) => Err(code),
            _ => Ok(()),
        }
    }

    /// The brokers that the client has refused to reach, because the connection does not list them.
    pub fn unlisted(&self) -> BTreeSet<(String, u16)> {
        self.handles().shared.notes.lock().unlisted.clone()
    }

    /// The effect of an error on the link.
    pub fn failure(&self, code: Code) -> Failure {
        let text = self.explain(code);
        match code {
            Code::UnknownTopicOrPartition | Code::InvalidTopic => Failure::stop(text),
            _ => Failure::restart(text),
        }
    }

    /// The cause of an error, and the next step.
    pub fn explain(&self, code: Code) -> String {
        let notes = self.handles().shared.notes.lock();
        let topic = self.handles().name.to_string_lossy();
        let is_silent = matches!(code, Code::AllBrokersDown | Code::OperationTimedOut | Code::MessageTimedOut);
        match notes.cause.filter(|_| is_silent).unwrap_or(code) {
            _ if !notes.unlisted.is_empty() => {
                "Kafka advertises a broker that the connection does not list: run `trivet link check`, which prints the \
                 line for `brokers`"
                    .into()
            }
            Code::UnknownTopicOrPartition | Code::UnknownTopic | Code::InvalidTopic => {
                format!("the topic {topic} does not exist: create it, because a link creates none")
            }
            Code::TopicAuthorizationFailed | Code::ClusterAuthorizationFailed => {
                format!("Kafka denies access to the topic {topic}: grant the user Read, and for a target also Write")
            }
            Code::Authentication => "Kafka has refused the login: check the user, `password_file` and `sasl`".into(),
            Code::SSL => "TLS has failed: check `ca_file` and the names in the brokers' certificates, or set `tls = \
                          false` for brokers without TLS"
                .into(),
            Code::BadMessage | Code::BadCompression => {
                format!("Kafka sends damaged data of the topic {topic}: check the disks of its brokers")
            }
            Code::Resolve => "the name of a broker has no address: check `url` and `brokers`".into(),
            Code::MessageTimedOut => {
                format!("Kafka does not acknowledge records: check that the topic {topic} has enough replicas in sync")
            }
            Code::BrokerTransportFailure | Code::AllBrokersDown | Code::OperationTimedOut => {
                "a broker does not answer: check that it runs, and that `url`, `tls` and the login fit its listener"
                    .into()
            }
            other => format!("Kafka reports {other}: see the logs of the brokers"),
        }
    }
}
