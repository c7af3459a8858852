//! Recognizes dates and amounts whose texts do not sort by their values, such as `31-12-2018` and `$1,275`.

/// Longest text that is examined, in bytes. A longer one is prose.
const TEXT_BYTES_MAX: usize = 48;
const CURRENCY_SIGNS: [char; 12] = ['$', '€', '£', '¥', '₹', '₩', '₽', '₺', '₫', '₪', '₱', '฿'];
const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];

/// What a text is, if the order of its characters is not that of its value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum UnorderedText {
    /// A date such as `03/01/2017`, `2017-3-1` or `Jan 3, 2017`.
    Date,
    /// An amount such as `$12`, `1,275`, `12,50` or `12.50 EUR`.
    Amount,
}

impl UnorderedText {
    /// `None` for any other text.
    pub fn of(text: &[u8]) -> Option<UnorderedText> {
        let text = std::str::from_utf8(text).ok().filter(|text| text.len() <= TEXT_BYTES_MAX)?;
        if !text.bytes().any(|byte| byte.is_ascii_digit()) {
            return None;
        }

        if is_date_in_digits(text) || is_date_with_month_name(text) {
            Some(UnorderedText::Date)
        } else {
            is_formatted_amount(text).then_some(UnorderedText::Amount)
        }
    }

    /// Why a text cannot be a bound. `None` if it can.
    pub fn refusal_of_bound(bound: &[u8]) -> Option<String> {
        let (kind, example) = match UnorderedText::of(bound)? {
            UnorderedText::Date => ("date", "2026-01-31"),
            UnorderedText::Amount => ("amount", "1275.50"),
        };
        let bound = String::from_utf8_lossy(bound);
        Some(format!("the {kind} {bound} has no order in this spelling: write it like {example}"))
    }

    /// Whether a comparison with this text can be meant as one of dates or amounts. `M` in `name >= M` cannot.
    pub fn can_be_compared_with(text: &[u8]) -> bool {
        let unsigned = text.strip_prefix(b"-").unwrap_or(text);
        unsigned.first().is_some_and(u8::is_ascii_digit) || UnorderedText::of(text).is_some()
    }

    /// The end of a sentence about a stored text of this kind, with the remedy. It contains no stored value.
    pub fn description(self) -> &'static str {
        match self {
            UnorderedText::Date => {
                "a date that is not spelled like 2026-01-31, and so has no order: store it in that spelling, or rearrange \
                 it in a view with substring or split"
            }
            UnorderedText::Amount => {
                "an amount with a currency or commas, which has no order: store a number, or convert it in a view. For \
                 $1,275, write decimal(doc.price.replace('$', '').replace(',', ''))"
            }
        }
    }
}

fn is_date_in_digits(text: &str) -> bool {
    let day = text.split([' ', 'T']).next().unwrap_or(text);
    let separator = day.chars().find(|sign| !sign.is_ascii_digit()).filter(|sign| "-/.".contains(*sign));
    let Some(separator) = separator else { return false };
    let mut groups = day.split(separator).map(|group| if is_digits(group) { group.len() } else { 0 });

    match [groups.next(), groups.next(), groups.next(), groups.next()] {
        // A text such as `2017-03-1` is also the beginning of ten days, but hardly meant so.
        [Some(1 | 2), Some(1 | 2), Some(4), None] | [Some(4), Some(1), Some(1 | 2), None] => true,
        [Some(4), Some(2), Some(1), None] | [Some(2), Some(2), Some(2), None] => true,
        // With points, this is rather a version.
        [Some(1 | 2), Some(1 | 2), Some(2), None] => separator != '.',
        _ => false,
    }
}

/// Finds `Jan 3, 2017`, `03-Jan-17` and `January 2017`, with or without a time.
fn is_date_with_month_name(text: &str) -> bool {
    let is_month = |word: &str| {
        MONTHS.iter().any(|month| month.eq_ignore_ascii_case(word) || month[..3].eq_ignore_ascii_case(word))
    };
    let mut words = text.split([' ', ',', '-', '/', '.']).filter(|word| !word.is_empty());

    match [words.next(), words.next(), words.next()] {
        [Some(month), Some(number), None] => is_month(month) && is_digits(number),
        [Some(first), Some(second), Some(year)] => {
            is_digits(year) && ((is_month(first) && is_digits(second)) || (is_digits(first) && is_month(second)))
        }
        _ => false,
    }
}

fn is_formatted_amount(text: &str) -> bool {
    let is_padding = |sign: char| sign.is_whitespace() || "+-()".contains(sign);
    let with_currency = text.trim_matches(is_padding);
    let with_code =
        with_currency.trim_matches(|sign| is_padding(sign) || CURRENCY_SIGNS.contains(&sign) || sign == '%');
    let number = with_code.trim_matches(|sign: char| sign.is_ascii_uppercase() || sign == ' ');
    if !number.split([',', '.']).all(is_digits) {
        return false;
    }

    // Letters beside only digits make a code, such as `INV 1234`.
    let has_cents = number.rsplit_once([',', '.']).is_some_and(|(_, fraction)| fraction.len() == 2);
    let has_letters = number.len() < with_code.len();
    match has_letters {
        true => has_cents && with_code.len() - number.len() == "EUR ".len(),
        false => number.contains(',') || with_code.len() < with_currency.len(),
    }
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_texts_that_do_not_sort_are_found() {
        let dates = "03/01/2017|1.3.2017|01-03-2017 10:00|2017-3-1|2017-03-1T10:00|2017/3/10|04-30-22|4/3/22|Jan 1, 2023\
                     |03-JAN-17|1. May 2020 10:00|March 2017";
        let amounts = "$12|$1,275|-$5.00|($5.00)|12,50 €|₹ 1,299|1,275|1.275,50|12.50 EUR|USD 9.90|15%";
        let others = "|2017|2017-03|2017-03-01|2017/03/01|2017-03-01 10:00:00|1.2.3|1.2.10|1-2/2017|1.2.2017.4|a.1.2017|9.90\
                      |-5|INV 1234|A1.50|$|May|May tea 2|tea, 2|10:30|1, 2";

        for (texts, kind) in
            [(dates, Some(UnorderedText::Date)), (amounts, Some(UnorderedText::Amount)), (others, None)]
        {
            for text in texts.split('|') {
                assert_eq!(UnorderedText::of(text.as_bytes()), kind, "{text}");
            }
        }
    }
}
