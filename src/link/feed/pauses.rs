//! Pauses the logs so that a cut finds a moment without doubts.
//!
//! If each batch has a cascade, new doubts arrive before the last ones are resolved, and no cut is whole. So the stream
//! stops between two transactions until the inquiries have ended, and takes the cut itself. An inquiry can end meanwhile
//! only if it finds nothing but the deletions that it expects. Any other finding needs the log, and ends the pause.

use std::time::Duration;

use trivet_base::runtime::{Instant, sleep};

use super::feeder::StartedLink;
use crate::context::Failure;

/// The timeout of a pause, which delays all tables of the link. It doubles after each pause that times out.
const TIMEOUT_FIRST: Duration = Duration::from_millis(500);
const DOUBLINGS_MAX: u32 = 3;
/// How long the logs flow after a pause that has timed out.
const FLOW_MIN: Duration = Duration::from_secs(1);
/// How often a pause checks the inquiries.
const POLL_EVERY: Duration = Duration::from_millis(5);

/// Decides when the stream of a link pauses.
#[derive(Default)]
pub struct StreamPauses {
    /// The earliest start of the next pause.
    not_before: Option<Instant>,
    /// How often the timeout has doubled.
    doublings: u32,
}

/// The state of a table's inquiry. The state of the link is the maximum over its tables that get cuts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum InquiryState {
    Ended,
    Running,
    NeedsLog,
}

impl StreamPauses {
    /// Call this after a batch with a cascade. If a cut already waits for doubts, the stream pauses and takes that cut.
    pub async fn after_cascade(&mut self, link: &StartedLink<'_>) -> Result<(), Failure> {
        let clock = &link.context.clock;
        let began = clock.now();
        if self.not_before.is_some_and(|earliest| began < earliest) || !link.cutter.awaits_inquiry().await {
            return Ok(());
        }

        // After a calm time, an earlier timeout says nothing about this pause.
        let timeout_max = TIMEOUT_FIRST * (1 << DOUBLINGS_MAX);
        if self.not_before.is_some_and(|earliest| began > earliest + timeout_max) {
            self.doublings = 0;
        }

        while clock.now() < began + TIMEOUT_FIRST * (1 << self.doublings) {
            match inquiry_state(link).await {
                InquiryState::Ended => return link.cut_now().await,
                InquiryState::NeedsLog => return Ok(()),
                InquiryState::Running => sleep(POLL_EVERY).await,
            }
        }
        self.not_before = Some(clock.now() + FLOW_MIN);
        self.doublings = DOUBLINGS_MAX.min(self.doublings + 1);
        Ok(())
    }
}

async fn inquiry_state(link: &StartedLink<'_>) -> InquiryState {
    let mut state = InquiryState::Ended;
    for feeder in &link.feeders {
        let writer = feeder.writer.lock().await;
        if writer.ranges.cut.is_none() || !writer.position.plan.is_complete() || !writer.doubts.are_open() {
            continue;
        }

        let needs_log = feeder.awaits_log() || writer.doubts.cover_a_table();
        state = state.max(if needs_log { InquiryState::NeedsLog } else { InquiryState::Running });
    }
    state
}
