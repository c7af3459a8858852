//! Compiled definitions, which turn a change of one source row into effects on rows of the view.

use bytes::Bytes;
use trivet_base::types::{Edition, Result, percent_encoded};

use super::decimal::Decimal;
use super::definition::{Definition, Function, Kind, Source};
use super::document::{Document, Scalar, including};
use super::effect::{Effect, FunctionKind, GroupValue, RowChange};
use super::filter::Filter;
use super::key::{self, VIEW_KEY_BYTES_MAX};
use super::order::ordering;

/// A compiled definition.
pub struct Projector {
    kind: Kind,
    edition: Edition,
    sources: Vec<Ready>,
    functions: Vec<Function>,
    values: Vec<GroupValue>,
    parts: Vec<String>,
    /// The name of the field that holds the tag in the rows of groups, taken from the first source.
    label: String,
}

struct Ready {
    source: Source,
    filter: Option<Filter>,
}

/// The result of projecting a change of a source row.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Projected {
    /// Effects on rows of the view.
    pub effects: Vec<Effect>,
    /// If the new document is bad: the reason, which names fields but contains no values.
    pub bad: Option<String>,
}

/// The contribution of one document to the view.
struct Contribution {
    tag: Bytes,
    /// The rows that depend on this document alone. Each consists of the part of its key after the tag, and its value.
    rows: Vec<(Bytes, Bytes)>,
    sums: Vec<Decimal>,
}

impl Projector {
    /// Compiles a definition.
    pub fn new(definition: &Definition, edition: Edition) -> Result<Projector> {
        let mut sources = Vec::with_capacity(definition.sources.len());
        for source in &definition.sources {
            let filter = source.filter.as_deref().map(|filter| Filter::compile(filter, edition)).transpose()?;
            sources.push(Ready { source: source.clone(), filter });
        }
        let aggregates = definition.functions()?;
        let values = aggregates.iter().map(|aggregate| GroupValue {
            name: aggregate.name.clone(),
            what: match aggregate.function {
                Function::Count => FunctionKind::Count,
                Function::Sum(_) => FunctionKind::Sum,
                Function::Min(_) => FunctionKind::Min,
                Function::Max(_) => FunctionKind::Max,
            },
        });
        Ok(Projector {
            label: definition.label().to_owned(),
            kind: definition.kind,
            edition,
            values: values.collect(),
            functions: aggregates.into_iter().map(|aggregate| aggregate.function).collect(),
            parts: definition.sources.iter().filter_map(|source| source.part.clone()).collect(),
            sources,
        })
    }

    /// Projects a change of one row of source number `source`. `before` and `after` are the row's values, `None` if
    /// there is no row. A bad document counts as no row.
    pub fn effects(&self, source: usize, key: &[u8], before: Option<&[u8]>, after: Option<&[u8]>) -> Projected {
        let mut projected = Projected::default();
        let was = before.and_then(|value| self.part(source, key, value).ok().flatten());
        let is = match after.map(|value| self.part(source, key, value)) {
            None => None,
            Some(Ok(part)) => part,
            Some(Err(bad)) => {
                projected.bad = Some(bad);
                None
            }
        };
        let effects = &mut projected.effects;
        let kept = |rest: &Bytes, tag: &Bytes| {
            is.as_ref().is_some_and(|is| is.tag == *tag && is.rows.iter().any(|(other, _)| other == rest))
        };
        if let Some(was) = &was {
            for (rest, _) in was.rows.iter().filter(|(rest, _)| !kept(rest, &was.tag)) {
                effects.push(Effect { tag: was.tag.clone(), change: RowChange::Delete { rest: rest.clone() } });
            }
        }
        if let Some(is) = &is {
            for (rest, value) in &is.rows {
                let change = RowChange::Put { rest: rest.clone(), value: value.clone() };
                effects.push(Effect { tag: is.tag.clone(), change });
            }
        }
        match self.kind {
            Kind::Rekeyed => {}
            Kind::Aggregate => {
                let mut group = |part: &Contribution, sign: i64| {
                    let sums = part.sums.iter().map(|&sum| if sign < 0 { sum.negated() } else { sum }).collect();
                    let change =
                        RowChange::Group { label: self.label.clone(), told: self.values.clone(), count: sign, sums };
                    effects.push(Effect { tag: part.tag.clone(), change });
                };
                if let Some(was) = &was {
                    group(was, -1);
                }
                if let Some(is) = &is {
                    group(is, 1);
                }
            }
            Kind::Merged => {
                let mut tags: Vec<&Bytes> = was.iter().chain(&is).map(|part| &part.tag).collect();
                tags.dedup();
                for tag in tags {
                    effects.push(Effect { tag: tag.clone(), change: RowChange::Merge { parts: self.parts.clone() } });
                }
            }
        }
        projected
    }

    /// The tag of the rows that a document contributes to; `None` if it does not belong to the view. An error says why
    /// the document is bad, without its values.
    pub fn tag_of(&self, source: usize, key: &[u8], value: &[u8]) -> std::result::Result<Option<Bytes>, String> {
        Ok(self.part(source, key, value)?.map(|part| part.tag))
    }

