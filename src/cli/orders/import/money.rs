//! Reads amounts with a currency sign or code, such as `$1,200.00` or `12,50 EUR`, and finds the currency of an order.

use std::cell::{OnceCell, RefCell};

use super::numbers::{self, ExactDecimal};
use crate::import::cell::{Cell, DecimalMark, Mark};

/// The codes of ISO 4217, with recently withdrawn ones. Other capital letters may be a unit, as in `12 PCS`.
const CODES: &str = "\
    AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BHD BIF BMD BND BOB BRL BSD BTN BWP BYN BZD CAD CDF CHF \
    CLP CNY COP CRC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GNF GTQ GYD HKD HNL HRK \
    HTG HUF IDR ILS INR IQD IRR ISK JMD JOD JPY KES KGS KHR KMF KPW KRW KWD KYD KZT LAK LBP LKR LRD LSL LYD MAD MDL \
    MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MYR MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN PGK PHP PKR PLN PYG QAR RON \
    RSD RUB RWF SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP SZL THB TJS TMT TND TOP TRY TTD TWD TZS UAH \
    UGX USD UYU UZS VES VND VUV WST XAF XCD XCG XOF XPF YER ZAR ZMW ZWG";
const DOLLARS_AND_PESOS: &str = "\
    USD ARS AUD BBD BMD BND BSD BZD CAD CLP COP CUP DOP FJD GYD HKD JMD KYD LRD MOP MXN NAD NZD SBD SGD SRD TTD TWD \
    UYU XCD";
/// The ways to write a sign, and the currencies that use it.
const SIGNS: [(&str, &str); 34] = [
    ("$ ＄", DOLLARS_AND_PESOS),
    ("€", "EUR"),
    ("£ ￡", "GBP"),
    ("¥ ￥", "JPY CNY"),
    ("円 JP¥", "JPY"),
    ("CN¥ RMB", "CNY"),
    ("元", "CNY TWD HKD"),
    ("₹", "INR"),
    ("Rs Rs. ₨", "INR PKR LKR NPR MUR SCR"),
    ("kr kr. Kr Kr.", "SEK DKK NOK ISK"),
    ("US$", "USD"),
    ("CA$ CDN$", "CAD"),
    ("C$", "CAD NIO"),
    ("A$ AU$", "AUD"),
    ("NZ$", "NZD"),
    ("HK$", "HKD"),
    ("S$ SG$", "SGD"),
    ("NT$", "TWD"),
    ("MX$", "MXN"),
    ("R$", "BRL"),
    ("zł", "PLN"),
    ("Kč", "CZK"),
    ("Ft", "HUF"),
    ("₽ руб руб.", "RUB"),
    ("₴ грн", "UAH"),
    ("₺ TL", "TRY"),
    ("₩ ￦ 원", "KRW"),
    ("₪", "ILS"),
    ("₫ đ", "VND"),
    ("฿", "THB"),
    ("₱", "PHP"),
    ("₦", "NGN"),
    ("Rp Rp.", "IDR"),
    ("RM", "MYR"),
];

/// A currency sign or code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CurrencySign {
    text: &'static str,
    /// The codes of the currencies that it can mean, with blanks between them.
    codes: &'static str,
}

impl CurrencySign {
    fn parse(text: &str) -> Option<CurrencySign> {
        let listed = SIGNS.iter().find(|(forms, _)| forms.split(' ').any(|form| form == text));
        let listed = listed.and_then(|(forms, codes)| Some(CurrencySign { text: forms.split(' ').next()?, codes }));
        listed.or_else(|| {
            CODES.split(' ').find(|code| *code == text).map(|code| CurrencySign { text: code, codes: code })
        })
    }

    /// The currency, if the sign can mean only one.
    fn code(self) -> Option<&'static str> {
        Some(self.codes).filter(|codes| !codes.contains(' '))
    }

    fn can_mean(self, code: &str) -> bool {
        self.codes.split(' ').any(|known| known == code)
    }
}

/// An amount as a file writes it, split into its parts.
pub struct WrittenMoney<'a> {
    /// The sign or code before or after the number.
    pub sign: CurrencySign,
    digits: &'a str,
    is_negative: bool,
}

