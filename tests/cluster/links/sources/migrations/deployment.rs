//! A node, a runner and a server, on which each case has a small shop with a link of its own.

use rustix::process::Signal;
use trivet_client::Client;

use super::case::Case;
use super::gate::Gate;
use crate::harness::Cluster;
use crate::links::servers::{Engine, Options, Server};
use crate::links::site::Site;
use crate::links::sources::shop::together;
use crate::load::connect;

/// The tables of each link.
pub const TABLES: [&str; 3] = ["orders", "items", "coupons"];
/// A further table, which a case can add to its link.
const LATE_TABLE: &str = "gifts";

/// The `pieces` of an order are the sum of the quantities of its items. No view names `size` or `spare`.
const SCHEMA: &str = "
    CREATE TABLE @_orders (id INT PRIMARY KEY, user_id INT, pieces INT, status STATUS DEFAULT 'new');
    CREATE TABLE @_items (id INT PRIMARY KEY, order_id INT, quantity INT, note VARCHAR(9) NOT NULL DEFAULT 'plain',
        size INT DEFAULT 4, spare INT DEFAULT 6);
    CREATE TABLE @_coupons (id INT PRIMARY KEY, shop INT, percent INT);
    INSERT INTO @_orders (id, user_id, pieces) VALUES (1, 1, 5), (2, 1, 5);
    INSERT INTO @_items (id, order_id, quantity) VALUES (11, 1, 2), (12, 1, 3), (21, 2, 2), (22, 2, 3);
    INSERT INTO @_coupons VALUES (1, 1, 10), (2, 1, 20)";

/// The columns of all tables in [`SCHEMA`], besides `id`.
pub const FIRST_COLUMNS: [&str; 10] =
    ["user_id", "pieces", "status", "order_id", "quantity", "note", "size", "spare", "shop", "percent"];

pub const PAGES: &str = "name = '@_pages'\nkind = 'rekeyed'\nshards = 1\n\
    [[sources]]\ntable = '@_orders'\npartition_by = 'user_id'\norder_by = ['id']\n\
    [sources.join.items]\ntable = '@_items'\non = { order_id = 'id' }\nmany = true\norder_by = ['id']\n\
    include = ['id', 'quantity', 'note']\n";
const OFFERS: &str = "name = '@_offers'\nkind = 'rekeyed'\nshards = 1\nwhole_transactions = true\n\
    [[sources]]\ntable = '@_coupons'\npartition_by = 'shop'\norder_by = ['id']\n";

/// How the links of a deployment are defined.
#[derive(Clone, Copy, PartialEq)]
pub enum Setup {
    /// PostgreSQL has one publication `FOR ALL TABLES`.
    SharedPublication,
    /// Each link has a publication that names its tables.
    OwnPublications,
    /// In addition, the items have `include`, and the server logs all statements.
    ListedColumns,
}

pub struct Deployment {
    pub site: Site,
    pub server: Server,
    pub gate: Gate,
    pub client: Client,
    pub setup: Setup,
}

impl Deployment {
    /// Links the shops of all cases first, because PostgreSQL creates no slot while a case has a transaction open.
    pub async fn start(engine: Engine, setup: Setup, cases: &[&str]) -> Option<Deployment> {
        let settings: &[&str] = match (setup, engine) {
            (Setup::ListedColumns, Engine::Postgres) => &["log_statement=all"],
            (Setup::ListedColumns, _) => &["general_log=ON", "general_log_file=statements.log"],
            _ => &[],
        };
        let options = Options { settings: settings.iter().map(ToString::to_string).collect(), ..Options::default() };
        let (server, cluster) = futures::join!(Server::start_with(engine, options), Cluster::of(1));
        let server = server?;

        let gate = Gate::before(server.port).await;
        let of_case = |case| TABLES.iter().chain([&LATE_TABLE]).map(move |table| format!("{case}_{table}"));
        let tables: Vec<String> = cases.iter().flat_map(of_case).collect();
        let connection = server.connection("db", &Vec::from_iter(tables.iter().map(String::as_str)));
        let connection = connection.replace(&format!(":{}/", server.port), &format!(":{}/", gate.port));

        let client = connect(&cluster).await;
        let site = Site::with(cluster, &connection).await;
        let deployment = Deployment { site, server, gate, client, setup };
        together(cases.iter().map(|name| deployment.create_shop(name)));
        Some(deployment)
    }

    pub fn case<'a>(&'a self, name: &'a str) -> Case<'a> {
        Case { deployment: self, name }
    }

    pub fn kill_runner(&mut self) {
        self.site.end_runner("first", Signal::KILL);
    }

    pub async fn start_runner(&mut self) {
        self.site.start_runner("first").await;
    }

    async fn create_shop(&self, name: &str) {
        let case = self.case(name);
        if case.is_postgres() {
            case.sql("CREATE TYPE @_status AS ENUM ('new', 'paid')").await;
        }
        case.sql(&SCHEMA.replace("STATUS", case.choose("ENUM('new', 'paid')", "@_status"))).await;
        if case.has_own_publication() {
            case.sql("CREATE PUBLICATION @ FOR TABLE @_orders, @_items, @_coupons").await;
        }

        for table in TABLES {
            self.site.cluster.create_hash_table(&format!("{name}_{table}"), 1).await;
        }
        case.run_with_file("link create", &case.definition()).ok();
        case.wait();

        for view in [PAGES, OFFERS] {
            case.run_with_file("view create --wait 60s", view).ok();
        }
        case.wait();
    }
}
