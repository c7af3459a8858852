//! Samples the sources of a view before a command replaces it, so that the operator can confirm a loss of rows.

use trivet_base::types::{Reason, Result};
use trivet_client::Client;
use trivet_projection::{Definition, ReplacementRisks, ReplacementSample};

use super::sampling;
use super::serving::ServingView;

/// Compares the two definitions on the first rows of their sources.
pub async fn assess_replacement(client: &Client, old: &ServingView, new: &Definition) -> ReplacementRisks {
    // A retired view serves no rows, so it can lose none.
    if old.edition.is_retired() {
        return ReplacementRisks::default();
    }

    let error = match sample(client, old, new).await {
        Ok(sample) => {
            let mut risks = sample.risks();
            risks.losses.append(&mut risks.unchecked);
            return risks;
        }
        Err(error) => error,
    };

    let mut risks = ReplacementRisks::default();
    let unknown = format!("cannot check whether the view {} keeps its rows ({error})", new.name);
    match error.reason {
        // The cluster refuses an invalid definition, and says why.
        Reason::InvalidRequest => risks.warnings.push(unknown),
        _ => risks.losses.push(unknown),
    }
    risks
}

async fn sample(client: &Client, old: &ServingView, new: &Definition) -> Result<ReplacementSample> {
    let limits = sampling::limits(ReplacementSample::ROWS);
    sampling::fill(client, ReplacementSample::new(&old.definition, old.edition, new, client.level(), limits)?).await
}
