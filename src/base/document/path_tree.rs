//! The paths of a patch or of tests, as a tree that says which members of a document the scan must enter.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use super::path;

/// The rest of one path.
#[derive(Clone, Copy)]
pub struct RemainingPath<'a> {
    /// The index of its change or test.
    pub number: usize,
    /// The steps that are left.
    pub steps: &'a [String],
    /// Whether the change removes the value at the end of the path.
    pub removes: bool,
}

/// The paths that reach one value, in the order of their changes.
///
/// A step means a name in an object and an index in a list. So the paths are divided only when the kind of the value is
/// known, and only once, however often the document repeats the value's name.
#[derive(Default)]
pub struct PathTree<'a> {
    paths: Vec<RemainingPath<'a>>,
    /// Whether a path continues inside the value.
    pub is_entered: bool,
    fields: OnceCell<BTreeMap<&'a [u8], Rc<PathTree<'a>>>>,
    elements: OnceCell<BTreeMap<usize, Rc<PathTree<'a>>>>,
}

impl<'a> PathTree<'a> {
    /// The root of these paths.
    pub fn new(paths: Vec<RemainingPath<'a>>) -> Rc<PathTree<'a>> {
        let is_entered = paths.iter().any(|path| !path.steps.is_empty());
        Rc::new(PathTree { paths, is_entered, ..PathTree::default() })
    }

    /// The paths into a new value: from the change `number` on, until a change replaces or removes the value.
    pub fn since(&self, number: usize) -> Rc<PathTree<'a>> {
        let later = self.paths.iter().skip_while(|path| path.number < number);
        PathTree::new(later.take_while(|path| !path.steps.is_empty()).copied().collect())
    }

    /// The paths that reach a field of an object.
    pub fn field(&self, name: &[u8]) -> Option<&Rc<PathTree<'a>>> {
        self.fields.get_or_init(|| self.divide(|step, _| Some(step.as_bytes()))).get(name)
    }

    /// The paths that reach the element which has this index before all removals.
    pub fn element(&self, index: usize) -> Option<&Rc<PathTree<'a>>> {
        let divide = || {
            let mut removals = Removals::default();
            self.divide(|step, removes| if removes { removals.remove(step) } else { removals.original_index(step) })
        };
        self.elements.get_or_init(divide).get(&index)
    }

    /// Groups the paths by their next step. `member` gets that step, and whether the change removes this member.
    fn divide<K: Ord>(&self, mut member: impl FnMut(&'a str, bool) -> Option<K>) -> BTreeMap<K, Rc<PathTree<'a>>> {
        let mut groups: BTreeMap<K, Vec<RemainingPath<'a>>> = BTreeMap::new();
        for path in &self.paths {
            if let Some((step, steps)) = path.steps.split_first()
                && let Some(key) = member(step, path.removes && steps.is_empty())
            {
                groups.entry(key).or_default().push(RemainingPath { steps, ..*path });
            }
        }
        groups.into_iter().map(|(key, paths)| (key, PathTree::new(paths))).collect()
    }
}

/// The original indexes of the elements that were removed from a list, in ascending order.
///
/// The length of the list does not matter: a removal beyond its end shifts only indexes that are beyond the end too.
#[derive(Default)]
pub struct Removals(Vec<usize>);

impl Removals {
    /// The original index of the element that a step names now.
    pub fn original_index(&self, step: &str) -> Option<usize> {
        let shift = |index: usize, &removed: &usize| index.checked_add(usize::from(removed <= index));
        self.0.iter().try_fold(path::index(step)?, shift)
    }

    /// Notes the removal of the element that a step names, and returns its original index.
    pub fn remove(&mut self, step: &str) -> Option<usize> {
        let index = self.original_index(step)?;
        self.0.insert(self.0.partition_point(|&removed| removed < index), index);
        Some(index)
    }
}
