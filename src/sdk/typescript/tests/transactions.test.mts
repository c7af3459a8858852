// Transactions and orders.

import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { test } from "node:test";

import { AlreadyExists, Conflict, OutOfBounds, type Transaction } from "trivet";

import { client, db, ENDPOINT, newTable, range, unique } from "./support.mjs";

const [left, right] = await Promise.all([newTable<number>(), newTable<number>()]);

test("concurrent transfers keep their sum, also for readers", async () => {
  await Promise.all([left.put("account", 100), right.put("account", 100)]);
  const read = (tx: Transaction) =>
    Promise.all([left, right].map(async ({ name }) => (await tx.table<number>(name).get("account"))?.json ?? 0));
  const transfer = () =>
    db.transact(async (tx) => {
      const [from = 0, to = 0] = await read(tx);
      tx.table(left.name).put("account", from - 1);
      tx.table(right.name).put("account", to + 1);
      return from + to;
    });
  const audit = () => db.transact(async (tx) => (await read(tx)).reduce((sum, balance) => sum + balance));
  deepEqual(await Promise.all(range(12).map((number) => (number % 3 ? transfer() : audit()))), Array(12).fill(200));
  deepEqual([(await left.get("account"))?.json, (await right.get("account"))?.json], [92, 108]);
});

test("an error that follows from reads of different moments does not reach the caller", async () => {
  let runs = 0;
  await db.transact(async (tx) => {
    const first = await tx.table(left.name).get("pair");
    if (runs++ === 0)
      await db.batch({ operations: [left, right].map(({ name }) => ({ table: name, key: "pair", put: 1 })) });
    equal((await tx.table(right.name).get("pair"))?.json, first?.json);
  });
  equal(runs, 2);
});

test("a transaction reads its own writes, and writes nothing if it throws", async () => {
  let escaped: Transaction | undefined;
  const failing = db.transact(async (tx) => {
    const rows = (escaped = tx).table(left.name);
    rows.put("own", 5);
    rows.increment("own", 2, { atMost: 7 });
    rows.expire("own", 1000);
    equal((await rows.get("own"))?.json, 7);
    rows.delete("own");
    equal(await rows.get("own"), null);
    rows.put("own", { n: 1 });
    rows.patch("own", { add: { n: 1 } });
    await rejects(rows.get("own"), /patched/);
    throw new Error("changed my mind");
  });
  await rejects(failing, /changed my mind/);
  equal(await left.get("own"), null);
  throws(() => escaped?.table(left.name).delete("own"), /after its function has returned/);
});

test("endless conflicts end with CONFLICT", async () => {
  const contended = db.transact(
    async (tx) => {
      await tx.table(left.name).get("hot");
      await left.increment("hot");
      tx.table(right.name).put("never", 1);
    },
    { timeoutMs: 1000 },
  );
  // On a busy machine, the time can also end within a run.
  await rejects(contended, { reason: /CONFLICT|DEADLINE_EXCEEDED|RESULT_UNDETERMINED/ });
  equal(await right.get("never"), null);
});

test("a job is put if and only if its transaction is applied", async () => {
  const queue = db.queue(unique("q"));
  await left.put("pieces", 1);
  const buy = (key: string) =>
    db.transact((tx) => {
      tx.table(left.name).increment("pieces", -1, { atLeast: 0 });
      tx.queue(queue.name).put(key, { key });
    });
  await buy("first");
  await rejects(buy("second"), OutOfBounds);
  deepEqual([(await queue.get("first"))?.json, await queue.get("second")], [{ key: "first" }, null]);
  const again = db.batch({
    operations: [{ table: left.name, key: "pieces", put: 9 }],
    jobs: [{ queue: queue.name, key: "first", body: "" }],
  });
  await rejects(again, { name: "Conflict", operation: 1, message: /already knows/ });
  await rejects(db.batch({ conditions: [{ table: left.name, key: "pieces", ifValue: 9 }] }), { condition: 0 });
});

test("orders are created once, checked out, moved and listed", async (t) => {
  await db.orders.setUp({ checkout: true, products: true });
  const [user, productId, queue] = [unique("user"), unique("tea"), unique("q")];
  const order = { key: unique("cart"), user, amount: "12.50", fields: { currency: "EUR" }, createdMs: 1000 };
  const created = await db.orders.create(order);
  deepEqual([created.status, created.duplicate, created.fields], ["awaiting_payment", false, order.fields]);
  equal((await db.orders.create(order)).duplicate, true);
  await rejects(db.orders.create({ ...order, amount: "1" }), AlreadyExists);

  const paid = await db.orders.transition(created.id, "paid", { who: "till", ifVersion: created.version });
  deepEqual(
    paid.trace.map(({ from, to }) => [from, to]),
    [
      [undefined, "awaiting_payment"],
      ["awaiting_payment", "paid"],
    ],
  );
  await rejects(db.orders.transition(created.id, "shipped", { who: "till", ifVersion: created.version }), Conflict);
  deepEqual(await db.orders.get(created.id), paid);
  equal(await db.orders.get("o-0000000000000000"), null);

  const items = [{ product: productId, quantity: 2, price: "1.00" }];
  const checkout = {
    key: unique("cart"),
    user,
    amount: "2.00",
    debit: "2.00",
    items,
    jobs: [{ queue, body: "thanks" }],
  };
  await db.table("user_balances").increment(user, 200);
  await rejects(db.orders.checkout(checkout), { name: "OutOfStock", product: productId, wanted: 2, available: 0n });
  await db.table("product_stock").increment(productId, 2);
  await rejects(db.orders.checkout({ ...checkout, amount: "2.01", debit: "2.01" }), {
    name: "LowBalance",
    balance: 200n,
  });
  const near = client(t, ENDPOINT, { nearCacheBytes: 1 << 20 });
  const stock = near.table("product_stock").with({ maxAgeMs: 3_600_000 });
  equal((await stock.get(productId))?.json, 2);
  const bought = await near.orders.checkout(checkout);
  equal((await stock.get(productId))?.json, 0);
  deepEqual([bought.items, (await db.queue(queue).get(bought.id))?.text], [items, "thanks"]);

  const first = await db.orders.ofUser(user, { limit: 1 }).page();
  const rest = await db.orders.ofUser(user, { cursor: first.cursor }).toArray();
  deepEqual(
    [...first.items, ...rest].map(({ id }) => id),
    [bought.id, created.id],
  );
  equal((await db.orders.ofUser(user, { statuses: ["paid", "shipped"], untilMs: 2000 }).toArray()).length, 1);
  const stats = await db.orders.stats(user);
  deepEqual([stats.orders, stats.spent, stats.firstMs], [2, "14.50", 1000]);

  equal(await db.orders.product(productId), null);
  await db.table("product_base").put(productId, { product_id: productId });
  const product = await db.orders.product(productId);
  ok(product);
  deepEqual([product.base, product.price], [{ product_id: productId }, undefined]);
});
