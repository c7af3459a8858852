// The near cache, the read ladder and getOrLoad.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { test } from "node:test";

import { status as Code } from "@grpc/grpc-js";
import { NotFound, RateLimited, Unavailable } from "trivet";

import { Mock, refusal, value } from "./mock.mjs";
import { client, ENDPOINT, gate, newTable, range, until, warnedClient } from "./support.mjs";

const HOUR_MS = 3_600_000;
const NEAR = { nearCacheBytes: 1 << 20 };

test("callers of the near cache share one read, also of an absent key", async (t) => {
  const mock = await Mock.start(t, ({ get }) =>
    get?.key.toString() === "k" ? value("v") : { get: { header: { ageUs: 0 } } },
  );
  const table = client(t, mock.address, NEAR).table("t").with({ maxAgeMs: HOUR_MS });
  const rows = await Promise.all(range(50).flatMap(() => [table.get("k"), table.get("absent")]));
  for (const row of rows) row?.value.fill(0);
  deepEqual([(await table.get("k"))?.text, await table.get("absent"), mock.calls.length], ["v", null, 2]);
});

test("the near cache answers only with a proven age within the limit", async (t) => {
  const answers: Record<string, object> = {
    old: value("v", { ageUs: 600e6 }),
    unproven: value("v", {}),
    degraded: value("v", { ageUs: 0, degraded: true }),
    expiring: { get: { header: { ageUs: 0 }, found: { version: "7", expiresMs: Date.now() + HOUR_MS } } },
  };
  const mock = await Mock.start(t, ({ get }) => answers[String(get?.key)] ?? {});
  const table = client(t, mock.address, NEAR).table("t");
  for (const key of Object.keys(answers)) for (const maxAgeMs of [HOUR_MS, 599_000]) await table.get(key, { maxAgeMs });
  equal(mock.calls.length, 8);
  ok(((await table.get("old", { maxAgeMs: HOUR_MS }))?.ageMs ?? 0) >= 600_000);
  equal(mock.calls.length, 8);
});

test("the near cache does not evade the bound on the source age", async (t) => {
  const answers = [value("v", { ageUs: 0, sourceAgeUs: 600e6 }), refusal("SOURCE_BEHIND")];
  const mock = await Mock.start(t, () => answers.shift() ?? {});
  const table = client(t, mock.address, NEAR).table("t").with({ maxAgeMs: HOUR_MS, maxSourceAgeMs: HOUR_MS });
  equal((await table.get("k"))?.sourceAgeMs, 600_000);
  ok(((await table.get("k"))?.sourceAgeMs ?? 0) > 600_000);
  await rejects(table.get("k", { maxSourceAgeMs: 600_000, orOlderMs: Infinity }), { reason: "SOURCE_BEHIND" });
  equal(mock.calls.length, 2);
  await rejects((await newTable()).get("k", { maxSourceAgeMs: 0 }), { reason: "SOURCE_BEHIND", message: /unknown/ });
});

test("a read in progress does not bring back a value that the client has replaced", async (t) => {
  const slow = gate();
  const mock = await Mock.start(t, ({ id, get }) =>
    id === "1" ? slow.opened.then(() => value("old")) : get ? value("new") : { write: { applied: true } },
  );
  const table = client(t, mock.address, NEAR).table("t").with({ maxAgeMs: HOUR_MS });
  const read = table.get("k");
  await until(() => mock.calls.length === 1);
  await table.put("k", "new");
  slow.open();
  await read;
  equal((await table.get("k"))?.text, "new");
});

test("the near cache forgets a table that its client has emptied", async (t) => {
  const [near, tables] = [client(t, ENDPOINT, NEAR), [await newTable(), await newTable()] as const];
  const read = (name: string) => near.table(name).get("k", { maxAgeMs: HOUR_MS });
  for (const table of tables) ok((await table.put("k", 1)) && (await read(table.name)));
  await near.truncateTable(tables[0].name);
  equal(await read(tables[0].name), null);
  await near.dropTable(tables[1].name);
  await rejects(read(tables[1].name), NotFound);
});

