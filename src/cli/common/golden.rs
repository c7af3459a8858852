//! Golden files: the expected output of pure functions, stored as text next to the code. `UPDATE_GOLDENFILES=1 cargo
//! test` rewrites them; review the diff like any other change.

/// Panics unless a text equals a golden file. The path is relative to the package of the test.
#[doc(hidden)]
#[macro_export]
macro_rules! golden {
    ($path:literal, $text:expr $(,)?) => {
        $crate::common::golden::check(concat!(env!("CARGO_MANIFEST_DIR"), "/", $path), $text)
    };
}

/// Panics unless `text` equals the content of the file.
pub fn check(path: &str, text: &str) {
    if std::env::var_os("UPDATE_GOLDENFILES").is_some_and(|set| set == "1") {
        std::fs::write(path, text).expect("a golden file can be written");
    }
    let expected = std::fs::read_to_string(path).expect("the golden file exists; UPDATE_GOLDENFILES=1 makes it");
    let first = text.lines().zip(expected.lines()).enumerate().find(|(_, (found, wanted))| found != wanted);
    if let Some((number, (found, wanted))) = first {
        panic!("{path} differs at line {}:\n  golden: {wanted}\n  now:    {found}", number + 1);
    }
    assert_eq!(text.len(), expected.len(), "{path} has more or fewer lines than what is rendered now");
}
