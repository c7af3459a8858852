//! Headless Chromium, driven by the WebDriver protocol. It can reach only loopback.

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use rustix::process::{Pid, Signal, geteuid, kill_process_group};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use crate::harness::{eventually, free_port};

/// The pages of the console that need neither a quorum nor rights on data.
pub const PAGES: [&str; 5] = ["overview", "map", "tables", "slow", "history"];
/// Keys for [`Browser::press`].
pub const TAB: &str = "\u{e004}";
pub const ENTER: &str = "\u{e007}";
pub const ESCAPE: &str = "\u{e00c}";
const PHONE: (u64, u64) = (360, 740);
const DESKTOP: (u64, u64) = (1_360, 850);

/// A browser with one tab. Dropping it kills its processes.
pub struct Browser {
    driver: Child,
    port: u16,
    /// The path of the WebDriver session.
    session: String,
    files: TempDir,
}

impl Browser {
    /// `None` if Chromium is not installed.
    pub async fn start() -> Option<Browser> {
        let (port, files) = (free_port(), TempDir::with_prefix("browser-").expect("a temporary directory"));
        let mut command = Command::new("chromedriver");
        command.arg(format!("--port={port}")).env("TMPDIR", files.path()).env("HOME", files.path());
        let Ok(driver) = command.process_group(0).stdout(Stdio::null()).stderr(Stdio::null()).spawn() else {
            println!("skipped: the console in a browser (it needs the packages chromium and chromium-driver)");
            return None;
        };
        let mut browser = Browser { driver, port, session: "/session".to_owned(), files };
        let mut flags = vec![
            "--headless",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-dev-shm-usage",
            "--disable-gpu",
            "--disable-quic",
            "--disable-sync",
            "--hide-scrollbars",
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
            "--no-first-run",
            "--no-proxy-server",
        ];
        // Chromium refuses to start its sandbox as root.
        flags.extend(geteuid().is_root().then_some("--no-sandbox"));
        let wanted = json!({
            "acceptInsecureCerts": true,
            "goog:chromeOptions": { "args": flags },
            "goog:loggingPrefs": { "browser": "WARNING" },
        });
        let created = browser.post("", json!({ "capabilities": { "alwaysMatch": wanted } })).await;
        browser.session = format!("/session/{}", created["sessionId"].as_str().expect("an id"));
        browser.screen(DESKTOP, "light").await;
        Some(browser)
    }

