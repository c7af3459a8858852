//! Reads single values in the notation of their file: times, amounts, numbers and ids.

use trivet_client::orders::Amount;
use trivet_orders::PLAUSIBLE_TIMES_MS;

use super::Converter;
use crate::import::cell::{Cell, DecimalMark};
use crate::orders::import::money::WrittenMoney;
use crate::orders::import::numbers::{self, ExactDecimal};
use crate::orders::import::record::{Value, without_formula};

impl Converter {
    /// Reads a time, and remembers if it contradicts `--time-format`.
    pub(super) fn time_ms(&self, value: Value<'_>) -> Result<u64, String> {
        // A JSON field whose name states the unit may hold a placeholder, such as 1.
        let placeholder = value.json.parse().ok().filter(|ms| *ms < PLAUSIBLE_TIMES_MS.start);
        let placeholder =
            placeholder.filter(|_| value.column == Some(value.field) && self.mapping.times.time_format.is_none());

        let on_repeat =
            || self.remark("a time occurs twice, because the clocks went back; the earlier one counts".to_owned());
        let time = value.read(|text| self.mapping.times.read_ms(text, on_repeat));
        if time.is_err()
            && let Ok(Some(format)) = value.read(|text| Ok(self.mapping.times.corrected_format(text)))
        {
            self.wrong_format.get_or_init(|| {
                let why = value.error(&format!(
                    "has day and month in the other order: give --time-format '{format}', or correct it"
                ));
                format!("{why}\nnothing was imported, because the other times may be misread")
            });
        }
        time.or_else(|why| placeholder.ok_or(why))
    }

    /// Reads an amount, which may have a currency sign.
    pub fn money(&self, value: Value<'_>) -> Result<ExactDecimal, String> {
        self.number(value, numbers::exact).or_else(|why| {
            let text = value.text().unwrap_or_default();
            let written = WrittenMoney::parse(without_formula(&text)).ok_or(why)?;
            self.signs.add(written.sign, || format!("{}: {}", value.place(), value.shown()));
            written.number(self.notation.decimal).map_err(|why| value.error(&why))
        })
    }

    /// Reads a number. The reader has not applied the file's decimal mark to a cell that has stayed a text.
    pub(super) fn number<T>(&self, value: Value<'_>, parse: fn(&str) -> Result<T, String>) -> Result<T, String> {
        let is_text_cell = self.is_csv(value.line) && !value.is_default() && value.is_text();
        value.read(|text| {
            let number = parse(text)?;
            if is_text_cell && Cell::read(text, DecimalMark::Unknown).is_err() {
                return Err("is a text whose point may separate thousands: remove the column from --text".to_owned());
            }
            Ok(number)
        })
    }

    /// Reads an id. Unless it is marked as text, it may have passed through a number.
    pub(super) fn id(&self, value: Value<'_>) -> Result<String, String> {
        let is_kept = |column: &str| self.notation.verbatim.iter().any(|name| name == column);
        let is_verbatim = match (value.column, value.expression) {
            _ if !self.is_csv(value.line) => value.is_text(),
            _ if value.json.starts_with(r#""=\""#) => true,
            (Some(column), _) => is_kept(column),
            (_, Some(expression)) => value.is_text() && expression.columns.iter().all(|column| is_kept(column)),
            _ => true,
        };
        if is_verbatim {
            return value.read(|text| Ok(text.to_owned()));
        }

        let id = value.read(|text| numbers::id(text.trim()).map(str::to_owned))?;
        if id.contains(['.', ',']) && id.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'.' | b',')) {
            self.formatted_ids
                .borrow_mut()
                .entry(value.field.to_owned())
                .or_insert_with(|| value.error("looks like a formatted number; such ids keep their points and commas"));
        }
        Ok(id)
    }

    /// Reads the sum of the partial refunds, or the payment of a cancelled order.
    pub(super) fn stored_amount(&self, value: Value<'_>) -> Result<Amount, String> {
        self.money(value)?.amount(self.mapping.rounding).map_err(|why| value.error(&why))
    }

    /// The JSON of a value, without the `="…"` or the apostrophe that makes a spreadsheet keep leading zeros.
    pub fn without_text_marker(&self, value: Value<'_>) -> String {
        let Some(text) = value.text().filter(|_| value.is_text() && self.is_csv(value.line)) else {
            return value.json.to_owned();
        };
        let is_code =
            |rest: &&str| rest.contains(|sign: char| sign.is_ascii_digit()) && !rest.contains(char::is_alphabetic);
        serde_json::Value::from(text.strip_prefix('\'').filter(is_code).unwrap_or(without_formula(&text))).to_string()
    }
}
