// Rows, scans, histories, views and definitions.

import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { test } from "node:test";

import { AlreadyExists, Conflict, Invalid, NotFound, OutOfBounds, type Pages, type Row } from "trivet";

import { db, newTable, range, unique, until } from "./support.mjs";

const table = await newTable();
const keysOf = async (rows: Pages<Row>): Promise<string[]> => (await rows.toArray()).map((row) => row.key);

test("strings, bytes and JSON return as they were stored", async () => {
  const version = await table.put("user1234", { name: "Müller", tags: [1, null] });
  const row = await table.get(Buffer.from("user1234"));
  deepEqual(
    [row?.key, row?.json, row?.version, row?.degraded],
    ["user1234", { name: "Müller", tags: [1, null] }, version, false],
  );
  ok(version > 2n ** 53n);

  const bytes = Uint8Array.of(0xff, 0, 0xfe);
  const written = table.put(bytes, bytes);
  bytes.fill(1);
  await written;
  const binary = await table.get(Uint8Array.of(0xff, 0, 0xfe));
  deepEqual([binary?.keyBytes.toString("hex"), binary?.value.toString("hex")], ["ff00fe", "ff00fe"]);
  throws(() => binary?.text, TypeError);
  throws(() => binary?.json, SyntaxError);

  for (const [stored, text] of [
    ["", ""],
    ["\ufeffa", "\ufeffa"],
    [0, "0"],
    [null, "null"],
    [2n ** 62n, "4611686018427387904"],
  ]) {
    await table.put("scalar", stored);
    equal((await table.get("scalar"))?.text, text);
  }
  await table.delete("scalar");
  equal(await table.get("scalar"), null);
});

test("values of every length arrive whole, and one that is too large fails alone", async () => {
  const values = [0, 100, 127, 128, 16_350, 16_384, 70_000, 1 << 20].map((length) => Buffer.alloc(length, "abcdefg"));
  const tooLarge = rejects(table.put("large", Buffer.alloc(24 << 20)), Invalid);
  await Promise.all(values.map((value) => table.put(`size-${value.length}`, value)));
  await tooLarge;
  const rows = await table.getMany(values.map((value) => `size-${value.length}`));
  ok(rows.every((row, index) => values[index]?.equals(row?.value ?? Buffer.of(1))));
});

test("a failed condition names the current row", async () => {
  const version = await table.put("cart", { items: 3 }, { ifAbsent: true });
  for (const tests of [
    { ifAbsent: true },
    { ifVersion: version - 1n },
    { ifValue: "other" },
    { ifFields: [["items", ">", 3]] as const },
  ]) {
    await rejects(
      table.put("cart", "lost", tests),
      (error) => error instanceof Conflict && error.current?.version === version,
    );
  }
  await rejects(table.delete("no cart", { ifPresent: true }), { current: null });
  await table.delete("cart", {
    ifVersion: version,
    ifValue: { items: 3 },
    ifFields: [
      ["items", "<=", 3],
      ["paid", "absent"],
    ],
  });
  equal(await table.get("cart"), null);
});

test("counters stay within their bounds and are exact in 64 bits", async () => {
  await table.increment("stock", 300);
  const taken = await Promise.allSettled(range(400).map(() => table.increment("stock", -1, { atLeast: 0 })));
  equal(taken.filter((result) => result.status === "fulfilled").length, 300);
  ok(taken.every((result) => result.status === "fulfilled" || result.reason instanceof OutOfBounds));
  await rejects(
    table.increment("stock", 6, { atMost: 5 }),
    (error) => error instanceof OutOfBounds && error.current?.text === "0",
  );
  equal(await table.increment("low", -(2n ** 63n)), -(2n ** 63n));
  equal(await table.increment("low"), 1n - 2n ** 63n);
  await rejects(table.increment("low", -2), { reason: "NOT_AN_INTEGER" });
});

test("concurrent updates lose nothing and keep the expiry", async () => {
  const counters = db.table<{ count: number }>(table.name);
  const add = ({ count }: { count: number }) => ({ count: count + 1 });
  await rejects(counters.update("visits", add), NotFound);
  const first = await counters.update("visits", add, { default: { count: 0 }, ttlMs: 3_600_000 });
  await Promise.all(range(10).map(() => counters.update("visits", add)));
  const row = await counters.get("visits");
  deepEqual(row?.json, { count: 11 });
  ok(row.expiresMs !== undefined);
  equal(row.expiresMs, first.expiresMs);
});

