//! Clients move money between accounts, while others read the tables and each kind of view with default settings.
//!
//! The model is a set of totals that no transaction changes. So every answer must have exactly these totals, whichever
//! transactions have taken effect. Pages are small, so that a scan lasts for many transactions.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde_json::{Value, json};
use trivet_base::runtime::{Task, sleep, timeout};
use trivet_base::types::{
    Action, FieldChange, FieldEdit, Kind, Operation, Reason, Result as Answered, ScanBounds, ScanRequest, Transaction,
};
use trivet_client::Client;
use trivet_wire::admin::{NewTable, NewView};

use super::driver::{self, Batch};
use super::entropy::Random;
use super::run::{Clients, Report, insist};
use super::scenario::Scenario;

/// A hash table with three shards.
const WALLETS: &str = "wallets";
/// A range table, which begins with one shard.
const SAVINGS: &str = "savings";
/// The tables and views whose shards are split, merged and moved.
pub const TABLES: [&str; 5] = [WALLETS, WALLETS, "by_branch", "branches", "customers"];

/// Each user has one account in each table.
const USERS: u64 = 6;
const BRANCHES: u64 = 3;
/// What each account has at first, in the field `cents`, which moves between all accounts, and in the field `points`,
/// which stays within its table.
const FIRST_AMOUNT: i64 = 100;

const PAUSE_MAX: Duration = Duration::from_millis(60);
/// Time limit for each client to end, and for a read of the healed cluster.
const ENDED_WITHIN: Duration = Duration::from_secs(60);

