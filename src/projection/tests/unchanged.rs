//! Tests that a change of a document has no effect on the rows that stay the same.

use trivet_base::types::Edition;

use super::{AGGREGATE, INCLUDING, MERGED, REKEYED, order};
use crate::{Definition, Projector, RowChange, coalesce};

/// The tag and the kind of each effect of a change.
fn effects(definition: &str, before: &str, after: &str) -> Vec<String> {
    let definition = Definition::parse(definition).expect("a definition");
    let projector = Projector::compile(&definition, Edition::Current).expect("a definition");
    let projected = projector.effects(0, b"o", Some(before.as_bytes()), Some(after.as_bytes()));
    assert_eq!(projected.bad, None);
    let described = coalesce(projected.effects).into_iter().map(|effect| {
        let kind = match effect.change {
            RowChange::Put { .. } => "put",
            RowChange::Delete { .. } => "delete",
            RowChange::Group { .. } => "group",
            RowChange::Merge { .. } => "merge",
        };
        format!("{kind} {}", effect.tag.escape_ascii())
    });
    described.collect()
}

#[test]
fn a_change_of_fields_that_a_view_does_not_use_has_no_effects() {
    let paid = order("7", 5, "1.5", "paid");
    for definition in [REKEYED, INCLUDING, AGGREGATE, MERGED] {
        assert!(effects(definition, &paid, &paid).is_empty(), "{definition}");
    }
    assert!(effects(INCLUDING, &paid, &order("7", 6, "2", "paid")).is_empty());
    assert_eq!(effects(REKEYED, &paid, &order("7", 5, "1.5", "sent")), ["put 7"]);
}

#[test]
fn a_group_is_rewritten_if_only_a_sum_or_only_a_member_changes() {
    let definition = "name = 'v'\nkind = 'aggregate'\n[[sources]]\ntable = 't'\npartition_by = 'u'\n\
                      [aggregates]\nsum = 'sum(a)'\nlast = 'max(t)'";
    let to = |after| effects(definition, r#"{"u":7,"a":1,"t":1}"#, after);
    assert!(to(r#"{"u":7,"a":1,"t":1,"unused":1}"#).is_empty());
    assert_eq!(to(r#"{"u":7,"a":2,"t":1}"#), ["group 7"]);
    assert_eq!(to(r#"{"u":7,"a":1,"t":2}"#), ["delete 7", "put 7", "group 7"]);
    // The group shows its maximum as it is written.
    assert_eq!(to(r#"{"u":7,"a":1,"t":1.0}"#), ["put 7", "group 7"]);
}

#[test]
fn only_the_changed_elements_of_a_list_have_effects() {
    let definition = "name = 'v'\nkind = 'aggregate'\n[[sources]]\ntable = 't'\nfor_each = 'l'\npartition_by = 'l'\n\
                      [aggregates]\nn = 'count'";
    assert_eq!(effects(definition, r#"{"l":[1,2,3]}"#, r#"{"l":[4,3,3,2]}"#), ["group 1", "group 3", "group 4"]);
}
