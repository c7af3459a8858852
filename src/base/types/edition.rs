//! Editions: versions of the rules by which documents become rows of a view.

use super::Level;

/// A version of the rules by which documents become rows of a view.
///
/// When a document changes, the view loses the contribution of the old document and gains that of the new one. Nodes of
/// different releases may compute the two contributions, so all nodes must derive the same rows from the same document.
/// A view keeps the edition that it was created with. While a node of the cluster does not know that edition, all nodes
/// use the newest edition that every node knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
#[serde(from = "u32", into = "u32")]
pub enum Edition {
    /// Rules of version 0.1.0. A sum refuses numbers with more than 18 digits after the point. `where` refuses
    /// arithmetic that mixes whole numbers and fractions, and has no timestamps or durations.
    #[default]
    First,
    /// A sum rounds numbers to 18 digits after the point. `where` can mix whole numbers and fractions in arithmetic,
    /// and has timestamps and durations.
    Second,
    /// `where` has a limit on its cost, and follows CEL's specification: times are UTC, durations must be valid as a
    /// whole, and patterns mean what they mean in RE2.
    Third,
    /// Values with a time to live belong to views until they are deleted, which happens when they expire. Needs
    /// [`Level::TRANSACTIONS`].
    Fourth,
    /// Texts that are times sort and compare by time. `date` and `timestamp` accept the times of SQL databases. An
    /// aggregate can hold a calculation. `min` and `max` of one field share their hidden rows. Needs
    /// [`Level::TIME_ORDER`].
    Fifth,
    /// All expressions share one set of rules: a missing field, an unmatched join and a failed calculation are null. A
    /// view counts the documents that it leaves out, and its steps combine freely. Needs [`Level::VIEW_NULLS`].
    Sixth,
    /// Expressions and aggregates give the results of SQL. Needs [`Level::SQL_RESULTS`].
    Seventh,
}

impl Edition {
    /// Edition of new views if all nodes know it.
    pub const NEWEST: Edition = Edition::Seventh;

    /// The newest edition that a node of this version knows.
    pub fn of_version(version: &str) -> Edition {
        match version {
            "0.1.0" => Edition::First,
            "0.2.0" | "0.3.0" => Edition::Second,
            "0.4.0" => Edition::Fourth,
            "0.5.0" => Edition::Fifth,
            "0.6.0" => Edition::Sixth,
            _ => Edition::NEWEST,
        }
    }

    /// The newest edition that a cluster at this feature level can use.
    pub fn of_level(level: Level) -> Edition {
        if level >= Level::SQL_RESULTS {
            Edition::Seventh
        } else if level >= Level::VIEW_NULLS {
            Edition::Sixth
        } else if level >= Level::TIME_ORDER {
            Edition::Fifth
        } else if level >= Level::TRANSACTIONS {
            Edition::Fourth
        } else {
            Edition::Third
        }
    }

    /// Whether this build cannot compute the view's rows, so that the view must be rebuilt.
    pub fn is_retired(self) -> bool {
        self < Edition::Sixth
    }

    /// Whether the view gives the results of SQL, instead of those of the previous release.
    pub fn gives_sql_results(self) -> bool {
        self >= Edition::Seventh
    }

    /// Whether a missing field, an unmatched join and a failed calculation all count as null.
    pub fn has_sql_nulls(self) -> bool {
        self >= Edition::Sixth
    }

    /// Whether a view stores the exact number of documents that it leaves out.
    pub fn counts_omissions(self) -> bool {
        self >= Edition::Sixth
    }

    /// Whether joins and fetches reach into lists and counters, and aggregates can use each other.
    pub fn combines_steps(self) -> bool {
        self >= Edition::Sixth
    }

    /// Whether views read texts such as `2030-01-01T12:00:00Z` as times.
    pub fn reads_time_texts(self) -> bool {
        self >= Edition::Fifth
    }

    /// Whether an aggregate such as `sum(price * quantity)` calculates.
    pub fn calculates_in_aggregates(self) -> bool {
        self >= Edition::Fifth
    }

    /// Whether the minimum and the maximum of one field share their hidden rows.
    pub fn shares_members(self) -> bool {
        self >= Edition::Fifth
    }

    /// Whether views contain values with a time to live.
    pub fn has_expiring_rows(self) -> bool {
        self >= Edition::Fourth
    }

    /// Whether this is the first edition. Catalog rows omit the edition if it is the first.
    pub fn is_first(&self) -> bool {
        *self == Edition::First
    }
}

impl From<u32> for Edition {
    /// An unknown number comes from a newer release. It becomes the newest edition known here, because all nodes use
    /// the newest edition that every node knows.
    fn from(number: u32) -> Edition {
        match number {
            0 | 1 => Edition::First,
            2 => Edition::Second,
            3 => Edition::Third,
            4 => Edition::Fourth,
            5 => Edition::Fifth,
            6 => Edition::Sixth,
            _ => Edition::NEWEST,
        }
    }
}

impl From<Edition> for u32 {
    fn from(edition: Edition) -> u32 {
        match edition {
            Edition::First => 1,
            Edition::Second => 2,
            Edition::Third => 3,
            Edition::Fourth => 4,
            Edition::Fifth => 5,
            Edition::Sixth => 6,
            Edition::Seventh => 7,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn view_editions_are_stored_as_numbers_and_unknown_numbers_mean_the_newest_one() {
        for (edition, text) in
            [(Edition::First, "1"), (Edition::Second, "2"), (Edition::Third, "3"), (Edition::Fourth, "4")]
        {
            assert_eq!(serde_json::to_string(&edition).expect("a number"), text);
            assert_eq!(serde_json::from_str::<Edition>(text).expect("a number"), edition);
        }
        assert_eq!(serde_json::from_str::<Edition>("8").expect("a number"), Edition::NEWEST);
    }

    #[test]
    fn each_release_maps_to_the_newest_view_edition_that_it_supports() {
        assert_eq!(Edition::of_version(env!("CARGO_PKG_VERSION")), Edition::NEWEST);
        assert_eq!(Edition::of_version("0.1.0"), Edition::First);
        assert_eq!(Edition::of_version("0.2.0"), Edition::Second);
        assert_eq!(Edition::of_version("0.4.0"), Edition::Fourth);
    }

    #[test]
    fn a_feature_level_allows_no_edition_that_its_release_lacks() {
        assert_eq!(Edition::of_level(Level::TRANSACTIONS), Edition::of_version("0.4.0"));
        assert_eq!(Edition::of_level(Level::NEWEST), Edition::NEWEST);
    }
}
