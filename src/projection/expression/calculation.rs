//! Translates the calculation in an aggregate such as `sum(price * quantity)`, whose names are paths, into CEL.

use crate::elements::path_inside;

/// The words of CEL that look like paths.
const KEYWORDS: [&str; 4] = ["false", "in", "null", "true"];
/// The methods whose first argument can name a variable.
const ITERATIONS: [&str; 10] =
    ["all", "avg", "exists", "existsOne", "exists_one", "filter", "map", "max", "min", "sum"];

/// Whether the argument of an aggregate looks like a calculation. A field can have such a name too.
pub fn is_calculation(argument: &str) -> bool {
    argument.contains(['*', '/', '+', '%', '(', '?'])
        || argument.starts_with('-')
        || [" - ", "['", "[\""].iter().any(|signs| argument.contains(signs))
}

/// Puts `doc.` before each path, or `item` in the place of the `list` of `for_each`. The `computed` names and the
/// variables of iterations stay as they are. The result may be invalid.
pub fn calculation_with_names(calculation: &str, list: Option<&str>, computed: &[String]) -> String {
    let tokens: Vec<&str> = tokens(calculation).filter(|token| !token.trim().is_empty()).collect();
    let variables = tokens.windows(4).filter_map(|window| match *window {
        [method, "(", variable, ","] if ITERATIONS.contains(&method.rsplit_once('.')?.1) => Some(variable),
        _ => None,
    });
    translate(calculation, list, &Vec::from_iter(variables.chain(computed.iter().map(String::as_str))))
}

/// Splits a text at the commas outside of brackets and quotes.
pub fn split_arguments(text: &str) -> Vec<&str> {
    let mut arguments = Vec::new();
    let mut start = 0;
    let mut offset = 0;
    let mut depth = 0_i32;
    for token in tokens(text) {
        depth += i32::from(["(", "[", "{"].contains(&token)) - i32::from([")", "]", "}"].contains(&token));
        offset += token.len();
        if token == "," && depth == 0 {
            arguments.push(&text[start..offset - 1]);
            start = offset;
        }
    }
    arguments.push(&text[start..]);
    arguments
}

fn tokens(mut rest: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let token;
        (token, rest) = rest.split_at(token_length(rest));
        Some(token).filter(|token| !token.is_empty())
    })
}

fn translate(calculation: &str, list: Option<&str>, kept: &[&str]) -> String {
    let mut expression = String::new();
    let mut rest = calculation;
    while !rest.is_empty() {
        let token;
        (token, rest) = rest.split_at(token_length(rest));

        let is_name = token.starts_with(|sign: char| sign.is_alphabetic() || sign == '_');
        let is_function = !token.contains('.') && rest.trim_start().starts_with(['(', '\'', '"']);
        let is_variable = path_inside("doc", token).or(list.and(path_inside("item", token))).is_some();
        if !is_name || is_function || KEYWORDS.contains(&token) {
            expression.push_str(token);
        } else if is_variable || kept.iter().any(|name| path_inside(name, token).is_some()) {
            expression.push_str(&path_in_cel(token));
        } else if let Some(list) = list.filter(|list| path_inside(list, token).is_some()) {
            expression.push_str(&path_in_cel(&format!("item{}", &token[list.len()..])));
        } else {
            expression.push_str(&path_in_cel(&format!("doc.{token}")));
        }
    }
    expression
}

/// Writes the names that CEL cannot select with a dot as indexes: `doc['Stück']`.
fn path_in_cel(path: &str) -> String {
    let step = |name: &str| if name.is_ascii() { format!(".{name}") } else { format!("['{name}']") };
    let steps: String = path.split('.').map(step).collect();
    steps.trim_start_matches('.').to_owned()
}

/// The bytes of the first path, number, quoted text or other character.
pub fn token_length(text: &str) -> usize {
    let is_in_word = |sign: char| sign.is_alphanumeric() || matches!(sign, '_' | '.');
    let mut signs = text.char_indices();
    match signs.next() {
        Some((_, quote @ ('\'' | '"'))) => {
            while let Some((offset, sign)) = signs.next() {
                if sign == quote {
                    return offset + 1;
                }
                if sign == '\\' {
                    signs.next();
                }
            }
            text.len()
        }
        Some((_, sign)) if !is_in_word(sign) => sign.len_utf8(),
        _ => text.find(|sign| !is_in_word(sign)).unwrap_or(text.len()),
    }
}
