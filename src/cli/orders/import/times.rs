//! Reads the times of a file. It never guesses a time zone, or the order of day and month.

use chrono::format::{Parsed, StrftimeItems};
use chrono::{FixedOffset, MappedLocalTime, NaiveDateTime, NaiveTime, TimeDelta, TimeZone};
use trivet_orders::PLAUSIBLE_TIMES_MS;

use super::numbers::ExactDecimal;

/// Forms that have only one meaning.
const STANDARD_FORMATS: [&str; 9] =
    ["%F %T%.f", "%+", "%F", "%FT%T%.f", "%F %T%.f %#z", "%FT%T%.f%#z", "%F %R", "%FT%R", "%FT%R%#z"];
/// Date formats that an error suggests if they fit the value, each combined with `SUGGESTED_TIMES`.
/// `_` stands for the separator.
const SUGGESTED_DATES: [&str; 11] = [
    "%d_%m_%Y",
    "%m_%d_%Y",
    "%Y_%m_%d",
    "%d_%m_%y",
    "%m_%d_%y",
    "%y_%m_%d",
    "%d_%B_%Y",
    "%d_%B_%y",
    "%B %d, %Y",
    "%Y%m%d",
    "%a, %d %b %Y",
];
const SUGGESTED_TIMES: [&str; 6] = ["", " %H:%M", " %H:%M:%S", " %I:%M %p", " %I:%M:%S %p", " %H:%M:%S %z"];

/// The time zone of times without an offset.
#[derive(Clone, Copy, Debug)]
enum Zone {
    Named(chrono_tz::Tz),
    Fixed(FixedOffset),
}

/// How times are read.
#[derive(Clone, Debug, clap::Args)]
pub struct TimeOptions {
    /// Time zone of times without an offset, such as UTC, Europe/London or +01:00
    #[arg(long, value_name = "ZONE", value_parser = parse_zone, allow_hyphen_values = true)]
    time_zone: Option<Zone>,
    /// Form of the times as for strftime, such as '%d.%m.%Y %H:%M' [default: ISO 8601, SQL, seconds or milliseconds]
    #[arg(long, value_name = "FORMAT", value_parser = parse_format)]
    pub time_format: Option<String>,
}

impl TimeOptions {
    /// `--time-format` with day and month exchanged, if it has both as numbers.
    fn exchanged_format(&self) -> Option<String> {
        let format = self.time_format.as_ref()?.replace("%D", "%m/%d/%y").replace("%-", "%").replace("%e", "%d");
        let parts: Vec<String> = format.split("%d").map(|part| part.replace("%m", "%d")).collect();
        (parts.len() > 1 && format.contains("%m")).then(|| parts.join("%m"))
    }

    /// The exchanged format, if a time fits it and does not fit `--time-format`.
    pub fn corrected_format(&self, text: &str) -> Option<String> {
        let fits = |format: &String| WrittenTime::parse(text.trim(), format).is_some();
        self.exchanged_format().filter(|exchanged| fits(exchanged) && !self.time_format.iter().any(fits))
    }

    /// Reads a time as milliseconds since 1970. If its zone repeats it, calls `on_repeat` and takes the earlier one.
    pub fn read_ms(&self, text: &str, on_repeat: impl FnOnce()) -> Result<u64, String> {
        let text = text.trim();
        let mut formats = self.time_format.as_deref().into_iter().chain(STANDARD_FORMATS);
        let Some(written) = formats.find_map(|format| WrittenTime::parse(text, format)) else {
            return since_1970(text).ok_or_else(|| self.advice(text));
        };

        let ms = match (written.offset.map(Zone::Fixed)).or(self.time_zone) {
            Some(Zone::Fixed(offset)) => written.ms_in(&offset, on_repeat)?,
            Some(Zone::Named(zone)) => written.ms_in(&zone, on_repeat)?,
            None => return Err("has no time zone: name it, such as --time-zone UTC or Europe/London".to_owned()),
        };
        let ms = u64::try_from(ms).ok().filter(|ms| (1..PLAUSIBLE_TIMES_MS.end).contains(ms));
        ms.ok_or_else(|| "is not between 1970 and 2100: correct the year".to_owned())
    }

