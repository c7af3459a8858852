//! The marks of tables and views that belong to a set.

use trivet_base::types::SetMember;

use crate::proto::v1;

impl From<SetMember> for v1::SetMember {
    fn from(SetMember { set, protected, family, protected_tables, .. }: SetMember) -> v1::SetMember {
        v1::SetMember { set, protected, family, protected_tables: protected_tables.into_iter().collect() }
    }
}

impl From<v1::SetMember> for SetMember {
    fn from(v1::SetMember { set, protected, family, protected_tables }: v1::SetMember) -> SetMember {
        let mut member = SetMember::of(set);
        member.protected = protected;
        member.family = family;
        member.protected_tables.extend(protected_tables);
        member
    }
}

impl FromIterator<(String, Option<SetMember>)> for v1::MarkSetsRequest {
    fn from_iter<I: IntoIterator<Item = (String, Option<SetMember>)>>(marks: I) -> v1::MarkSetsRequest {
        let marks = marks.into_iter().map(|(name, member)| v1::TableMark { name, set: member.map(Into::into) });
        v1::MarkSetsRequest { marks: marks.collect() }
    }
}
