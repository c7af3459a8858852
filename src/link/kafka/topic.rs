//! Opens clients, and moves their calls off the runner's thread.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::{sleep, spawn_blocking};

use super::native::{Client, ClientRole, Code, Edge, Right, TopicDescription, address};
use crate::connections::Kafka;
use crate::context::{Context, Failure};

/// How often a request is sent, and the pause in between. A broker learns of a new leader or topic with a delay.
const ATTEMPTS_MAX: usize = 5;
const PAUSE: Duration = Duration::from_millis(200);
/// How many such pauses the search for unlisted brokers may take.
const SEARCH_PAUSES_MAX: usize = 25;

/// A client of a topic. Its clones share its connections.
#[derive(Clone)]
pub struct Topic(Arc<Client>);

/// A client whose brokers have answered.
pub struct Connected {
    /// The client, which has checked the rights.
    pub topic: Topic,
    /// The id of the topic, as in [`TopicDescription`].
    pub id: u128,
    /// The end of each partition.
    pub ends: Vec<u64>,
}

impl Topic {
    /// Checks that the topic of a link exists, that its leaders answer, and that the user has these rights.
    pub async fn connect(
        kafka: &Kafka,
        context: &Context,
        role: ClientRole,
        rights: &'static [Right],
    ) -> Result<Connected, Failure> {
        let topic = Topic::open(kafka, context, role).await?;
        let inspect = async {
            let TopicDescription { id, partitions } = topic.describe(rights).await?;
            Ok::<_, Failure>((id, topic.offsets(partitions, Edge::End).await?))
        };
        let inspected = inspect.await;

        let unlisted = topic.0.unlisted();
        match inspected {
            Ok((id, ends)) => Ok(Connected { topic, id, ends }),
            Err(_) if context.is_check() && !unlisted.is_empty() => {
                Err(Failure::stop(advise_brokers(kafka, context, unlisted).await?))
            }
            Err(failure) => Err(failure),
        }
    }

    /// Reads the secrets, and creates a client for the topic of a link.
    pub async fn open(kafka: &Kafka, context: &Context, role: ClientRole) -> Result<Topic, Failure> {
        let kafka = kafka.clone();
        let name = context.link.topic().unwrap_or_default().to_owned();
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
    pub async fn describe(&self, rights: &'static [Right]) -> Result<TopicDescription, Failure> {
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

/// The error of `link check` for unlisted brokers. It has their addresses, because only the owner of the connection sees it.
async fn advise_brokers(kafka: &Kafka, context: &Context, known: BTreeSet<(String, u16)>) -> Result<String, Failure> {
    let scout = Topic::open(kafka, context, ClientRole::Scout).await?;
    let mut found = BTreeSet::new();
    for _ in 0..SEARCH_PAUSES_MAX {
        sleep(PAUSE).await;
        let earlier = std::mem::replace(&mut found, scout.0.unlisted());
        if !found.is_empty() && found == earlier {
            break;
        }
    }

    let all: BTreeSet<String> = kafka.brokers.iter().chain(&known).chain(&found).map(address).collect();
    Ok(format!(
        "Kafka advertises brokers that the connection does not list: if they are yours, give it the line brokers = {:?}",
        Vec::from_iter(all)
    ))
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Failure> {
    spawn_blocking(work).await.map_err(|_| Failure::restart("a call to Kafka was interrupted".into()))
}