/// A read whose result no transaction changes.
#[derive(Clone, Copy, Debug)]
enum Question {
    /// The points of a table.
    Scan(&'static str),
    /// The marked accounts of a table. Of users 0 and 1, of 2 and 3, and so on, exactly one has the mark.
    Count(&'static str),
    /// The cents in all rows of a view.
    View(&'static str),
}

const QUESTIONS: [Question; 8] = [
    Question::Scan(WALLETS),
    Question::Scan(SAVINGS),
    Question::Count(WALLETS),
    Question::Count(SAVINGS),
    Question::View("by_branch"),
    Question::View("branches"),
    Question::View("bank"),
    Question::View("customers"),
];

impl Question {
    fn expected(self) -> i64 {
        match self {
            Question::Scan(_) => USERS as i64 * FIRST_AMOUNT,
            Question::Count(_) => USERS as i64 / 2,
            Question::View(_) => 2 * USERS as i64 * FIRST_AMOUNT,
        }
    }

    async fn ask(self, client: &Client, rows_max: usize) -> Answered<i64> {
        let (name, field) = match self {
            Question::Scan(table) => (table, "points"),
            Question::View(view) => (view, "cents"),
            Question::Count(table) => {
                let marked = ScanBounds::All.filter(["mark = true".parse()?]);
                return Ok(client.table(table).count(marked).await? as i64);
            }
        };

        let rows = client.table(name).scan_with(ScanRequest { rows_max, ..ScanRequest::default() }).collect().await?;
        let documents = rows.iter().map(|row| serde_json::from_slice(row.value.as_deref().unwrap()).unwrap());
        Ok(documents.map(|document| total_of(&document, field)).sum())
    }
}

/// The sum of a field in a document, or in the parts of a merged one.
fn total_of(document: &Value, field: &str) -> i64 {
    [document, &document[WALLETS], &document[SAVINGS]].into_iter().filter_map(|part| part[field].as_i64()).sum()
}

fn definitions() -> [Value; 4] {
    let sources = |by: Value| [WALLETS, SAVINGS].map(|table| json!({"table": table, "partition_by": by}));
    let parts = [WALLETS, SAVINGS].map(|table| json!({"table": table, "partition_by": "user", "as": table}));
    let sums = json!({"cents": "sum(cents)"});
    [
        json!({"name": "by_branch", "kind": "rekeyed", "shards": 2, "sources": sources(json!("branch"))}),
        json!({"name": "branches", "kind": "aggregate", "shards": 2, "sources": sources(json!("branch")), "aggregates": sums}),
        json!({"name": "bank", "kind": "aggregate", "shards": 1, "sources": sources(json!([])), "aggregates": sums}),
        json!({"name": "customers", "kind": "merged", "shards": 2, "sources": parts}),
    ]
}

fn account(table: &str, user: u64, action: Action) -> (String, Operation) {
    (table.to_owned(), Operation { key: format!("{table}-{user}").into(), action })
}

/// Creates the tables, the accounts and the views.
pub async fn create(client: &Client) -> Result<(), String> {
    let admin = client.admin();
    insist(Reason::TableExists, || admin.create_table(NewTable::hash(WALLETS, 3))).await?;
    insist(Reason::TableExists, || admin.create_table(NewTable::range(SAVINGS, Vec::new()))).await?;

    let mut operations = Vec::new();
    for (table, user) in [WALLETS, SAVINGS].into_iter().flat_map(|table| (0..USERS).map(move |user| (table, user))) {
        let document = json!({
            "user": user, "branch": user % BRANCHES, "cents": FIRST_AMOUNT, "points": FIRST_AMOUNT, "mark": user % 2 == 0,
        });
        operations.push(account(table, user, Action::Put { value: document.to_string().into(), ttl_ms: None }));
    }
    let opening = || client.commit(Transaction { operations: operations.clone(), ..Transaction::default() });
    insist(Reason::TableExists, opening).await?;

    for definition in definitions() {
        insist(Reason::TableExists, || admin.create_view(NewView::of(&definition.to_string()))).await?;
    }
    Ok(())
}

/// A transaction that keeps all totals.
fn draw_transaction(random: &mut Random) -> Transaction {
    let change = |path: &str, edit| FieldChange { path: path.to_owned(), edit };
    let add = |path, amount: i64| change(path, FieldEdit::Add(amount.to_string()));
    let set = |path, value: Value| change(path, FieldEdit::Set(value.to_string().into()));

    let table = *random.pick(&[WALLETS, SAVINGS]);
    let from = random.below(USERS);
    let to = (from + random.within(1, USERS - 1)) % USERS;
    let amount = random.within(1, 50) as i64;

    let patches = match random.below(3) {
        0 => [(table, from, vec![add("points", -amount)]), (table, to, vec![add("points", amount)])],
        1 => [(table, from, vec![set("mark", true.into())]), (table, from ^ 1, vec![set("mark", false.into())])],
        _ => {
            let moved = set("branch", random.below(BRANCHES).into());
            let other = *random.pick(&[WALLETS, SAVINGS]);
            [(table, from, vec![add("cents", -amount), moved]), (other, to, vec![add("cents", amount)])]
        }
    };
    let operations = patches.map(|(table, user, changes)| account(table, user, Action::Patch { changes }));
    Transaction { operations: operations.into(), ..Transaction::default() }
}

/// The running clients.
pub struct Banking(Vec<Task<()>>);

impl Banking {
    /// Starts one writer and one reader on each client.
    pub fn begin(seed: u64, clients: &Clients, stop: &Arc<AtomicBool>, report: &Report) -> Banking {
        let mut tasks = Vec::new();
        for ((scope, client), number) in clients.iter().zip(0_u64..) {
            let caller = |stream| Caller {
                client: client.clone(),
                random: Random::new(seed, stream + number),
                stop: stop.clone(),
                report: report.clone(),
            };
            tasks.extend([scope.spawn(caller(900).write()), scope.spawn(caller(950).read())]);
        }
        Banking(tasks)
    }

    /// After the signal to stop, waits for the clients. The healed cluster must then answer every question.
    pub async fn finish(self, client: &Client) -> Result<(), String> {
        for task in self.0 {
            let ended = timeout(ENDED_WITHIN, task).await.ok_or("a call of the bank outlives its deadline")?;
            ended.map_err(|error| error.to_string())?;
        }

        for question in QUESTIONS {
            let asked = async {
                loop {
                    match question.ask(client, 2).await {
                        Ok(total) => return total,
                        Err(_) => sleep(PAUSE_MAX).await,
                    }
                }
            };
            let total = timeout(ENDED_WITHIN, asked).await;
            if total != Some(question.expected()) {
                return Err(format!("the healed cluster answers {question:?} with {total:?}"));
            }
        }
        Ok(())
    }
}

struct Caller {
    client: Client,
    random: Random,
    stop: Arc<AtomicBool>,
    report: Report,
}

impl Caller {
    async fn continues(&mut self) -> bool {
        sleep(self.random.span(Duration::ZERO, PAUSE_MAX)).await;
        !self.stop.load(Ordering::Relaxed)
    }

    async fn write(mut self) {
        while self.continues().await {
            if self.client.commit(draw_transaction(&mut self.random)).await.is_ok() {
                self.report.count("transfers");
            }
        }
    }

    async fn read(mut self) {
        while self.continues().await {
            let question = *self.random.pick(&QUESTIONS);
            match question.ask(&self.client, self.random.within(1, 4) as usize).await {
                Ok(total) if total == question.expected() => self.report.count(&format!("answers to {question:?}")),
                Ok(total) => self.report.violation(format!("{question:?} gives {total}, not {}", question.expected())),
                Err(error) if matches!(error.kind(), Kind::Invalid | Kind::Corrupt | Kind::Internal) => {
                    self.report.violation(format!("{question:?} fails with {error}"));
                }
                Err(_) => self.report.count("failed reads of totals"),
            }
        }
    }
}

fn run(scenario: Scenario, seeds: std::ops::Range<u64>, answers_min: u64) {
    let batch = Batch::of(seeds).scenario(scenario).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    println!("{}", batch.report());

    for question in QUESTIONS {
        assert!(batch.count(&format!("answers to {question:?}")) >= answers_min, "too few answers to {question:?}");
    }
    assert!(batch.count("transfers") >= 10 * answers_min, "too few transfers");
}

#[test]
fn default_reads_show_exact_totals() {
    run(Scenario::MoneyInThreeGroups, 0..1, 1);
}

#[test]
#[ignore = "slice simulation"]
fn default_reads_show_exact_totals_in_one_group_under_faults() {
    run(Scenario::MoneyInOneGroup, driver::range("TRIVET_SEEDS").unwrap_or(0..20), 20);
}

#[test]
#[ignore = "slice simulation"]
fn default_reads_show_exact_totals_in_three_groups_under_faults() {
    run(Scenario::MoneyInThreeGroups, driver::range("TRIVET_SEEDS").unwrap_or(0..20), 20);
}
