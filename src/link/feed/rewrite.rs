//! Changes all rows of a table that a topic feeds. A topic cannot be asked for single rows, so no sweep can do that.
//!
//! The position does not advance meanwhile. So the next start repeats an interrupted change.

use bytes::Bytes;
use trivet_base::types::ScanBounds;

use super::origins::KeyEdit;
use super::writer::FeedWriter;
use crate::context::Failure;

impl FeedWriter<'_> {
    /// Deletes all rows and their dead letters.
    pub async fn delete_all_rows(&mut self) -> Result<(), Failure> {
        self.flush_all().await?;
        self.saver.progress.lock().letters.retain(|letter| letter.table != self.letter_table);
        self.rewrite(|_| Some(KeyEdit::default())).await
    }

    /// Removes the excluded fields if the plan requires it, because the topic may no longer mention each row.
    pub async fn remove_excluded_fields(&mut self) -> Result<(), Failure> {
        if !self.position.plan.may_have_excluded_fields {
            return Ok(());
        }
        let servers = self.sources.servers.clone();
        let edit = move |document: &Bytes| {
            Some(KeyEdit { value: Some(servers.sources[0].without_excluded(document)?), ..KeyEdit::default() })
        };
        self.rewrite(edit).await?;

        self.position.plan.may_have_excluded_fields = false;
        self.flush_all().await
    }

    /// Writes the edit of each stored document that has one.
    async fn rewrite(&mut self, edit: impl Fn(&Bytes) -> Option<KeyEdit> + Send) -> Result<(), Failure> {
        let table = self.table.clone();
        let mut scan = table.scan(ScanBounds::All);
        while let Some(page) = scan.next_page().await? {
            for row in page.body.rows {
                let Some(edit) = edit(&row.value.unwrap_or_default()) else { continue };
                self.push(row.key, edit);
                if self.is_full() {
                    self.flush().await?;
                }
            }
        }
        self.flush_all().await
    }
}
