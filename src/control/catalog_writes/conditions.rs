//! Makes any change of the catalog depend on the objects that a plan has seen.
//!
//! The conditions belong to the task that serves a step, so no kind of change needs a parameter for them. `requests`
//! wraps each request of that task in a [`ConditionalAsk`]. The leader of shard 0 sets the conditions for the task that
//! answers, and `writer` checks them and adds the versions of the objects' rows to its compare-and-swap.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use trivet_base::catalog::{Directory, RowKey};
use trivet_base::types::{Condition, Error, LinkId, Reason, Result, TABLE_NAME_BYTES_MAX, Test, Write};
use trivet_wire::proto::v1::{ExpectedObject, ObjectKind};

use crate::catalog_writes::{approved_step, issued, mirrored, objects};
use crate::printable::printable;

/// Maximum number of objects of one step. A step may drop all rules and create as many others.
const EXPECTED_MAX: usize = 512;

tokio::task_local! {
    static CONDITIONS: Conditions;
}

/// The objects that must be unchanged when the catalog changes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Conditions {
    objects: Vec<SeenObject>,
    /// For the runner of a mirror: the link that the mirror row must have.
    mirror: Option<LinkId>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct SeenObject {
    kind: i32,
    name: String,
    id: u64,
    definition: String,
}

/// Another request between nodes, with its conditions. The response is that of the other request.
#[derive(Debug, Serialize, Deserialize)]
pub struct ConditionalAsk {
    pub conditions: Conditions,
    pub kind: String,
    pub body: String,
}

impl ConditionalAsk {
    pub const KIND: &'static str = "conditional";
}

impl Conditions {
    /// The conditions of a step.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn of(expected: &[ExpectedObject]) -> Result<Conditions> {
        let is_invalid =
            |it: &ExpectedObject| it.kind() == ObjectKind::Unspecified || it.name.len() > TABLE_NAME_BYTES_MAX;
        if expected.len() > EXPECTED_MAX || expected.iter().any(is_invalid) {
            let text = format!("a step expects at most {EXPECTED_MAX} objects, each with a kind and a valid name");
            return Err(Error::invalid(text));
        }

        let seen = |it: &ExpectedObject| SeenObject {
            kind: it.kind,
            name: it.name.clone(),
            id: it.id,
            definition: it.before.clone(),
        };
        Ok(Conditions { objects: expected.iter().map(seen).collect(), mirror: None })
    }

    /// With a link, the step may change the tables of a mirror, and requires that the mirror row has this link.
    pub fn for_mirror(self, mirror: Option<LinkId>) -> Conditions {
        Conditions { mirror, ..self }
    }

    /// Runs `work`. Its changes of the catalog fail with `PRECONDITION_FAILED` unless the conditions hold.
    pub async fn guard<T>(self, work: impl Future<Output = T>) -> T {
        CONDITIONS.scope(self, work).await
    }

    /// The conditions of this task, if it serves a step.
    pub(crate) fn current() -> Option<Conditions> {
        CONDITIONS.try_with(Conditions::clone).ok()
    }
}

/// Builds a change if the conditions of this task hold, so that it takes effect only while they hold.
pub fn build(directory: &Directory, change: impl FnOnce(&Directory) -> Result<Option<Write>>) -> Result<Option<Write>> {
    let mut rows = Vec::new();
    let conditions = Conditions::current();
    let mirror = conditions.as_ref().and_then(|all| all.mirror);
    if let Some(link) = mirror {
        mirrored::require_role(directory, link)?;
    }

    for SeenObject { kind, name, id, definition } in conditions.into_iter().flat_map(|all| all.objects) {
        let kind =
            ObjectKind::try_from(kind).map_err(|_| Error::invalid("unknown kind of object: upgrade all nodes"))?;
        let found = objects::find(directory, kind, &name).unwrap_or_default();
        if found.definition != definition || (id != 0 && found.id != id) {
            let text =
                format!("the {} {} has changed since the plan was made: plan again", kind.noun(), printable(&name));
            return Err(Error::new(Reason::PreconditionFailed, text));
        }
        rows.extend(objects::rows(directory, kind, &name));
    }

    let Some(mut write) = change(directory)? else { return Ok(None) };
    approved_step::check(directory)?;
    issued::check(directory, &write)?;
    if mirror.is_some() || mirrored::check(directory, &write)? {
        rows.push(RowKey::Mirror);
    }

    // The checks above read the catalog cache. Make the write depend on the same rows, so that it loses any race with a
    // change of them.
    for row in rows {
        let key = row.encode();
        if write.conditions.iter().all(|condition| condition.key != key) {
            write.conditions.push(Condition { key, test: directory.version(&row).map_or(Test::Absent, Test::Version) });
        }
    }
    Ok(Some(write))
}

/// Whether the catalog shows the result of a step.
pub fn is_done(directory: &Directory, expected: &[ExpectedObject]) -> bool {
    let has_result = |object: &ExpectedObject| {
        let found = objects::find(directory, object.kind(), &object.name).unwrap_or_default().definition;
        found == object.after
            || without_field(&found, "until_ms").is_some_and(|rest| Some(rest) == without_field(&object.after, "until"))
    };
    expected.iter().any(|object| object.before != object.after) && expected.iter().all(has_result)
}

/// The other fields of a definition that has this field.
fn without_field(definition: &str, field: &str) -> Option<Map<String, Value>> {
    let mut fields: Map<String, Value> = serde_json::from_str(definition).ok()?;
    fields.remove(field).map(|_| fields)
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use trivet_base::types::Timestamp;

    use super::*;

    #[test]
    fn a_write_depends_on_the_rows_of_the_expected_objects() {
        let directory = Directory::empty().apply([("rule/a".into(), Timestamp(7), Some("{}".into()))]).expect("valid");
        let built = |name: &str, before: &str| {
            let kind = ObjectKind::Rule.into();
            let name = name.into();
            let before = before.into();
            let conditions =
                Conditions::of(&[ExpectedObject { kind, name, before, ..Default::default() }]).expect("valid");
            let write = conditions.guard(async { build(&directory, |_| Ok(Some(Write::default()))) });
            let write = write.now_or_never().expect("nothing waits");
            write.map(|write| write.expect("a write").conditions).map_err(|error| error.reason)
        };
        assert_eq!(built("a", "{}"), Ok(vec![Condition { key: "rule/a".into(), test: Test::Version(Timestamp(7)) }]));
        assert_eq!(built("b", ""), Ok(vec![Condition { key: "rule/b".into(), test: Test::Absent }]));
        assert_eq!(built("a", ""), Err(Reason::PreconditionFailed));
        assert_eq!(built("b", "{}"), Err(Reason::PreconditionFailed));
    }
}
