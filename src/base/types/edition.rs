//! Editions: versions of the rules by which documents become rows of a view.

use super::Level;

/// A version of the rules by which documents become rows of a view.
///
/// When a document changes, the view loses the contribution of the old document and gains that of the new one. Nodes of
/// different releases may compute the two contributions, so all nodes must derive the same rows from the same document.
/// A view therefore keeps its edition until the feature level allows a newer one. The cluster then migrates it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
#[serde(from = "u32", into = "u32")]
pub enum Edition {
    /// The rules of a release up to 0.5.0, which this build cannot compute. The number, 1 to 5, stays in the catalog,
    /// because nodes of 0.6.0 still follow it.
    Retired(u8),
    /// The results of 0.6.0.
    Previous,
    /// The results of SQL. Needs [`Level::SQL_RESULTS`].
    Current,
}

impl Edition {
    /// The edition of new views at this feature level.
    pub fn of_level(level: Level) -> Edition {
        if level >= Level::SQL_RESULTS { Edition::Current } else { Edition::Previous }
    }

    /// The edition that is nearest to this one, among those that a mirror at this feature level can compute.
    pub fn for_copy(self, level: Level) -> Edition {
        self.clamp(Edition::Previous, Edition::of_level(level))
    }

    /// Whether this build cannot compute the view's rows, so that the view must be rebuilt.
    pub fn is_retired(self) -> bool {
        self < Edition::Previous
    }

    /// Whether the view gives the results of SQL, instead of those of the previous release.
    pub fn gives_sql_results(self) -> bool {
        self >= Edition::Current
    }

    /// Whether this is the first edition. Catalog rows omit the edition if it is the first.
    pub fn is_first(&self) -> bool {
        *self == Edition::default()
    }
}

impl Default for Edition {
    /// The edition of a catalog row that names none.
    fn default() -> Edition {
        Edition::Retired(1)
    }
}

impl From<u32> for Edition {
    /// An unknown number comes from a cluster of a newer release, and counts as the newest edition known here.
    fn from(number: u32) -> Edition {
        match number {
            0..=5 => Edition::Retired(number.max(1) as u8),
            6 => Edition::Previous,
            _ => Edition::Current,
        }
    }
}

impl From<Edition> for u32 {
    fn from(edition: Edition) -> u32 {
        match edition {
            Edition::Retired(number) => number.into(),
            Edition::Previous => 6,
            Edition::Current => 7,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_edition_keeps_its_number_and_an_unknown_one_means_the_newest() {
        for number in 1..=7 {
            let edition: Edition = serde_json::from_str(&number.to_string()).expect("a number");
            assert_eq!(serde_json::to_string(&edition).expect("a number"), number.to_string());
            assert_eq!((edition.is_retired(), edition.is_first()), (number <= 5, number == 1));
        }
        assert_eq!(serde_json::from_str::<Edition>("8").expect("a number"), Edition::Current);
    }

    #[test]
    fn a_copy_gets_the_nearest_edition_that_its_cluster_can_compute() {
        let copies = |level| [4, 6, 7].map(|original| u32::from(Edition::from(original).for_copy(level)));
        assert_eq!(copies(Level::PREVIOUS), [6, 6, 6]);
        assert_eq!(copies(Level::NEWEST), [6, 6, 7]);
    }
}
