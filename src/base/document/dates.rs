//! Recognizes the spellings of dates that are useless as a bound, because their texts do not sort by time.

/// Why a text such as `03/01/2017` or `2017-3-1` cannot be a bound. `None` for any other text.
pub fn unordered_date(text: &[u8]) -> Option<String> {
    let day = text.split(|byte| matches!(byte, b' ' | b'T')).next()?;
    let separator = *day.iter().find(|byte| !byte.is_ascii_digit()).filter(|byte| b"-/.".contains(byte))?;
    let digits = |group: &[u8]| if group.iter().all(u8::is_ascii_digit) { group.len() } else { 0 };
    let lengths: Vec<usize> = day.split(|byte| *byte == separator).take(4).map(digits).collect();

    // A text such as `2017-03-1` is also the beginning of ten days, but hardly meant so.
    let is_unordered = matches!(lengths[..], [1 | 2, 1 | 2, 4] | [4, 1, 1 | 2] | [4, 2, 1]);
    is_unordered.then(|| {
        format!("the date {} has no order in this spelling: write it like 2026-01-31", String::from_utf8_lossy(day))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_dates_that_do_not_sort_are_found() {
        for text in ["03/01/2017", "1.3.2017", "01-03-2017 10:00", "2017-3-1", "2017-03-1T10:00", "2017/3/10"] {
            assert!(unordered_date(text.as_bytes()).is_some(), "{text}");
        }
        for text in ["", "2017", "2017-03", "2017-03-01", "2017/03/01", "1.2.3", "1-2/2017", "1.2.2017.4", "a.1.2017"] {
            assert_eq!(unordered_date(text.as_bytes()), None, "{text}");
        }
    }
}
