//! Opens clients, and moves their calls off the runner's thread.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::{sleep, spawn_blocking};

use super::native::{Client, Code, Description, Edge, Right, Role};
use crate::connections::Kafka;
use crate::context::Failure;

/// How often a request is sent, and the pause in between. A broker learns of a new leader or topic with a delay.
const ATTEMPTS_MAX: usize = 5;
const PAUSE: Duration = Duration::from_millis(200);

/// A client of a topic. Its clones share its connections.
#[derive(Clone)]
pub struct Topic(Arc<Client>);

impl Topic {
    /// Reads the secrets, and creates a client.
    pub async fn open(kafka: &Kafka, name: &str, role: Role) -> Result<Topic, Failure> {
        let (kafka, name) = (kafka.clone(), name.to_owned());
        let secrets = kafka.files.load().await.map_err(Failure::restart)?;
        let client = blocking(move || Client::new(&kafka, &secrets, &name, role)).await?;
        Ok(Topic(Arc::new(client.map_err(Failure::restart)?)))
    }

    /// Runs calls of the client on the blocking pool.
    pub async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Client) -> Result<T, Code> + Send + 'static,
    ) -> Result<T, Failure> {
        let client = self.0.clone();
        blocking(move || work(&client)).await?.map_err(|code| self.0.failure(code))
    }

    /// The cause of an error, and the next step.
    pub fn explain(&self, code: Code) -> String {
        self.0.explain(code)
    }

    /// Describes the topic, and checks these rights.
    pub async fn describe(&self, rights: &'static [Right]) -> Result<Description, Failure> {
        self.request(move |client| client.describe(rights)).await?.map_err(|code| self.0.failure(code))
    }

    /// One end of each partition. The leader of a new partition may not know it yet, so no error stops the link.
    pub async fn offsets(&self, partitions: usize, edge: Edge) -> Result<Vec<u64>, Failure> {
        let offsets = self.request(move |client| client.offsets(partitions, edge)).await?;
        offsets.map_err(|code| Failure::restart(self.explain(code)))
    }

    async fn request<T: Send + 'static>(
        &self,
        request: impl Fn(&Client) -> Result<T, Code> + Copy + Send + 'static,
    ) -> Result<Result<T, Code>, Failure> {
        let send = || self.run(move |client| Ok(request(client)));
        for _ in 1..ATTEMPTS_MAX {
            let answer = send().await?;
            if matches!(answer, Ok(_) | Err(Code::OperationTimedOut | Code::AllBrokersDown | Code::Authentication)) {
                return Ok(answer);
            }
            sleep(PAUSE).await;
        }
        send().await
    }
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Failure> {
    spawn_blocking(work).await.map_err(|_| Failure::restart("a call to Kafka was interrupted".into()))
}
