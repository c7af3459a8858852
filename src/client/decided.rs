//! The answer of a call that can be refused without an error.

use trivet_base::types::{Answer, Header};

/// Like an [`Answer`], for a call that may have changed nothing. Its `body` says so, and the compiler warns if a
/// program drops it:
///
/// ```compile_fail
/// #![deny(unused_must_use)]
/// async fn take(stock: trivet_client::Table) -> trivet_base::types::Result<()> {
///     stock.increment_at_least("tea", -1, 0).await?;
///     Ok(())
/// }
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "the call may have changed nothing: check its `body`"]
#[non_exhaustive]
pub struct Decided<T> {
    /// Where the response came from.
    pub header: Header,
    /// The decision.
    pub body: T,
}

impl<T> From<Answer<T>> for Decided<T> {
    fn from(Answer { header, body }: Answer<T>) -> Decided<T> {
        Decided { header, body }
    }
}

impl<T> From<Decided<T>> for Answer<T> {
    fn from(Decided { header, body }: Decided<T>) -> Answer<T> {
        Answer { header, body }
    }
}
