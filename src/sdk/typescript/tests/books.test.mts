// What follows the payment of an order: refunds, returns, late money, the sync, and an erasure that keeps the books.
// The kept fields concern the whole shop, so these tests get their own cluster.

import { deepEqual, equal, fail, ok, rejects, throws } from "node:assert/strict";
import { after, test, type TestContext } from "node:test";

import { type sendUnaryData, status as Code, type StatusObject } from "@grpc/grpc-js";
import { type Checkout, Conflict, type Order } from "trivet";
import { startTestCluster } from "trivet/testing";

import { Mock, status } from "./mock.mjs";
import { client, TIMEOUT_MS, unique, until } from "./support.mjs";

const { db, endpoint, close } = await startTestCluster({ timeoutMs: TIMEOUT_MS });
const { orders } = db;
const stock = db.table("product_stock");
const who = "desk";
after(close);

function money(order: Order | null | undefined): unknown[] {
  return [order?.ordered, order?.received, order?.totalRefunded, order?.kept];
}

/** Checks out the only two pieces of a product. The user has the name of the product. */
async function buy(name: string, options: Partial<Checkout> = {}, shop = orders): Promise<Order> {
  await stock.put(name, 2);
  return shop.checkout({ key: name, user: name, amount: "24", items: [{ product: name, quantity: 2 }], ...options });
}

async function refusal(call: Promise<unknown>): Promise<Conflict> {
  const error = await call.then(
    () => fail("the call has succeeded"),
    (thrown: unknown) => thrown,
  );
  if (error instanceof Conflict) return error;
  throw error;
}

/** A node of 0.6.0. Each method has the answers for its next calls, and an answer with a `code` is an error. */
async function olderNode(t: TestContext, answers: Record<string, object[]>) {
  const mock = await Mock.start(t, () => ({}));
  mock.serve("trivet.v1.Cluster", "Topology", (_: unknown, send: sendUnaryData<object>) => send(null, { level: 5 }));
  for (const [method, left] of Object.entries(answers)) {
    mock.serve("trivet.orders.v1.Orders", method, (_: unknown, send: sendUnaryData<object>) => {
      const answer = left.shift() ?? status("PERMISSION_DENIED", Code.PERMISSION_DENIED);
      if ("code" in answer) send(answer as Partial<StatusObject>);
      else send(null, answer);
    });
  }
  return client(t, mock.address).orders;
}

test("refunds add up, and return each piece once", async () => {
  const name = unique("tea");
  const placed = await buy(name, { currency: "EUR" });
  const { id } = placed;
  deepEqual([money(placed), placed.refunds], [["24.00", "0.00", "0.00", "0.00"], []]);
  await orders.transition(id, "paid", { who });

  const part = { who, note: "torn", refund: "6.10", returns: { [name]: 1 }, requestId: "r" };
  await rejects(orders.update(id, { who, returns: part.returns }), /needs a requestId/);
  await orders.update(id, part);
  const order = await orders.update(id, part);
  const [listed] = await orders.ofUser(name).toArray();
  for (const each of [order, listed]) {
    deepEqual(money(each), ["24.00", "24.00", "6.10", "17.90"]);
    deepEqual([each?.items[0]?.returned, each?.fields], [1, {}]);
  }
  const [change] = order.changes ?? [];
  const { refund: amount, ...named } = part;
  deepEqual(order.refunds, [{ ...named, amount, atMs: change?.atMs }]);
  deepEqual([change?.returns, listed?.refunds, listed?.changedMs], [part.returns, [], undefined]);
  equal((await stock.get(name))?.json, 1);
  const tooMany = await refusal(orders.update(id, { who, returns: { [name]: 2 }, requestId: "more" }));
  deepEqual(tooMany.order, await orders.get(id));

  const closed = await orders.update(id, { who, refund: order.kept, requestId: "rest" });
  deepEqual([closed.status, money(closed)], ["refunded", ["24.00", "24.00", "24.00", "0.00"]]);
  const again = await orders.create({ key: unique("k"), user: name, amount: "5", currency: "EUR", items: order.items });
  equal(again.items[0]?.returned, undefined);
  const stats = await orders.stats(name);
  for (const totals of [stats, stats.currencies?.[0]])
    deepEqual([totals?.spent, totals?.totalRefunded, totals?.ordered], ["5.00", "24.00", "29.00"]);
});