impl<'a> WrittenMoney<'a> {
    /// `None` if the text is not a number with a currency sign or code. `-$5`, `$-5` and `($5)` are negative.
    pub fn parse(text: &'a str) -> Option<WrittenMoney<'a>> {
        const MINUS: [char; 2] = ['-', '−'];
        let text = text.trim();
        let outer = text.strip_prefix(MINUS).or_else(|| text.strip_prefix('(')?.strip_suffix(')'));
        let text = outer.unwrap_or(text);

        let start = text.find(|sign: char| sign.is_ascii_digit())?;
        let end = text.rfind(|sign: char| sign.is_ascii_digit())? + 1;
        let inner = text[..start].strip_suffix(MINUS).filter(|_| outer.is_none());
        let sign = match (inner.unwrap_or(&text[..start]).trim(), text[end..].trim()) {
            (sign, "") | ("", sign) => CurrencySign::parse(sign)?,
            // As in `$12.50 CAD`.
            (sign, code) => {
                let sign = CurrencySign::parse(sign)?;
                CurrencySign::parse(code).filter(|code| sign.can_mean(code.codes))?
            }
        };
        Some(WrittenMoney { sign, digits: &text[start..end], is_negative: outer.or(inner).is_some() })
    }

    /// The number. `mark` is that of `--decimal`. The error continues a sentence that begins with the value.
    pub fn number(&self, mark: Option<Mark>) -> Result<ExactDecimal, String> {
        let read = |wanted| mark.is_none_or(|given| given == wanted).then(|| with_mark(self.digits, wanted)).flatten();
        let number = match (read(Mark::Point), read(Mark::Comma)) {
            (Some(point), Some(comma)) if point != comma => {
                return Err(
                    "has a mark that may separate thousands or a fraction: give --decimal point or --decimal comma"
                        .to_owned(),
                );
            }
            (Some(number), _) | (_, Some(number)) => number,
            (None, None) if mark.is_some() => return Err("does not fit --decimal: correct one of them".to_owned()),
            (None, None) => return Err("is not an amount: write it like 1234.50 or $1,234.50".to_owned()),
        };
        Ok(if self.is_negative { number.negated() } else { number })
    }
}

/// Reads digits with this decimal mark.
fn with_mark(digits: &str, mark: Mark) -> Option<ExactDecimal> {
    // Beside a currency sign, `1 200` is no phone number. A fraction tells that to the reader of cells.
    let digits = match mark {
        _ if digits.contains(['.', ',']) => without_lakh_commas(digits),
        Mark::Point => format!("{digits}.0"),
        Mark::Comma => format!("{digits},0"),
    };
    match Cell::read(&digits, DecimalMark::Known(mark)) {
        Ok(Cell::Number(number)) => numbers::exact(&number).ok(),
        _ => None,
    }
}

/// India writes 123456 as `1,23,456`.
fn without_lakh_commas(digits: &str) -> String {
    let groups: Vec<usize> = digits.split('.').take(1).flat_map(|whole| whole.split(',')).map(str::len).collect();
    match &groups[..] {
        [1 | 2, pairs @ .., 3] if !pairs.is_empty() && pairs.iter().all(|length| *length == 2) => {
            digits.replacen(',', "", groups.len() - 1)
        }
        _ => digits.to_owned(),
    }
}

/// The signs that a file has shown. Each comes with the start of a message about its first value.
#[derive(Default)]
pub struct SeenSigns {
    of_order: RefCell<Vec<(CurrencySign, String)>>,
    /// The sign of the orders that get no currency. Totals add these orders, so all must have the same sign.
    without_currency: OnceCell<(CurrencySign, String)>,
}

impl SeenSigns {
    /// Forgets the signs of the last order.
    pub fn begin_order(&self) {
        self.of_order.borrow_mut().clear();
    }

    /// Adds a sign of the current order.
    pub fn add(&self, sign: CurrencySign, place: impl FnOnce() -> String) {
        let mut signs = self.of_order.borrow_mut();
        if signs.iter().all(|(known, _)| *known != sign) {
            signs.push((sign, place()));
        }
    }

    /// The currency of the current order: the stated one, or else that of its signs, or else the default.
    pub fn currency(&self, stated: Option<String>, default: Option<String>) -> Result<Option<String>, String> {
        const REMEDY: &str = "name each order's currency with --map trivet_currency=COLUMN or an expression";
        let signs = self.of_order.borrow();
        let currency = stated.or_else(|| signs.iter().find_map(|(sign, _)| sign.code()).map(str::to_owned)).or(default);

        for (sign, place) in signs.iter() {
            if let Some(code) = &currency {
                if !sign.can_mean(code) {
                    return Err(format!(
                        "{place} is not in {code}, the currency of the order: correct it, or {REMEDY}"
                    ));
                }
                continue;
            }

            let (first, first_place) = self.without_currency.get_or_init(|| (*sign, place.clone()));
            if first != sign {
                return Err(format!(
                    "{place} has another currency than {first_place}, and totals would add them: {REMEDY}"
                ));
            }
        }
        Ok(currency)
    }

    /// A note for the user, if orders with a sign have got no currency.
    pub fn note(&self) -> Option<String> {
        let (CurrencySign { text, codes }, _) = self.without_currency.get()?;
        let example = codes.split(' ').next()?;
        Some(format!(
            "several currencies use {text}, so its orders name none; give one as in --default trivet_currency={example}"
        ))
    }
}

/// Reads the name of a currency. The error continues a sentence that begins with the value.
pub fn currency_code(text: &str) -> Result<String, String> {
    let text = text.trim();
    let code = CurrencySign::parse(text).and_then(CurrencySign::code).unwrap_or(text);
    if code.len() != 3 || !code.bytes().all(|byte| byte.is_ascii_alphabetic()) {
        return Err("is not the code of a currency: write three letters, such as USD".to_owned());
    }
    Ok(code.to_ascii_uppercase())
}
