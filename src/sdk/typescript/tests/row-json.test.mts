// The two meanings of `json`, and the warning for a program that has chosen neither.

import { deepEqual, equal, match, ok, throws } from "node:assert/strict";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { beforeEach, test, type TestContext } from "node:test";
import { isDeepStrictEqual } from "node:util";

import { type Client, Conflict, connect, type ConnectOptions } from "trivet";

import { client, ENDPOINT, newTable, Proxy as Gateway, range, run, seeded, TIMEOUT_MS, unique } from "./support.mjs";

interface Stock {
  left: number;
  bins: unknown[];
  note?: null;
}

type Result = { readonly json: unknown; readonly exactJson?: unknown } | null | undefined;

const STOCK: Stock = { left: 5, bins: [1] };
const stock = await newTable();
await stock.put("k", STOCK);

beforeEach(() => {
  delete process.env.TRIVET_ROW_JSON;
});

/** A client of a newly loaded library, which has not given its warning yet. */
function newProgram(t: TestContext, rowJson?: ConnectOptions["rowJson"]): { db: Client; warnings: string[] } {
  const load = createRequire(import.meta.url);
  const folder = dirname(load.resolve("trivet"));
  for (const path of Object.keys(load.cache)) if (path.startsWith(folder)) Reflect.deleteProperty(load.cache, path);
  const library = load("trivet") as { connect: typeof connect };

  const warnings: string[] = [];
  const onWarning = ({ message }: Error) => warnings.push(message);
  const db = library.connect(ENDPOINT, { timeoutMs: TIMEOUT_MS, rowJson, onWarning });
  t.after(() => db.close());
  return { db, warnings };
}

