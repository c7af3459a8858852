//! Merges defaults, file, environment and flags into one [`Config`].
//!
//! The layers are merged key by key. Each one overrides those before it:
//! - The file is parsed by serde as a [`Config`], so unknown keys and wrong types are reported with their line.
//! - The environment is read only for keys that exist. The variable is `TRIVET_` and the key in capitals: `log.level`
//!   is `TRIVET_LOG_LEVEL`.
//! - Only flags that were given override a value.
//!
//! The source of each value is kept, so an invalid value is reported with the place where it was set.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use toml::de::{DeTable, DeValue};
use toml::{Spanned, Table, Value};

use super::config::{Config, memory};
use super::flags::Flags;

/// Maximum size of the configuration file.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// All problems of a configuration.
#[derive(Debug, PartialEq, Eq)]
pub struct ConfigError {
    /// One line for each problem: the source (file and line, variable, flag or "configuration"), the key unless a flag
    /// names it, and the reason.
    pub problems: Vec<String>,
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.problems.join("\n"))
    }
}

impl std::error::Error for ConfigError {}

impl ConfigError {
    fn one(problem: impl Into<String>) -> ConfigError {
        ConfigError::all([problem.into()])
    }

    /// Formats each problem as one line. Control characters in quoted values are escaped.
    fn all(problems: impl IntoIterator<Item = String>) -> ConfigError {
        let line = |problem: String| {
            let mut line = String::with_capacity(problem.len());
            for c in problem.chars() {
                if c.is_control() { line.extend(c.escape_default()) } else { line.push(c) }
            }
            line
        };
        ConfigError { problems: problems.into_iter().map(line).collect() }
    }
}

/// Where a value was set, for its error message. A default has no source.
#[derive(Clone, Debug)]
enum ValueSource {
    Line(usize),
    Variable(String),
    Flag(String),
}

/// Merges defaults, file, environment and flags. The path of the file comes from the flags or the environment. A
/// cache whose size none of them sets gets its share of the memory budget.
pub fn load(flags: &Flags, environment: &dyn Fn(&str) -> Option<OsString>) -> Result<Config, ConfigError> {
    let config = merge_layers(flags, environment)?.finish(memory::available())?;

    // A forgotten variable would otherwise let a node with TLS admit callers without it.
    if flags.insecure && !config.tls.dir.as_os_str().is_empty() {
        return Err(ConfigError::one(
            "--insecure and TRIVET_INSECURE are for a node without TLS: remove them, or --tls",
        ));
    }
    Ok(config)
}

fn merge_layers(flags: &Flags, environment: &dyn Fn(&str) -> Option<OsString>) -> Result<MergedLayers, ConfigError> {
    let file = flags.config.clone().or_else(|| environment("TRIVET_CONFIG").map(PathBuf::from));
    let defaults = table_of(&Config::default());
    let mut merged = MergedLayers { table: defaults.clone(), origins: BTreeMap::new(), file: file.clone() };

    // Each layer overwrites those before it, so this order is their precedence.
    if let Some(path) = &file {
        let text =
            read(path).map_err(|error| ConfigError::one(format!("{}: cannot be read: {error}", path.display())))?;
        merged.add_file(path, &text)?;
    }

    for key in leaves(&defaults) {
        let name = variable(&key);
        let Some(text) = environment(&name) else { continue };
        let text = text.into_string().map_err(|_| ConfigError::one(format!("{name}: is not valid UTF-8")))?;
        merged.add_text(&key, &text, ValueSource::Variable(name))?;
    }

    for (key, flag, value) in flags.given() {
        merged.add(key, value, ValueSource::Flag(flag.into()))?;
    }
    for setting in &flags.set {
        let Some((key, text)) = setting.split_once('=') else {
            return Err(ConfigError::one(format!("--set {setting}: is not of the form key=value")));
        };
        merged.add_text(key.trim(), text.trim(), ValueSource::Flag(format!("--set {}", key.trim())))?;
    }
    Ok(merged)
}

fn read(path: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    std::fs::File::open(path)?.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > FILE_BYTES_MAX {
        return Err(io::Error::other("it is larger than 1 MiB, so it is not a configuration: check the path"));
    }
    io::read_to_string(bytes.as_slice())
}

