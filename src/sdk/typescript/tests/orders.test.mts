// Named steps, partial refunds, later fields and credit notes of orders, and the calls that a mock answers.

import { deepEqual, equal, rejects } from "node:assert/strict";
import { test } from "node:test";

import type { sendUnaryData } from "@grpc/grpc-js";
import { Conflict, Decimal } from "trivet";

import { Mock } from "./mock.mjs";
import { db, trivet, unique, warnedClient } from "./support.mjs";

test("an order is packed, refunded in part and credited, and JSON.stringify takes it", async () => {
  await trivet(["order", "setup"]);
  const steps = { packed: { status: "paid", after: ["paid"] } } as const;
  await db.orders.setSteps(steps);
  deepEqual(await db.orders.steps(), steps);

  const user = unique("user");
  const items = [{ product: "tea", quantity: 1, price: "14.00", fields: { merchant: "acme" } }];
  const created = await db.orders.create({ key: user, user, amount: "14.0000", items, fields: { gift: true } });
  await db.orders.transition(created.id, "paid", { who: "bank" });

  const change = { who: "desk", to: "packed", refund: "4.10", fields: { tracking: "JD1", gift: null } };
  await rejects(db.orders.update(created.id, change), /needs a requestId/);
  equal((await db.orders.update(created.id, { ...change, requestId: "return" })).repeated, false);
  const order = await db.orders.update(created.id, { ...change, requestId: "return" });
  deepEqual([order.repeated, order.step, order.amount, order.refunded], [true, "packed", "9.90", "4.10"]);
  deepEqual([order.items, order.fields, order.changes?.[0]?.fields], [items, { tracking: "JD1" }, change.fields]);
  await rejects(db.orders.update(order.id, { who: "desk", refund: "9.91", requestId: "more" }), Conflict);

  const note = await db.orders.createCreditNote({ key: unique("note"), user, amount: new Decimal("10") });
  const stats = await db.orders.stats(user);
  deepEqual([note.credit, stats.spent, stats.credited, stats.net], ["10.00", "9.90", "10.00", "-0.10"]);

  for (const each of [created, order, ...(await db.orders.ofUser(user).toArray())])
    equal((JSON.parse(JSON.stringify(each)) as { version: string }).version, String(each.version));
});

test("a checkout that is refused in its response throws the same errors", async (t) => {
  const mock = await Mock.start(t, () => ({}));
  const responses = [{ shortage: { productId: "tea", wanted: 2, available: 1 } }, { lowBalance: 200 }];
  mock.serve("trivet.orders.v1.Orders", "Checkout", (_: unknown, send: sendUnaryData<object>) => {
    send(null, responses.shift());
  });

  const { remote } = warnedClient(t, mock.address);
  const checkout = { key: "cart", user: "ana", amount: "5", items: [{ product: "tea", quantity: 2 }] };
  await rejects(remote.orders.checkout(checkout), { name: "OutOfStock", product: "tea", wanted: 2, available: 1n });
  await rejects(remote.orders.checkout(checkout), { name: "LowBalance", balance: 200n });
});

test("a count and an export follow their tokens through empty parts", async (t) => {
  const mock = await Mock.start(t, () => ({}));
  const serve = (method: string, last: object): void => {
    const answer = ({ request }: { request: { pageToken?: Buffer } }, send: sendUnaryData<object>): void => {
      const part = request.pageToken?.[0] ?? 0;
      send(null, part < 2 ? { pageToken: Buffer.of(part + 1) } : last);
    };
    mock.serve("trivet.orders.v1.Orders", method, answer);
  };
  serve("CountOrders", { count: 300_000 });
  serve("ExportOrders", { orders: [{ order: { orderId: "id" } }] });
  serve("ListOrders", { unreadable: 2 });

  const { remote } = warnedClient(t, mock.address);
  equal(await remote.orders.count(), 300_000);
  equal((await remote.orders.export().toArray())[0]?.id, "id");
  await rejects(remote.orders.all().toArray(), { message: /2 rows are not valid orders/ });
});
