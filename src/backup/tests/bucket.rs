//! Backups in buckets with the peculiarities of real providers, imitated by a small server on loopback.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use trivet_base::runtime::{Clock, Task, spawn};
use trivet_wire::admin::NewTable;

use super::super::listing::Backups;
use super::super::place::{Credentials, Place};
use super::super::take::BackupOptions;
use super::chains::{assert_restorable, interrupt};
use super::{Setup, back_up};
use crate::tests::take;

/// The files of a bucket, and how it behaves. It never has `DeleteObjects`.
#[derive(Default)]
struct State {
    files: BTreeMap<String, Vec<u8>>,
    forbids_deleting: bool,
    /// Whether uploads must have a checksum, or must not have one.
    checksums: Option<bool>,
    /// How far the clock of the test jumps during an upload.
    upload_takes: Option<Duration>,
    /// The names of all requested files, with the method.
    requests: Vec<String>,
}

struct Server {
    state: Arc<Mutex<State>>,
    place: Place,
    task: Task<()>,
}

impl Drop for Server {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn serve(state: State) -> Server {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let endpoint = format!("http://{}", listener.local_addr().expect("an address"));
    let variables = [("AWS_ACCESS_KEY_ID", "test"), ("AWS_SECRET_ACCESS_KEY", "test"), ("AWS_ENDPOINT", &endpoint)];
    let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let place = Place::open_with("s3://b/shop/", Credentials::Env, &variables).expect("a place");
    let state = Arc::new(Mutex::new(state));
    let shared = state.clone();
    let task = spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            spawn(answer(stream, shared.clone()));
        }
    });
    Server { state, place, task }
}

/// Answers one request, and closes the connection.
async fn answer(stream: TcpStream, state: Arc<Mutex<State>>) -> Option<()> {
    let mut stream = BufReader::new(stream);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        stream.read_line(&mut head).await.ok().filter(|bytes| *bytes > 0)?;
    }
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    stream.read_exact(&mut body).await.ok()?;
    let takes = state.lock().upload_takes;
    if let Some(takes) = takes {
        tokio::time::pause();
        tokio::time::advance(takes).await;
        tokio::time::resume();
    }
    let (status, body) = state.lock().respond(&head, body)?;
    let head = format!(
        "HTTP/1.1 {status} -\r\nConnection: close\r\nContent-Length: {}\r\nETag: \"1\"\r\n\
         Last-Modified: Thu, 01 Jan 2026 00:00:00 GMT\r\n\r\n",
        body.len()
    );
    stream.write_all(&[head.into_bytes(), body].concat()).await.ok()
}

impl State {
    fn respond(&mut self, head: &str, body: Vec<u8>) -> Option<(u16, Vec<u8>)> {
        let mut words = head.split(' ');
        let (method, url) = (words.next()?, reqwest::Url::parse(&format!("http://bucket{}", words.next()?)).ok()?);
        let name = url.path().trim_start_matches("/b").trim_start_matches('/').to_owned();
        self.requests.push(format!("{method} {name}"));
        let status = match method {
            "GET" if name.is_empty() => return Some((200, self.list(&url.query_pairs().into_owned().collect()))),
            "GET" => return Some(self.files.get(&name).map_or((404, Vec::new()), |file| (200, file.clone()))),
            "PUT" if self.checksums == Some(!head.contains("x-amz-checksum-sha256: ")) => 400,
            "PUT" => {
                self.files.insert(name, body);
                200
            }
            "DELETE" if self.forbids_deleting => 403,
            "DELETE" => {
                self.files.remove(&name);
                204
            }
            _ => 400,
        };
        Some((status, Vec::new()))
    }

    fn list(&self, query: &BTreeMap<String, String>) -> Vec<u8> {
        let prefix = query.get("prefix").map_or("", String::as_str);
        let item = |(name, file): (&String, &Vec<u8>)| {
            Some(match name.strip_prefix(prefix)?.split_once('/').filter(|_| query.contains_key("delimiter")) {
                Some((folder, _)) => format!("<CommonPrefixes><Prefix>{prefix}{folder}/</Prefix></CommonPrefixes>"),
                None => format!(
                    "<Contents><Key>{name}</Key><Size>{}</Size><LastModified>2026-01-01T00:00:00Z</LastModified>\
                     </Contents>",
                    file.len()
                ),
            })
        };
        let items: BTreeSet<String> = self.files.iter().filter_map(item).collect();
        format!("<ListBucketResult>{}</ListBucketResult>", String::from_iter(items)).into_bytes()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backups_work_in_buckets_that_lock_objects_reject_checksums_or_forbid_deleting() {
    let Setup { cluster, client, .. } = Setup::new().await;
    client.admin().create_table(NewTable::hash("t", 1)).await.expect("created");
    client.table("t").put("k", "v").await.expect("written");
    for (checksums, forbids_deleting) in [(true, true), (false, false)] {
        let server = serve(State { checksums: Some(checksums), ..State::default() }).await;
        let place = &server.place;
        assert_eq!(place.canonical(), "s3://b/shop");
        interrupt(place, &back_up(&client, place, false).await).await;
        server.state.lock().forbids_deleting = forbids_deleting;

        // Other options abandon the interrupted backup.
        let first = back_up(&client, place, true).await;
        client.table("t").put("k", "w").await.expect("written");
        server.state.lock().requests.clear();
        let second = back_up(&client, place, false).await;
        assert_eq!(second.continued().next(), Some(first.name.as_str()));
        let is_download = |request: &String| request.starts_with("GET") && request.ends_with(".zst");
        assert!(!server.state.lock().requests.iter().any(is_download), "the listing is enough to check the chain");

        let file = format!("shop/{}/{}", first.name, first.manifest.tables[0].files[0].name);
        server.state.lock().files.get_mut(&file).expect("a file").pop();
        assert_eq!(back_up(&client, place, false).await.continued().next(), None);

        take(&client, place, &BackupOptions { keep: Some(Duration::ZERO), ..BackupOptions::default() })
            .await
            .expect("backed up");
        let left = Backups::load(place).await.expect("loaded");
        assert_eq!((left.iter().count(), left.unfinished().len()), if forbids_deleting { (4, 1) } else { (1, 0) });
        assert_restorable(&client, place, "t").await;
    }

    let server = serve(State::default()).await;
    let options = BackupOptions::default();
    let both = tokio::join!(take(&client, &server.place, &options), take(&client, &server.place, &options));
    for error in [both.0, both.1].into_iter().filter_map(Result::err) {
        assert!(error.to_string().contains("is writing a backup"), "{error:?}");
    }
    assert_restorable(&client, &server.place, "t").await;
    drop(client);
    cluster.stop().await;
}

#[tokio::test]
async fn a_large_upload_may_take_many_minutes() {
    let takes = Duration::from_secs(20 * 60);
    let server = serve(State { upload_takes: Some(takes), ..State::default() }).await;
    let began = Clock::system().now();
    server.place.write("file", vec![0; 1 << 20]).await.expect("written");
    assert!(Clock::system().now() - began >= takes, "the clock of the test has jumped");
    assert_eq!(server.state.lock().requests, ["PUT shop/file"]);
}
