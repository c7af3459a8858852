// Watches, switches and checks of actions.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { test } from "node:test";

import { type Change, CursorTrimmed, NotFound, RateLimited } from "trivet";

import { client, db, newTable, Proxy, range, trivet, unique, until } from "./support.mjs";

async function first(count: number, watch: AsyncIterable<Change>): Promise<Change[]> {
  const changes: Change[] = [];
  for await (const change of watch) if (changes.push(change) === count) break;
  return changes;
}

test("a watch has the writes that follow its creation, and a further loop continues it", async () => {
  const table = await newTable();
  await table.put("{a}k", "before");
  const [watch, deletions] = [table.watch({ tag: "a", previous: true }), table.watch({ only: "delete" })];
  await table.put("{a}k", "after");
  await table.put("{b}k", "other tag");
  const version = await table.delete("{a}k");
  const changes = [...(await first(1, watch)), ...(await first(1, watch))];
  deepEqual(
    changes.map(({ key, row, previous }) => [key, row?.text, previous?.text]),
    [
      ["{a}k", "after", "before"],
      ["{a}k", undefined, "after"],
    ],
  );
  equal((await first(1, deletions))[0]?.version, version);
});

test("the pages of a watch continue where a loop over its changes has ended", async () => {
  const table = await newTable();
  const watch = table.watch();
  await table.batch({ operations: ["{a}1", "{a}2", "{a}3"].map((key) => ({ key, put: "" })) });
  const keys = (await first(1, watch)).map(({ key }) => key);
  await table.put("{a}4", "");
  for await (const { changes } of watch.pages()) {
    keys.push(...changes.map(({ key }) => key));
    if (keys.includes("{a}4")) break;
  }
  deepEqual(keys.sort(), ["{a}1", "{a}2", "{a}3", "{a}4"]);
});

test("no cursor of a change skips a later change", async () => {
  const table = await newTable({ shards: 3 });
  const after = await db.snapshot([table.name]);
  await Promise.all(range(6).map((number) => table.put(`k-${number}`, number)));
  const changes = await first(6, table.watch({ after }));
  const end = await table.put("end", "");
  for (const [index, { cursor }] of changes.entries()) {
    const keys = new Set<string>();
    for await (const page of table.watch({ cursor }).pages()) {
      for (const { key } of page.changes) keys.add(key);
      if (changes.slice(index + 1).every(({ key }) => keys.has(key)) && keys.has("end")) break;
      ok(page.completeUntil < end, `the cursor of change ${index} skips a change`);
    }
  }
});

test("a watch returns each change once although its connection breaks", async (t) => {
  const [table, proxy] = [await newTable(), await Proxy.start(t)];
  const after = await db.snapshot([table.name]);
  const seen: unknown[] = [];
  await table.increment("n");
  for await (const { row } of client(t, proxy.address).table(table.name).watch({ after })) {
    if (seen.push(row?.json) === 6) break;
    await table.increment("n");
    proxy.cut("open");
  }
  deepEqual(seen, [1, 2, 3, 4, 5, 6]);
});

test("a watch ends when it is closed or aborted, or cannot continue", async () => {
  const table = await newTable();
  const watch = table.watch();
  const closed = first(1, watch);
  watch.close();
  deepEqual(await closed, []);
  await rejects(first(1, table.watch({ signal: AbortSignal.timeout(50) })), { name: "TimeoutError" });
  await rejects(first(1, table.watch({ after: 1n << 20n })), CursorTrimmed);
  await rejects(first(1, db.table("missing").watch()), NotFound);
});

test("switches are pushed, keep their shares, and survive an outage", async (t) => {
  const proxy = await Proxy.start(t);
  const remote = client(t, proxy.address);
  deepEqual([await remote.switch("new-cart"), await remote.isOn("new-cart")], [null, true]);
  await trivet(["rule", "on", "new-cart", "--share", "10%", "--create"]);
  await until(async () => (await remote.switch("new-cart")) === false);

  proxy.cut("down");
  const chosen = await Promise.all(range(33).map((number) => remote.with({ user: `user-${number}` }).isOn("new-cart")));
  deepEqual(
    range(33).filter((number) => chosen[number]),
    [12, 26, 32],
  );
  await trivet(["rule", "off", "new-cart", "--for", "2h"]);
  proxy.cut("open");
  await until(async () => !(await remote.isOn("new-cart", { user: "user-12" })));
});

test("rules see the end user of pipelined and unary calls", async () => {
  const [table, user] = [await newTable(), `jörg ${unique("u")}`];
  await trivet(["rule", "apply", "-"], `[${unique("r")}]\nmatch = { user = "${user}" }\nrefuse = true`);
  await rejects(table.get("k", { user }), { name: "Denied", reason: "REFUSED_BY_RULE" });
  await rejects(
    table.batch({ operations: ["{a}1", "{a}2"].map((key) => ({ key, put: Buffer.alloc(1 << 20) })) }, { user }),
    { reason: "REFUSED_BY_RULE" },
  );

  await trivet(["rule", "apply", "-"], `[${unique("r")}]\nmatch = { table = "${table.name}" }\nlimit = "1/h per user"`);
  await table.get("k", { user: "crawler" });
  await rejects(
    table.get("k", { user: "crawler" }),
    (error) => error instanceof RateLimited && (error.retryAfterMs ?? 0) > 60_000,
  );
});

test("check counts an action of a user", async () => {
  const action = unique("login");
  equal((await db.check(action)).known, false);
  await trivet(["rule", "apply", "-"], `[${action}]\nmatch = { action = "${action}" }\nlimit = "3/h per user"`);
  const ana = db.with({ user: "ana" });
  equal((await ana.check(action, { cost: 3, dryRun: true })).allowed, true);
  equal((await ana.check(action, { cost: 2, address: "127.0.0.1", key: "k" })).remaining, 1);
  const refused = await ana.check(action, { cost: 2 });
  deepEqual([refused.allowed, refused.rule, (refused.retryAfterMs ?? 0) > 0], [false, action, true]);
  equal((await db.check(action, { user: "ben" })).allowed, true);
});
