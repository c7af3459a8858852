//! Tests that a directory or a bucket can do all that a link needs.

use std::time::Duration;

use object_store::PutMode;
use trivet_base::runtime::{random_u64, timeout};
use trivet_base::types::Link;

use super::manifest::Manifest;
use super::store::{Folder, Store};

/// How long each request may take.
const REQUEST_MAX: Duration = Duration::from_secs(10);

/// Lists and reads manifests. Then creates a file twice, which must fail the second time, and removes it.
pub async fn run(folder: Folder, name: &str, link: &Link) -> Result<(), String> {
    let first = with_timeout(folder.newest(0, 1)).await?.unwrap_or(0);
    if let Some(content) = with_timeout(folder.manifest(first)).await? {
        // A definition has no id, so a manifest with the same names may be the link's own.
        let found = Manifest::parse(first, &content)?;
        if found.link != name || found.table != link.from.table {
            return Err("the folder has the manifests of another link: choose another `to.path`".into());
        }
    }

    let folder = with_timeout(folder.nearest_existing()).await?;
    let file = format!(".trivet-check-{:016x}", random_u64());
    let create = || with_timeout(folder.put(&file, "trivet link check\n".into(), PutMode::Create));
    let is_enforced = async { Ok::<_, String>(create().await? && !create().await?) }.await;

    // Remove the file also if the test has failed.
    let removed = with_timeout(folder.remove(&file)).await;
    if !is_enforced? {
        return Err("the target cannot create a file only if it is absent, so two runners could overwrite each \
                    other's manifests: use a provider that enforces `If-None-Match` for uploads"
            .into());
    }
    removed.map_err(|why| format!("{why}; then remove the file {file}"))
}

async fn with_timeout<T>(request: impl Future<Output = Result<T, String>>) -> Result<T, String> {
    let answer = timeout(REQUEST_MAX, request).await;
    answer.ok_or_else(|| format!("no answer within {REQUEST_MAX:?}: check the address and the network"))?
}
