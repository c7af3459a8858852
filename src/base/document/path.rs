//! Splits the path of a field into its steps.

use super::{PATH_BYTES_MAX, STEPS_MAX};

/// The steps of a path; there is at least one. The error completes the words "the path".
pub fn steps(path: &str) -> Result<Vec<String>, String> {
    if path.len() > PATH_BYTES_MAX {
        return Err(format!("is longer than {PATH_BYTES_MAX} bytes"));
    }

    let mut steps = Vec::new();
    let mut step = String::new();
    let mut characters = path.chars();
    while let Some(character) = characters.next() {
        match character {
            '.' => steps.push(std::mem::take(&mut step)),
            '\\' => match characters.next() {
                Some(escaped @ ('.' | '\\')) => step.push(escaped),
                _ => return Err("has a backslash that is followed by neither a dot nor a backslash".to_owned()),
            },
            _ => step.push(character),
        }
    }
    steps.push(step);

    if steps.iter().any(String::is_empty) {
        return Err("has an empty name: write it like address.city".to_owned());
    }
    if steps.len() > STEPS_MAX {
        return Err(format!("has more than {STEPS_MAX} steps"));
    }
    Ok(steps)
}

/// The index in a list that a step names: digits without a sign or a leading zero.
pub fn index(step: &str) -> Option<usize> {
    let is_plain = step == "0" || step.starts_with(|first: char| matches!(first, '1'..='9'));
    step.parse().ok().filter(|_| is_plain)
}
