//! Executes the requests of the protocol.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use futures::FutureExt;
use futures::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use serde_json::{Value, json};
use trivet_base::runtime::{sleep, timeout};
use trivet_base::types::{
    Action, Answer, Error, Operation, ReadLevel, Result, ScanBounds, Transaction, Versioned, Write,
};
use trivet_client::{AccessToken, Caching, Client, Counter, Followed, LoadError, Options, Source, Table, Tls};

use crate::fields::{
    bytes, condition, duration, from_hex, list, operation, optional_bytes, row, show, text, to_hex, version,
};
use crate::queues::{self, Workers};
use crate::{documents, schema, warnings};

const NEAR_CACHE_BYTES: usize = 1 << 20;

/// The clients, watches and workers that requests have opened, by their names.
#[derive(Clone, Default)]
pub struct Driver {
    clients: Arc<Mutex<HashMap<String, Client>>>,
    watches: Arc<Mutex<HashMap<String, Watch>>>,
    workers: Workers,
}

struct Watch {
    followed: Followed,
    /// The changes of the last page that no request has taken yet.
    unread: VecDeque<Value>,
    /// The cursors before and after the last page.
    cursors: (Option<Bytes>, Option<Bytes>),
}

impl Driver {
    pub fn call(&self, request: Value) -> BoxFuture<'_, Result<Value>> {
        async move {
            match text(&request["op"]) {
                "connect" => self.connect(&request).await,
                "get" | "get_many" | "scan" => read(&self.table(&request), &request).await,
                "put" | "delete" | "batch" => write(&self.table(&request), &request).await,
                "increment" => increment(&self.table(&request), &request).await,
                "transact" => transact(&self.client(&request), &request).await,
                "watch" => Ok(self.watch(&request)),
                "changes" => self.changes(&request).await,
                "unwatch" => {
                    self.watches.lock().remove(text(&request["name"]));
                    Ok(Value::Null)
                }
                "update" => documents::update(&self.table(&request), &request).await,
                "edit" => documents::edit(&self.client(&request), &request).await,
                "exact" => documents::exact(&self.table(&request), &request).await,
                "create_table" => schema::create_table(&self.client(&request).admin(), &request).await,
                "create_view" => schema::create_view(&self.client(&request).admin(), &request).await,
                op if op.starts_with("queue_") => queues::call(&self.client(&request), &request).await,
                "worker_start" => self.workers.start(&self.client(&request), &request),
                "worker_events" => Ok(self.workers.events(text(&request["name"]))),
                "worker_stop" => self.workers.stop(text(&request["name"])).await,
                "burst" => Ok(self.burst(&request).await),
                "abandon" => {
                    timeout(duration(&request["after_ms"]).expect("a time"), self.call(request["call"].clone())).await;
                    Ok(Value::Null)
                }
                "is_on" => {
                    let state = self.client(&request).switch(text(&request["name"]));
                    Ok(json!(state.unwrap_or(request["default"] == true)))
                }
                "switch" => Ok(json!(self.client(&request).switch(text(&request["name"])))),
                "get_or_load" => Ok(self.get_or_load(&request).await),
                other => panic!("the protocol has no request {other}"),
            }
        }
        .boxed()
    }

    async fn connect(&self, request: &Value) -> Result<Value> {
        let defaults = Options::default();
        let options = Options {
            tls: Some(Tls::with_ca(text(&request["ca"]))?),
            token: Some(AccessToken::new(text(&request["token"]))?),
            deadline: duration(&request["timeout_ms"]).unwrap_or(defaults.deadline),
            near_cache_bytes: if request["near_cache"] == true { NEAR_CACHE_BYTES } else { 0 },
            ..defaults
        };
        let endpoints: Vec<String> = text(&request["endpoints"]).split(',').map(str::to_owned).collect();
        let client = Client::connect(&endpoints, options).await?;
        self.clients.lock().insert(client_name(request).to_owned(), client);
        Ok(Value::Null)
    }

    fn client(&self, request: &Value) -> Client {
        let client = self.clients.lock()[client_name(request)].called_by(None, request["user"].as_str());
        duration(&request["timeout_ms"]).map(|timeout| client.within(timeout)).unwrap_or(client)
    }

    fn table(&self, request: &Value) -> Table {
        let mut table = self.client(request).table(text(&request["table"]));
        if let Some(age) = duration(&request["or_older_ms"]) {
            table = table.or_older(age);
        }
        if let Some(value) = optional_bytes(&request["or_value"]) {
            table = table.or_value(value);
        }
        table.at(duration(&request["max_age_ms"]).map_or(ReadLevel::Linearizable, ReadLevel::MaxAge))
    }

    async fn burst(&self, request: &Value) -> Value {
        let calls = (0..request["count"].as_u64().expect("a count")).map(|index| {
            let mut call = request["call"].clone();
            call["key"] = text(&call["key"]).replace('#', &index.to_string()).into();
            self.call(call)
        });
        let results = join_all(calls).await;
        let errors: BTreeSet<_> = results.iter().filter_map(|it| Some(it.as_ref().err()?.reason.as_str())).collect();
        json!({ "ok": results.iter().flatten().count(), "errors": errors })
    }

    fn watch(&self, request: &Value) -> Value {
        let (changes, cursor) =
            (self.table(request).changes(ScanBounds::All), request["cursor"].as_str().map(from_hex));
        let changes = match cursor.clone() {
            Some(cursor) => changes.resume(cursor),
            None => changes.after(version(&request["after"]).expect("a cursor or a version")),
        };
        let watch = Watch { followed: changes.follow(), unread: VecDeque::new(), cursors: (None, cursor) };
        self.watches.lock().insert(text(&request["name"]).to_owned(), watch);
        Value::Null
    }

    async fn changes(&self, request: &Value) -> Result<Value> {
        let (name, count) = (text(&request["name"]), request["count"].as_u64().expect("a count") as usize);
        let mut watch = self.watches.lock().remove(name).expect("an open watch");
        while watch.unread.len() < count {
            let page = watch.followed.next_page().await?.body;
            let changes = page.changes.iter().map(|change| row(&change.key, change.value.as_deref(), change.timestamp));
            watch.unread.extend(changes);
            watch.cursors = (watch.cursors.1.take(), Some(page.cursor));
        }
        let changes: Vec<Value> = watch.unread.drain(..count).collect();
        let cursor = if watch.unread.is_empty() { &watch.cursors.1 } else { &watch.cursors.0 };
        let result = json!({ "changes": changes, "cursor": cursor.as_deref().map(to_hex) });
        self.watches.lock().insert(name.to_owned(), watch);
        Ok(result)
    }

    async fn get_or_load(&self, request: &Value) -> Value {
        let defaults = Caching::new(duration(&request["ttl_ms"]).expect("a time to live"));
        let caching = Caching {
            absent_ttl: duration(&request["absent_ttl_ms"]).unwrap_or(defaults.absent_ttl),
            stale_if_error: duration(&request["stale_if_error_ms"]).unwrap_or(defaults.stale_if_error),
            load_timeout: duration(&request["load_timeout_ms"]).unwrap_or(defaults.load_timeout),
            spread: request["spread"].as_f64().unwrap_or(defaults.spread),
            ..defaults
        };
        let (table, loads) = (self.table(request), Arc::new(AtomicUsize::new(0)));
        let calls = (0..request["callers"].as_u64().unwrap_or(1)).map(|_| {
            let loader = self.clone().load(request.clone(), caching, loads.clone());
            table.get_or_load(bytes(&request["key"]), caching, loader)
        });
        let results = join_all(calls).await.into_iter().map(|result| match result {
            Ok(loaded) => {
                let source = match loaded.source {
                    Source::Cache => "cache",
                    Source::Loader => "loader",
                    Source::Stale => "stale",
                };
                json!({ "value": loaded.value.as_deref().map(show), "source": source })
            }
            Err(LoadError::Loader(error)) => json!({ "error": "LOADER", "message": error.to_string() }),
            Err(LoadError::Trivet(error)) => json!({ "error": error.reason.as_str(), "message": error.message }),
        });
        json!({ "loads": loads.load(Ordering::SeqCst), "results": Value::from_iter(results), "warnings": warnings::take() })
    }

    async fn load(self, request: Value, caching: Caching, loads: Arc<AtomicUsize>) -> Result<Option<Bytes>> {
        loads.fetch_add(1, Ordering::SeqCst);
        let loader = &request["loader"];
        if loader["own_key"] == true {
            let inner = async { Ok::<_, Error>(Some("inner".into())) };
            let loaded = self.table(&request).get_or_load(bytes(&request["key"]), caching, inner).await;
            return Ok(loaded.map_or(Some("refused".into()), |loaded| loaded.value));
        }

        for request in list(&loader["calls"]) {
            self.call(request.clone()).await?;
        }
        sleep(duration(&loader["sleep_ms"]).unwrap_or_default()).await;
        if loader["fail"] == true {
            return Err(Error::internal("the scenario lets this loader fail"));
        }
        Ok(optional_bytes(&loader["value"]))
    }
}

