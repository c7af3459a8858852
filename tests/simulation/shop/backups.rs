//! Takes backups of either cluster, and restores each into a spare cluster for the judge.

use std::cell::Cell;

use trivet_backup::{
    Backup, BackupError, BackupOptions, BackupReader, Cause, Meter, Place, PrivateKeys, Restore, RestoreRequest, take,
};
use trivet_base::runtime::simulation::{DiskPace, Scope};
use trivet_base::types::{
    Error, LINKS_TABLE, MirrorCut, ReadLevel, Reason, Result as Answered, Timestamp, is_mirrored, no_mirror,
};
use trivet_client::{Client, Options};

use super::journal::{Audit, Moment, Region, Tables};
use super::operator::ShopOperator;
use super::stage::{Shop, now_ms};
use super::takeovers::settle;
use super::{HEAD, SALES, auditor};
use crate::cluster::Cluster;
use crate::entropy::Random;
use crate::names::CARTS;
use crate::plan::Plan;
use crate::run::{connect, insist};

/// A killed backup blocks its place for a minute. To save that time, each kill puts the clock of later backups ahead.
const CLAIM_MS: i64 = 61_000;
/// The cut of a backup is among this many newest ones.
const CUTS_MAX: usize = 500;

/// The backups of a shop.
pub struct Archive {
    shop: Shop,
    /// The place of each region. Its chains continue through all roles.
    places: [Place; 2],
    /// A cluster of one node without faults, which is empty between two restores.
    spare: Cluster,
    clock_ahead_ms: Cell<i64>,
}

impl Archive {
    /// Starts the spare cluster.
    pub fn open(seed: u64, plan: &Plan, shop: &Shop) -> Archive {
        let plan = Plan { nodes: 1, first_node: 21, pace: DiskPace::default(), gather_after: None, ..plan.clone() };
        let spare = Cluster::start(&plan, shop.network.clone(), shop.report.clone(), Random::new(seed, 1_300));
        let places = [Place::in_memory(), Place::in_memory()];
        Archive { shop: shop.clone(), places, spare, clock_ahead_ms: Cell::new(0) }
    }

    /// Does [`Chore::Backup`](super::Chore::Backup).
    pub async fn back_up_and_restore(&self, operator: &mut ShopOperator) {
        let (term, primary) = settle(&self.shop).await;
        let region = *operator.random.pick(&[0, self.shop.clients.len() - 1]);
        let first = self.back_up(operator, region).await;
        operator.pause().await;
        let second = self.back_up(operator, region).await;
        // The request of a killed switch may arrive late, which leaves open in which role the backups were taken.
        if settle(&self.shop).await.0 != term {
            return;
        }

        let mut carts = Vec::new();
        for ((began_ms, backup), as_of) in [(&first, Some(first.1.version)), (&second, None)] {
            let (version, complete_ms) = if region == primary {
                (backup.version, *began_ms)
            } else {
                self.shop.report.count("backups of a mirror");
                let cut = self.shop.insist(async || find_cut(&self.shop.clients[region], backup.version).await).await;
                (cut.source, cut.requested_ms - self.shop.skew_ms)
            };
            let tables = self.drill(operator, region, as_of, false).await;
            carts.extend(tables.get(CARTS).map(|rows| (as_of, rows.get(HEAD).copied())));
            self.record(Audit { kind: "backups", moment: Moment { term, version }, complete_ms, tables });
        }
        if region == primary {
            self.restore_between(operator, (term, region), &first.1, &second.1).await;
        }

        if !carts.is_empty() && operator.random.per_mille(600) {
            let (as_of, head) = *operator.random.pick(&carts);
            let tables = vec![(CARTS.to_owned(), CARTS.to_owned())];
            let request =
                RestoreRequest { tables, as_of, as_of_is_version: true, replace: true, ..RestoreRequest::default() };
            let replace = async |client: &Client| {
                let at = self.shop.journal.lock().begin_name_change(primary, head, now_ms());
                let result = self.restore(client, region, &request).await;
                result.inspect(|()| self.shop.journal.lock().name_changes[at].ended_ms = Some(now_ms()))
            };
            operator.complete("restore --replace", &self.shop.addresses[primary], replace).await;
            self.shop.report.count("carts replaced by a restore");
        }
    }

