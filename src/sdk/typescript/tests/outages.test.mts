// Fallbacks during an outage, and caches that cannot store their values.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { test } from "node:test";

import { status as Code } from "@grpc/grpc-js";
import { Denied, type Table } from "trivet";

import { Mock, refusal, value } from "./mock.mjs";
import { client, db, newTable, Proxy, run, TIMEOUT_MS, trivet, unique, until, warnedClient } from "./support.mjs";

/** Options of a call whose timeout is so long that it must not wait for the cluster. */
const atOnce = () => ({ timeoutMs: 10 * TIMEOUT_MS, signal: AbortSignal.timeout(TIMEOUT_MS / 4) });
const isRefused = (table: Table) =>
  table.put("small", 1).then(
    () => false,
    (error: unknown) => error instanceof Denied,
  );

test("only the first fallback waits when no node answers", async (t) => {
  const [table, proxy] = [await newTable(), await Proxy.start(t)];
  const remote = client(t, proxy.address, { nearCacheBytes: 1 << 20 });
  const older = remote.table(table.name).with({ orOlderMs: Infinity });
  await table.put("k", "stored");
  await older.get("k", { maxAgeMs: 600_000 });
  proxy.cut("down");
  ok((await older.get("k", { timeoutMs: 500 }))?.degraded);

  equal((await older.get("k", atOnce()))?.text, "stored");
  equal((await remote.table("other").get("k", { orValue: "default", ...atOnce() }))?.text, "default");
  equal((await remote.table("cache").getOrLoad("k", () => 1, { ttlMs: 1000, ...atOnce() })).source, "loader");
  await rejects(remote.table(table.name).get("k", { timeoutMs: 200 }), /no node can be reached/);

  proxy.cut("open");
  await until(async () => (await older.get("k"))?.degraded === false);
});

test("a probe, and no caller, finds the end of a shard's outage", async (t) => {
  let answer = refusal("NO_QUORUM");
  const mock = await Mock.start(t, ({ get }) => (get?.level?.any ? value("old") : answer));
  const table = client(t, mock.address).table("t").with({ orValue: "default" });
  await table.get("connect", { maxAgeMs: Infinity });
  ok((await table.get("first", { timeoutMs: 500 }))?.degraded);
  const isProbed = () => mock.calls.some(({ get }) => String(get?.key) === "later");
  await until(async () => (await table.get("later", atOnce()))?.degraded && isProbed());

  answer = value("new");
  await until(async () => (await table.get("k"))?.text === "new");
});

test("a miss does not wait for a claim in an outage", async (t) => {
  const mock = await Mock.start(t, ({ get }) => (get?.level?.any ? { get: { header: {} } } : refusal("NO_QUORUM")));
  const cache = client(t, mock.address).table("t").with({ maxAgeMs: Infinity });
  await cache.get("connect");
  equal((await cache.getOrLoad("k", () => 1, { ttlMs: 1000, timeoutMs: 500 })).json, 1);
  equal((await cache.getOrLoad("k", () => 2, { ttlMs: 1000, ...atOnce() })).json, 2);
});

test("probes let the program end", async (t) => {
  const [down, silent] = [await Proxy.start(t), await Mock.start(t, () => new Promise(() => undefined))];
  down.cut("down");
  for (const { address } of [down, silent]) {
    const program = `
      const table = require("trivet").connect("${address}").table("t").with({ orValue: "default" });
      table.get("k", { timeoutMs: 500 })
        .then(() => table.get("k", { timeoutMs: 600_000 }))
        .then(() => new Promise((resolve) => setTimeout(resolve, 2000)))
        .then(() => console.log("done"));`;
    equal((await run(process.execPath, ["-e", program], { timeout: TIMEOUT_MS / 2 })).stdout, "done\n");
  }
});

test("a miss above a quota returns the loaded value", async (t) => {
  const [name, { remote, warnings }] = [unique("quota"), warnedClient(t)];
  const cache = remote.table((await db.createTable(`${name}_cache`)).name);
  await cache.put("large", Buffer.alloc(20_000));
  const exceedTheQuota = async () => {
    await trivet(["rule", "apply", "-"], `${name} = { match = { table = "${name}_*" }, quota = "10KiB" }`);
    await until(() => isRefused(cache));
    return 1;
  };

  // The quota refuses the first value after its claim, and then the claim itself.
  equal((await cache.getOrLoad("k", exceedTheQuota, { ttlMs: 60_000, loadTimeoutMs: 2 * TIMEOUT_MS })).json, 1);
  equal(await cache.get("k"), null);
  const { json, source } = await cache.getOrLoad("k", () => 2, { ttlMs: 60_000 });
  deepEqual([json, source, warnings.length], [2, "loader", 1]);
});

test("a miss fails if another rule refuses it", async () => {
  const cache = await newTable();
  const rule = `{ match = { table = "${cache.name}", verb = "write" }, refuse = true }`;
  await trivet(["rule", "apply", "-"], `${cache.name} = ${rule}`);
  await until(() => isRefused(cache));
  await rejects(
    cache.getOrLoad("k", () => 1, { ttlMs: 1000 }),
    Denied,
  );
});

test("a miss on a full disk returns the loaded value", async (t) => {
  const full = refusal("DISK_FULL", Code.RESOURCE_EXHAUSTED);
  const mock = await Mock.start(t, ({ get }) => (get ? { get: { header: {} } } : full));
  const cache = client(t, mock.address).table("t");
  await cache.get("connect");
  equal((await cache.getOrLoad("k", () => 1, { ttlMs: 1000, timeoutMs: 500 })).json, 1);
});