/// Formats a configuration as the text of a configuration file.
pub fn print(config: &Config) -> String {
    toml::to_string(config).expect("a config of numbers, texts and tables can be written as TOML")
}

/// The value of each key as text. Numbers and strings have the form that `--set` takes.
pub(super) fn texts(config: &Config) -> BTreeMap<String, String> {
    let table = Table::try_from(config).unwrap_or_default();
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    leaves(&table).into_iter().filter_map(|key| get(&table, &key).map(|value| (key, text(value)))).collect()
}

/// Sets one key as `--set` does, and checks this key. Each problem begins with the key.
pub(super) fn with_value(config: &Config, key: &str, text: &str) -> Result<Config, ConfigError> {
    // A program can start a node with a path or a number that TOML cannot hold.
    let unwritable = |error| ConfigError::one(format!("{key}: correct the configuration of this node first: {error}"));
    let table = Table::try_from(config).map_err(unwritable)?;

    let mut merged = MergedLayers { table, origins: BTreeMap::new(), file: None };
    merged.add_text(key, text, ValueSource::Flag(key.to_owned()))?;
    let changed = Config::deserialize_from(merged.table).map_err(ConfigError::one)?;

    match changed.problems().into_iter().find(|problem| problem.key == key) {
        Some(problem) => Err(ConfigError::one(format!("{key}: {}", problem.message))),
        None => Ok(changed),
    }
}

struct MergedLayers {
    table: Table,
    origins: BTreeMap<String, ValueSource>,
    file: Option<PathBuf>,
}

impl MergedLayers {
    fn add_file(&mut self, path: &Path, text: &str) -> Result<(), ConfigError> {
        let at = |offset: usize| line_of(text, offset);
        let located = |error: &toml::de::Error, key: Option<String>| {
            let line = error.span().map_or(1, |span| at(span.start));
            let key = key.map(|key| format!("{key}: ")).unwrap_or_default();
            let message = error.message().replace('\n', " ");
            ConfigError::one(format!("{}:{line}: {key}{message}", path.display()))
        };

        let spans = DeTable::parse(text).map_err(|error| located(&error, None))?;
        // Parse the file as a configuration, to find unknown keys and wrong types.
        let refuse = |error: toml::de::Error| {
            let key = error.span().and_then(|span| key_at(spans.get_ref(), span.start, String::new()));
            located(&error, key)
        };
        let config = toml::from_str::<Config>(text).map_err(refuse)?;
        // Some fields of [`Config`] accept numbers beyond 63 bits, but the merged table cannot hold them. Parsing the
        // file as a table refuses such numbers.
        toml::from_str::<Table>(text).map_err(refuse)?;

        merge(&mut self.table, table_of(&config), &mut |key| given(spans.get_ref(), key));

        // Later errors name the line of their key.
        let mut lines = Vec::new();
        collect_lines(spans.get_ref(), "", &mut lines);
        for (key, offset) in lines {
            self.origins.insert(key, ValueSource::Line(at(offset)));
        }
        Ok(())
    }

    /// Adds a value given as text, and converts it to the type of the default.
    fn add_text(&mut self, key: &str, text: &str, origin: ValueSource) -> Result<(), ConfigError> {
        let value = match get(&self.table, key) {
            None | Some(Value::Table(_)) => {
                return Err(ConfigError::one(format!(
                    "{}: there is no such key; `trivet serve --check-config` prints all keys",
                    self.describe_source(Some(&origin))
                )));
            }
            Some(Value::Integer(_)) => text.trim().parse().map(Value::Integer).map_err(|_| {
                ConfigError::one(format!("{}: `{text}` is not a whole number", self.describe_source(Some(&origin))))
            })?,
            Some(Value::Array(_)) => {
                let items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
                Value::Array(items.map(|item| Value::String(item.to_owned())).collect())
            }
            Some(_) => Value::String(text.to_owned()),
        };
        self.add(key, value, origin)
    }

    fn add(&mut self, key: &str, value: Value, origin: ValueSource) -> Result<(), ConfigError> {
        set(&mut self.table, key, value);
        // Check the type now, so that the error names this source of the value.
        Config::deserialize_from(self.table.clone())
            .map_err(|message| ConfigError::one(format!("{}: {message}", self.describe_source(Some(&origin)))))?;
        self.origins.insert(key.to_owned(), origin);
        Ok(())
    }