    async fn attempt(&self, path: &str, body: Value) -> Result<Value, Value> {
        let stream = eventually("the driver listens", || TcpStream::connect(("127.0.0.1", self.port))).await;
        let (mut stream, body) = (BufReader::new(stream), body.to_string());
        let head = format!("POST {}{path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: {}", self.session, body.len());
        stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).await.expect("written");
        let mut head = String::new();
        while stream.read_line(&mut head).await.expect("a header") > 2 {}
        let head = head.to_lowercase();
        let length = head.lines().find_map(|line| line.strip_prefix("content-length:")?.trim().parse().ok());
        let mut body = vec![0; length.expect("a length")];
        stream.read_exact(&mut body).await.expect("a body");
        let mut value = serde_json::from_slice::<Value>(&body).expect("JSON")["value"].take();
        if head.starts_with("http/1.1 200") { Ok(value) } else { Err(value["message"].take()) }
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        self.attempt(path, body).await.unwrap_or_else(|error| panic!("{path}: {error}"))
    }

    async fn devtools(&self, command: &str, parameters: Value) -> Value {
        self.post("/goog/cdp/execute", json!({ "cmd": command, "params": parameters })).await
    }

    async fn screen(&self, (width, height): (u64, u64), scheme: &str) {
        let size = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.devtools("Emulation.setDeviceMetricsOverride", size).await;
        let media = json!({ "features": [{ "name": "prefers-color-scheme", "value": scheme }] });
        self.devtools("Emulation.setEmulatedMedia", media).await;
    }

    pub async fn open(&self, url: &str) {
        self.post("/url", json!({ "url": url })).await;
    }

    /// The value of a JavaScript expression or promise.
    pub async fn value(&self, expression: &str) -> Value {
        self.post("/execute/sync", json!({ "script": format!("return {expression}"), "args": [] })).await
    }

    /// The visible texts of the elements that match a selector.
    pub async fn texts(&self, selector: &str) -> Vec<String> {
        let texts = format!("[...document.querySelectorAll({selector:?})].map((found) => found.innerText ?? '')");
        serde_json::from_value(self.value(&texts).await).expect("texts")
    }

    /// Waits until the texts of the matching elements fulfil a condition.
    pub async fn until(&self, selector: &str, what: &str, holds: impl Fn(&[String]) -> bool) {
        eventually(&format!("`{selector}`: {what}"), || async {
            if holds(&self.texts(selector).await) { Ok(()) } else { Err(self.texts("body").await) }
        })
        .await;
    }

    /// Waits until a matching element shows this text.
    pub async fn shows(&self, selector: &str, text: &str) {
        self.until(selector, text, |texts| texts.iter().any(|shown| shown.contains(text))).await;
    }

    /// Waits until exactly this many elements match.
    pub async fn counts(&self, selector: &str, count: usize) {
        self.until(selector, &format!("{count} times"), |texts| texts.len() == count).await;
    }

    async fn act(&self, selector: &str, action: &str, body: Value) {
        eventually(selector, || async {
            let found = self.attempt("/element", json!({ "using": "css selector", "value": selector })).await?;
            let id = found.as_object().and_then(|found| found.values().next()?.as_str()).expect("an element");
            self.attempt(&format!("/element/{id}/{action}"), body.clone()).await
        })
        .await;
    }

    pub async fn click(&self, selector: &str) {
        self.act(selector, "click", json!({})).await;
    }

    /// Replaces the content of the input with this name.
    pub async fn fill(&self, name: &str, text: &str) {
        let selector = format!("input[name={name}]");
        self.act(&selector, "clear", json!({})).await;
        self.act(&selector, "value", json!({ "text": text })).await;
    }

    /// Presses these keys, one after the other, in the element that has the focus.
    pub async fn press(&self, keys: &str) {
        let strokes =
            keys.chars().flat_map(|key| ["keyDown", "keyUp"].map(|kind| json!({ "type": kind, "value": key })));
        let keyboard = json!({ "type": "key", "id": "keyboard", "actions": strokes.collect::<Vec<_>>() });
        self.post("/actions", json!({ "actions": [keyboard] })).await;
    }

    /// Presses Tab until a matching element has the focus.
    pub async fn tab_to(&self, selector: &str) {
        for _ in 0..100 {
            if self.value(&format!("document.activeElement.matches({selector:?})")).await == true {
                return;
            }
            self.press(TAB).await;
        }
        panic!("the keyboard does not reach `{selector}`");
    }

    /// Clicks on an element that saves a value, and returns the content of the file.
    pub async fn download(&self, selector: &str) -> Vec<u8> {
        let directory = TempDir::new_in(self.files.path()).expect("a temporary directory");
        let behavior = json!({ "behavior": "allow", "downloadPath": directory.path() });
        self.devtools("Browser.setDownloadBehavior", behavior).await;
        self.click(selector).await;
        // The browser may create the file before it moves the content there.
        let read = || std::fs::read(directory.path().join("value.bin")).ok().filter(|content| !content.is_empty());
        eventually("the download ends", || async { read().ok_or(()) }).await
    }

    /// Opens another page of the console by its hash, as a bookmark does, and waits for its data.
    pub async fn go(&self, hash: &str) {
        let change =
            format!("addEventListener('hashchange', () => done(), {{ once: true }}); location.hash = {hash:?}");
        self.value(&format!("new Promise((done) => {{ {change} }})")).await;
        self.arrives(hash.split('?').next().unwrap_or_default()).await;
    }

    /// Waits until this page shows the data of the current hash.
    pub async fn arrives(&self, page: &str) {
        self.counts(&format!("main[data-page='#{page}'] [aria-busy=false]"), 1).await;
    }

    /// Follows the link to a page.
    pub async fn visit(&self, page: &str) {
        self.click(&format!("nav a[href='#{page}']")).await;
        self.counts(&format!("main[data-page='#{page}']"), 1).await;
    }

    /// Checks what must hold on every page: it fits a phone and a desktop, shows no broken value, and has caused no
    /// script error or violation of the content security policy. Saves pictures if `TRIVET_PICTURES` names a directory.
    pub async fn check(&self, name: &str) {
        for (device, size, scheme) in [("phone", PHONE, "dark"), ("desktop", DESKTOP, "light")] {
            self.screen(size, scheme).await;
            if let Some(directory) = std::env::var_os("TRIVET_PICTURES") {
                let height = self.value("document.documentElement.scrollHeight").await.as_u64().expect("a height");
                self.screen((size.0, height.min(3 * size.1)), scheme).await;
                self.photograph(&Path::new(&directory).join(format!("{name}-{device}.png"))).await;
                self.screen(size, scheme).await;
            }
            assert_eq!(self.value("document.documentElement.scrollWidth").await, size.0, "{name} on a {device}");
        }
        // Keys and values may contain any word.
        let without_data = "{ const body = document.body.cloneNode(true); \
                            body.querySelectorAll('.data, pre').forEach((data) => data.remove()); return body.textContent; }";
        let text = self.value(&format!("(() => {without_data})()")).await.to_string();
        assert!(!["undefined", "NaN", "null", "[object"].iter().any(|broken| text.contains(broken)), "{name}: {text}");
        let log = self.post("/se/log", json!({ "type": "browser" })).await;
        // Calls fail by intention while the user is logged out. While the node is down, so does any request: the browser
        // may load the page's icon again at any time.
        let intended = |entry: &&Value| {
            let message = entry.to_string();
            entry["source"] == "network" && (message.contains("/api/v1/") || message.contains("net::ERR_CONNECTION_"))
        };
        let errors: Vec<_> = log.as_array().expect("entries").iter().filter(|entry| !intended(entry)).collect();
        assert!(errors.is_empty(), "{name}: {errors:?}");
    }

    /// Visits and checks every page.
    pub async fn check_all(&self, name: &str) {
        for page in PAGES {
            self.visit(page).await;
            self.counts(".loading", 0).await;
            self.check(&format!("{name}-{page}")).await;
        }
    }

    async fn photograph(&self, path: &Path) {
        let (picture, encoded) =
            (self.devtools("Page.captureScreenshot", json!({})).await, self.files.path().join("picture"));
        std::fs::write(&encoded, picture["data"].as_str().expect("a picture")).expect("written");
        let decoded = Command::new("base64").arg("--decode").arg(encoded).output().expect("base64 runs");
        std::fs::write(path, decoded.stdout).expect("TRIVET_PICTURES is a directory");
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        let _ = kill_process_group(Pid::from_child(&self.driver), Signal::KILL);
        let _ = self.driver.wait();
    }
}