test("the near cache keeps its size, and the entries that are in use", async (t) => {
  const mock = await Mock.start(t, () => value("v".repeat(1000)));
  const table = client(t, mock.address, { nearCacheBytes: 8000 }).table("t").with({ maxAgeMs: HOUR_MS });
  for (const number of range(30)) for (const key of ["hot", `cold-${number}`]) await table.get(key);
  equal(mock.calls.length, 31);
  await table.get("cold-0");
  equal(mock.calls.length, 32);
});

test("an entry in use is read again before it is too old", async (t) => {
  const mock = await Mock.start(t, ({ id }) =>
    id === "1" ? value("first", { ageUs: 0.9999 * 1000 * HOUR_MS * 1000 }) : value("second"),
  );
  t.mock.method(Math, "random", () => 0);
  const table = client(t, mock.address, NEAR)
    .table("t")
    .with({ maxAgeMs: 1000 * HOUR_MS });
  deepEqual([(await table.get("k"))?.text, (await table.get("k"))?.text], ["first", "first"]);
  await until(async () => (await table.get("k"))?.text === "second");
  equal(mock.calls.length, 2);
});

test("a read steps down to an older state, the near cache and a default value", async (t) => {
  let answers: "all" | "older" | "none" | "limited" = "all";
  const mock = await Mock.start(t, ({ get }) => {
    if (answers === "limited") return refusal("RATE_LIMITED", Code.RESOURCE_EXHAUSTED, HOUR_MS);
    return answers === "all"
      ? value("cached")
      : answers === "older" && get?.level?.any
        ? value("older")
        : refusal("NO_QUORUM");
  });
  const db = client(t, mock.address, NEAR);
  await db.table("t").get("k", { maxAgeMs: HOUR_MS });
  const table = db.table("t").with({ timeoutMs: 1500, orOlderMs: Infinity, orValue: "default" });
  const read = async (key: string) => table.get(key).then((row) => [row?.text, row?.degraded, row?.version]);
  deepEqual(await read("k"), ["cached", false, 7n]);
  answers = "limited";
  await rejects(read("k"), RateLimited);
  answers = "older";
  deepEqual(await read("k"), ["older", true, 7n]);
  answers = "none";
  deepEqual(await read("k"), ["cached", true, 7n]);

  const calls = mock.calls.length;
  deepEqual(await Promise.all(range(200).map(() => read("other"))), Array(200).fill(["default", true, 0n]));
  ok(mock.calls.length - calls < 200, "most reads must not wait for a table that has just failed");
  await rejects(table.get("k", { asOf: 7n, timeoutMs: 100 }), Unavailable);
  answers = "all";
  await until(async () => (await table.get("other"))?.degraded === false);
});

test("getOrLoad loads once for all callers, although the first one aborts", async () => {
  const table = await newTable<{ name: string }>();
  const [started, finish, aborting] = [gate(), gate(), new AbortController()];
  let loads = 0;
  const loader = async () => {
    loads++;
    started.open();
    await finish.opened;
    return { name: "tea" };
  };
  const options = { ttlMs: HOUR_MS, loadTimeoutMs: HOUR_MS };
  const aborted = table.getOrLoad("p", loader, { ...options, signal: aborting.signal });
  await started.opened;
  const others = Promise.all(range(20).map(() => table.getOrLoad("p", loader, options)));
  aborting.abort();
  await rejects(aborted, { name: "AbortError" });
  finish.open();
  deepEqual(
    (await others).map(({ json }) => json),
    Array(20).fill({ name: "tea" }),
  );
  deepEqual([(await table.getOrLoad("p", loader, options)).source, loads], ["cache", 1]);

  const absent = await table.getOrLoad("none", () => undefined, options);
  deepEqual([absent.value, absent.text, absent.json], [null, null, null]);
  equal((await table.getOrLoad("none", loader, options)).source, "cache");

  let timeout: AbortSignal | undefined;
  const hanging = table.getOrLoad("slow", (signal) => ((timeout = signal), new Promise<null>(() => undefined)), {
    ...options,
    loadTimeoutMs: 20,
  });
  await rejects(hanging, { name: "TimeoutError" });
  equal(timeout?.aborted, true);
});

