//! The steps that change tables and views. They choose among the tables whose names begin with `t-`.

use rand::RngExt;

use super::Run;
use super::state::Table;
use crate::mirror::cuts::{Content, assert_same, content};

impl Run {
    /// Runs a command on the primary.
    #[track_caller]
    fn command(&self, line: &str) {
        println!("  {line}");
        self.primary.run(line).ok();
    }

    /// Chooses a table that meets a condition, or creates one.
    async fn table_where(&mut self, condition: impl Fn(&Table) -> bool) -> String {
        let fitting = self.state.tables.iter().filter(|(name, table)| name.starts_with("t-") && condition(table));
        match self.choose(fitting.map(|(name, _)| name.clone()).collect()) {
            Some(name) => name,
            None => self.create().await,
        }
    }

    pub(super) async fn any_table(&mut self) -> String {
        self.table_where(|_| true).await
    }

    pub(super) async fn two_tables(&mut self) -> [String; 2] {
        let first = self.any_table().await;
        let id = self.state.tables[&first].id;
        [first, self.table_where(|table| table.id != id).await]
    }

    async fn table_without_views(&mut self) -> String {
        let sources: Vec<u64> = self.state.views.values().copied().collect();
        self.table_where(|table| !sources.contains(&table.id)).await
    }

    pub(super) async fn create_table(&mut self, name: &str, is_hash: bool, history_seconds: u64) {
        let layout = if is_hash { "--hash --shards 2" } else { "--range --split k4" };
        self.command(&format!("table create {name} {layout} --history {history_seconds}s"));
        let table = Table { id: self.number(), is_hash, history_seconds, rows: Content::new() };
        self.state.tables.insert(name.to_owned(), table);
        for key in ["k0", "k3", "k6"] {
            self.put(name, key, None).await;
        }
    }

    /// The first name that is free, so that different tables get the same name over time.
    fn free_name(&self) -> String {
        let mut names = (0..=self.state.tables.len()).map(|number| format!("t-{number}"));
        names.find(|name| !self.state.tables.contains_key(name)).expect("more names than tables")
    }

    pub(super) async fn create(&mut self) -> String {
        let (name, is_hash) = (self.free_name(), self.random.random_bool(0.5));
        self.create_table(&name, is_hash, 3600).await;
        name
    }

    pub(super) async fn alter(&mut self) {
        let name = self.any_table().await;
        self.state.table(&name).history_seconds += 3600;
        self.command(&format!("table alter {name} --history {}s --yes", self.state.tables[&name].history_seconds));
    }

    fn rename_table(&mut self, from: &str, to: &str) {
        self.command(&format!("table rename {from} {to} --yes"));
        let table = self.state.tables.remove(from).expect("a table of the model");
        self.state.tables.insert(to.to_owned(), table);
    }

    pub(super) async fn rename(&mut self) {
        let name = self.any_table().await;
        self.rename_table(&name, &self.free_name());
    }

    pub(super) async fn swap(&mut self) {
        let [one, other] = self.two_tables().await;
        self.rename_table(&one, "swapping");
        self.rename_table(&other, &one);
        self.rename_table("swapping", &other);
    }

    /// Waits for a cut on both sides of the truncation. Together with a rename in one cut, it would count as a drop.
    pub(super) async fn truncate(&mut self) {
        let name = self.table_without_views().await;
        self.catch_up().await;
        self.command(&format!("table truncate {name} --yes"));
        self.state.table(&name).id = self.number();
        self.state.table(&name).rows.clear();
        self.put(&name, "k1", None).await;
        self.catch_up().await;
    }

    /// Backs up a table, changes it, and replaces it by its backup. The replaced table stays under another name.
    pub(super) async fn restore(&mut self) {
        let (name, id) = (self.table_without_views().await, self.number());
        self.command(&format!("backup backup-{id} --table {name}"));
        let restored = Table { id, ..self.state.tables[&name].clone() };
        self.put(&name, "k2", None).await;
        let replaced = self.primary.client.admin().table(&name).await.expect("described").table.id.0;
        self.command(&format!("restore backup-{id} --table {name} --replace"));
        let kept = format!("{name}.replaced-{replaced}");
        let former = self.state.tables.insert(name.clone(), restored).expect("a table of the model");
        self.state.tables.insert(kept.clone(), former);
        self.rename_table(&kept, &self.free_name());
        self.record_restored(&name).await;
    }

    pub(super) async fn drop_table(&mut self) {
        let name = self.table_without_views().await;
        // The drop of an empty table does not stop the mirror.
        self.put(&name, "k0", None).await;
        self.catch_up().await;
        self.command(&format!("table drop {name} --yes"));
        let dropped = self.state.tables.remove(&name).expect("a table of the model");
        if !self.is_cut_off {
            self.mirror.fails("mirror wait --timeout 60s", 1, &name);
            assert_same(&content(&self.mirror, &name, None).await, &dropped.rows, "the copy of a dropped table");
            self.mirror.run(&format!("mirror resume --drop {name}")).ok();
        }
    }

    pub(super) async fn create_view(&mut self) {
        let (source, name) = (self.any_table().await, format!("view-{}", self.number()));
        let text =
            format!("name = '{name}'\nkind = 'rekeyed'\n[[sources]]\ntable = '{source}'\npartition_by = 'group'");
        self.primary.write("view.toml", &text);
        self.command("view create view.toml");
        self.state.views.insert(name, self.state.tables[&source].id);
    }

    pub(super) fn drop_view(&mut self) {
        if let Some((name, _)) = self.state.views.pop_first() {
            self.command(&format!("view drop {name}"));
        }
    }
}
