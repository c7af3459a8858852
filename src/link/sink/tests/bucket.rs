//! Tests of the sink for files in a bucket, which a server on loopback imitates.

use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Arc;

use parking_lot::Mutex;

use super::server::{Reply, Request, Server, serve};
use super::*;

#[derive(Default)]
struct State {
    files: BTreeMap<String, Vec<u8>>,
    ignores_conditions: bool,
    rejects_checksums: bool,
    /// The next conditional upload conflicts with one that never finishes.
    conflicts: bool,
    /// The next conditional upload that succeeds gets no answer.
    loses_answer: bool,
    /// The answer to the next request.
    next: Option<Reply>,
}

impl State {
    fn reply(&mut self, request: &Request) -> Reply {
        let ok = |body| Reply::Full(200, "ETag: \"1\"\r\nLast-Modified: Thu, 01 Jan 2026 00:00:00 GMT\r\n", body);
        let words: Vec<&str> = request.head.split(' ').collect();
        let is_conditional = request.header("if-none-match") == Some("*") && !self.ignores_conditions;
        match (words[0], words[1].strip_prefix("/b/hunter2/out/")) {
            ("GET", None) if words[1].contains("prefix=hunter2%2Fout%2Fmanifests") => ok(self.list().into()),
            ("GET", Some(name)) => self.files.get(name).cloned().map_or(Reply::Status(404), ok),
            ("PUT", _) if self.rejects_checksums && request.head.contains("x-amz-checksum") => Reply::Status(400),
            ("PUT", _) if is_conditional && take(&mut self.conflicts) => Reply::Status(409),
            ("PUT", Some(name)) if is_conditional && self.files.contains_key(name) => Reply::Status(412),
            ("PUT", Some(name)) => {
                self.files.insert(name.to_owned(), request.body.clone());
                if is_conditional && take(&mut self.loses_answer) { Reply::Close } else { ok(Vec::new()) }
            }
            ("DELETE", Some(name)) => self.files.remove(name).map_or(Reply::Status(404), |_| ok(Vec::new())),
            _ => Reply::Status(400),
        }
    }

    fn list(&self) -> String {
        let rest = "<Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified>";
        let items = self.files.keys().map(|name| format!("<Contents><Key>hunter2/out/{name}</Key>{rest}</Contents>"));
        format!("<ListBucketResult>{}</ListBucketResult>", String::from_iter(items))
    }
}

async fn setup(state: State) -> (Setup, Arc<Mutex<State>>, Server) {
    let state = Arc::new(Mutex::new(state));
    let shared = state.clone();
    let reply = move |request: &Request| {
        let mut state = shared.lock();
        state.next.take().unwrap_or_else(|| state.reply(request))
    };
    let server = serve(None, reply).await;
    let fields = "url = 's3://b/hunter2/'\nregion = 'eu-1'\naccess_key_id = 'id'\nsecret_file = 'secret'";
    (Setup::new(&format!("{fields}\nendpoint = '{}'\nallow_http = true", server.url)), state, server)
}

#[tokio::test]
async fn a_bucket_gets_each_record_once_despite_conflicts_and_lost_answers() {
    for rejects_checksums in [false, true] {
        let (setup, state, _) =
            setup(State { rejects_checksums, conflicts: true, loses_answer: true, ..State::default() }).await;
        let mut sink = setup.resumed(0).await;
        let mut late = setup.resumed(0).await;
        assert_eq!(send_file(&mut sink, 0..2).await, DELIVERED);
        state.lock().next = Some(Reply::Status(409));
        assert_eq!(send_file(&mut sink, 2..5).await, DELIVERED);
        assert!(matches!(send_file(&mut late, 0..3).await, Err(Failure { stops: false, .. })));
        assert_eq!(consume(|name| state.lock().files.get(name).cloned()), 5);
        assert_eq!(state.lock().files.len(), 4);
        state.lock().files.pop_first();
        assert_eq!(soon(setup.open().resume(at(0))).await, Ok(at(5)));
        setup.write("secret", "");
        setup.until_error(send_file(&mut sink, 5..7), "`secret_file` is empty").await;
    }
}

#[tokio::test]
async fn the_check_finds_a_bucket_that_overwrites_and_follows_no_redirect() {
    let (setup, state, server) = setup(State::default()).await;
    assert_eq!(setup.check().await, Ok(()));
    state.lock().ignores_conditions = true;
    setup.assert_check_says("If-None-Match").await;
    assert!(state.lock().files.is_empty());
    for (reply, words) in [
        (Reply::Status(307), "307 Temporary Redirect"),
        (Reply::Full(301, "", Vec::new()), "`region`"),
        (Reply::Status(403), "check the credentials"),
        (Reply::Full(404, "", b"<Code>NoSuchBucket</Code>hunter2".into()), "create the bucket"),
        (Reply::Status(503), "503"),
        (Reply::Status(200), "unexpected response"),
        (Reply::Close, "check the address"),
    ] {
        server.requests.lock().clear();
        state.lock().next = Some(reply);
        setup.assert_check_says(words).await;
        assert_eq!(server.requests.lock().len(), 1, "{words}");
    }
}

#[tokio::test]
async fn large_uploads_follow_one_another_and_a_dropped_one_publishes_nothing() {
    let (setup, state, _) = setup(State::default()).await;
    let mut sink = setup.resumed(0).await;
    let mut upload = async |first: u64| {
        sink.send(&rows(first..first + 1, 1 << 20), &at(first + 1)).await?;
        send_file(&mut sink, first + 1..first + 2).await
    };
    assert_eq!((upload(0).await, upload(2).await, setup.context.error.get()), (DELIVERED, DELIVERED, None));
    state.lock().next = Some(Reply::Silence);
    until(upload(4), || state.lock().next.is_none()).await;
    assert_eq!(consume(|name| state.lock().files.get(name).cloned()), 4);
}
