//! Filters of scans and lookups, as plain values and as text.

use std::str::FromStr;
use std::sync::Arc;

use bytes::Bytes;
use serde::de::IgnoredAny;

use super::{Comparison, Error, FieldTest, Result, ScanBounds};

/// The signs of comparisons. A sign comes before those that it begins with.
const SIGNS: [(&str, Comparison); 7] = [
    ("<=", Comparison::LessOrEqual),
    (">=", Comparison::GreaterOrEqual),
    ("!=", Comparison::NotEqual),
    ("==", Comparison::Equal),
    ("=", Comparison::Equal),
    ("<", Comparison::Less),
    (">", Comparison::Greater),
];

/// The first characters of the signs.
const SIGN_STARTS: [char; 4] = ['=', '<', '>', '!'];

/// Bounds with at least one test. [`ScanBounds::filter`] creates them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FilteredBounds {
    /// The bounds without the tests. They are never [`ScanBounds::Filtered`].
    keys: ScanBounds,
    tests: Vec<FieldTest>,
}

impl ScanBounds {
    /// Selects only the rows that pass all these tests, and those of earlier calls. A value that is no JSON object
    /// passes no test. The nodes still read all rows within the bounds.
    ///
    /// A path also leads into lists: a comparison passes if any element passes, and `!=` if no element
    /// is equal. The nodes refuse a test that cannot work with `INVALID_REQUEST`.
    pub fn filter(self, tests: impl IntoIterator<Item = FieldTest>) -> ScanBounds {
        let tests: Vec<FieldTest> = self.tests().iter().cloned().chain(tests).collect();
        if tests.is_empty() {
            return self;
        }
        ScanBounds::Filtered(Arc::new(FilteredBounds { keys: self.unfiltered().clone(), tests }))
    }

    /// The bounds without their filter. They decide about rights, routes and cursors.
    pub fn unfiltered(&self) -> &ScanBounds {
        match self {
            ScanBounds::Filtered(filtered) => &filtered.keys,
            other => other,
        }
    }

    /// The tests of the filter. Empty if there is none.
    pub fn tests(&self) -> &[FieldTest] {
        match self {
            ScanBounds::Filtered(filtered) => &filtered.tests,
            _ => &[],
        }
    }
}

impl FieldTest {
    /// Compares a field with a number, a text, a boolean or null.
    pub fn compare(path: &str, comparison: Comparison, operand: impl Into<serde_json::Value>) -> FieldTest {
        FieldTest { path: path.to_owned(), comparison, operand: operand.into().to_string().into() }
    }

    /// Passes if the field equals one of at most 100 values. Only for filters.
    pub fn one_of(path: &str, values: impl IntoIterator<Item = impl Into<serde_json::Value>>) -> FieldTest {
        FieldTest::compare(path, Comparison::Equal, values.into_iter().collect::<serde_json::Value>())
    }

    /// Passes where [`FieldTest::one_of`] fails.
    pub fn none_of(path: &str, values: impl IntoIterator<Item = impl Into<serde_json::Value>>) -> FieldTest {
        FieldTest { comparison: Comparison::NotEqual, ..FieldTest::one_of(path, values) }
    }

    /// Whether the operand is a list, which makes `Equal` mean `in`, and `NotEqual` mean `not in`.
    pub fn has_list(&self) -> bool {
        self.operand.trim_ascii_start().starts_with(b"[")
    }

    /// The number of bytes of the path and the operand.
    pub fn bytes(&self) -> usize {
        self.path.len() + self.operand.len()
    }
}

/// Parses `total > 100`, `status != paid`, `status in paid,shipped`, `status not in ["paid"]`, `coupon present` or
/// `coupon absent`. An operand is JSON if it can be, and a text otherwise.
impl FromStr for FieldTest {
    type Err = Error;

    fn from_str(text: &str) -> Result<FieldTest> {
        if let Some((path, comparison, values)) = split_membership(text) {
            return Ok(FieldTest { path: path.to_owned(), comparison, operand: list_of(values)? });
        }
        let Some((path, comparison, value)) = split_test(text) else {
            return Err(Error::invalid(format!(
                "'{text}' is no condition: write a field, a sign and a value, such as 'total > 100'"
            )));
        };

        let operand = value.map(operand_of).transpose()?.unwrap_or_default();
        let test = FieldTest { path: path.to_owned(), comparison, operand };
        if test.has_list() {
            return Err(Error::invalid(
                "a sign takes one value: for several, write a filter like 'status in paid,sent'",
            ));
        }
        Ok(test)
    }
}

/// The path, the comparison and the values of a test with `in` or `not in`.
fn split_membership(text: &str) -> Option<(&str, Comparison, &str)> {
    let (path, rest) = split_word(text)?;
    let (comparison, rest) = match split_word(rest)? {
        ("not", rest) => (Comparison::NotEqual, rest),
        _ => (Comparison::Equal, rest),
    };
    let ("in", values) = split_word(rest)? else { return None };

    // The name of a field can have blanks, as in `time in days > 5`.
    let is_comparison = text.contains(SIGN_STARTS) && !values.starts_with(['[', '"']);
    (!is_comparison && !path.contains(SIGN_STARTS)).then_some((path, comparison, values))
}

