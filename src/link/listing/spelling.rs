//! Suggests a name for a misspelt one.

/// A suggestion differs in at most one of this many letters, so that `id` is not suggested for `at`.
const LETTERS_PER_MISTAKE: usize = 3;

/// The next step for a name that is not among `names`.
pub fn advice(wrong: &str, names: &[String]) -> String {
    match nearest(wrong, names) {
        Some(name) => format!("did you mean {name:?}?"),
        None => "correct the name".to_owned(),
    }
}

/// The most similar name, or else the shortest one that only has a prefix more, as `order_order` for `order`.
fn nearest<'a>(wrong: &str, names: &'a [String]) -> Option<&'a String> {
    let wanted = letters(wrong);
    let distances = names.iter().map(|name| (distance(&wanted, &letters(name)), name));
    let similar = distances.filter(|(distance, _)| *distance <= wanted.len() / LETTERS_PER_MISTAKE).min();

    let suffix = format!("_{wrong}");
    let prefixed = names.iter().filter(|name| name.ends_with(&suffix)).min_by_key(|name| name.len());
    similar.map(|(_, name)| name).or(prefixed)
}

fn letters(name: &str) -> Vec<char> {
    name.chars().filter(|character| *character != '_').flat_map(char::to_lowercase).collect()
}

/// How many letters must be added, removed, replaced or swapped with the next one.
fn distance(one: &[char], other: &[char]) -> usize {
    let mut second_last = Vec::new();
    let mut last: Vec<usize> = (0..=other.len()).collect();
    for (at, letter) in one.iter().enumerate() {
        let mut row = vec![at + 1];
        for (place, facing) in other.iter().enumerate() {
            let replaced = last[place] + usize::from(letter != facing);
            let is_swap = at > 0 && place > 0 && one[at - 1] == *facing && other[place - 1] == *letter;
            let swapped = if is_swap { second_last[place - 1] + 1 } else { replaced };
            row.push(replaced.min(swapped).min(row[place] + 1).min(last[place + 1] + 1));
        }
        second_last = std::mem::replace(&mut last, row);
    }
    last[other.len()]
}
