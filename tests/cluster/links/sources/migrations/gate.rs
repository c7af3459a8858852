//! A proxy between a runner and its database. It delays chosen queries, so that a sweep stands still without a lock.

use std::collections::BTreeMap;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};

use crate::harness::eventually;

/// The columns whose queries wait, each with whether a query has arrived.
type HeldColumns = watch::Sender<BTreeMap<String, bool>>;

pub struct Gate {
    pub port: u16,
    held: HeldColumns,
    task: JoinHandle<()>,
}

impl Gate {
    pub async fn before(server_port: u16) -> Gate {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let port = listener.local_addr().expect("an address").port();
        let held = HeldColumns::default();
        Gate { port, held: held.clone(), task: tokio::spawn(serve(listener, server_port, held)) }
    }

    /// Holds back each query that reads this column in the order of a key.
    pub fn hold(&self, column: &str) {
        self.held.send_modify(|held| _ = held.insert(column.to_owned(), false));
    }

    pub async fn await_query(&self, column: &str) {
        eventually(&format!("a sweep reads {column}"), || async { self.held.borrow()[column].then_some(()).ok_or(()) })
            .await;
    }

    pub fn release(&self, column: &str) {
        self.held.send_modify(|held| _ = held.remove(column));
    }
}

impl Drop for Gate {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn serve(listener: TcpListener, server_port: u16, held: HeldColumns) {
    let mut connections = JoinSet::new();
    while let Ok((runner, _)) = listener.accept().await {
        connections.spawn(forward(runner, server_port, held.clone()));
    }
}

async fn forward(mut runner: TcpStream, server_port: u16, held: HeldColumns) -> std::io::Result<()> {
    let mut server = TcpStream::connect(("127.0.0.1", server_port)).await?;
    server.set_nodelay(true)?;
    runner.set_nodelay(true)?;
    let (mut from_runner, mut to_runner) = runner.split();
    let (mut from_server, mut to_server) = server.split();

    let requests = async {
        let mut buffer = vec![0; 1 << 16];
        loop {
            let length = from_runner.read(&mut buffer).await?;
            if length == 0 {
                return Ok(());
            }
            wait_while_held(&String::from_utf8_lossy(&buffer[..length]), &held).await;
            to_server.write_all(&buffer[..length]).await?;
        }
    };
    tokio::select! {
        ended = requests => ended,
        ended = tokio::io::copy(&mut from_server, &mut to_runner) => ended.map(drop),
    }
}

async fn wait_while_held(request: &str, held: &HeldColumns) {
    let is_read = |column: &&String| request.contains("ORDER BY") && request.contains(*column);
    let Some(column) = held.borrow().keys().find(is_read).cloned() else { return };

    held.send_modify(|held| _ = held.entry(column.clone()).and_modify(|has_arrived| *has_arrived = true));
    held.subscribe().wait_for(|held| !held.contains_key(&column)).await.expect("the sender exists");
}