test("getMany has the near cache and the fallbacks of get, and shares no document", async (t) => {
  let isUp = true;
  const mock = await Mock.start(t, () => (isUp ? value("[1]") : refusal("NO_QUORUM")));
  const table = client(t, mock.address, NEAR).table<number[]>("t");
  for (const row of await table.getMany(["k", "k"], { maxAgeMs: HOUR_MS })) equal(row?.json.push(2), 2);
  isUp = false;
  const rows = await table.getMany(["k", "other"], { timeoutMs: 200, orOlderMs: Infinity, orValue: [0] });
  deepEqual(
    rows.flatMap((row) => [row?.json, row?.degraded]),
    [[1], true, [0], true],
  );
});

test("the near cache answers getOrLoad while its entry is fresh", async (t) => {
  const mock = await Mock.start(t, ({ get }) => {
    if (!get) return refusal("RATE_LIMITED", Code.RESOURCE_EXHAUSTED, HOUR_MS);
    const expiresMs = Date.now() + HOUR_MS;
    const entry = `trivet-cache/1 value ${String(get.key) === "fresh" ? expiresMs : 1} 0\nv`;
    return { get: { header: { ageUs: 0 }, found: { version: "7", value: Buffer.from(entry), expiresMs } } };
  });
  const table = client(t, mock.address, NEAR).table("t").with({ maxAgeMs: HOUR_MS });
  const load = (key: string) => table.getOrLoad(key, () => "new", { ttlMs: HOUR_MS });
  deepEqual([(await load("fresh")).text, (await load("fresh")).text, mock.calls.length], ["v", "v", 1]);
  await table.get("fresh");
  for (const key of ["old", "old"]) await rejects(load(key), RateLimited);
  equal(mock.calls.filter(({ get }) => get).length, 4);
});

test("getOrLoad returns a value that is too large, and warns", async (t) => {
  const { remote, warnings } = warnedClient(t);
  const table = remote.table((await newTable()).name);
  for (const bytes of [1_100_000, 24 << 20]) {
    equal((await table.getOrLoad("map", () => Buffer.alloc(bytes), { ttlMs: HOUR_MS })).value?.length, bytes);
    match(warnings.pop() ?? "", /too large/);
    equal(await table.get("map"), null);
  }
});

test("getOrLoad also warns if only a retry is refused as too large", async (t) => {
  const applied = { write: { applied: true, version: "9" } };
  const script = [{ get: {} }, applied, refusal("RESULT_UNDETERMINED"), refusal("VALUE_TOO_LARGE"), applied];
  const { remote, warnings } = warnedClient(t, (await Mock.start(t, () => script.shift() ?? {})).address);
  equal((await remote.table("t").getOrLoad("k", () => "v", { ttlMs: HOUR_MS })).text, "v");
  deepEqual([warnings.length, script.length], [1, 0]);
});

test("a loader may ask for other keys, but not for its own", async () => {
  const table = await newTable();
  const load = async ([key, ...inner]: string[]): Promise<string | null> =>
    key === undefined ? "v" : (await table.getOrLoad(key, () => load(inner), { ttlMs: HOUR_MS })).text;
  await rejects(load(["a", "a"]), /its own key/);
  await rejects(load(["a", "b", "a"]), /its own key/);
  const later = () => table.get("x").then(() => Promise.all([load(["a"])]));
  await rejects(table.getOrLoad("a", later, { ttlMs: HOUR_MS }), /its own key/);
  deepEqual(await Promise.all([load(["a", "b"]), load(["a", "b"]), load(["b"])]), ["v", "v", "v"]);
});
