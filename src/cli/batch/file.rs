//! The file of a batch or a transaction, and the report about its outcome.

use std::path::Path;

use trivet_base::types::{Action, Answer, Error, Failed, Observed, Outcome, Reason, Transaction, Write};
use trivet_client::queue::NewJob;

use super::line::{Line, LineContent};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{files, text};
use crate::import::splitter::{JsonSplitter, SplitDocument};
use crate::render;

/// Longest file: enough for the largest batch that a node can be configured to accept, in hex digits.
const FILE_BYTES_MAX: usize = 80 << 20;
/// Maximum characters of a value in a report.
const VALUE_WIDTH: usize = 100;
/// Maximum number of lines that an error names.
const SUSPECTS_MAX: usize = 8;

/// The command that reads a file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum FileForm {
    /// No line names a table or a queue.
    Batch,
    /// Every line names a table or a queue.
    Transaction,
}

/// The content of a file.
pub struct BatchFile {
    form: FileForm,
    /// In a batch, the names of the tables are empty.
    pub transaction: Transaction,
    /// The jobs, each with the name of its queue.
    pub jobs: Vec<(String, NewJob)>,
    /// The line numbers of the conditions, then of the operations, then of the jobs. An outcome counts in this order.
    lines: Vec<usize>,
}

impl BatchFile {
    /// Reads a file, or the standard input for `-`.
    pub fn read(path: &Path, form: FileForm, as_hex: bool) -> Ended<BatchFile> {
        let input = files::read_text(path, FILE_BYTES_MAX)?;
        BatchFile::parse(&input, form, as_hex).map_err(|error| Stop::error(format!("{}: {error}", path.display())))
    }

    fn parse(input: &str, form: FileForm, as_hex: bool) -> Result<BatchFile, String> {
        let mut file = BatchFile { form, transaction: Transaction::default(), jobs: Vec::new(), lines: Vec::new() };
        let mut lines: [Vec<usize>; 3] = Default::default();
        let mut splitter = JsonSplitter::in_memory(input);
        while let Some(SplitDocument { line, json, .. }) = splitter.next_document()? {
            let json = String::from_utf8_lossy(json);
            if !json.trim().is_empty() {
                let kind = file.add(&json, as_hex).map_err(|error| format!("line {line}: {error}"))?;
                lines[kind].push(line as usize);
            }
        }

        file.lines = lines.concat();
        let is_empty =
            if form == FileForm::Batch { file.transaction.operations.is_empty() } else { file.lines.is_empty() };
        if is_empty { Err("the file has no operation".to_owned()) } else { Ok(file) }
    }

    /// Adds a line, and returns 0 for a condition, 1 for an operation and 2 for a job.
    fn add(&mut self, line: &str, as_hex: bool) -> Result<usize, String> {
        let line: Line =
            serde_json::from_str(line).map_err(|error| format!("neither a condition nor an operation: {error}"))?;
        let (name, part) = line.parse(as_hex)?;

        let name = match (self.form, name, &part) {
            (FileForm::Batch, None, LineContent::Condition(_) | LineContent::Operation(_)) => String::new(),
            (FileForm::Batch, ..) => return Err("a batch has one table and no jobs: use `trivet transact`".to_owned()),
            (FileForm::Transaction, Some(name), _) => name,
            (FileForm::Transaction, None, LineContent::Job(_)) => return Err("a job needs \"queue\"".to_owned()),
            (FileForm::Transaction, None, _) => return Err("the line needs \"table\"".to_owned()),
        };

        Ok(match part {
            LineContent::Condition(condition) => {
                self.transaction.conditions.push((name, condition));
                0
            }
            LineContent::Operation(operation) => {
                self.transaction.operations.push((name, operation));
                1
            }
            LineContent::Job(job) => {
                self.jobs.push((name, job));
                2
            }
        })
    }

    /// The conditions and operations as a batch.
    pub fn write(&self) -> Write {
        Write {
            request: None,
            conditions: self.transaction.conditions.iter().map(|(_, condition)| condition.clone()).collect(),
            operations: self.transaction.operations.iter().map(|(_, operation)| operation.clone()).collect(),
        }
    }

