//! Reports the progress of a backup or a restore to the caller.

/// A report, with a sentence for people.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event<'a> {
    /// The current activity. It replaces the previous one.
    Working(&'a str),
    /// The result will differ from what the caller may expect.
    Note(&'a str),
    /// A step that is worth a line in a log.
    Milestone(&'a str),
}

/// Passes events to a callback.
pub struct Meter(Box<dyn Fn(Event<'_>) + Send + Sync>);

impl Meter {
    /// A meter that calls `report` for each event.
    pub fn new(report: impl Fn(Event<'_>) + Send + Sync + 'static) -> Meter {
        Meter(Box::new(report))
    }

    /// A meter that discards all events.
    pub fn silent() -> Meter {
        Meter::new(|_| {})
    }

    /// Reports an [`Event::Note`].
    pub fn note(&self, text: &str) {
        self.0(Event::Note(text));
    }

    pub(crate) fn set(&self, activity: String) {
        self.0(Event::Working(&activity));
    }

    pub(crate) fn milestone(&self, text: &str) {
        self.0(Event::Milestone(text));
    }
}