test("only a rejection ends a refund", async () => {
  const { id } = await buy(unique("tea"));
  for (const to of ["paid", "refunding"] as const) await orders.transition(id, to, { who });
  equal((await refusal(orders.transition(id, "paid", { who: "bank" }))).order?.status, "refunding");

  const order = await orders.rejectRefund(id, { who, fields: { why: "worn" } });
  deepEqual([order.status, order.fields, order.changes?.at(-1)?.rejectsRefund], ["paid", { why: "worn" }, true]);
  deepEqual((await refusal(orders.rejectRefund(id, { who }))).order, order);
});

test("a late payment is recorded and can be refunded, or revives an order that has timed out", async () => {
  const { id, user } = await buy(unique("tea"));
  await orders.transition(id, "cancelled", { who });
  for (const requestId of ["first", "first", "second"]) {
    const { order } = await refusal(orders.transition(id, "paid", { who: "bank", requestId }));
    deepEqual([order?.status, money(order)], ["cancelled", ["24.00", "24.00", "0.00", "24.00"]]);
    deepEqual([order?.changes?.length, order?.changes?.[0]?.latePayment], [1, "24.00"]);
  }
  const refunded = await orders.update(id, { who, refund: "24", requestId: "back" });
  for (const each of [refunded, ...(await orders.ofUser(user).toArray())])
    deepEqual([each.latePayment, each.kept, each.fields], ["24.00", "0.00", {}]);

  const slow = await buy(unique("tea"), { payWithinMs: 1 });
  await until(async () => (await orders.get(slow.id))?.status === "cancelled");
  equal((await orders.transition(slow.id, "paid", { who: "bank" })).kept, "24.00");
  equal((await stock.get(slow.user))?.json, 0);
});

test("the conflict of a unary call has the order, also one that is too large for a trailer", async (t) => {
  for (const text of ["short", "x".repeat(4000)]) {
    const { id } = await buy(unique("tea"), { fields: { text } });
    // The first call of a connection is unary, because it does not know the level yet.
    const { order } = await refusal(client(t, endpoint).orders.transition(id, "shipped", { who }));
    deepEqual(order, await orders.get(id));
  }
});

test("a conflict is final after a lost attempt, and a read supplies its order", async (t) => {
  const refused = status("PRECONDITION_FAILED", Code.FAILED_PRECONDITION);
  const shop = await olderNode(t, {
    Transition: [status("RESULT_UNDETERMINED", Code.UNKNOWN), refused, refused],
    GetOrder: [{ order: { status: 5, amount: "1.00" } }],
  });
  const { order } = await refusal(shop.transition("o", "paid", { who }));
  deepEqual([order?.status, order?.kept], ["cancelled", "0.00"]);
  equal((await refusal(shop.transition("o", "paid", { who }))).order, undefined);
});

test("a sync finds each change to the millisecond", async () => {
  const { id, user, updatedMs } = await buy(unique("tea"));
  const { changedMs: seen = Infinity } = await orders.create({ key: unique("k"), user, amount: "1" });
  await until(async () => ((await orders.update(id, { who, fields: { street: "Elm 1" } })).changedMs ?? 0) > seen);

  const order = await orders.get(id);
  ok(order?.changedMs);
  equal(order.updatedMs, updatedMs);
  for (const [changedSinceMs, expected] of [
    [order.changedMs, [order]],
    [order.changedMs + 1, []],
  ] as const) {
    const selection = { user, changedSinceMs };
    deepEqual(await orders.export(selection).toArray(), expected);
    deepEqual(await orders.all(selection).toArray(), expected);
    deepEqual([(await orders.page(selection)).orders, await orders.count(selection)], [expected, expected.length]);
  }
});

