// Lists, counts, exports, erasure, currencies and steps with effects.
// They concern all orders, so they get their own cluster.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { after, test } from "node:test";

import { Conflict, Decimal, Invalid, type Order, type Pages } from "trivet";
import { startTestCluster } from "trivet/testing";

import { range, TIMEOUT_MS, trivet, unique, until } from "./support.mjs";

const { db, endpoint, close } = await startTestCluster({ timeoutMs: TIMEOUT_MS });
const { orders } = db;
after(close);

function keysOf(found: readonly Order[]): string[] {
  return found.map(({ key }) => key);
}

async function sortedKeys(list: Pages<Order>): Promise<string[]> {
  return keysOf(await list.toArray()).sort();
}

test("orders are paged in both directions, counted and exported, without and with the index", async () => {
  const keys = range(7).map((number) => `k${number}`);
  await db.table("product_stock").increment("tea", keys.length);
  await orders.setSteps({ packed: { status: "paid", after: ["paid"] } });
  for (const [number, key] of keys.entries()) {
    const order = { key, user: number < 2 ? "ben" : "ana", amount: "1.00", createdMs: 1000 + number };
    const { id } = await orders.checkout({ ...order, items: [{ product: "tea", quantity: 1 }] });
    if (number % 2 === 1) await orders.transition(id, "paid", { who: "till" });
    if (number === 3) await orders.update(id, { who: "store", to: "packed", fields: { channel: "app" } });
  }

  for (const index of [false, true]) {
    await orders.setUp({ index, shards: 1 });
    const first = await orders.page({ limit: 3 });
    const second = await orders.page({ limit: 3, token: first.next });
    const last = await orders.page({ limit: 3, token: second.next });
    const back = await orders.page({ limit: 3, token: last.previous });
    deepEqual(keysOf([first, second, last].flatMap((page) => page.orders)), keys.toReversed());
    deepEqual([first.previous, last.next, back.orders], [undefined, undefined, second.orders]);
    await rejects(orders.page({ oldestFirst: true, token: first.next }), { reason: "INVALID_CURSOR" });

    const start = await orders.all({ oldestFirst: true, limit: 2 }).page();
    const rest = await orders.all({ oldestFirst: true, cursor: start.cursor }).toArray();
    deepEqual([keysOf(start.items), keysOf(rest)], [keys.slice(0, 2), keys.slice(2)]);

    for (const [selection, expected] of [
      [{}, keys],
      [{ status: "paid" }, ["k1", "k3", "k5"]],
      [{ status: ["paid", "awaiting_payment"] }, keys],
      [{ sinceMs: 1002, untilMs: 1004 }, ["k2", "k3"]],
      [{ user: "ben" }, ["k0", "k1"]],
      [{ step: "packed" }, ["k3"]],
      [{ filter: [["channel", "=", "app"]] }, ["k3"]],
      [{ user: "ben", filter: [["business_key", "in", ["k1", "k2"]]] }, ["k1"]],
    ] as const) {
      deepEqual(await sortedKeys(orders.all(selection)), expected);
      deepEqual(keysOf((await orders.page(selection)).orders).sort(), expected);
      deepEqual(await sortedKeys(orders.export(selection)), expected);
      equal(await orders.count(selection), expected.length);
    }
  }
  equal(await db.with({ user: "ben" }).orders.count(), keys.length);
});

test("a set-up reports what it has created, and a dry run creates nothing", async (t) => {
  const empty = await startTestCluster({ orders: false });
  t.after(empty.close);
  equal((await empty.db.orders.setUp({ dryRun: true })).orders, "missing");
  deepEqual(await empty.db.tables(), []);

  const plain = await empty.db.orders.setUp({ shards: 2, timeoutMs: TIMEOUT_MS });
  deepEqual([plain.orders, plain.product_stock, plain.products], ["created", undefined, undefined]);
  equal((await empty.db.describeTable("orders")).shards, 2);

  const parts = { checkout: true, archivedStats: true, index: true, products: true };
  const full = await empty.db.orders.setUp({ ...parts, dryRun: true });
  deepEqual(
    [full.orders, full.product_stock, full.products, full.order_index_by_time],
    ["present", "missing", "missing", "missing"],
  );
});

