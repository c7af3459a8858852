//! Logs the error of a repeated step when it changes, instead of at each repetition.

/// The warnings about one step.
#[derive(Default)]
pub struct Warnings {
    link: Option<String>,
    last: Option<String>,
}

impl Warnings {
    /// Each warning is logged with `name` in the field `link`.
    pub fn for_link(name: &str) -> Warnings {
        Warnings { link: Some(name.to_owned()), last: None }
    }

    /// Notes the error of a step, or `None` for a success.
    pub fn note(&mut self, error: Option<String>) {
        if let Some(text) = error.as_ref().filter(|_| error != self.last) {
            tracing::warn!(link = self.link, "{text}");
        }
        self.last = error;
    }
}