test("an erasure keeps the fields that the shop has named", async () => {
  const fields = { vat: 19, street: "Elm 1" };
  const [ana, ben] = [await buy("ana", { fields }), await buy("ben", { fields })];
  for (const { id } of [ana, ben]) await orders.transition(id, "cancelled", { who });
  deepEqual((await orders.erase("ana", { dryRun: true })).removedFields, ["street", "vat"]);
  await refusal(orders.erase("ana"));

  await orders.setUp({ keep: ["vat"] });
  await orders.setUp();
  deepEqual([(await orders.erase("ana")).removedFields, (await orders.get(ana.id))?.fields], [["street"], { vat: 19 }]);

  await orders.setUp({ keep: [] });
  deepEqual([(await orders.erase("ben")).removedFields, (await orders.get(ben.id))?.fields], [["street", "vat"], {}]);
});

test("user and status have one meaning in all calls", async () => {
  const { id, user } = await buy(unique("tea"));
  const options = { who, to: "paid", user: "ben" };
  await rejects(orders.update(id, options), { name: "TypeError", message: /toUser/ });
  await rejects(orders.transition(id, "paid", options), /toUser/);
  await rejects(orders.get(id, { user: "ben" } as object), /db\.with/);
  equal((await orders.get(id))?.status, "awaiting_payment");

  await orders.transition(id, "paid", { who });
  await orders.create({ key: unique("k"), user, amount: "1" });
  for (const selection of [{ status: "paid" }, { status: ["paid", "shipped"] }, { statuses: ["paid"] }] as const)
    deepEqual((await orders.ofUser(user, selection).toArray()).map(({ key }) => key), [user]);
  throws(() => orders.ofUser(user, { status: "paid", statuses: ["shipped"] }), /exclude each other/);
});

test("a checkout refreshes the cached balance of its currency", async (t) => {
  const [near, user] = [client(t, endpoint, { nearCacheBytes: 1 << 20 }), unique("user")];
  const balances = near.table("user_balances").with({ maxAgeMs: 600_000 });
  await db.table("user_balances").put(`{${user}}/EUR`, 1000);
  equal((await balances.get(`{${user}}/EUR`))?.json, 1000);
  await buy(user, { currency: "EUR", debit: "4" }, near.orders);
  equal((await balances.get(`{${user}}/EUR`))?.json, 600);
});

test("an older node gets no request that it would misread", async (t) => {
  const shop = await olderNode(t, {});
  for (const call of [
    () => shop.update("o", { who, refund: "1", returns: { tea: 1 }, requestId: "r" }),
    () => shop.rejectRefund("o", { who, to: "shipped" }),
    () => shop.count({ changedSinceMs: 0 }),
    () => shop.setUp({ keep: [] }),
    () => shop.erase("ana"),
  ])
    await rejects(call, { name: "Invalid", message: /trivet cluster upgrade/ });
});

test("the money of an older node is derived", async (t) => {
  const listed = { status: 7, amount: "15.00", refunded: "9.00", updatedMs: 30 };
  const order = { ...listed, changes: [{ atMs: 20, who, refund: "6.50" }], trace: [{ atMs: 30, who: "bank", to: 7 }] };
  const answers = { GetOrder: [{ order }], ListUserOrders: [{ orders: [{ order: listed }] }], UserStats: [{}] };
  const shop = await olderNode(t, answers);

  const [found, [entry]] = [await shop.get("o"), await shop.ofUser("ana").toArray()];
  for (const each of [found, entry]) deepEqual(money(each), ["24.00", "24.00", "24.00", "0.00"]);
  const refunds = found?.refunds?.map((made) => `${made.who}:${made.amount}`);
  deepEqual(refunds, [":2.50", "desk:6.50", "bank:15.00"]);
  deepEqual([found?.changedMs, entry?.refunds, (await shop.stats("ana")).totalRefunded], [undefined, [], undefined]);
});
