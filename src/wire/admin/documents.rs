//! Reports how the documents in a view's sources match its definition. A document that the definition cannot use is
//! called a bad document. The report says how many there are and why, and which fields of the definition occur in no
//! document.

use trivet_base::text;

use crate::proto::v1;

/// Maximum number of reasons for bad documents that a warning lists.
const WARNED_REASONS_MAX: usize = 10;

/// How the documents in a view's current sources match its definition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ViewDocuments {
    /// Number of documents examined.
    pub documents: u64,
    /// Whether all documents were examined. If not, time ran out.
    pub complete: bool,
    /// Number of documents that contribute to the view.
    pub belonging: u64,
    /// The bad documents, grouped by source and reason, largest group first.
    pub unfit: Vec<BadDocumentGroup>,
    /// Always 0, because the cluster rebuilds outdated views by itself.
    pub unfit_until_rebuilt: u64,
    /// Always 0, for the same reason.
    pub changed_by_rebuild: u64,
    /// Fields that the definition names, but no document of the source has.
    pub lacking: Vec<LackingField>,
    /// Sources whose documents are all excluded by the definition's `where`.
    pub left_out: Vec<String>,
    /// Further findings, as sentences: for example rows that a merged view hides, or numbers that sort as texts.
    pub remarks: Vec<String>,
    /// What the whole view leaves out, however few documents were examined. `None` if one of its shards has not
    /// answered.
    pub omissions: Option<ViewOmissions>,
}

/// The exact numbers of documents that a view cannot use, in whole or in part.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ViewOmissions {
    /// Number of documents that the view leaves out.
    pub documents: u64,
    /// Number of documents that are in the view, although one of their values is unusable and counts as null.
    pub values: u64,
}

impl ViewOmissions {
    /// The omissions with these numbers.
    pub fn new(documents: u64, values: u64) -> ViewOmissions {
        ViewOmissions { documents, values }
    }

    /// States the numbers for the view of this name. `None` if it omits nothing.
    pub fn sentence(&self, name: &str) -> Option<String> {
        let documents = format!("leaves out {}", text::count(self.documents, "bad document"));
        let values = format!("uses {} only in part", text::count(self.values, "document"));
        match (self.documents, self.values) {
            (0, 0) => None,
            (_, 0) => Some(format!("the view {name} {documents}")),
            (0, _) => Some(format!("the view {name} {values}")),
            _ => Some(format!("the view {name} {documents}, and {values}")),
        }
    }

    /// The [sentence](Self::sentence) with the next step.
    pub fn warning(&self, name: &str) -> Option<String> {
        self.sentence(name).map(|sentence| format!("{sentence}: `trivet view verify {name}` names them"))
    }
}

impl ViewDocuments {
    /// Total number of bad documents.
    pub fn bad_documents(&self) -> u64 {
        self.unfit.iter().map(|bad| bad.documents).sum()
    }

    /// A sentence for each field that no document has, and for each source that `where` excludes.
    pub fn mismatches(&self) -> Vec<String> {
        let lacking = self.lacking.iter().map(|lacking| {
            // A line break in a name would pass for a line of the report.
            let meant =
                lacking.nearest.as_ref().map(|nearest| format!("; did you mean {}?", text::show(nearest.as_bytes())));
            let field = text::show(lacking.field.as_bytes());
            format!("no document of {} has the field {field}{}", lacking.table, meant.unwrap_or_default())
        });
        let left_out = self.left_out.iter().map(|table| format!("`where` excludes every document of {table}"));
        lacking.chain(left_out).collect()
    }

    /// All findings as sentences, for the view of this name.
    pub(super) fn warnings(&self, name: &str) -> Vec<String> {
        let mut warnings = Vec::from_iter(self.omissions.and_then(|omissions| omissions.warning(name)));
        let examined = text::count(self.documents, "examined document");
        if !self.unfit.is_empty() {
            let reason = |bad: &BadDocumentGroup| {
                format!("{} of {}: {} (for example {})", bad.documents, bad.table, bad.why, text::show(&bad.key))
            };
            let reasons: Vec<String> = self.unfit.iter().take(WARNED_REASONS_MAX).map(reason).collect();
            let bad = text::count(self.bad_documents(), "bad document");
            warnings.push(format!("the view {name} cannot use {bad} among {examined}: {}", reasons.join("; ")));
        }

        let scope = if self.complete { String::new() } else { format!("among {examined}, ") };
        warnings.extend(self.mismatches().into_iter().map(|mismatch| format!("{scope}{mismatch}")));
        warnings.extend(self.remarks.iter().cloned());
        warnings
    }
}

