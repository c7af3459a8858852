//! Problems of this node that higher modules raise and clear.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use trivet_base::types::{NodeId, Problem, ProblemCode};

/// The raised problems of this node, at most one per code. They appear in the status and in the metrics.
#[derive(Debug, Default)]
pub struct Notices(Mutex<BTreeMap<ProblemCode, String>>);

impl Notices {
    /// Raises a problem or replaces its sentence; `None` clears it. The status puts `node N: ` before the sentence.
    pub fn set(&self, code: ProblemCode, sentence: Option<String>) {
        match sentence {
            Some(sentence) => self.0.lock().insert(code, sentence),
            None => self.0.lock().remove(&code),
        };
    }

    /// The raised problems. `node` is the id of this node.
    pub fn problems(&self, node: NodeId) -> Vec<Problem> {
        self.0.lock().iter().map(|(code, sentence)| Problem::of_node(*code, node, sentence)).collect()
    }
}