fn client_name(request: &Value) -> &str {
    request["client"].as_str().unwrap_or("main")
}

async fn read(table: &Table, request: &Value) -> Result<Value> {
    let found = |key: &[u8], answer: Answer<Option<Versioned>>| {
        let Some(found) = answer.body else { return Value::Null };
        let mut shown = row(key, Some(&found.value), found.timestamp);
        shown["degraded"] = answer.header.degraded.into();
        shown["expires"] = found.expires_ms.is_some().into();
        shown
    };
    if let Some(key) = optional_bytes(&request["key"]) {
        return Ok(found(&key, table.get(key.clone()).await?));
    }
    if let Some(keys) = request.get("keys") {
        let keys: Vec<Bytes> = list(keys).iter().map(bytes).collect();
        let answers = table.batch_get(&keys).await?;
        return Ok(keys.iter().zip(answers).map(|(key, answer)| found(key, answer)).collect());
    }
    let tag = optional_bytes(&request["tag"]).map(ScanBounds::Tag);
    let mut scan = table.scan(tag.or(optional_bytes(&request["prefix"]).map(ScanBounds::Prefix)).unwrap_or_default());
    if request["reverse"] == true {
        scan = scan.reverse();
    }
    if let Some(limit) = request["limit"].as_u64() {
        scan = scan.limit(limit);
    }
    Ok(scan.collect().await?.iter().map(|found| row(&found.key, found.value.as_deref(), found.timestamp)).collect())
}