test("an update keeps the numbers that it leaves alone, or refuses", async () => {
  const counters = db.table<{ n: number }>(table.name);
  const add = (old: { n: number }) => ({ ...old, n: old.n + 1 });
  const rest = '"id":9007199254740993,"a":[12.50,{"b":1.0},-0.0,1E3,0.00000010,null],"s":"1.10 \\" 1e999"';
  await table.put("exact", `{${rest},"n":1.50}`);
  equal((await counters.update("exact", add)).text, `{${rest},"n":2.5}`);
  for (const number of ["1234567890123.12345678901234567890", "1e400", "1e-400", "9007199254740993.0"]) {
    await table.put("exact", `{"p":${number},"n":1}`);
    await rejects(counters.update("exact", add), /would round/);
  }
});

test("an integer that a number would round is a bigint", async () => {
  const value = { id: 2n ** 63n - 1n, list: [-(2n ** 53n), 2 ** 53 - 1, 0.1234567890123456, "9223372036854775807"] };
  await table.put("big", value);
  const row = await table.get("big");
  ok(row?.text.startsWith('{"id":9223372036854775807,'));
  deepEqual(row?.json, value);
});

test("a large number keeps its value", async () => {
  await table.put("large", [2 ** 60, -(2 ** 69), 1e100]);
  deepEqual((await table.get("large"))?.json, [2n ** 60n, -(2n ** 69n), 1e100]);
  deepEqual((await table.update("large", () => [2 ** 61])).json, [2n ** 61n]);
});

test("a key that is not UTF-8 has no text", async () => {
  const binary = await newTable();
  const watch = binary.watch({ after: await binary.delete("start") });
  await binary.put(Uint8Array.of(0xff), 1);
  for await (const change of watch) {
    throws(() => change.key, /keyBytes/);
    throws(() => change.row?.key, /keyBytes/);
    await binary.delete(change.keyBytes);
    break;
  }
  equal(await binary.count(), 0);
});

test("patch, expire, history and rollback change one key", async () => {
  const first = await table.put("doc", { total: 0.1, old: true });
  await table.patch("doc", { set: { "address.city": "Bonn" }, add: { total: "0.2" }, remove: ["old"] });
  deepEqual((await table.get("doc"))?.json, { total: 0.3, address: { city: "Bonn" } });
  await table.expire("doc", 3_600_000);
  ok((await table.get("doc"))?.expiresMs);
  await table.expire("doc", null);
  equal((await table.get("doc"))?.expiresMs, undefined);
  const deleted = await table.delete("doc");
  await rejects(table.expire("doc", 1), (error) => error instanceof Conflict && !(error instanceof OutOfBounds));

  const newest = await table.history("doc", { limit: 2 }).page();
  deepEqual(newest.items[0], { version: deleted, row: null });
  equal((await table.history("doc", { cursor: newest.cursor }).toArray()).length, 3);
  equal((await table.history("doc", { before: deleted }).toArray()).at(-1)?.version, first);
  await table.rollback("doc", first);
  deepEqual((await table.get("doc"))?.json, { total: 0.1, old: true });

  await table.put("brief", "x", { ttlMs: 1 });
  await until(async () => (await table.get("brief")) === null);
});

test("a batch takes effect whole or names what failed", async () => {
  const { sums } = await table.batch({
    operations: [
      { key: "{b}doc", put: { n: 1 } },
      { key: "{b}n", increment: 2 },
    ],
  });
  deepEqual(sums, [undefined, 2n]);
  const conditions = [
    { key: "{b}doc", ifPresent: true, ifFields: [["n", "=", 1]] as const },
    { key: "{b}n", ifAbsent: true },
  ];
  await rejects(table.batch({ conditions, operations: [{ key: "{b}doc", delete: true }] }), {
    condition: 1,
    operation: undefined,
  });
  await rejects(
    table.batch({
      operations: [
        { key: "{b}doc", delete: true },
        { key: "{b}n", increment: -3, atLeast: 0 },
      ],
    }),
    { operation: 1 },
  );
  await rejects(
    table.batch({
      operations: [
        { key: "{b}doc", delete: true },
        { key: "{c}n", delete: true },
      ],
    }),
    { reason: "CROSS_SHARD" },
  );
  deepEqual((await table.get("{b}doc"))?.json, { n: 1 });
});

test("reads of the past and of any replica", async () => {
  const version = await table.put("price", 1);
  const asOf = await db.snapshot([table.name]);
  const later = await table.put("price", 2);
  equal((await table.with({ asOf }).get("price"))?.version, version);
  equal((await table.get("price", { atLeastVersion: later }))?.json, 2);
  equal((await table.get("price", { maxAgeMs: Infinity }))?.json, 2);
  ok(((await table.get("price", { maxAgeMs: 60_000 }))?.ageMs ?? Infinity) <= 60_000);
});

