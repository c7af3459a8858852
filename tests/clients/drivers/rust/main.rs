//! The driver of the Rust client: turns each JSON line of its input into a call, and prints the result as a JSON line.
//! tests/clients/README.md describes the protocol. A request that breaks the protocol ends the driver with a panic.

mod calls;
mod documents;
mod fields;
mod queues;
mod schema;
mod warnings;

use serde_json::{Value, json};

fn main() {
    warnings::collect();
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime");
    let driver = calls::Driver::default();
    for line in std::io::stdin().lines() {
        let request: Value = serde_json::from_str(&line.expect("a line")).expect("a JSON document");
        warnings::take();
        let answer = match runtime.block_on(driver.call(request)) {
            Ok(result) => json!({ "ok": result }),
            Err(error) => json!({ "error": error.reason.as_str(), "message": error.message }),
        };
        println!("{answer}");
    }
}
