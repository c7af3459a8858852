//! Adds up the matches of a join whose list no row shows, such as the sales in `size(doc.sales)`. Each join value is a
//! group, so a new match costs the same however many there are.
//!
//! In a view that records gaps, a last sum counts the matches that cannot be used.

use super::average::counted;
use super::contribution::{Contribution, Findings};
use super::decimal::Decimal;
use super::document::Document;
use super::elements::WHOLE_DOCUMENT;
use super::expression::{Evaluator, Expression, Outcome};
use super::join_side::{FoundMatch, JoinSide};

/// Turns each document of a joined table into its share of some sums.
pub(crate) struct JoinTotals {
    /// Decides which documents match, and under which tag.
    pub side: JoinSide,
    /// For each sum: its value for a document whose list has only this match.
    pub summands: Vec<Expression>,
}

/// Whether the row with the sums of a join value counts a match that cannot be used.
pub(crate) fn has_unusable_match(row: &[u8]) -> bool {
    !row.ends_with(b":0}")
}

impl JoinTotals {
    /// The number of sums of a join value.
    pub fn sum_count(&self) -> usize {
        self.summands.len() + usize::from(self.side.keeps_bad)
    }

    /// The shares of a document, in the order of their tags. An error says why it is bad.
    pub fn contributions(
        &self,
        key: &[u8],
        value: &[u8],
        findings: &mut Findings,
    ) -> Result<Vec<Contribution>, String> {
        let mut matches = self.side.find_matches(key, value, findings);
        matches.sort_by(|one, other| one.tag.cmp(&other.tag));
        matches.into_iter().map(|found| self.share_of(key, found, findings)).collect()
    }

    fn share_of(&self, key: &[u8], found: FoundMatch, findings: &mut Findings) -> Result<Contribution, String> {
        let fields = match found.row {
            Ok((_, fields)) => fields,
            Err(why) if self.side.keeps_bad => {
                findings.flaw = Some(why);
                let mut sums = vec![Decimal::default(); self.summands.len()];
                sums.push(counted(1));
                return Ok(Contribution::new(found.tag.into(), Vec::new(), 1, sums));
            }
            Err(why) => return Err(why),
        };
        let text = [b"{\"", self.side.values.name.as_bytes(), b"\":[", &fields, b"]}"].concat();
        let document = Document::parse(&text)?;

        let mut sums = Vec::with_capacity(self.sum_count());
        let mut has_flaw = false;
        for summand in &self.summands {
            let mut evaluator = Evaluator::new(summand, key, &document, &[], &self.side.values.zones);
            let Outcome { result, failure } = evaluator.json(&WHOLE_DOCUMENT);
            let share = if result == "null" { Some(Decimal::default()) } else { Decimal::nearest(&result) };

            let too_large = || share.is_none().then(|| format!("{} adds a number that is too large", summand.place));
            let flaw = failure.map(|failure| format!("{} {failure}", summand.place)).or_else(too_large);
            has_flaw |= flaw.is_some();
            findings.flaw = findings.flaw.take().or(flaw);
            sums.push(share.unwrap_or_default());
        }
        sums.extend(self.side.keeps_bad.then(|| counted(has_flaw.into())));
        Ok(Contribution::new(found.tag.into(), Vec::new(), 1, sums))
    }
}
