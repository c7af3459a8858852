//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

use super::connections::{Peers, Sign};

impl Peers {
    /// The former name of [`Peers::report_sign`].
    #[deprecated(note = "use `report_sign`")]
    pub fn tell(&self, sign: Sign) {
        self.report_sign(sign)
    }
}
