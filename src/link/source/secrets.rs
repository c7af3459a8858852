//! Recognises tables and columns with secrets by their names. A link names each one, so a user can correct a guess.

use crate::source::DescribedTable;

/// A name with one of these texts is that of a secret, also without separators, as in `accesstoken`.
const SECRET_TEXTS: [&str; 21] = [
    "password",
    "passwd",
    "passphrase",
    "secret",
    "credential",
    "apikey",
    "privatekey",
    "accesskey",
    "authkey",
    "securekey",
    "activationkey",
    "sessionkey",
    "sessiondata",
    "cardnumber",
    "ccnumber",
    "accountnumber",
    "securitycode",
    "securityanswer",
    "recoverycode",
    "resetcode",
    "socialsecurity",
];
/// These count only as whole words, because they are parts of harmless ones such as `hashtag` and `company`.
const SECRET_WORDS: [&str; 15] =
    ["pass", "pwd", "hash", "salt", "token", "otp", "totp", "pin", "pan", "cvv", "cvv2", "cvc", "iban", "ssn", "jwt"];
/// The last word of a column that only tells about a secret, as in `password_changed_at`.
const HARMLESS_ENDS: [&str; 3] = ["at", "date", "count"];
/// The ends of the names of tables that exist to keep secrets, in the singular and without separators.
const SECRET_TABLES: [&str; 11] = [
    "session",
    "token",
    "bankcard",
    "creditcard",
    "paymentcard",
    "password",
    "passwordreset",
    "secret",
    "credential",
    "apikey",
    "accesskey",
];

/// Whether the rows of a table look like secrets, or its key does. A document cannot omit its key.
pub fn is_secret_table(table: &DescribedTable) -> bool {
    keeps_secrets(table.name()) || table.listed.primary.iter().any(|column| is_secret_name(column))
}

/// Whether a column looks like a secret. In a table of cards or sessions, a plain name such as `number` or `data` is
/// one too, so only references and times count as harmless there.
pub fn is_secret_column(table: &str, column: &str) -> bool {
    let is_reference = words(column).last().is_some_and(|last| last == "id");
    is_secret_name(column) || (keeps_secrets(table) && !is_reference && !ends_harmlessly(column))
}

fn keeps_secrets(table: &str) -> bool {
    let joined = words(table).concat();
    let singular = joined.strip_suffix('s').unwrap_or(&joined);
    SECRET_TABLES.iter().any(|end| singular.ends_with(end))
}

fn is_secret_name(column: &str) -> bool {
    let words = words(column);
    let joined = words.concat();
    let has_text = SECRET_TEXTS.iter().any(|text| joined.contains(text)) || joined.ends_with("token");
    let has_word = words.iter().any(|word| SECRET_WORDS.contains(&word.as_str()));
    (has_text || has_word) && !ends_harmlessly(column)
}

fn ends_harmlessly(column: &str) -> bool {
    let words = words(column);
    let is_expiry = words.iter().any(|word| word.starts_with("expir"));
    !is_expiry && words.last().is_some_and(|last| HARMLESS_ENDS.contains(&last.as_str()))
}

/// The words of a name such as `api_key` or `apiKey`, in lower case.
fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut follows_small_letter = false;
    for character in name.chars() {
        if character.is_uppercase() && follows_small_letter {
            spaced.push(' ');
        }
        spaced.push(if character.is_alphanumeric() { character } else { ' ' });
        follows_small_letter = character.is_lowercase();
    }
    spaced.split_whitespace().map(str::to_lowercase).collect()
}