    fn finish(self, memory_bytes: Option<u64>) -> Result<Config, ConfigError> {
        let mut config = Config::deserialize_from(self.table.clone()).map_err(ConfigError::one)?;
        config.complete();
        let problems = config.problems();
        if problems.is_empty() {
            memory::derive(&mut config, memory_bytes, |key| self.origins.contains_key(key));
            return Ok(config);
        }

        let problems = problems.into_iter().map(|problem| match self.origins.get(problem.key) {
            // The flag names the key.
            Some(ValueSource::Flag(flag)) => format!("{flag}: {}", problem.message),
            origin => format!("{}: {}: {}", self.describe_source(origin), problem.key, problem.message),
        });
        Err(ConfigError::all(problems))
    }

    fn describe_source(&self, origin: Option<&ValueSource>) -> String {
        match (origin, &self.file) {
            (Some(ValueSource::Line(line)), Some(path)) => format!("{}:{line}", path.display()),
            (Some(ValueSource::Variable(name) | ValueSource::Flag(name)), _) => name.clone(),
            _ => "configuration".into(),
        }
    }
}

impl Config {
    fn deserialize_from(table: Table) -> Result<Config, String> {
        table.try_into().map_err(|error: toml::de::Error| error.message().replace('\n', " "))
    }
}

/// The environment variable of a key.
fn variable(key: &str) -> String {
    format!("TRIVET_{}", key.replace('.', "_").to_uppercase())
}

fn table_of(config: &Config) -> Table {
    Table::try_from(config).expect("a config of numbers, texts and tables is a TOML table")
}

/// The dotted names of all values in a table, such as `log.level`.
fn leaves(table: &Table) -> Vec<String> {
    let mut found = Vec::new();
    for (name, value) in table {
        match value {
            Value::Table(inner) => found.extend(leaves(inner).into_iter().map(|rest| format!("{name}.{rest}"))),
            _ => found.push(name.clone()),
        }
    }
    found
}

fn get<'a>(table: &'a Table, key: &str) -> Option<&'a Value> {
    match key.split_once('.') {
        Some((section, rest)) => get(table.get(section)?.as_table()?, rest),
        None => table.get(key),
    }
}

fn set(table: &mut Table, key: &str, value: Value) {
    match key.split_once('.') {
        Some((section, rest)) => {
            if let Some(Value::Table(inner)) = table.get_mut(section) {
                set(inner, rest, value);
            }
        }
        None => {
            table.insert(key.to_owned(), value);
        }
    }
}

/// Copies the values of `from` whose keys are `wanted`.
fn merge(into: &mut Table, from: Table, wanted: &mut dyn FnMut(&str) -> bool) {
    for key in leaves(&from) {
        if wanted(&key)
            && let Some(value) = get(&from, &key)
        {
            set(into, &key, value.clone());
        }
    }
}

/// Whether a file sets this key.
fn given(table: &DeTable<'_>, key: &str) -> bool {
    let mut lines = Vec::new();
    collect_lines(table, "", &mut lines);
    lines.iter().any(|(name, _)| name == key)
}

/// Collects the dotted names (such as `log.level`) of all values in a file, with the offset of each name.
fn collect_lines(table: &DeTable<'_>, prefix: &str, lines: &mut Vec<(String, usize)>) {
    for (name, value) in table {
        let key = format!("{prefix}{}", name.get_ref());
        match value.get_ref() {
            DeValue::Table(inner) => collect_lines(inner, &format!("{key}."), lines),
            _ => lines.push((key, name.span().start)),
        }
    }
}

/// Returns the key whose name or value is at this offset of the file.
fn key_at(table: &DeTable<'_>, offset: usize, prefix: String) -> Option<String> {
    let holds = |name: &Spanned<_>, value: &Spanned<DeValue<'_>>| {
        name.span().contains(&offset) || value.span().contains(&offset)
    };
    table.iter().find_map(|(name, value)| {
        let key = format!("{prefix}{}", name.get_ref());
        if let DeValue::Table(inner) = value.get_ref()
            && let Some(found) = key_at(inner, offset, format!("{key}."))
        {
            return Some(found);
        }
        holds(name, value).then_some(key)
    })
}

