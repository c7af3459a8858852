//! Chooses and reads the dead letters that a link sends again.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::{Clock, Instant};
use trivet_client::Table;

use crate::context::{Context, Failure};
use crate::letters::{DeadLetter, LETTERS_MAX, Letters};
use crate::record::Record;

/// The pause after an attempt.
const RETRY_EVERY: Duration = Duration::from_secs(2);

/// The schedule of the dead letters that need no `link retry`. They take turns, so lasting ones hide no other.
pub struct Retries {
    clock: Clock,
    due_at: Instant,
    turn: usize,
}

impl Retries {
    /// The schedule of one start. Its token chooses the first letter, because a failing link keeps starting.
    pub fn new(Context { clock, token, .. }: &Context) -> Retries {
        let turn = crc32fast::hash(&token.to_le_bytes()) as usize % LETTERS_MAX;
        Retries { clock: clock.clone(), due_at: clock.now(), turn }
    }

    /// The letters in the order of their turns, or none during a pause.
    pub fn due(&mut self, letters: &Letters) -> Vec<DeadLetter> {
        if self.clock.now() < self.due_at {
            return Vec::new();
        }
        self.due_at = self.clock.now() + RETRY_EVERY;

        let mut due: Vec<DeadLetter> = letters.all().filter(|letter| letter.is_retried).cloned().collect();
        self.turn %= due.len().max(1);
        due.rotate_left(self.turn);
        due
    }

    /// Notes that this many letters have had their turns.
    pub fn note_attempt(&mut self, count: usize) {
        self.turn += count;
        self.due_at = self.clock.now() + RETRY_EVERY;
    }
}

/// The records that repeat these letters.
pub async fn repetitions(table: &Table, letters: &[DeadLetter]) -> Result<Vec<Record>, Failure> {
    let keys: Vec<Bytes> = letters.iter().map(|letter| letter.key.clone().into()).collect();
    let current = table.batch_get(&keys).await?;
    Ok(letters.iter().zip(current).filter_map(|(letter, row)| letter.repetition(row.body)).collect())
}
