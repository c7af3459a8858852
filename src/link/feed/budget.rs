//! Bounds the documents that the tables of a link hold in memory together.
//!
//! A short event can need a large document: the stored one, or that of the source. So the size of the events is no bound.

use tokio::sync::{Semaphore, SemaphorePermit};

use crate::source::CHUNK_ROWS_MAX;

/// Maximum size of the documents that one table reads at once.
const SLICE_BYTES_MAX: usize = 32 << 20;
/// The same for all tables that share a budget.
const BUDGET_BYTES: usize = 2 * SLICE_BYTES_MAX;

/// The memory that tables share for one kind of work.
pub struct DocumentBudget(Semaphore);

impl Default for DocumentBudget {
    fn default() -> DocumentBudget {
        DocumentBudget(Semaphore::new(BUDGET_BYTES))
    }
}

impl DocumentBudget {
    /// Waits for the memory to handle these rows slice by slice. `largest` is the size of the table's largest document.
    pub async fn reserve(&self, rows: usize, largest: usize) -> SemaphorePermit<'_> {
        let bytes = (rows.min(slice_rows(largest)) * row_bytes(largest)).min(SLICE_BYTES_MAX);
        self.0.acquire_many(bytes as u32).await.expect("a budget never closes its semaphore")
    }
}

/// How many rows a table handles at once, if its largest document has this size.
pub fn slice_rows(largest: usize) -> usize {
    (SLICE_BYTES_MAX / row_bytes(largest)).clamp(1, CHUNK_ROWS_MAX)
}

/// A row can need two documents, such as those of its old and its new key.
fn row_bytes(largest: usize) -> usize {
    2 * largest.max(1)
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn tables_with_small_documents_work_together_and_those_with_large_ones_take_turns() {
        for (largest, expected) in [(256, 64), (16 << 10, 2), (64 << 20, 2)] {
            let budget = DocumentBudget::default();
            let granted: Vec<_> = (0..64).filter_map(|_| budget.reserve(1_000, largest).now_or_never()).collect();
            assert_eq!(granted.len(), expected, "{largest}");
        }
    }
}