fn line_of(text: &str, offset: usize) -> usize {
    1 + text.bytes().take(offset).filter(|byte| *byte == b'\n').count()
}

#[cfg(test)]
mod tests {
    use trivet_base::catalog::NodeState;
    use trivet_base::types::NodeId;

    use super::*;

    struct Layers {
        file: &'static str,
        environment: &'static [(&'static str, &'static str)],
        flags: Flags,
    }

    impl Default for Layers {
        fn default() -> Layers {
            let flags = Flags { id: Some(1), data: Some("/d".into()), ..Flags::default() };
            Layers { file: "", environment: &[], flags }
        }
    }

    impl Layers {
        fn load(self) -> Result<Config, String> {
            let directory = tempfile::tempdir().expect("a temporary directory");
            let path = directory.path().join("trivet.toml");
            std::fs::write(&path, self.file).expect("the directory takes a file");
            let flags = Flags { config: Some(path), ..self.flags };
            let environment = self.environment;
            let lookup = |name: &str| environment.iter().find(|(key, _)| *key == name).map(|(_, v)| OsString::from(v));
            let prefix = format!("{}/", directory.path().display());
            let loaded = merge_layers(&flags, &lookup).and_then(|merged| merged.finish(Some(4 << 30)));
            loaded.map_err(|error| error.to_string().replace(&prefix, ""))
        }
    }

    #[test]
    fn settings_come_from_flags_then_environment_then_file_then_defaults() {
        let file = "zone = \"file\"\nlisten = \"file:1\"\nhttp = \"file:2\"\n[log]\nformat = \"json\"\n";
        let environment = &[("TRIVET_LISTEN", "env:1"), ("TRIVET_HTTP", "env:2"), ("TRIVET_TIMERS_DRAIN_MS", "7")];
        let flags = Flags {
            id: Some(4),
            data: Some("/d".into()),
            http: Some("flag:2".into()),
            join: Some(vec!["flag:3".into()]),
            spare: true,
            set: vec!["limits.page_rows_max=9".into()],
            ..Flags::default()
        };
        let config = Layers { file, environment, flags }.load().expect("a good configuration");
        assert_eq!((config.zone.as_str(), config.listen.as_str(), config.http.as_str()), ("file", "env:1", "flag:2"));
        assert_eq!((config.id, config.advertise.as_str()), (NodeId(4), "env:1"));
        assert_eq!(config.join_as, NodeState::Spare);
        assert_eq!((config.timers.drain_ms, config.limits.page_rows_max), (7, 9));
        assert_eq!(config.log.format, crate::ops::logs::Format::Json);
        assert_eq!(config.write_buffer_mb, Config::default().write_buffer_mb);
    }

    #[test]
    fn a_cache_size_from_any_layer_stays_even_if_it_equals_the_default() {
        let sizes = |layers: Layers| layers.load().map(|config| (config.block_cache_mb, config.row_cache_mb));
        assert_eq!(sizes(Layers::default()), Ok((256, 512)));
        assert_eq!(sizes(Layers { file: "row_cache_mb = 64", ..Layers::default() }), Ok((256, 64)));
        let environment = &[("TRIVET_BLOCK_CACHE_MB", "64")];
        assert_eq!(sizes(Layers { environment, ..Layers::default() }), Ok((64, 512)));
        let flags = Flags { row_cache_mb: Some(64), set: vec!["block_cache_mb=64".into()], ..Layers::default().flags };
        assert_eq!(sizes(Layers { flags, ..Layers::default() }), Ok((64, 64)));
    }

    #[test]
    fn settings_that_are_lists_can_be_given_in_the_file_or_the_environment() {
        let file = "found = [\"1=127.0.0.1:7401\", \"2=b:1\"]\n";
        assert_eq!(Layers { file, ..Layers::default() }.load().unwrap().founders().len(), 2);
        let environment = &[("TRIVET_JOIN", "a:1, b:2")];
        assert_eq!(Layers { environment, ..Layers::default() }.load().unwrap().join, ["a:1", "b:2"]);
    }

