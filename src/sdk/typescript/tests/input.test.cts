// Bad input fails before anything is sent. This file is CommonJS, so it also checks the types of `require`.

import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { test } from "node:test";

import { connect, TrivetError } from "trivet";

/** Passes a value that the types forbid, as JavaScript can. */
const bad = (value: unknown): never => value as never;
const isInputError = (error: unknown): boolean => error instanceof TypeError || error instanceof RangeError;

test("endpoints and options of a client are checked", () => {
  for (const endpoints of [
    "",
    "host",
    "host:",
    "host:0",
    "host:65536",
    "http://host:1",
    "::1:7401",
    "[x]:1",
    "a:1,",
    [],
    [7401],
    7401,
  ]) {
    throws(() => connect(bad(endpoints)), isInputError, JSON.stringify(endpoints));
  }
  const options = [
    null,
    { timeout: 1 },
    { timeoutMs: 0 },
    { token: "t" },
    { tls: true },
    { tls: { ca: Buffer.from("x") } },
    { tls: { cert: "c" } },
    { tls: {}, token: "a b" },
    { nearCacheBytes: -1 },
    { onWarning: 1 },
  ];
  for (const each of options) throws(() => connect("localhost:1", bad(each)), isInputError, JSON.stringify(each));
  connect(" localhost:1 , [::1]:2").close();
});