test("an archived order is found by its key, and stays in counts, exports and totals", async () => {
  const user = unique("user");
  const { id } = await orders.create({ key: user, user, amount: "1.00" });
  equal((await orders.getByKey(user))?.id, id);
  equal(await orders.getByKey("missing"), null);

  for (const status of ["paid", "shipped", "completed"] as const) await orders.transition(id, status, { who: "desk" });
  await trivet(["--endpoints", endpoint, "order", "archive", "--older-than", "0s"]);
  const archived = await orders.getByKey(user);
  ok(archived?.archived);

  for (const [choice, expected] of [
    [{}, [archived]],
    [{ withArchived: true }, [archived]],
    [{ liveOnly: true }, []],
    [{ withArchived: false }, []],
  ] as const) {
    deepEqual(await orders.export({ user, ...choice }).toArray(), expected);
    equal(await orders.count({ user, ...choice }), expected.length);
    equal((await orders.stats(user, choice)).orders, expected.length);
  }
  deepEqual((await orders.page({ user })).orders, []);
  deepEqual((await orders.page({ user, withArchived: true })).orders, [archived]);
  deepEqual(await orders.all({ user, withArchived: true }).toArray(), [archived]);
});

test("raw writes to the tables of orders are refused, and so are fields that a reader could not parse", async () => {
  const user = unique("user");
  const { id } = await orders.create({ key: unique("k"), user, amount: "1.00" });
  for (const table of ["orders", "order_keys", "orders_archive"])
    await rejects(db.table(table).put(id, "paid"), Invalid);

  const deep = range(65).reduce<object>((inner) => ({ in: inner }), {});
  for (const fields of [deep, { note: "\ud83d" }, { n: new Decimal("1e999999999") }])
    await rejects(orders.create({ key: user, user, amount: "1.00", fields }), { reason: "INVALID_REQUEST" });
  equal(await orders.count({ user }), 1);
});

test("an unpaid checkout returns its stock", async () => {
  const [product, stock] = [unique("product"), db.table("product_stock")];
  await stock.increment(product, 1);
  const items = [{ product, quantity: 1 }];
  const { id } = await orders.checkout({ key: product, user: product, amount: "1.00", items, payWithinMs: 1 });
  await until(async () => (await stock.get(product))?.json === 1);
  equal((await orders.get(id))?.status, "cancelled");
});

test("a listed order moves to an account and puts jobs, if it has its revision", async () => {
  const [guest, user, queue] = [unique("guest"), unique("user"), unique("q")];
  const { id } = await orders.create({ key: guest, user: guest, amount: "1.00" });
  const ifRevision = (await orders.ofUser(guest).toArray())[0]?.revision;
  ok(ifRevision);

  const jobs = [
    { queue, body: "pack" },
    { queue, body: { n: 1 }, name: "mail", delayMs: 3_600_000 },
  ];
  const moved = await orders.update(id, { who: "login", to: "paid", toUser: user, jobs, ifRevision });
  const [change] = moved.changes ?? [];
  deepEqual([moved.user, change?.user, change?.formerUser], [user, user, guest]);
  deepEqual(change?.jobs, [queue, `${queue}/mail`]);
  const [pack, mail] = [await db.queue(queue).get(id), await db.queue(queue).get(`${id}/mail`)];
  deepEqual([pack?.text, mail?.json], ["pack", { n: 1 }]);
  equal((await db.queue(queue).counts()).delayed, 1);

  await rejects(orders.update(id, { who: "desk", fields: { a: 1 }, ifRevision }), Conflict);
  await rejects(orders.transition(id, "shipped", { who: "desk", ifRevision }), Conflict);
  ok(moved.revision);
  equal((await orders.transition(id, "shipped", { who: "desk", ifRevision: moved.revision })).status, "shipped");
});