    /// Adds to an error which lines can have caused it. A shard does not say which operation it has refused.
    pub fn explain(&self, error: Error) -> Stop {
        let reason = error.reason;
        let is_suspect = |action: &Action| match action {
            Action::Increment { .. } | Action::Add { .. } => reason == Reason::NotAnInteger,
            Action::Patch { .. } => reason == Reason::NotADocument,
            _ => false,
        };
        let numbered = self.transaction.operations.iter().zip(&self.lines[self.transaction.conditions.len()..]);
        let suspects = numbered.filter(|((_, operation), _)| is_suspect(&operation.action));
        let suspects: Vec<String> = suspects.map(|(_, line)| line.to_string()).collect();

        let mut stop = Stop::from(error);
        if (1..=SUSPECTS_MAX).contains(&suspects.len()) {
            stop.message += &format!("; see line {}", suspects.join(" or "));
        } else if reason == Reason::BatchTooLarge && !self.jobs.is_empty() {
            stop.message += "; each job counts up to four times, or six with a priority";
        }
        stop
    }

    /// Prints the outcome, and returns the exit code.
    pub fn report(&self, answer: &Answer<Outcome>, global: &Global) -> Ended {
        let outcome = &answer.body;
        let conditions = self.transaction.conditions.len();
        let failed = self.transaction.failed(outcome);
        let cause = outcome.observed.as_ref().and_then(|observed| self.cause(observed));

        if global.json() {
            let mut json = render::outcome_json(answer);
            if let Some((line, _)) = cause {
                json["observed"]["line"] = line.into();
            }
            if let Some(Failed::Operation(at)) = failed {
                json["observed"]["operation"] = at.into();
            }
            say!("{json}");
        } else if outcome.applied && self.lines.len() == conditions {
            // A file that has only conditions writes nothing, so "applied" would mislead.
            say!("all conditions hold at version {}", outcome.timestamp);
        } else if outcome.applied {
            say!("applied {}, version {}", text::count(self.lines.len() - conditions, "operation"), outcome.timestamp);
        } else if let Some((line, cause)) = cause
            && (self.form == FileForm::Transaction || matches!(failed, Some(Failed::Operation(_))))
        {
            say!("not applied: line {line}: {cause}");
        } else {
            say!("{}", render::not_applied(outcome));
        }
        Ok(if outcome.applied { Exit::Ok } else { Exit::NotFound })
    }

    /// The line that failed, and why.
    fn cause(&self, observed: &Observed) -> Option<(usize, String)> {
        let Transaction { conditions, operations, .. } = &self.transaction;
        let line = *self.lines.get(observed.condition as usize)?;
        let (table, key, what) = match Failed::of(observed, conditions.len()) {
            Failed::Condition(at) => (&conditions[at].0, &conditions[at].1.key, "the condition does not hold"),
            Failed::Operation(at) => match operations.get(at) {
                Some((table, operation)) if matches!(operation.action, Action::Expire { .. }) => {
                    (table, &operation.key, "only a key with a value can get a time to live")
                }
                Some((table, operation)) => (table, &operation.key, "the sum would be beyond its bounds"),
                None => {
                    let (queue, _) = &self.jobs[at - operations.len()];
                    return Some((line, format!("the queue {queue} already knows this job")));
                }
            },
        };

        let place = if table.is_empty() { String::new() } else { format!(" in {table}") };
        // An operation sees the effects of the operations before it, which are never stored.
        let mut earlier = operations.iter().take((observed.condition as usize).saturating_sub(conditions.len()));
        let is_staged = earlier.any(|(name, operation)| name == table && operation.key == *key);

        let shown = |value: &[u8]| text::show_within(value, Some(VALUE_WIDTH));
        let state = match &observed.current {
            None if is_staged => "would be absent after the earlier lines".to_owned(),
            None => "is absent".to_owned(),
            Some(current) if is_staged => format!("would have value {} after the earlier lines", shown(&current.value)),
            Some(current) => format!("has version {} and value {}", current.timestamp, shown(&current.value)),
        };
        Some((line, format!("{what}; {}{place} {state}", text::show(key))))
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Comparison, FieldChange, FieldEdit, FieldTest, Observed, Test, Timestamp, Versioned};