test("wrong arguments are refused without a connection", async (t) => {
  let connections = 0;
  const server = createServer((socket) => {
    connections++;
    socket.destroy();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close());
  const db = connect(`127.0.0.1:${(server.address() as AddressInfo).port}`, { timeoutMs: 100 });
  const [table, queue] = [db.table("t"), db.queue("q")];
  const order = { key: "k", user: "u", amount: "1" };
  const circular: unknown[] = [];
  circular.push(circular);

  const calls: (() => unknown)[] = [
    ...["", 42, null, undefined, {}, "\ud800", new Uint16Array(1)].map((key) => () => table.get(bad(key))),
    ...[
      undefined,
      NaN,
      { n: Infinity },
      [new Map()],
      { s: new Set() },
      new Blob(["x"]),
      new Response("x"),
      { query: new URLSearchParams("a=1") },
      new Map([[1, 2]]).values(),
      { f: isInputError },
      { b: Buffer.of(1) },
      new Date(NaN),
      Promise.resolve(),
      circular,
      Object.create({
        get total() {
          return 1;
        },
      }) as unknown,
    ].map((value) => () => table.put("k", value)),
    ...[
      { ttl: 1 },
      { ttlMs: 0 },
      { ttlMs: NaN },
      { ttlMs: "1" },
      { ifVersion: 1 },
      { ifVersion: -1n },
      { ifVersion: undefined },
      { ifAbsent: 1 },
      { ifFields: [["a", "==", 1]] },
      { ifFields: [["a", "present", false]] },
      { ifFields: [["a", ">", 1, "<", 5]] },
      { class: "vip" },
      { user: "" },
      { signal: {} },
      5,
    ].map((options) => () => table.put("k", "v", bad(options))),
    ...[
      { maxAgeMs: -1 },
      { maxAgeMs: 1, asOf: 1n },
      { orOlderMs: NaN },
      { timeoutMs: Infinity },
      { traceparent: "a\nb" },
    ].map((options) => () => table.get("k", options)),
    ...[1.5, NaN, 2 ** 53, 2n ** 63n, "1"].map((by) => () => table.increment("k", bad(by))),
    ...[{}, { set: { a: undefined } }, { add: { a: "x" } }, { remove: "a" }].map(
      (patch) => () => table.patch("k", bad(patch)),
    ),
    ...[{ key: "k" }, { key: "k", delete: false }, { key: "k", put: 1, delete: true }, { put: 1 }, null].map(
      (operation) => () => table.batch({ operations: [bad(operation)] }),
    ),
    ...[
      { tag: undefined },
      { tag: "a", prefix: "b" },
      { prefix: "a", to: "b" },
      { limit: -1 },
      { limit: 1.5 },
      { cursor: "not a cursor" },
    ].map((options) => () => table.scan(bad(options))),
    ...[{ partition: undefined }, { partition: "a", tag: "a" }, { where: [] }].map(
      (options) => () => table.count(bad(options)),
    ),
    ...[undefined, {}, { ttlMs: 0 }, { ttlMs: 1, spread: 2 }, { ttlMs: 1, loadTimeoutMs: 0 }].map(
      (options) => () => table.getOrLoad("k", () => 1, bad(options)),
    ),
    ...[{ concurrency: 0 }, { concurrency: 5000 }, { leaseMs: 1 }, { retryAfterMs: -1 }].map(
      (options) => () => queue.work(() => 1, options),
    ),
    ...[
      { amount: 12.5 },
      { amount: "1.234" },
      { user: 42 },
      { items: [{ product: "p", quantity: 0 }] },
      { fields: [] },
      { currency: "" },
      { items: [{ product: "p", quantity: 1, noStock: "yes" }] },
      { address: "Elm 1" },
    ].map((fields) => () => db.orders.create(bad({ ...order, ...fields }))),
    ...[{ ifRevision: undefined }, { ifRevision: 1n }, { toUser: "" }, { jobs: [{ queue: "q", key: "k" }] }].map(
      (options) => () => db.orders.update("id", bad({ who: "desk", ...options })),
    ),
    ...[{ user: undefined }, { status: "lost" }, { limit: 501 }, { token: "?" }, { liveOnly: true }].map(
      (options) => () => db.orders.page(bad(options)),
    ),
    ...[["tea"], { tea: 0 }, { tea: "1" }, { "": 1 }].map(
      (returns) => () => db.orders.update("id", bad({ who: "desk", requestId: "r", returns })),
    ),
    () => db.orders.rejectRefund("id", bad({ who: "desk", refund: "1.00" })),
    () => db.orders.setUp(bad({ keep: "vat" })),
    () => db.orders.export(bad({ limit: 1 })),
    ...[{ step: undefined }, { filter: ["amount", ">", 1] }, { liveOnly: "no" }].map(
      (options) => () => db.orders.count(bad(options)),
    ),
    () => db.orders.stats("ana", { liveOnly: true, withArchived: true }),
    () => db.orders.erase("ana", bad({ dryRun: undefined })),
    ...[
      { key: "a" },
      { key: "k".repeat(513) },
      { body: Buffer.alloc(1 << 20) },
      { delayMs: Date.now() },
      { delay: 1 },
    ].map(
      (fields) => () =>
        queue.putMany([
          { key: "a", body: "" },
          { key: "b", body: "", ...fields },
        ]),
    ),
    () => db.transact((tx) => tx.table("t").delete(...(bad(["k", { ifVersion: 1 }]) as [string]))),
    () => db.transact((tx) => tx.table("t").require?.("k", {})),
    () => db.isOn("x", { default: bad("false") }),
    () => db.table(""),
    () => table.getMany(bad("keys")),
    () => table.increment("k", 1, { atLeast: 2, atMost: 1 }),
    () => table.expire("k", bad(undefined)),
    () => table.update("k", bad({})),
    () => table.batch({ operations: [] }),
    () => table.batch({ conditions: [{ key: "k" }], operations: [{ key: "k", delete: true }] }),
    () => table.lookup(bad(undefined)),
    () => table.watch({ cursor: "a", after: 1n }),
    () => table.watch({ cursor: "?" }),
    () => db.batch({}),
    () => db.batch({ operations: [bad({ key: "k", delete: true })] }),
    () => db.transact((tx) => tx.table("t").put("k", undefined)),
    () => queue.put("k", "", { priority: 10 }),
    () => queue.take({ limit: 65 }),
    () => queue.ack(bad({ key: "k", token: 1 })),
    () => queue.reschedule("k", {}),
    () => db.leases.hold("l", bad(null)),
    () => db.leases.acquire("l", { waitMs: NaN }),
    () => db.orders.transition("o", bad("lost"), { who: "me" }),
    () => db.orders.transition("o", "paid", bad(undefined)),
    () => db.check("login", { address: "here" }),
    () => db.isOn(bad(undefined)),
    () => db.createTable("t", { partitioning: bad("list") }),
    () => db.createView(bad({ kind: "rekeyed" })),
  ];
  for (const [index, call] of calls.entries())
    await rejects(Promise.resolve().then(call), isInputError, `call ${index}: ${String(call)}`);
  equal(connections, 0);
  await rejects(table.get("k"), TrivetError);
  db.close();
});

test("each reason has the kind that the manual gives it", async () => {
  // The function is internal, so the test loads its file.
  const { failure } = (await import(require.resolve("trivet").replace(/index\.js$/, "errors.js"))) as {
    failure: (reason: string, message: string) => TrivetError;
  };
  const page = readFileSync(`${process.env.TRIVET_PROTO ?? ""}/../docs/reference/errors.md`, "utf8");
  const rows = [...page.matchAll(/^\| `([A-Z_]+)` \| ([a-z ]+) \|/gm)].map(
    ([, reason = "", kind]) => [reason, kind] as const,
  );
  ok(rows.length > 40);
  deepEqual(
    rows.map(([reason]) => [reason, failure(reason, "").kind]),
    rows,
  );
});
