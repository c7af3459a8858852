//! Links from and to Kafka, against the mock cluster of librdkafka. `long` also has the test for a real broker.

mod access;
mod case;
mod checks;
mod debezium;
mod long;
mod mock;
mod round_trip;
mod sink;
mod source;
mod topic;