    fn advice(&self, text: &str) -> String {
        let separator = text.matches(['.', '/', '-', ' ']).next().unwrap_or(".");
        let dates = SUGGESTED_DATES.iter().map(|date| date.replace('_', separator));
        let formats = dates.flat_map(|date| SUGGESTED_TIMES.map(|time| format!("{date}{time}")));
        let fitting = formats.filter(|format| WrittenTime::parse(text, format).is_some());
        let options: Vec<String> = fitting.map(|format| format!("--time-format '{format}'")).collect();

        let cause = match &self.time_format {
            Some(format) => format!("is not a time of the form '{format}'"),
            None => "is not a time in a standard form".to_owned(),
        };
        if options.is_empty() {
            return format!(
                "{cause}: write 2024-03-31 08:26:00, or seconds or milliseconds since 1970, or give --time-format"
            );
        }
        format!("{cause}: give {}", options.join(" or "))
    }
}

/// A time as the file has it.
struct WrittenTime {
    local: NaiveDateTime,
    offset: Option<FixedOffset>,
    is_whole_day: bool,
}

impl WrittenTime {
    fn parse(text: &str, format: &str) -> Option<WrittenTime> {
        let mut parsed = Parsed::new();
        chrono::format::parse(&mut parsed, text, StrftimeItems::new(format)).ok()?;
        // `%Y` also takes the day of 08-11-19.
        if parsed.year().is_some_and(|year| year < 1_000) {
            return None;
        }

        let is_whole_day = parsed.hour_mod_12().is_none() && parsed.minute().is_none();
        let time = if is_whole_day { NaiveTime::MIN } else { parsed.to_naive_time().ok()? };
        let offset = parsed.offset().map(|_| parsed.to_fixed_offset()).transpose().ok()?;
        Some(WrittenTime { local: parsed.to_naive_date().ok()?.and_time(time), offset, is_whole_day })
    }

    fn ms_in(&self, zone: &impl TimeZone, on_repeat: impl FnOnce()) -> Result<i64, String> {
        let found = match zone.from_local_datetime(&self.local) {
            // Some zones skip the first hour of a day.
            MappedLocalTime::None if self.is_whole_day => zone.from_local_datetime(&(self.local + TimeDelta::hours(1))),
            found => found,
        };
        match found {
            MappedLocalTime::Single(time) => Ok(time.timestamp_millis()),
            MappedLocalTime::Ambiguous(first, _) if self.is_whole_day => Ok(first.timestamp_millis()),
            MappedLocalTime::Ambiguous(first, _) => {
                on_repeat();
                Ok(first.timestamp_millis())
            }
            MappedLocalTime::None => {
                Err("does not exist, because the clocks went forward: check --time-zone".to_owned())
            }
        }
    }
}

/// Reads milliseconds or seconds. No number is a plausible time in both units.
fn since_1970(text: &str) -> Option<u64> {
    // A spreadsheet shortens a long number to 1.7E+12.
    let number = ExactDecimal::parse(text).filter(|_| !text.contains(['e', 'E']))?;
    let in_unit = |unit_ms| u64::try_from(number.times(unit_ms)?.truncated()).ok();
    [1, 1_000].into_iter().filter_map(in_unit).find(|ms| PLAUSIBLE_TIMES_MS.contains(ms))
}

fn parse_zone(text: &str) -> Result<Zone, String> {
    let named = chrono_tz::TZ_VARIANTS.iter().find(|zone| zone.name().eq_ignore_ascii_case(text));
    let zone = named.copied().map(Zone::Named).or_else(|| text.parse().ok().map(Zone::Fixed));
    zone.ok_or_else(|| "expected UTC, a name such as Europe/London, or an offset such as +01:00".to_owned())
}

fn parse_format(text: &str) -> Result<String, String> {
    if text.contains("%Z") {
        return Err("abbreviations of zones (%Z) are ambiguous: use %z or --time-zone".to_owned());
    }
    if !text.contains('%') || StrftimeItems::new(text).parse().is_err() {
        return Err("expected a form with %Y, %y, %m, %b, %d, %H, %I, %p, %M, %S or %z, such as '%d.%m.%Y'".to_owned());
    }
    Ok(text.to_owned())
}
