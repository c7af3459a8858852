//! The Python environments that `tests/cluster/environments` installs. Tests download nothing themselves.

use std::env;
use std::path::PathBuf;

/// The interpreter of an environment. If the environment is missing, prints that the test is skipped and returns `None`.
pub fn python_environment(name: &str) -> Option<PathBuf> {
    let chosen_cache = env::var_os("XDG_CACHE_HOME").filter(|path| !path.is_empty());
    let cache = chosen_cache.map_or_else(|| env::home_dir().unwrap_or_default().join(".cache"), PathBuf::from);
    let environment = cache.join("trivet/environments").join(name);
    let python = environment.join("bin/python");

    // The script writes the list of packages last.
    if !environment.join("packages").exists() || !python.exists() {
        println!("skipped: the tests that need the Python environment {name} (tests/cluster/environments installs it)");
        return None;
    }
    Some(python)
}