    #[test]
    fn errors_in_the_configuration_file_give_line_and_key() {
        let refused = |file| Layers { file, ..Layers::default() }.load().expect_err("a bad configuration");
        let unknown = refused("zone = \"a\"\n\nlisen = \"x:1\"\n");
        assert!(unknown.starts_with("trivet.toml:3: lisen: unknown field `lisen`, expected one of `id`"), "{unknown}");
        let nested = refused("[timers]\nheartbeat = 3\n");
        assert!(nested.starts_with("trivet.toml:2: timers.heartbeat: unknown field"), "{nested}");
        let large = refused("\nid = 9223372036854775808\n");
        assert!(large.starts_with("trivet.toml:2: id: "), "{large}");
        let kind = refused("[limits]\n\nkey_bytes_max = \"many\"\n");
        assert_eq!(kind, "trivet.toml:3: limits.key_bytes_max: invalid type: string \"many\", expected usize");
        let value = refused("zone = \"a\"\nlisten = \"nowhere\"\n");
        assert_eq!(value, "trivet.toml:2: listen: `nowhere` is not an address of the form host:port");
        let lines = refused("listen = \"a\\nb\"\n");
        assert_eq!(lines, "trivet.toml:1: listen: `a\\nb` is not an address of the form host:port");
        let syntax = refused("zone = \"a\"\nlisten = \n");
        assert!(syntax.starts_with("trivet.toml:2: "), "{syntax}");
        assert!(!syntax.contains('\n'), "{syntax}");
        let format = refused("[log]\nformat = \"xml\"\n");
        assert!(format.starts_with("trivet.toml:2: log.format: unknown variant `xml`"), "{format}");
    }

    #[test]
    fn configuration_errors_name_the_environment_variable_or_flag() {
        let environment = &[("TRIVET_BLOCK_CACHE_MB", "much")];
        let refused = Layers { environment, ..Layers::default() }.load().expect_err("not a number");
        assert_eq!(refused, "TRIVET_BLOCK_CACHE_MB: `much` is not a whole number");
        let set = |setting: &str| {
            let flags = Flags { set: vec![setting.into()], ..Layers::default().flags };
            Layers { flags, ..Layers::default() }.load().expect_err("a bad setting")
        };
        assert_eq!(
            set("timers.heart=1"),
            "--set timers.heart: there is no such key; `trivet serve --check-config` prints all keys"
        );
        assert_eq!(
            set("timers=1"),
            "--set timers: there is no such key; `trivet serve --check-config` prints all keys"
        );
        assert_eq!(set("memory_mb=100"), "--set memory_mb: is 100, must be from 160 to 1048576");
        assert_eq!(set("zone"), "--set zone: is not of the form key=value");
        assert_eq!(set("timers.drain_ms=999999999"), "--set timers.drain_ms: is 999999999, must be from 0 to 600000");
        assert!(set("id=-1").starts_with("--set id: "), "{}", set("id=-1"));
        let format = Flags { log_format: Some("xml".into()), ..Layers::default().flags };
        let refused = Layers { flags: format, ..Layers::default() }.load().expect_err("no such format");
        assert!(refused.starts_with("--log-format: unknown variant `xml`"), "{refused}");
        let nothing = Layers { flags: Flags::default(), ..Layers::default() }.load().expect_err("no id, no directory");
        assert!(nothing.starts_with("configuration: id: is required"), "{nothing}");
        assert_eq!(nothing.lines().count(), 2);
    }

    #[test]
    fn a_printed_configuration_can_be_loaded() {
        let config = Layers::default().load().unwrap();
        let again: Config = toml::from_str(&print(&config)).expect("printed configuration is a configuration");
        assert_eq!(again, config);
    }

    #[test]
    fn an_endless_configuration_file_is_refused() {
        let flags = Flags { config: Some("/dev/zero".into()), ..Flags::default() };
        let refused = load(&flags, &|_| None).expect_err("too large").to_string();
        assert!(refused.contains("larger than 1 MiB"), "{refused}");
    }

    #[test]
    fn the_error_for_a_missing_configuration_file_contains_its_path() {
        let flags = Flags { config: Some("/nowhere/trivet.toml".into()), ..Flags::default() };
        let refused = load(&flags, &|_| None).expect_err("no file").to_string();
        assert!(refused.starts_with("/nowhere/trivet.toml: cannot be read: "), "{refused}");
    }
}