fn split_word(text: &str) -> Option<(&str, &str)> {
    text.trim().split_once(char::is_whitespace).map(|(word, rest)| (word, rest.trim_start()))
}

/// The JSON list of the values after `in`.
fn list_of(values: &str) -> Result<Bytes> {
    let is_list = |json: &String| serde_json::from_str::<Vec<IgnoredAny>>(json).is_ok();
    if let Some(list) = [values.to_owned(), format!("[{values}]")].into_iter().find(is_list) {
        return Ok(list.into());
    }

    // Brackets or a stray comma would become a part of a text, and silently match nothing.
    let values: Vec<&str> = values.split(',').map(str::trim).collect();
    if values.iter().any(|value| value.is_empty() || value.starts_with(['(', '[', '{'])) {
        return Err(Error::invalid(r#"write the values of `in` like paid,shipped or like ["paid","shipped"]"#));
    }
    let operands = values.into_iter().map(operand_of).collect::<Result<Vec<_>>>()?;
    Ok([b"[", &operands.join(&b',')[..], b"]"].concat().into())
}

/// The path, the comparison and the value of a test.
fn split_test(text: &str) -> Option<(&str, Comparison, Option<&str>)> {
    let Some(sign_at) = text.find(SIGN_STARTS) else {
        // More words are likely a sentence, such as `coupon is absent`, which would silently match every row.
        return match text.split_whitespace().collect::<Vec<_>>()[..] {
            [path, "present"] => Some((path, Comparison::Present, None)),
            [path, "absent"] => Some((path, Comparison::Absent, None)),
            _ => None,
        };
    };

    let (path, rest) = text.split_at(sign_at);
    let (sign, comparison) = SIGNS.into_iter().find(|(sign, _)| rest.starts_with(sign))?;
    let value = rest[sign.len()..].trim();
    let is_whole = !path.trim().is_empty() && !value.is_empty() && !value.starts_with(['=', '<', '>']);
    is_whole.then_some((path.trim(), comparison, Some(value)))
}

fn operand_of(value: &str) -> Result<Bytes> {
    if serde_json::from_str::<IgnoredAny>(value).is_ok() {
        return Ok(value.to_owned().into());
    }

    // Such a value is more likely a mistake than a text, and would silently match nothing.
    if value.starts_with(['\'', '"']) || [" ", "&&", "||"].iter().any(|sign| value.contains(sign)) {
        return Err(Error::invalid("put a text in double quotes, and give each condition separately"));
    }
    if value.eq_ignore_ascii_case("null") {
        return Err(Error::invalid(format!("write null in lower case, or put the text {value} in double quotes")));
    }
    Ok(serde_json::Value::from(value).to_string().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_of_a_filter_is_one_test() {
        for (text, path, comparison, operand) in [
            ("total>100.50", "total", Comparison::Greater, "100.50"),
            (" a.b != paid ", "a.b", Comparison::NotEqual, r#""paid""#),
            ("state = absent", "state", Comparison::Equal, r#""absent""#),
            ("coupon absent", "coupon", Comparison::Absent, ""),
            ("lines.1 present", "lines.1", Comparison::Present, ""),
            ("status in paid, 7,\"8\"", "status", Comparison::Equal, r#"["paid",7,"8"]"#),
            (r#"url  not in ["a=b", "c,d"]"#, "url", Comparison::NotEqual, r#"["a=b", "c,d"]"#),
            (r#"city in "Bad Ems, Lahn""#, "city", Comparison::Equal, r#"["Bad Ems, Lahn"]"#),
            ("time in days > 5", "time in days", Comparison::Greater, "5"),
        ] {
            assert_eq!(text.parse(), Ok(FieldTest { path: path.into(), comparison, operand: operand.into() }));
        }
        let lists = ["a in", "a in (1,2)", "a in [b,c]", "a in b,", "a in b c", "a in 'b'", "a = [1]", "a is in b"];
        for wrong in
            ["", "absent", "a is absent", "!a", "a ! 1", "a !== 1", "a = NULL", "a > 1 and b < 2"].iter().chain(&lists)
        {
            assert!(wrong.parse::<FieldTest>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_second_filter_adds_its_tests_to_the_first() {
        let tests = [1, 2].map(|number| FieldTest::compare("a", Comparison::NotEqual, number));
        let tag = ScanBounds::Tag("t".into());
        let bounds = tag.clone().filter([tests[0].clone()]).filter([tests[1].clone()]);
        assert_eq!((bounds.unfiltered(), bounds.tests()), (&tag, &tests[..]));
        assert_eq!(tag.clone().filter([]), tag);
    }
}