test("steps keep their effects, and an item without stock takes and returns none", async () => {
  const steps = {
    cod: { status: "awaiting_payment", after: ["awaiting_payment"], endsTimeout: true },
    restocked: { status: "paid", after: ["paid"], returnsStock: true },
  } as const;
  await orders.setSteps(steps);
  await orders.setSteps(await orders.steps());
  deepEqual(await orders.steps(), steps);

  const [user, product] = [unique("user"), unique("product")];
  const stock = db.table("product_stock");
  await stock.increment(product, 2);
  const items = [
    { product, quantity: 2, price: "1.00" },
    { product: "shipping", quantity: 1, price: "3.00", noStock: true },
    { product: "manual", quantity: 1, price: "0.00", noStock: true, fields: { format: "pdf" } },
  ];
  const { id } = await orders.checkout({ key: user, user, amount: "5.00", currency: "EUR", items });
  equal((await stock.get(product))?.json, 0);

  await orders.update(id, { who: "desk", to: "cod" });
  await orders.transition(id, "paid", { who: "courier" });
  const order = await orders.update(id, { who: "desk", to: "restocked" });
  deepEqual([order.items, order.fields, order.currency], [items, {}, "EUR"]);
  deepEqual([(await stock.get(product))?.json, await stock.get("shipping")], [2, null]);
});

test("totals keep currencies apart", async () => {
  const user = unique("user");
  await orders.create({ key: unique("k"), user, amount: "7.00", createdMs: 1000 });
  const plain = await orders.stats(user);
  deepEqual([plain.currency, plain.currencies], [undefined, []]);

  await orders.create({ key: unique("k"), user, amount: "1500", currency: "JPY", createdMs: 2000 });
  await orders.createCreditNote({ key: unique("k"), user, amount: "4.00", currency: "EUR", createdMs: 3000 });
  await orders.create({ key: unique("k"), user, amount: "10.00", currency: "EUR", createdMs: 4000 });
  const stats = await orders.stats(user);
  deepEqual([stats.orders, stats.currency, stats.spent, stats.net], [4, "EUR", "10.00", "6.00"]);
  const unrefunded = (spent: string) => ({ spent, ordered: spent, totalRefunded: "0.00" });
  deepEqual(stats.currencies, [
    { currency: undefined, orders: 1, ...unrefunded("7.00"), credited: "0.00", net: "7.00" },
    { currency: "EUR", orders: 2, ...unrefunded("10.00"), credited: "4.00", net: "6.00" },
    { currency: "JPY", orders: 1, ...unrefunded("1500.00"), credited: "0.00", net: "1500.00" },
  ]);
  await rejects(orders.create({ key: unique("k"), user, amount: "1.00", currency: "eur" }), /three capital letters/);
});

test("an erasure of several calls removes a user's fields, and its dry run changes nothing", async () => {
  // One call erases at most 256 orders.
  const [user, count] = [unique("user"), 270];
  const create = (number: number) =>
    orders.create({ key: `${user}-${number}`, user, amount: "2.00", fields: { street: "Elm 1" } });
  const ids = (await Promise.all(range(count).map(create))).map(({ id }) => id).sort();

  const planned = await orders.erase(user, { dryRun: true });
  deepEqual([planned.orderIds.sort(), planned.open, planned.newUser], [ids, count, undefined]);
  const before = await orders.getByKey(`${user}-0`);
  deepEqual([before?.erased, before?.fields], [false, { street: "Elm 1" }]);

  await orders.setUp({ keep: [] });
  await rejects(orders.erase(user), Conflict);
  await Promise.all(ids.map((id) => orders.transition(id, "cancelled", { who: "desk" })));
  const { orderIds, removedFields, newUser = "" } = await orders.erase(user);
  deepEqual([orderIds.sort(), removedFields], [ids, ["street"]]);
  match(newUser, /^erased-/);
  const erased = await orders.getByKey(`${user}-0`);
  deepEqual([erased?.erased, erased?.user, erased?.fields, erased?.amount], [true, newUser, {}, "2.00"]);
  deepEqual([await orders.count({ user }), await orders.count({ user: newUser })], [0, count]);
});
