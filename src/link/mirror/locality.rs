//! Gives the tables of a mirror the families and owners of the primary. An owner rests until the mirror takes over.

use trivet_base::types::{CutSchema, DeclaredLocalities, DeclaredLocality, Result};
use trivet_client::MirroredSchema;

use super::schema::ClusterSchema;

/// Changes the localities that differ. The tables must have their wanted names.
pub async fn align(change: &MirroredSchema, ours: &ClusterSchema, cut: &CutSchema) -> Result<()> {
    // A stored cut may have no localities.
    let (Some(present), Some(wanted)) = (&ours.localities, &cut.localities) else { return Ok(()) };

    // A former primary may have dropped a table of the cut to which it rolls back.
    let exists = |name: &String| ours.named(name).is_some_and(|table| table.view.is_none());
    let mut wanted = wanted.clone();
    wanted.retain(|name, _| exists(name));
    wanted.values_mut().for_each(|locality| locality.family.retain(exists));

    for (table, beside) in family_changes(present, &wanted) {
        change.copy_locality(table, Some(beside.unwrap_or_default().to_owned()), None).await?;
    }
    for table in ours.tables() {
        let [has, needs] = [present, &wanted].map(|all| all.get(&table.name).and_then(|it| it.owner.clone()));
        if has != needs {
            change.copy_locality(&table.name, None, Some(needs.unwrap_or_default())).await?;
        }
    }
    Ok(())
}

/// The tables that leave their family, and then those that join the family of another table.
fn family_changes<'a>(
    present: &'a DeclaredLocalities,
    wanted: &'a DeclaredLocalities,
) -> Vec<(&'a str, Option<&'a str>)> {
    // A family stays if all its members belong together. Any other is dissolved.
    let stays = |name: &str, has: &DeclaredLocality| {
        has.family.iter().all(|member| wanted.get(name).is_some_and(|it| it.family.contains(member)))
    };
    let leaving = present.iter().filter(|(name, has)| !stays(name, has));
    let mut changes: Vec<_> = leaving.map(|(name, _)| (name.as_str(), None)).collect();

    for (name, locality) in wanted {
        let Some(first) = locality.family.first().filter(|first| *first != name) else { continue };
        if !present.get(name).is_some_and(|has| stays(name, has) && has.family.contains(first)) {
            changes.push((name.as_str(), Some(first.as_str())));
        }
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The tables `0` to `3`, of which those with the same colour form a family.
    fn families(colours: [usize; 4]) -> DeclaredLocalities {
        let members =
            |table: usize| (0..4).filter(move |&other| colours[other] == colours[table]).map(|it| it.to_string());
        let all = (0..4).map(|table| (table.to_string(), DeclaredLocality::new(None, members(table))));
        all.filter(|(_, locality)| !locality.is_empty()).collect()
    }

    #[test]
    fn the_changes_lead_from_any_families_to_any_others() {
        let colourings = || (0..24).map(|number| [0, number % 2, number / 2 % 3, number / 6]);
        let place = |name: &str| name.parse::<usize>().expect("a number");
        for wanted in colourings().map(families) {
            assert_eq!(family_changes(&wanted, &wanted), []);
            for mut colours in colourings() {
                let present = families(colours);
                for (unused, (table, beside)) in (4..).zip(family_changes(&present, &wanted)) {
                    colours[place(table)] = beside.map_or(unused, |other| colours[place(other)]);
                }
                assert_eq!(families(colours), wanted, "from {present:?}");
            }
        }
    }
}
