// Calls of orders on the pipelined stream, and the feature level that they need.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { test, type TestContext } from "node:test";

import { Client as GrpcClient, type sendUnaryData } from "@grpc/grpc-js";
import { AlreadyExists, type Orders, OutOfStock } from "trivet";

import { type Call, Mock, orderAnswer, refusal } from "./mock.mjs";
import { client, db, ENDPOINT, Proxy, unique, until } from "./support.mjs";

const CHANGES = ["CreateOrder", "Checkout", "Transition", "UpdateOrder"];
const METHODS = [...CHANGES, "GetOrder", "ListUserOrders", "UserStats"];
const RESPONSE = { header: { asOf: "7" }, order: { orderId: "o", status: 2, amount: "1.00" } };
const TRACEPARENT = "00-5d1c7e20a9b34f6880c2e4f7a1b3d596-7c3e91a04b6d28f5-01";

/** A node that serves orders in both ways. `failures` has the next answers on the stream. */
async function nodeAt(t: TestContext, level: number) {
  const [topology, unary, failures] = [{ level }, [] as string[], [] as object[]];
  const mock = await Mock.start(t, (call) => failures.shift() ?? orderAnswer(call, RESPONSE));
  mock.serve("trivet.v1.Cluster", "Topology", (_: unknown, send: sendUnaryData<object>) => send(null, topology));
  for (const method of METHODS) {
    mock.serve("trivet.orders.v1.Orders", method, (_: unknown, send: sendUnaryData<object>) => {
      unary.push(method);
      send(null, RESPONSE);
    });
  }
  return { mock, topology, unary, failures };
}

/** The first calls of a connection are unary, because it does not know the level yet. */
async function reachStream(orders: Orders, mock: Mock): Promise<void> {
  await until(async () => (await orders.get("o")) && mock.calls.splice(0).length > 0);
}

async function makeEachCall(orders: Orders, name: string) {
  const { id } = await orders.create({ key: name, user: name, amount: "1" });
  await orders.checkout({ key: `${name}-2`, user: name, amount: "1", items: [{ product: name, quantity: 1 }] });
  await orders.transition(id, "paid", { who: "till" });
  await orders.update(id, { who: "till", to: "shipped" });
  return { order: await orders.get(id), listed: await orders.ofUser(name).toArray(), stats: await orders.stats(name) };
}

function classOf({ rank }: Call): string | undefined {
  return ["bulk", "normal", "critical"][Math.floor((rank - 1) / 128)];
}

test("a node serves orders without a unary call", async (t) => {
  const name = unique("user");
  await db.orders.setUp({ checkout: true });
  await db.table("product_stock").increment(name, 1);
  const { orders } = client(t, ENDPOINT);
  const unary = t.mock.method(GrpcClient.prototype, "makeUnaryRequest").mock;
  equal(await orders.get("o-none"), null);
  ok(unary.callCount() > 0);
  await until(async () => {
    unary.resetCalls();
    return (await orders.get("o-none")) === null && unary.callCount() === 0;
  });

  const { order, listed, stats } = await makeEachCall(orders, name);
  deepEqual([order?.status, listed.length, stats.orders], ["shipped", 2, 2]);
  const again = { user: name, amount: "2", items: [{ product: name, quantity: 1 }] };
  await rejects(orders.checkout({ ...again, key: `${name}-3` }), OutOfStock);
  await rejects(orders.create({ ...again, key: name }), AlreadyExists);
  equal(unary.callCount(), 0);
});

test("a call on the stream has the fields of its caller", async (t) => {
  const { mock } = await nodeAt(t, 6);
  const remote = client(t, mock.address);
  const { orders } = remote;
  await reachStream(orders, mock);

  await makeEachCall(orders, "ana");
  deepEqual(
    mock.calls.map((call) => [call.service?.method, classOf(call)]),
    METHODS.map((method) => [`/trivet.orders.v1.Orders/${method}`, CHANGES.includes(method) ? "critical" : "normal"]),
  );

  const options = { class: "bulk", user: "Müller", traceparent: TRACEPARENT } as const;
  await remote.with(options).orders.create({ key: "k", user: "ben", amount: "1" });
  const call = mock.calls.at(-1);
  ok(call?.deadlineMs);
  deepEqual([classOf(call), call.user, call.traceparent, call.seen], ["bulk", "Müller", TRACEPARENT, "7"]);
});

test("a retry on the stream repeats the request, and a large order is a unary call", async (t) => {
  const { mock, unary, failures } = await nodeAt(t, 6);
  const { orders } = client(t, mock.address);
  await reachStream(orders, mock);

  failures.push(refusal("NOT_LEADER"), { service: Buffer.of(255) });
  const order = { key: "k", user: "ana", amount: "1" };
  equal((await orders.create(order)).id, "o");
  equal(new Set(mock.calls.map(({ service }) => service?.request.toString("hex"))).size, 1);

  await orders.create({ ...order, fields: { text: "x".repeat(1 << 20) } });
  deepEqual([mock.calls.length, unary.at(-1)], [3, "CreateOrder"]);
});

test("a step or a filter is refused while a node could ignore it", async (t) => {
  const { mock, topology } = await nodeAt(t, 5);
  mock.serve("trivet.orders.v1.Orders", "CountOrders", (_: unknown, send: sendUnaryData<object>) => {
    send(null, { count: 3 });
  });
  const { orders } = client(t, mock.address);
  const refused = { name: "Invalid", message: /trivet cluster upgrade/ };
  for (const selection of [{ step: "packed" }, { filter: [["amount", ">", 1]] }] as const) {
    await rejects(orders.count(selection), refused);
    await rejects(orders.page(selection), refused);
    await rejects(orders.export(selection).toArray(), refused);
  }
  equal(await orders.count(), 3);

  topology.level = 6;
  equal(await orders.count({ step: "packed" }), 3);
});

test("calls are unary on a connection to a cluster below feature level 6", async (t) => {
  const [newer, older, proxy] = [await nodeAt(t, 6), await nodeAt(t, 5), await Proxy.start(t)];
  proxy.target = newer.mock.address;
  const { orders } = client(t, proxy.address);
  await reachStream(orders, newer.mock);

  proxy.target = older.mock.address;
  proxy.cut("open");
  await orders.get("o");
  await makeEachCall(orders, "ana");
  deepEqual([older.unary.slice(1), older.mock.calls], [METHODS, []]);
});
