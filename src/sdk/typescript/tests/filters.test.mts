// Filters, and views with joins, fetches and groups.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { type FieldTest, Invalid, type Row } from "trivet";

import { client, db, ENDPOINT, newTable, range, unique, warnedClient } from "./support.mjs";

const MAX_AGE_MS = 200;
const documents = (rows: Row[]): unknown[] => rows.map((row) => row.json);

test("filters continue after empty pages", async () => {
  const table = await newTable({ shards: 1 });
  // A page examines only a few of these rows.
  for (const number of range(7)) await table.put(`{a}${number}`, "x".repeat(1 << 20));
  for (const total of [100, 150, 250]) await table.put(`{a}t${total}`, { total });
  const filter: FieldTest[] = [["total", ">", 100]];

  const lengths = [];
  for await (const page of table.scan({ filter }).pages()) lengths.push(page.items.length);
  deepEqual(lengths, [0, 2]);

  const first = await table.scan({ tag: "a", filter, limit: 1 }).page();
  const rest = await table.scan({ tag: "a", filter, cursor: first.cursor }).toArray();
  deepEqual(documents([...first.items, ...rest]), [{ total: 150 }, { total: 250 }]);
  deepEqual(documents(await table.scan({ tag: "a", filter, reverse: true }).toArray()), [{ total: 250 }, { total: 150 }]);
  equal(await table.count({ filter: [...filter, ["total", "!=", 250]] }), 1);
  await rejects(table.count({ filter: [["total", "<", null]] }), Invalid);
});

test("a joined view is filtered and cached", async (t) => {
  const [orders, lines, users] = await Promise.all([newTable(), newTable(), newTable()]);
  await users.put("1", { name: "Ana" });
  await lines.put("1", { order: 8 });
  for (const id of [7, 8]) await orders.put(String(id), { id, user: 1 });

  const source = {
    table: orders.name,
    partition_by: "user",
    join: { lines: { table: lines.name, on: { order: "id" }, many: true } },
    fetch: { customer: { table: users.name, key: "{user}", include: ["name"] } },
  };
  const definition = { name: unique("v"), kind: "rekeyed", shards: 1, sources: [source] };
  const { id } = await db.createView(definition);
  const { remote, warnings } = warnedClient(t);
  equal((await remote.createView(definition, { existOk: true })).id, id);
  deepEqual(warnings, []);

  const view = client(t, ENDPOINT, { nearCacheBytes: 1 << 20 }).table<{ customer: unknown }>(definition.name);
  const filter: FieldTest[] = [
    ["customer.name", "=", "Ana"],
    ["lines.0", "present"],
  ];
  const rows = await view.lookup(1, { filter }).toArray();
  deepEqual(documents(rows), [{ id: 8, user: 1, lines: [{ order: 8 }], customer: { name: "Ana" } }]);

  ok(rows[0]);
  for (const name of ["Bea", "Cem"]) {
    await users.put("1", { name });
    // From now on, an answer without the write is too old. A timer can fire a little early.
    await sleep(MAX_AGE_MS + 5);
    deepEqual((await view.get(rows[0].key, { maxAgeMs: MAX_AGE_MS }))?.json.customer, { name });
  }
});

test("groups are looked up without a partition", async () => {
  const table = await newTable();
  await Promise.all([1, 2, 2, 3].map((day, number) => table.put(String(number), { day })));
  const sources = [{ table: table.name, partition_by: [], group_by: ["day"] }];
  const { name } = await db.createView({ name: unique("v"), kind: "aggregate", sources, aggregates: { n: "count" } });

  const found = db.table(name).lookup([], { where: [["day", ">", 1]] });
  deepEqual(documents(await found.toArray()), [
    { day: 2, n: 2 },
    { day: 3, n: 1 },
  ]);
});

test("filters enter lists and have in", async () => {
  const table = await newTable();
  await table.put("1", { status: "paid", items: [{ id: "tea" }, { id: "cup" }] });
  await table.put("2", { status: "shipped", items: [{ id: "pot" }] });
  await table.put("3", { status: "open", items: [] });

  equal(await table.count({ filter: [["items.id", "=", "cup"]] }), 1);
  equal(await table.count({ filter: [["status", "in", ["paid", "shipped"]]] }), 2);
  const others = await table.scan({ filter: [["items.id", "not in", ["tea", "pot"]]] }).toArray();
  deepEqual(documents(others), [{ status: "open", items: [] }]);

  const withoutArray = ["status", "in", "paid"] as unknown as FieldTest;
  await rejects(table.count({ filter: [withoutArray] }), TypeError);
  await rejects(table.count({ filter: [["status", "=", ["paid"]]] }), Invalid);
  await rejects(table.count({ filter: [["status", "in", range(101)]] }), /at most 100 values/);
  await rejects(table.delete("1", { ifFields: [["status", "in", ["paid"]]] }), /a comparison/);
});

test("an impossible question is refused, and a missing field gives one warning", async (t) => {
  const { name } = await newTable({ shards: 3 });
  const { remote, warnings } = warnedClient(t);
  const table = remote.table(name);
  for (const at of range(12)) await table.put(String(at), { user: "ana", at, ...(at === 7 && { coupon: "x" }) });
  const sources = [{ table: name, partition_by: "user", order_by: ["at"], include: ["at"] }];
  const view = remote.table((await db.createView({ name: unique("v"), kind: "rekeyed", shards: 1, sources })).name);

  const warns = (found: number, expected: number, warning: RegExp): void => {
    deepEqual([found, warnings.length], [expected, 1]);
    match(warnings.pop() ?? "", warning);
  };
  equal((await table.scan({ filter: [["coupon", "=", "x"]] }).toArray()).length, 1);
  equal(await table.count({ filter: [["coupon", "!=", "y"]] }), 1);
  equal(warnings.length, 0);
  const filter: FieldTest[] = [["cupon", "absent"]];
  warns(await table.count({ filter }), 12, /the field cupon/);
  warns((await table.scan({ filter, limit: 2 }).toArray()).length, 2, /the field cupon/);

  await rejects(view.lookup("ana", { filter }).toArray(), /no field cupon, only at/);
  await rejects(view.lookup("ana", { where: [["at", ">", "2020-01-01"]] }).toArray(), /at holds numbers/);
  await rejects(table.scan({ reverse: true, limit: 3 }).toArray(), Invalid);
});