/// Bad documents of one source with the same reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadDocumentGroup {
    /// The source table.
    pub table: String,
    /// Why the documents are bad. The text names fields but contains no values.
    pub why: String,
    /// Number of bad documents.
    pub documents: u64,
    /// The key of one of the bad documents.
    pub key: bytes::Bytes,
}

/// A field that no document of a source has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LackingField {
    /// The source table.
    pub table: String,
    /// The field that the definition names.
    pub field: String,
    /// A field with a very similar name that documents do have. The definition probably means this one.
    pub nearest: Option<String>,
}

impl From<ViewDocuments> for v1::ViewDocuments {
    fn from(found: ViewDocuments) -> v1::ViewDocuments {
        let bad = |of: BadDocumentGroup| v1::UnfitDocuments {
            table: of.table,
            why: of.why,
            documents: of.documents,
            key: of.key,
        };
        let lacking = |of: LackingField| v1::LackingField {
            table: of.table,
            field: of.field,
            nearest: of.nearest.unwrap_or_default(),
        };

        v1::ViewDocuments {
            documents: found.documents,
            complete: found.complete,
            belonging: found.belonging,
            unfit: found.unfit.into_iter().map(bad).collect(),
            unfit_until_rebuilt: found.unfit_until_rebuilt,
            changed_by_rebuild: found.changed_by_rebuild,
            lacking: found.lacking.into_iter().map(lacking).collect(),
            left_out: found.left_out,
            remarks: found.remarks,
            omissions: found.omissions.map(|of| v1::ViewOmissions { documents: of.documents, values: of.values }),
        }
    }
}

impl From<v1::ViewDocuments> for ViewDocuments {
    fn from(found: v1::ViewDocuments) -> ViewDocuments {
        let bad = |of: v1::UnfitDocuments| BadDocumentGroup {
            table: of.table,
            why: of.why,
            documents: of.documents,
            key: of.key,
        };
        let lacking = |of: v1::LackingField| LackingField {
            table: of.table,
            field: of.field,
            nearest: Some(of.nearest).filter(|field| !field.is_empty()),
        };

        ViewDocuments {
            documents: found.documents,
            complete: found.complete,
            belonging: found.belonging,
            unfit: found.unfit.into_iter().map(bad).collect(),
            unfit_until_rebuilt: found.unfit_until_rebuilt,
            changed_by_rebuild: found.changed_by_rebuild,
            lacking: found.lacking.into_iter().map(lacking).collect(),
            left_out: found.left_out,
            remarks: found.remarks,
            omissions: found.omissions.map(|of| ViewOmissions::new(of.documents, of.values)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_on_source_documents_survive_encoding_and_decoding() {
        let table = "orders".to_owned();
        let key = "o-1".into();
        let lacking = |field: &str, nearest: Option<&str>| LackingField {
            table: "orders".to_owned(),
            field: field.to_owned(),
            nearest: nearest.map(str::to_owned),
        };
        let found = ViewDocuments {
            documents: 9,
            complete: true,
            belonging: 4,
            unfit: vec![BadDocumentGroup { table, why: "no user".to_owned(), documents: 5, key }],
            unfit_until_rebuilt: 1,
            changed_by_rebuild: 2,
            lacking: vec![lacking("usr", Some("user")), lacking("x", None)],
            left_out: vec!["returns".to_owned()],
            remarks: vec!["a field is unused".to_owned()],
            omissions: Some(ViewOmissions::new(6, 3)),
        };
        assert_eq!(found.bad_documents(), 5);
        assert_eq!(ViewDocuments::from(v1::ViewDocuments::from(found.clone())), found);
    }
}