    /// The tag that a document has if it belongs to the view and is not bad; `None` if it can have no tag. This costs a
    /// small part of [`Self::tag_of`], because it reads only the field `partition_by`.
    pub fn possible_tag(&self, source: usize, value: &[u8]) -> Option<String> {
        let path = &self.sources.get(source)?.source.partition_by;
        key::tag_of(&Document::parse(value).ok()?.scalar(path).ok()?)
    }

    /// Computes a document's contribution: `None` if it does not belong to the view, an error if it is a bad document.
    fn part(&self, source: usize, key: &[u8], value: &[u8]) -> std::result::Result<Option<Contribution>, String> {
        let Some(Ready { source: declared, filter, .. }) = self.sources.get(source) else { return Ok(None) };
        let document = Document::parse(value)?;
        if let Some(filter) = filter
            && !filter.passes(key, value)?
        {
            return Ok(None);
        }
        let tag = key::tag_of(&document.scalar(&declared.partition_by)?);
        let tag = tag.ok_or_else(|| format!("the field {} is missing or empty", declared.partition_by))?;
        let number = if self.sources.len() > 1 { format!("/{source}") } else { String::new() };
        let mut part = Contribution { tag: tag.into(), rows: Vec::new(), sums: Vec::new() };
        let row = || match &declared.include {
            None => Bytes::copy_from_slice(value),
            Some(paths) => including(&document, paths).into(),
        };
        match self.kind {
            Kind::Rekeyed => {
                let mut rest = String::new();
                for order in &declared.order_by {
                    rest.push(':');
                    rest.push_str(&order_of(&document.scalar(&order.path)?, order.descending, &order.path)?);
                }
                rest.push_str(&format!("{number}/{}", percent_encoded(key)));
                part.rows.push((rest.into(), row()));
            }
            Kind::Aggregate => {
                for (place, function) in self.functions.iter().enumerate() {
                    match function {
                        Function::Count => {}
                        Function::Sum(path) => part.sums.push(match document.scalar(path)? {
                            Scalar::Nothing => Decimal::default(),
                            Scalar::Number(text) => self.addend(text, path)?,
                            _ => return Err(format!("the field {path} is not a number")),
                        }),
                        Function::Min(path) | Function::Max(path) => {
                            let scalar = document.scalar(path)?;
                            if scalar == Scalar::Nothing {
                                continue;
                            }
                            let order = order_of(&scalar, false, path)?;
                            let place_of = [&key::members_of(place)[..], order.as_bytes(), number.as_bytes()].concat();
                            let rest = [&place_of[..], b"/", key].concat();
                            let raw = document.raw(path).unwrap_or("null");
                            part.rows.push((rest.into(), Bytes::copy_from_slice(raw.as_bytes())));
                        }
                    }
                }
            }
            Kind::Merged => {
                let rest = [&key::members_of_part(source)[..], key].concat();
                part.rows.push((rest.into(), row()));
            }
        }
        // The key of the group's hidden row of totals must not be too long either.
        let longest = part.rows.iter().map(|(rest, _)| rest.len()).max().unwrap_or(0).max(key::totals().len());
        if part.tag.len() + 2 + longest > VIEW_KEY_BYTES_MAX {
            return Err(format!("the key of its row in the view would be longer than {VIEW_KEY_BYTES_MAX} bytes"));
        }
        self.assert_valid(&part);
        Ok(Some(part))
    }

    /// Asserts that the view's shard can decode the effects of a contribution, and that readers see only the right
    /// rows. The messages contain no keys or values, because logs must not.
    fn assert_valid(&self, part: &Contribution) {
        let Contribution { tag, rows, sums } = part;
        assert!(
            !tag.is_empty() && !tag.iter().any(|byte| matches!(byte, b'{' | b'}')),
            "a tag of {} bytes is empty or contains a brace",
            tag.len()
        );
        // Only a re-keyed view shows single documents.
        let hidden = rows.iter().filter(|(rest, _)| key::hides_rest(rest)).count();
        let members = if self.kind == Kind::Rekeyed { 0 } else { rows.len() };
        assert!(hidden == members, "{hidden} rows of a document are hidden, but {members} are members");
        if self.kind == Kind::Aggregate {
            let declared = self.values.iter().filter(|value| value.what == FunctionKind::Sum).count();
            assert!(sums.len() == declared, "a document adds to {} sums, but its group has {declared}", sums.len());
        }
    }
}

impl Projector {
    fn addend(&self, text: &str, path: &str) -> std::result::Result<Decimal, String> {
        match self.edition {
            Edition::First => Decimal::parse(text)
                .ok_or_else(|| format!("the field {path} is too large to be added up, or has too many decimals")),
            Edition::Second => {
                Decimal::nearest(text).ok_or_else(|| format!("the field {path} is too large to be added up"))
            }
        }
    }
}

fn order_of(scalar: &Scalar<'_>, descending: bool, path: &str) -> std::result::Result<String, String> {
    ordering(scalar, descending).ok_or_else(|| format!("the field {path} has too many digits to order rows by it"))
}
