// Ids beside a tag, and the node that each order call goes to.

import { deepEqual, equal, throws } from "node:assert/strict";
import { test } from "node:test";
import { crc32 } from "node:zlib";

import type { sendUnaryData } from "@grpc/grpc-js";
import { beside } from "trivet";

import { Mock } from "./mock.mjs";
import { client, db, range, until } from "./support.mjs";

const METHODS = ["CreateOrder", "Checkout", "Transition", "UpdateOrder", "GetOrder", "ListUserOrders", "UserStats"];

function slot(text: string): number {
  return crc32(text) >>> 16;
}

test("every slot has the same ending as in Rust", () => {
  const tags = new Map<number, number>();
  for (let tag = 0; tags.size < 65_536; tag++) tags.set(slot(String(tag)), tag);

  const ids = range(65_536).map((wanted) => beside("id-", tags.get(wanted) ?? ""));
  deepEqual(ids.map(slot), range(65_536));
  equal(crc32(ids.map((id) => id.slice(3)).join("")), 672_596_535);
});

test("tags are encoded as in views", () => {
  const endings = ["ana", "Müller", "a}b", 42, 42n].map((tag) => beside("invoice-7-", tag).slice(-4));
  deepEqual(endings, ["0etg", "0tff", "1rvc", "2ng1", "2ng1"]);
  equal(beside("größe{", "50%"), "größe{0jcm");
  equal(slot(beside("{}{a}", "😀\n")), slot("%F0%9F%98%80%0A"));
  equal(db.orders.keyFor("ana", "cart-23"), "ana/cart-23~383c");
  equal(db.orders.keyFor("Müller", "{a} b"), "M%C3%BCller/{a} b~3g4r");

  throws(() => beside("a}b{c}", "ana"), /tag in braces/);
  for (const tag of ["", 1.5, 2 ** 60]) throws(() => beside("id-", tag), RangeError);
});

test("order calls go to the leader of their slot, also after a split, or else to any node", async (t) => {
  const nodes = await Promise.all(range(2).map(() => Mock.start(t, () => ({}))));
  const shards = [{ id: 1, start: Buffer.alloc(4), leader: 0 }];
  const names = ["orders", "orders_by_user", "user_stats", "product_stock"];
  const topology = {
    nodes: nodes.map(({ address }, id) => ({ id, address })),
    tables: names.map((name) => ({ name, partitioning: 1, shards })),
  };
  const served = new Set<number>();
  const identified = new Set<number>();
  let header = { shard: 1, role: 1, node: 0 };
  let requestId = "";
  for (const [id, node] of nodes.entries()) {
    node.serve("trivet.v1.Cluster", "Topology", (_: unknown, send: sendUnaryData<object>) => {
      identified.add(id);
      send(null, topology);
    });
    const answer = ({ request }: { request: { requestId?: string } }, send: sendUnaryData<object>): void => {
      served.add(id);
      requestId = request.requestId ?? "";
      send(null, { header, order: { status: 2, amount: "1.00" } });
    };
    for (const method of METHODS) node.serve("trivet.orders.v1.Orders", method, answer);
  }

  const addresses = nodes.map(({ address }) => address);
  const { orders } = client(t, addresses);
  const nodesOfJob = async (user: string): Promise<string> => {
    served.clear();
    const key = beside("k", user);
    await orders.create({ key: "my cart", user, amount: "1" });
    equal(slot(`request/${requestId}`), slot("key/my%20cart"));
    await orders.checkout({ key: "cart", user: "other", amount: "1", items: [{ product: key, quantity: 1 }] });
    await orders.transition(key, "paid", { who: "till" });
    await orders.update(key, { who: "till", to: "shipped" });
    await Promise.all([orders.get(key), orders.ofUser(user).toArray(), orders.stats(user)]);
    return [...served].join();
  };

  // The user 123456789 lies in the upper half of the slots, and 42 in the lower half.
  await until(async () => (await nodesOfJob("123456789")) === "0" && identified.size === 2);
  shards.push({ id: 2, start: Buffer.from([0, 0, 0, 0, 0x80, 0]), leader: 1 });
  header = { shard: 2, role: 1, node: 1 };
  await until(async () => (await nodesOfJob("123456789")) === "1");
  equal(await nodesOfJob("42"), "0");

  nodes[1]?.server.forceShutdown();
  equal(await nodesOfJob("123456789"), "0");
});
