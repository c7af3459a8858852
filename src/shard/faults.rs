//! The code of planted faults: bugs built in on purpose, which the tests must find (`runtime::planted`). It is here to
//! keep it out of the regular code.

use trivet_base::keyspace::{Part, Watermarks};
use trivet_base::types::{Result, Write};

use crate::applying::evaluate::evaluate;
use crate::applying::scratch::Scratch;
use crate::handle::Shard;
use crate::proposing::command::WriteSettings;
use crate::views::ViewUpdate;

/// Evaluates the conditions of a write against the applied state. If they hold, removes them from the write, so that
/// the state machine does not check them.
pub fn evaluate_conditions_early(shard: &Shard, write: &mut Write) -> Result<()> {
    let state = shard.state();
    let mut scratch = Scratch::new(&*shard.engine);
    let question = Write { conditions: write.conditions.clone(), ..Write::default() };
    let decided =
        evaluate(&question, &WriteSettings::default(), state.last_timestamp.next(), &|_| state.horizon, &mut scratch)?;
    if decided.verdict.is_ok_and(|outcome| outcome.applied) {
        write.conditions.clear();
    }
    Ok(())
}

/// Moves the watermarks to the end position of an update, whatever their current position is.
pub fn advance_from_anywhere(update: &ViewUpdate, watermarks: &Watermarks, moved: &mut Watermarks) {
    let view = &update.view;
    let source = &update.source;
    for section in watermarks.sections(&view.0, &view.1) {
        for Part { start, end, position } in section.within(&source.0, &source.1) {
            let from = position.unwrap_or_default();
            moved.advance((&section.start, &section.end), (&start, &end), &from, &update.to);
        }
    }
}
