// Each use of `json` returns the same document.

import { deepEqual, equal, ok, throws } from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { type Client, Conflict, connect } from "trivet";

import { client, ENDPOINT, newTable, Proxy as Gateway, unique } from "./support.mjs";

interface Stock {
  left: number;
  bins: unknown[];
}

type Result = { readonly json: unknown; readonly exactJson?: unknown } | null | undefined;

const STOCK: Stock = { left: 5, bins: [1] };
const stock = await newTable();
await stock.put("k", STOCK);

beforeEach(() => {
  delete process.env.TRIVET_ROW_JSON;
});

/** Changes the documents of a result with the value `STOCK`, which no other result may share. */
function checkKeepsChanges(result: Result, name?: string): void {
  ok(result, name);
  (result.json as Stock).bins.push(2);
  (result.exactJson as Stock).bins.push(3);
  deepEqual(result.json, { ...STOCK, bins: [1, 2] }, name);
  deepEqual(result.exactJson, { ...STOCK, bins: [1, 3] }, name);
}

async function* resultsOfTables(db: Client, name: string): AsyncGenerator<Result> {
  const table = db.table(name);
  const first = await table.put("k", STOCK);
  yield table.update("k", (old) => old);
  yield table.get("k");
  yield (await table.getUnless("k", first)) as Result;
  yield* await table.getMany(["k", "k"]);
  yield* table.scan();
  for await (const { row } of table.history("k")) yield row;
  for await (const change of table.watch({ after: first, previous: true })) {
    yield* [change.row, change.previous];
    break;
  }

  const sources = [{ table: name, partition_by: "left" }];
  const view = await db.createView({ name: unique("v"), kind: "rekeyed", sources });
  yield (await db.table(view.name).lookup(5).toArray())[0];
}

async function* resultsOfWrites(db: Client, table: string): AsyncGenerator<Result> {
  const currentOf = (outcome: unknown) => (outcome instanceof Conflict ? outcome.current : null);
  const batch = { conditions: [{ table, key: "k", ifAbsent: true }], operations: [{ table, key: "k", put: 1 }] };
  yield db.table(table).put("k", 1, { ifAbsent: true }).then(currentOf, currentOf);
  yield db.batch(batch).then(currentOf, currentOf);
  yield* await db.transact((tx) => {
    tx.table(table).put("own", STOCK);
    return Promise.all(["k", "k", "own"].map((key) => tx.table(table).get(key)));
  });
}

async function* resultsOfCaches(db: Client, name: string): AsyncGenerator<Result> {
  const cached = db.table(name).with({ maxAgeMs: 600_000 });
  for (const key of ["k", "k"]) {
    yield cached.get(key);
    yield* await cached.getMany([key]);
    yield cached.getOrLoad("loaded", () => STOCK, { ttlMs: 600_000 });
  }
}

async function* resultsOfQueues(db: Client): AsyncGenerator<Result> {
  const queue = db.queue(unique("q"));
  yield queue.replace("j", STOCK, { attempts: 1 });
  yield queue.get("j");
  const [job] = await queue.take({ waitMs: 30_000 });
  ok(job);
  yield* [job, await queue.renew(job), await queue.fail(job, "broken")];
  yield (await queue.dead().toArray())[0];
  yield queue.revive("j");

  const handled: Result[] = [];
  await queue.work((each) => void handled.push(each), { untilEmpty: true });
  yield handled[0];
}

test("each result, clone and proxy has one document of its own", async (t) => {
  const gateway = await Gateway.start(t);
  gateway.cut("down");
  const offline = client(t, gateway.address, { timeoutMs: 50 }).table("t").with({ orValue: STOCK });
  const results: Result[] = [await offline.get("k"), ...(await offline.getMany(["k"]))];

  const warnings: string[] = [];
  const db = client(t, ENDPOINT, { nearCacheBytes: 1 << 20, onWarning: ({ message }) => warnings.push(message) });
  const { name } = await newTable();
  for (const source of [resultsOfTables, resultsOfWrites, resultsOfCaches, resultsOfQueues])
    for await (const result of source(db, name)) results.push(result);

  warnings.length = 0;
  for (const [index, result] of results.entries()) {
    ok(result, `result ${index}`);
    const clone = Object.assign(Object.create(Reflect.getPrototypeOf(result)) as object, result);
    for (const each of [result, clone, new Proxy(result, {})]) checkKeepsChanges(each, `result ${index}`);
  }
  deepEqual(warnings, []);
});

test("a clone of a document keeps its digits in a put with the version of its row", async () => {
  const table = await newTable<{ n: number }>();
  await table.put("k", '{"net":12.50,"n":1}');
  const row = await table.get("k");
  ok(row);
  const changed = structuredClone(row.json);
  changed.n += 1;

  await table.put("k", changed, { ifVersion: row.version });
  deepEqual([row.json.n, (await table.get("k"))?.text], [1, '{"net":12.50,"n":2}']);
});

test("a program that asks for copies cannot connect", () => {
  for (const given of ["copy", "", true, null])
    throws(
      () => connect(ENDPOINT, { rowJson: given as "shared" }),
      /^RangeError: rowJson is .*structuredClone\(row\.json\).*remove rowJson$/,
    );

  process.env.TRIVET_ROW_JSON = "copy";
  throws(() => connect(ENDPOINT), /TRIVET_ROW_JSON is "copy".*structuredClone\(row\.json\).*remove TRIVET_ROW_JSON$/);
});

test("a program may ask for a shared document", async (t) => {
  for (const [rowJson, variable] of [
    ["shared", "copy"],
    [undefined, "shared"],
    [undefined, ""],
  ] as const) {
    process.env.TRIVET_ROW_JSON = variable;
    checkKeepsChanges(await client(t, ENDPOINT, { rowJson }).table(stock.name).get("k"));
  }
});

test("a document outlives the erasure of its bytes", async () => {
  const row = await stock.get("k");
  ok(row?.json);
  const document = row.json;
  row.value.fill(0);
  equal(row.json, document);
});
