//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

pub use super::documents::BadDocumentGroup as UnfitDocuments;
pub use super::views::BadDocumentDetails as UnfitDocument;

use super::documents::ViewDocuments;

impl ViewDocuments {
    /// The former name of [`ViewDocuments::bad_documents`].
    #[deprecated(note = "use `bad_documents`")]
    pub fn unfit_documents(&self) -> u64 {
        self.bad_documents()
    }
}