    use super::*;

    fn parse(input: &str, as_hex: bool) -> Result<Write, String> {
        BatchFile::parse(input, FileForm::Batch, as_hex).map(|file| file.write())
    }

    #[test]
    fn a_transaction_keeps_the_digits_and_the_order_of_its_fields_and_names_the_line_that_failed() {
        let input = r#"{"table":"stock","increment":"p","by":-2,"min":0}
{"queue":"mails","job":"o-1","body":{"to": "a"},"after":"1m"}
{"table":"products","if":"p","field":"price","<=":12.50}
{"table":"products","if":"p","field":"gone","=":null}

{"table":"products","patch":"p","set":{"z":1.0,"a":"x"},"remove":["b"],"add":{"sold":2}}
{"table":"carts","expire":"c","ttl":"never"}
"#;
        let file = BatchFile::parse(input, FileForm::Transaction, false).expect("a transaction");
        let test = |path: &str, comparison, operand: &'static str| {
            Test::Field(Box::new(FieldTest { path: path.into(), comparison, operand: operand.into() }))
        };
        let edits = [
            ("b", FieldEdit::Remove),
            ("z", FieldEdit::Set("1.0".into())),
            ("a", FieldEdit::Set("\"x\"".into())),
            ("sold", FieldEdit::Add("2".into())),
        ];
        let changes = edits.into_iter().map(|(path, edit)| FieldChange { path: path.into(), edit }).collect();
        let expected = Transaction::default()
            .when("products", "p", test("price", Comparison::LessOrEqual, "12.50"))
            .when("products", "p", test("gone", Comparison::Equal, "null"))
            .then("stock", "p", Action::Add { delta: -2, min: Some(0), max: None, ttl_ms: None })
            .then("products", "p", Action::Patch { changes })
            .then("carts", "c", Action::Expire { ttl_ms: None });
        assert_eq!(file.transaction, expected);
        let job = NewJob::new("o-1", r#"{"to":"a"}"#).after(std::time::Duration::from_secs(60));
        assert_eq!(file.jobs, [("mails".to_owned(), job)]);

        let current = Some(Versioned { timestamp: Timestamp(7), value: "1".into(), expires_ms: None });
        let cause = |condition| file.cause(&Observed { condition, current: current.clone() }).expect("a part");
        assert_eq!(cause(1), (4, "the condition does not hold; p in products has version 7 and value 1".to_owned()));
        assert_eq!(
            cause(2),
            (1, "the sum would be beyond its bounds; p in stock has version 7 and value 1".to_owned())
        );
        assert_eq!(cause(5), (2, "the queue mails already knows this job".to_owned()));
        let error = BatchFile::parse(r#"{"delete":"k"}"#, FileForm::Transaction, false).err().expect("no table");
        assert!(error.contains("needs \"table\""), "{error}");
    }

    #[test]
    fn a_value_that_earlier_lines_have_changed_is_reported_without_a_version() {
        let input = r#"{"table":"y","increment":"s","by":-2,"min":0}
{"table":"z","increment":"s","by":-2,"min":0}
{"table":"z","increment":"s","by":-2,"min":0}
{"table":"z","if":"s","present":true}
"#;
        let file = BatchFile::parse(input, FileForm::Transaction, false).expect("a transaction");
        let current = Some(Versioned { timestamp: Timestamp(7), value: "1".into(), expires_ms: None });
        let cause = |condition| file.cause(&Observed { condition, current: current.clone() }).expect("a part").1;
        assert!(cause(0).ends_with("s in z has version 7 and value 1"));
        assert!(cause(2).ends_with("s in z has version 7 and value 1"));
        assert!(cause(3).ends_with("s in z would have value 1 after the earlier lines"));
    }

    #[test]
    fn json_lines_are_parsed_into_one_batch() {
        let input = r#"
{"if":"a","version":"7"}
{"if":"b","value":"x"}
{"if":"c","absent":true}
{"put":"a","value":"v","ttl":"2s"}
{"increment":"n"}
{"increment":"n","by":-5}

{"rollback":"r","to":9}
{"delete":"d"}
{"if":"e","present":true}
"#;
        let write = parse(input, false).expect("a batch");
        let tests: Vec<&Test> = write.conditions.iter().map(|condition| &condition.test).collect();
        assert_eq!(tests, [&Test::Version(Timestamp(7)), &Test::Value("x".into()), &Test::Absent, &Test::Present]);
        let actions: Vec<&Action> = write.operations.iter().map(|operation| &operation.action).collect();
        assert_eq!(
            actions,
            [
                &Action::Put { value: "v".into(), ttl_ms: Some(2_000) },
                &Action::Increment { delta: 1 },
                &Action::Increment { delta: -5 },
                &Action::Rollback { to: Timestamp(9) },
                &Action::Delete,
            ]
        );
        let hex = parse(r#"{"put":"ff","value":"0x00"}"#, true).expect("a batch");
        assert_eq!(hex.operations[0].key[..], [0xff]);
    }

    #[test]
    fn arrays_objects_over_several_lines_and_all_line_ends_give_the_same_batch() {
        let put = r#"{"put":"a","value":{"n":12.50,"text":"]}"}}"#;
        let delete = r#"{"delete":"b"}"#;
        let expected = parse(&format!("{put}\n{delete}\n"), false).expect("a batch");

        for (input, lines) in [
            (format!("{put}\r{delete}\r"), [1, 2]),
            (format!("[{put},{delete}]"), [1, 1]),
            (format!("[\r\n{},\r\n{delete}\r\n]", put.replace(',', ",\r\n  ")), [2, 5]),
        ] {
            let file = BatchFile::parse(&input, FileForm::Batch, false).expect(&input);
            assert_eq!(file.write(), expected, "{input}");
            assert_eq!(file.lines, lines, "{input}");
        }
    }

    #[test]
    fn errors_in_batch_files_name_the_line() {
        for (line, complaint) in [
            ("{}", "exactly one of if, put"),
            (r#"{"put":"a","value":"v","delete":"a"}"#, "exactly one of if, put"),
            (r#"{"put":"a"}"#, "put needs a value"),
            (r#"{"put":"a","value":"v","by":1}"#, "does not belong"),
            (r#"{"delete":"a","value":"v"}"#, "does not belong"),
            (r#"{"if":"a"}"#, "a condition needs"),
            (r#"{"if":"a","absent":false}"#, "a condition needs"),
            (r#"{"if":"a","absent":true,"version":"1"}"#, "a condition needs"),
            (r#"{"rollback":"a","to":"x"}"#, "not a version"),
            (r#"{"put":"a","value":"v","ttl":"5"}"#, "not a duration"),
            (r#"{"if":"a","<":1}"#, "a condition needs"),
            (r#"{"if":"a","field":"n","<":1,">":0}"#, "a condition on a field needs"),
            (r#"{"patch":"a"}"#, "patch needs"),
            (r#"{"expire":"a"}"#, "expire needs"),
            (r#"{"table":"t","delete":"a"}"#, "trivet transact"),
            (r#"{"queue":"q","job":"a"}"#, "trivet transact"),
            (r#"{"puts":"a"}"#, "neither a condition nor an operation"),
            ("{", "neither a condition nor an operation"),
            (r#"[{"delete":"a"},"#, "the file is cut off"),
        ] {
            let error = parse(&format!("{{\"delete\":\"x\"}}\n{line}\n"), false).expect_err(line);
            assert!(error.starts_with("line 2: ") && error.contains(complaint), "{line}: {error}");
        }
        assert_eq!(parse("\n", false), Err("the file has no operation".to_owned()));
        assert!(parse(r#"{"if":"a","absent":true}"#, false).is_err());
    }
}