test("scans cross shards and continue at their cursor", async () => {
  const sorted = await newTable({ partitioning: "range", splitPoints: ["k/100", "k/200"] });
  const keys = range(250).map((number) => `k/${String(number).padStart(3, "0")}`);
  await Promise.all(keys.map((key) => sorted.put(key, key)));
  deepEqual(await keysOf(sorted.scan()), keys);
  deepEqual(await keysOf(sorted.scan({ from: "k/098", to: "k/102", reverse: true })), keys.slice(98, 102).reverse());
  deepEqual(await keysOf(sorted.scan({ limit: 0 })), []);
  deepEqual([await sorted.count(), await sorted.count({ prefix: "k/24" })], [250, 10]);

  const { items, cursor } = await sorted.scan({ limit: 130 }).page();
  const seen = items.map((row) => row.text);
  for await (const row of sorted.scan({ cursor })) seen.push(row.text);
  deepEqual(seen, keys);
  deepEqual(await keysOf(sorted.scan({ cursor, reverse: true })), keys.slice(0, 130).reverse());
  await rejects(sorted.scan({ cursor: "abcd" }).toArray(), { reason: "INVALID_CURSOR" });

  const asked = [...keys].reverse().flatMap((key) => [key, `${key}-missing`, key]);
  deepEqual(
    (await sorted.getMany(asked)).map((row) => row?.text),
    asked.map((key) => (key.endsWith("missing") ? undefined : key)),
  );
  deepEqual(await sorted.getMany([]), []);
});

test("a view is defined, read by value and replaced", async () => {
  const sales = await newTable();
  await Promise.all([5, 20, 30].map((amount) => sales.put(`s-${amount}`, { user: "Jörg M", amount })));
  const source = { table: sales.name, partition_by: "user", order_by: ["-amount"] };
  const definition = { name: unique("v"), kind: "rekeyed", sources: [source] };
  const options = { timeoutMs: 120_000 };
  const created = await db.createView(definition, options);
  deepEqual([created.state, created.isView, created.sources], ["ready", true, [sales.name]]);
  equal((await db.createView(definition, { existOk: true })).id, created.id);

  const view = db.table(definition.name);
  const first = await view.lookup("Jörg M", { where: [["amount", ">=", 20]], limit: 1 }).page();
  const rest = await view.lookup(["Jörg M"], { where: [["amount", ">=", 20]], cursor: first.cursor }).toArray();
  const counted = { partition: "Jörg M", where: [["amount", ">=", 20]] } as const;
  deepEqual([await view.count(counted), await view.count({ ...counted, filter: [["amount", "<", 30]] })], [2, 1]);
  const back = view.lookup("Jörg M", { where: [["amount", ">=", 20]], cursor: first.cursor, reverse: true });
  deepEqual(
    (await back.toArray()).map((row) => row.sourceKey),
    ["s-30"],
  );
  deepEqual(
    [...first.items, ...rest].map((row) => [row.sourceKey, row.orderBy]),
    [
      ["s-30", { amount: 30 }],
      ["s-20", { amount: 20 }],
    ],
  );
  equal((await view.scan({ tag: "Jörg M" }).toArray()).length, 3);

  await db.createView({ ...definition, sources: [{ ...source, order_by: ["amount"] }] }, { ...options, replace: true });
  ok((await db.describeView(definition.name)).id > created.id);
  equal((await view.lookup("Jörg M").toArray())[0]?.sourceKey, "s-5");
});

test("a table is created, altered, emptied and dropped", async () => {
  const [name, newName] = [unique("t"), unique("t")];
  const { id } = await db.createTable(name, { shards: 2, defaultTtlMs: 60_000 });
  await rejects(db.createTable(name), AlreadyExists);
  const { shards, partitioning, defaultTtlMs } = await db.createTable(name, { existOk: true, defaultTtlMs: 60_000 });
  deepEqual([shards, partitioning, defaultTtlMs], [2, "hash", 60_000]);
  await db.alterTable(name, { newName, historyMs: 120_000 });
  equal((await db.describeTable(newName)).historyMs, 120_000);
  equal((await db.tables()).find((each) => each.id === id)?.name, newName);
  await db.table(newName).put("k", "v");
  await db.truncateTable(newName);
  equal(await db.table(newName).get("k"), null);
  await db.dropTable(newName, { acceptLoss: true });
  await rejects(db.table(newName).get("k"), { name: "NotFound", reason: "UNKNOWN_TABLE", kind: "not found" });
});

test("a table gets and loses a family and an owner", async () => {
  const [name, other] = [unique("a"), unique("b")];
  await db.createTable(other);
  const created = await db.createTable(name, { beside: other, owner: "user" });
  deepEqual([created.owner, created.family], ["user", [name, other]]);
  const altered = await db.alterTable(name, { beside: "", owner: "" });
  deepEqual([altered.owner, altered.family], [undefined, undefined]);
});