/** The meaning that a result with the value `STOCK` shows after a change. */
function meaningOf(result: Result): string | undefined {
  ok(result);
  (result.json as Stock).bins.push(2);
  (result.exactJson as Stock).bins.push(2);
  deepEqual(result.json, result.exactJson);
  return { "1": "copy", "1,2": "shared" }[(result.json as Stock).bins.join()];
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

for (const rowJson of ["copy", "shared"] as const) {
  test(`the option ${rowJson} wins in every result, and in its clones and proxies`, async (t) => {
    process.env.TRIVET_ROW_JSON = rowJson === "copy" ? "shared" : "copy";
    const gateway = await Gateway.start(t);
    gateway.cut("down");
    const offline = client(t, gateway.address, { rowJson, timeoutMs: 50 }).table("t").with({ orValue: STOCK });
    const results: Result[] = [await offline.get("k"), ...(await offline.getMany(["k"]))];

    const db = client(t, ENDPOINT, { rowJson, nearCacheBytes: 1 << 20 });
    const { name } = await newTable();
    for (const source of [resultsOfTables, resultsOfWrites, resultsOfCaches, resultsOfQueues])
      for await (const result of source(db, name)) results.push(result);

    for (const [index, result] of results.entries()) {
      ok(result, `result ${index}`);
      const clone = Object.assign(Object.create(Reflect.getPrototypeOf(result)) as object, result);
      deepEqual([result, clone, new Proxy(result, {})].map(meaningOf), [rowJson, rowJson, rowJson], `result ${index}`);
    }
  });

  test(`the variable ${rowJson} applies to clients and deep clones, and keeps digits`, async (t) => {
    process.env.TRIVET_ROW_JSON = rowJson;
    const { db, warnings } = newProgram(t);
    const table = db.table<object>(stock.name);
    const row = await table.get("k");
    ok(row);
    const clone = Object.setPrototypeOf(structuredClone(row), Reflect.getPrototypeOf(row)) as Result;
    deepEqual([meaningOf(row), meaningOf(clone), warnings], [rowJson, rowJson, []]);

    const ifVersion = await table.put("price", '{"net":12.50}');
    await table.put("price", { ...(await table.get("price"))?.json, n: 1 }, { ifVersion });
    equal((await table.get("price"))?.text, '{"net":12.50,"n":1}');
  });
}

test("a bad choice is refused", () => {
  for (const bad of ["Copy", "", true, null])
    throws(() => connect(ENDPOINT, { rowJson: bad as "copy" }), /RangeError: rowJson is .*"shared".*"copy"/);

  process.env.TRIVET_ROW_JSON = "clone";
  throws(() => connect(ENDPOINT), /TRIVET_ROW_JSON is "clone"/);
  connect(ENDPOINT, { rowJson: "copy" }).close();
});

test("a process with two clients prints one warning", async () => {
  const program = `for (const left of [1, 2])
    require("trivet").connect().table("${stock.name}").get("k", { timeoutMs: ${TIMEOUT_MS} })
      .then((row) => { row.json.left = left; return row.json; });`;
  const { stderr } = await run(process.execPath, ["-e", program], { env: { ...process.env, TRIVET_ROW_JSON: "" } });
  equal(stderr.match(/TrivetWarning: row.json/g)?.length, 1);
  match(stderr, /TRIVET_ROW_JSON=copy/);
});

test("unusual documents and the library's own changes cause no warning", async (t) => {
  const { db, warnings } = newProgram(t);
  const table = db.table<Stock>(stock.name);
  const deep = "[".repeat(20_000) + "]".repeat(20_000);
  for (const value of ["1e999", "-0", "12.50", "9".repeat(40), `0.${"3".repeat(40)}`, "null", "{}", deep]) {
    await table.put("unusual", `{"a":0,"a":${value},"__proto__":[${value}]}`);
    const row = await table.get("unusual");
    ok(row && Object.is(row.json, row.json));
  }

  const updated = await table.update("sold", (old) => Object.assign(old, { left: 4 }), { default: STOCK });
  deepEqual([updated.json.left, updated.json.bins, warnings], [4, [1], []]);
});

test("a document outlives the erasure of its bytes", async (t) => {
  const { db, warnings } = newProgram(t);
  const row = await db.table(stock.name).get("k");
  ok(row?.json);
  row.value.fill(0);
  deepEqual([row.json, warnings], [STOCK, []]);
});

test("a large document is compared rarely, but its change is found", async (t) => {
  const { db, warnings } = newProgram(t);
  await stock.put("large", { left: 0, text: "x".repeat(99 * 512) });
  const row = await db.table<{ text?: string }>(stock.name).get("large");
  ok(row);
  const get = t.mock.fn(() => 0);
  const document = Object.defineProperty(row.json, "left", { get });
  ok(range(1000).every(() => row.json === document));
  deepEqual([get.mock.callCount(), warnings], [16 + 10, []]);

  delete document.text;
  ok(range(100).every(() => row.json === document));
  equal(warnings.length, 1);
});

function edit(document: Stock, kind: number, number: number): void {
  if (kind === 0) document.left = 5 + number;
  else if (kind === 1) document.bins.splice(1, 1, ...range(number));
  else if (number) document.note = null;
  else delete document.note;
}

for (const meaning of ["copy", "shared", undefined] as const) {
  test(`random programs agree with a model of ${meaning ?? "the default"}`, async (t) => {
    const random = seeded(7);
    for (const program of range(20)) {
      const { db, warnings } = newProgram(t, meaning);
      const found = await db.table<Stock>(stock.name).getMany(["k", "k"]);
      const rows = found.map((row) => ({ row, shared: structuredClone(STOCK) }));
      const held: [real: Stock, model: Stock][] = [];
      let hasReturnedChange = false;

      for (const step of range(30)) {
        if (step > 0 && random(2)) {
          const how = [random(3), random(2)] as const;
          for (const document of held[random(held.length)] ?? []) edit(document, ...how);
        } else {
          const drawn = rows[random(rows.length)];
          ok(drawn?.row);
          const model = meaning === "copy" ? structuredClone(STOCK) : drawn.shared;
          held.push([drawn.row.json, model]);
          hasReturnedChange ||= !isDeepStrictEqual(model, STOCK);
        }
        for (const [real, model] of held) deepEqual(real, model, `program ${program}`);
        equal(warnings.length, Number(meaning === undefined && hasReturnedChange), `program ${program}`);
      }
    }
  });
}
