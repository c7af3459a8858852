// No default silently replaces what the caller meant.

import { deepEqual, equal, match, ok, rejects, throws } from "node:assert/strict";
import { test } from "node:test";

import { Conflict, NotFound } from "trivet";

import { Mock, value } from "./mock.mjs";
import { client, db, newTable, Proxy, range, trivet, unique, until, warnedClient } from "./support.mjs";

const HOUR_MS = 3_600_000;
const table = await newTable({ defaultTtlMs: HOUR_MS });

test("a row can be permanent in a table with a default time to live", async () => {
  const created = await table.update("new", () => 1, { default: 0 });
  ok(created.expiresMs);
  equal(created.expiresMs, (await table.get("new"))?.expiresMs);

  await table.update("new", () => 2, { ttlMs: Infinity });
  await table.put("put", 1, { ttlMs: Infinity });
  await table.update("put", () => 2);
  const operations = [
    { key: "{b}put", put: 2, ttlMs: Infinity },
    { key: "{b}n", increment: 1, atMost: 1 },
  ];
  deepEqual((await db.batch({ operations: operations.map((each) => ({ ...each, table: table.name })) })).sums, [
    undefined,
    1n,
  ]);
  await rejects(table.batch({ operations }), { name: "OutOfBounds", operation: 1 });
  for (const row of await table.getMany(["new", "put", "{b}put"]))
    deepEqual([row?.json, row?.expiresMs], [2, undefined]);
});

test("existOk throws for another table", async (t) => {
  const { remote } = warnedClient(t);
  await remote.createTable(table.name, { existOk: true, defaultTtlMs: HOUR_MS, replication: 3 });
  await rejects(remote.createTable(table.name, { existOk: true, partitioning: "range" }), {
    name: "AlreadyExists",
    message: /defaultTtlMs is 3600000, not 0; partitioning is hash, not range/,
  });
  await remote.dropTable(unique("t"), { missingOk: true });
  await rejects(remote.dropTable(unique("t")), NotFound);
});

test("bad documents and another definition of a view are reported", async (t) => {
  const { remote, warnings } = warnedClient(t);
  const sales = await newTable();
  await sales.put("s-1", { user_id: "ana" });
  const source = { table: sales.name, partition_by: "userId" };
  const definition = { name: unique("v"), kind: "rekeyed", shards: 1, sources: [source] };
  await remote.createView(definition);
  match(warnings.splice(0).join(), /userId/);
  const view = await remote.describeView(definition.name);
  equal(String(view.documents?.unfit[0]?.key), "s-1");
  ok((await remote.views()).some(({ id }) => id === view.id));

  equal(await remote.table(view.name).get("ana"), null);
  match(warnings.splice(0).join(), /braces/);

  await sales.delete("s-1");
  await until(async () => !(await remote.describeView(definition.name)).documents?.unfit.length);
  // The view counts its omissions anew only when it has caught up.
  await until(async () => {
    await remote.createView(JSON.stringify(definition), { existOk: true });
    return warnings.splice(0).length === 0;
  });
  const changed = { ...definition, sources: [{ ...source, where: "doc.paid" }] };
  await rejects(remote.createView(changed, { existOk: true }), { name: "AlreadyExists", message: /where/ });
  await rejects(remote.createView(definition, { existOk: true, historyMs: 2 * HOUR_MS }), { message: /historyMs/ });
});

test("an argument without its effect is refused", async () => {
  await table.increment("n");
  await rejects(table.increment("n", undefined), /TypeError: increment got undefined/);
  equal(await table.increment("n"), 2n);

  const asOf = await table.put("n", 1);
  await rejects(table.get("n", { asOf, orOlderMs: 1 }), /TypeError: orOlderMs has no effect/);
  await rejects(table.get("n", { asOf, orValue: 0 }), /TypeError: orValue has no effect/);
  throws(() => Reflect.apply(db.table.bind(db), undefined, ["t", { maxAgeMs: 1 }]), /takes no options/);
  throws(() => Reflect.apply(db.queue.bind(db), undefined, ["q", { maxAgeMs: 1 }]), /takes no options/);
});

test("zero and empty bounds select nothing", async () => {
  const sorted = await newTable({ partitioning: "range" });
  for (const key of "ab") await sorted.put(key, 1);
  equal(await sorted.count({ to: "" }), 0);
  deepEqual(await sorted.history("a", { before: 0n }).toArray(), []);
  const { cursor } = await sorted.scan({ limit: 1 }).page();
  deepEqual(await sorted.scan({ limit: 0, cursor }).page(), { items: [], cursor });
});

test("getUnless tells an unchanged key from an absent one", async () => {
  const version = await table.put("known", "v");
  deepEqual(await table.getUnless("known", version), "unchanged");
  deepEqual(await table.getUnless("absent", version), null);
  const row = await table.getUnless("known", version - 1n);
  equal(row !== "unchanged" && row?.text, "v");
});

test("a failed requirement ends a transaction, unless it came from an outdated read", async () => {
  await table.put("stock", 1);
  await rejects(
    db.transact((tx) => tx.table(table.name).require?.("stock", { ifAbsent: true })),
    Conflict,
  );

  const untyped = ["stock", { ifFields: [["n", "present", true]] }] as unknown as [string];
  await rejects(
    db.transact((tx) => tx.table(table.name).delete(...untyped)),
    Conflict,
  );

  let runs = 0;
  await db.transact(async (tx) => {
    const row = await tx.table(table.name).get("stock");
    if (++runs === 1) await table.put("stock", 2);
    tx.table(table.name).require?.("stock", { ifValue: row?.value });
    tx.table(table.name).delete("stock");
  });
  deepEqual([runs, await table.get("stock")], [2, null]);
});

test("a switch waits once during an outage, and follows the cluster afterwards", async (t) => {
  const [proxy, name] = [await Proxy.start(t), unique("switch")];
  await trivet(["rule", "off", name]);
  proxy.cut("down");
  const { remote, warnings } = warnedClient(t, proxy.address);
  deepEqual(await Promise.all(range(2).map(() => remote.isOn(name, { timeoutMs: 100 }))), [true, true]);
  equal(await remote.isOn(name, { default: false, timeoutMs: HOUR_MS }), false);
  deepEqual([await remote.switch(name), warnings.length], [null, 1]);
  proxy.cut("open");
  await until(async () => !(await remote.isOn(name)));
});

test("a switch returns to its earlier state without the cluster", async (t) => {
  const mock = await Mock.start(t, () => value("v"));
  const remote = client(t, mock.address);
  const rules = [{ on: false }, { on: true, share_per_mille: 0 }, { on: true }, undefined].map((afterwards, index) => ({
    name: `s${index}`,
    definition: JSON.stringify({ until_ms: 1, afterwards }),
  }));
  await remote.table("t").get("k");
  mock.streams[0]?.write({ rules: { revision: 1, rules } });
  await remote.table("t").get("k");
  deepEqual(await Promise.all(rules.map(({ name }) => remote.switch(name))), [false, false, true, null]);
});