async fn write(table: &Table, request: &Value) -> Result<Value> {
    let (conditions, operations) = match optional_bytes(&request["key"]) {
        Some(key) => {
            let put = |value| Action::Put { value, ttl_ms: request["ttl_ms"].as_u64() };
            let action = optional_bytes(&request["value"]).map_or(Action::Delete, put);
            (Vec::from_iter(condition(request)), vec![Operation { key, action }])
        }
        None => (
            list(&request["conditions"]).iter().filter_map(condition).collect(),
            list(&request["operations"]).iter().map(operation).collect(),
        ),
    };
    let outcome = if request["forever"] == true {
        table.put_without_ttl(bytes(&request["key"]), bytes(&request["value"])).await?.body
    } else {
        table.batch(Write { request: None, conditions, operations }).await?.body
    };
    Ok(json!({ "applied": outcome.applied, "version": outcome.timestamp.0.to_string() }))
}

async fn increment(table: &Table, request: &Value) -> Result<Value> {
    let counter = Counter { min: request["at_least"].as_i64(), ..Counter::default() };
    let delta = request["by"].as_i64().expect("a number");
    let outcome = table.increment_with(bytes(&request["key"]), delta, counter).await?.body;
    let sum = outcome.integers.first().copied().flatten();
    Ok(json!({ "applied": outcome.applied, "sum": sum.map(|sum| sum.to_string()) }))
}

async fn transact(client: &Client, request: &Value) -> Result<Value> {
    let table = |object: &Value| text(&object["table"]).to_owned();
    let transaction = Transaction {
        request: None,
        conditions: list(&request["conditions"]).iter().filter_map(|it| Some((table(it), condition(it)?))).collect(),
        operations: list(&request["operations"]).iter().map(|it| (table(it), operation(it))).collect(),
    };
    Ok(json!({ "applied": client.commit(transaction).await?.body.applied }))
}