    /// Completes a backup. Also returns when its first attempt began.
    async fn back_up(&self, operator: &mut ShopOperator, region: Region) -> (u64, Backup) {
        let began_ms = now_ms();
        let options = BackupOptions { full: operator.random.per_mille(150), ..BackupOptions::default() };
        let attempt = async |client: &Client| {
            let ahead_ms = self.clock_ahead_ms.get();
            Scope::current().set_skew_ms(ahead_ms);
            self.clock_ahead_ms.set(ahead_ms + CLAIM_MS);
            let result = take(client, &self.places[region], &options, &Meter::silent()).await;
            self.clock_ahead_ms.set(ahead_ms);
            result.inspect_err(|error| self.check_cause(error))
        };
        let backup = operator.complete("backup", &self.shop.addresses[region], attempt).await;

        self.shop.report.event(format_args!("the backup has the version {}", backup.version));
        if backup.manifest.tables.iter().any(|table| table.continues.is_some()) {
            self.shop.report.count("incremental backups");
        }
        (began_ms, backup)
    }

    /// Restores a moment between two backups. That may be refused unless the second continues all tables.
    async fn restore_between(
        &self,
        operator: &mut ShopOperator,
        (term, region): (u64, Region),
        first: &Backup,
        second: &Backup,
    ) {
        // No backup knows of carts that have existed only between them.
        if first.table(CARTS).is_none() {
            return;
        }

        let (earlier, later) = (&first.manifest.tables, &second.manifest.tables);
        let may_refuse =
            earlier.len() != later.len() || later.iter().any(|it| it.continues.as_ref() != Some(&first.name));
        let version = Timestamp(operator.random.within(first.version.0, second.version.0));
        let tables = self.drill(operator, region, Some(version), may_refuse).await;
        if tables.is_empty() && may_refuse {
            self.shop.report.count("moments refused");
        } else {
            self.record(Audit { kind: "restored moments", moment: Moment { term, version }, complete_ms: 0, tables });
        }
    }

    /// Restores all tables into the spare cluster, reads them, and drops them.
    async fn drill(
        &self,
        operator: &mut ShopOperator,
        region: Region,
        as_of: Option<Timestamp>,
        may_refuse: bool,
    ) -> Tables {
        // A fault can keep a backup from reading the other parts of the cluster, and the judge needs only the rows.
        let request = RestoreRequest { as_of, as_of_is_version: true, accepts_gaps: true, ..RestoreRequest::default() };
        let attempt = async |client: &Client| match self.restore(client, region, &request).await {
            Err(error) if error.cause == Cause::Refused && may_refuse => Ok(()),
            // An earlier attempt was killed after its last step.
            Err(error) if error.cause == Cause::Refused && client.admin().table(SALES).await.is_ok() => Ok(()),
            result => result,
        };
        operator.complete("restore", &self.spare.addresses(), attempt).await;

        let client = connect(&self.spare.addresses(), Options::default()).await;
        let admin = client.admin();
        let mut tables = Tables::new();
        for details in self.shop.insist(async || admin.tables().await).await {
            let table = details.table;
            if is_mirrored(&table.name) {
                let rows =
                    self.shop.insist(async || auditor::read(&client, &table, ReadLevel::Linearizable).await).await;
                tables.insert(table.name.clone(), rows);
            }
            insist(Reason::UnknownTable, || admin.drop_table(&table.name, false))
                .await
                .expect("a table can be dropped");
        }
        tables
    }

    async fn restore(&self, client: &Client, region: Region, request: &RestoreRequest) -> Result<(), BackupError> {
        let reader = BackupReader { place: self.places[region].clone(), keys: PrivateKeys::default() };
        let restored = Restore { client, reader: &reader, meter: &Meter::silent() }.run(request).await;
        restored.map(drop).inspect_err(|error| self.check_cause(error))
    }

    fn check_cause(&self, error: &BackupError) {
        if matches!(error.cause, Cause::Store | Cause::Damaged | Cause::NewerFormat | Cause::Internal) {
            self.shop.report.violation(format!("no fault of the run explains this error: {error}"));
        }
    }

    fn record(&self, audit: Audit) {
        self.shop.journal.lock().audits.push(audit);
    }
}

/// The cut of a mirror that has this local version.
async fn find_cut(mirror: &Client, local: Timestamp) -> Answered<MirrorCut> {
    let row = mirror.admin().mirror().await?.ok_or_else(no_mirror)?.row;
    let history = mirror.table(LINKS_TABLE).history(row.cut_key(), None, CUTS_MAX).await?.body.rows;
    let stored = history.into_iter().filter_map(|row| serde_json::from_slice::<MirrorCut>(&row.value?).ok());
    stored.chain(row.cut).find(|cut| cut.local == local).ok_or_else(|| Error::invalid("the backup is at no cut"))
}
