// One address is enough: clients behind a load balancer or a forwarded port.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { spawn } from "node:child_process";
import dns from "node:dns";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test, type TestContext } from "node:test";

import type { sendUnaryData, ServerDuplexStream, ServerWritableStream } from "@grpc/grpc-js";
import { type Client, Unavailable } from "trivet";

import { type Call, Mock, refusal, value } from "./mock.mjs";
import { client, db, ENDPOINT, gate, newTable, Proxy, range, trivet, unique, until } from "./support.mjs";

const ANY = { maxAgeMs: Infinity };
const never = () => new Promise<object>(() => undefined);

/** A client whose balancer has connected it to a cut-off node, which still answers reads at the level `any`. */
async function balanced(
  t: TestContext,
  answer: (call: Call) => object | Promise<object> = () => refusal("NO_QUORUM"),
): Promise<{ remote: Client; proxy: Proxy; mock: Mock }> {
  const mock = await Mock.start(t, (call) => (call.get?.level?.any ? value("old") : answer(call)));
  const proxy = await Proxy.start(t);
  proxy.target = mock.address;
  const remote = client(t, proxy.address, { timeoutMs: 20_000, onWarning: () => undefined });
  await remote.table("t").get("k", ANY);
  return { remote, proxy, mock };
}

for (const reason of ["NO_QUORUM", "NOT_READY", undefined]) {
  test(`calls leave a node that answers ${reason ?? "nothing"}`, async (t) => {
    const table = await newTable();
    const { remote, proxy } = await balanced(t, reason ? () => refusal(reason) : never);
    proxy.target = ENDPOINT;
    await remote.table(table.name).put("k", "new");
    equal((await table.get("k"))?.text, "new");
  });
}

test("calls go to another node after GOAWAY", async (t) => {
  const table = await newTable();
  const { remote, proxy, mock } = await balanced(t, () => value("old"));
  proxy.target = ENDPOINT;
  mock.server.tryShutdown(() => undefined);
  // The answer follows the GOAWAY. A creation is not repeated, so it must not begin on the old connection.
  await remote.table(table.name).get("k");
  await remote.createTable(unique("t"));
  equal(await remote.table(table.name).get("k"), null);
});

test("a call in progress ends on the old connection, which is then closed", async (t) => {
  const table = await newTable();
  const { remote, proxy, mock } = await balanced(t);
  const [received, answering] = [gate(), gate()];
  mock.serve("trivet.v1.Table", "Drop", (_: unknown, send: sendUnaryData<object>) => {
    received.open();
    void answering.opened.then(() => send(null, {}));
  });
  const held = remote.dropTable("only_in_the_mock");
  await received.opened;
  proxy.target = ENDPOINT;
  await remote.table(table.name).put("k", "new");
  answering.open();
  await held;
  await until(() => mock.streams[0]?.cancelled);
});

test("a client keeps its connection while no node is ready, and tries few others", async (t) => {
  const { remote, proxy, mock } = await balanced(t);
  const before = proxy.connections;
  await Promise.all(range(8).map(() => rejects(remote.table("t").get("k", { timeoutMs: 2000 }), Unavailable)));
  // Each try checks the port first, which takes a connection of its own.
  const tries = (proxy.connections - before) / 2;
  ok(tries > 0 && tries <= 4 && mock.calls.length > 8, `${tries} tries`);

  equal((await remote.table("t").get("k", ANY))?.text, "old");
  equal(mock.streams.length, 1);
});

test("a watch leaves an unready node", async (t) => {
  const table = await newTable();
  const after = await table.put("before", 0);
  const { remote, proxy, mock } = await balanced(t);
  mock.serve("trivet.v1.Kv", "Changes", (stream: ServerWritableStream<object, object>) => {
    proxy.target = ENDPOINT;
    const pages = setInterval(() => stream.write({ header: {}, cursor }), 50);
    stream.on("cancelled", () => clearInterval(pages));
  });
  const first = await table.watch({ after }).pages().next();
  const cursor = Buffer.from(first.value?.cursor ?? "", "base64url");
  await table.put("k", 1);
  const changes = remote.table(table.name).watch({ after, signal: AbortSignal.timeout(30_000) });
  equal((await changes[Symbol.asyncIterator]().next()).value?.key, "k");
});

test("a worker leaves an unready node", async (t) => {
  const [name, stop] = [unique("q"), new AbortController()];
  await db.queue(name).put("job", "");
  const { remote, proxy, mock } = await balanced(t);
  mock.serve("trivet.queue.v1.Queue", "Receive", (stream: ServerDuplexStream<object, object>) => {
    proxy.target = ENDPOINT;
    // A cut-off node can be too busy to end the stream.
    const heartbeats = setInterval(() => stream.write({}), 50);
    stream.on("cancelled", () => clearInterval(heartbeats));
  });
  const working = remote.queue(name).work(() => stop.abort(), { signal: stop.signal });
  await until(() => stop.signal.aborted);
  await working;
});

test("switches leave an unready node", async (t) => {
  const name = unique("switch");
  await trivet(["rule", "apply", "-"], `${name} = { on = false }`);
  const { remote, proxy, mock } = await balanced(t);
  mock.serve("trivet.v1.Rule", "List", (_: unknown, send: sendUnaryData<object>) => send(null, {}));
  ok(await remote.isOn(name));
  proxy.target = ENDPOINT;
  await until(async () => !(await remote.isOn(name)));
});

test("a name is resolved again after a failure", async (t) => {
  const [table, proxy] = [await newTable(), await Proxy.start(t)];
  let address = "127.0.0.2";
  const lookup = t.mock.method(dns, "lookup", (_: string, __: object, done: (error: null, all: object[]) => void) => {
    done(null, [{ address, family: 4 }]);
  });
  const read = client(t, proxy.address.replace("127.0.0.1", "node.invalid")).table(table.name).get("k");
  await until(() => lookup.mock.callCount() > 0);
  address = "127.0.0.1";
  equal(await read, null);
});

test("the final error names the answer of an unready node", async (t) => {
  const { remote, proxy, mock } = await balanced(t);
  const read = rejects(remote.table("t").get("k", { timeoutMs: 3000 }), {
    name: "Unavailable",
    reason: "NOT_READY",
    message: /no node can be reached.*NO_QUORUM: the mock says/,
  });
  await until(() => mock.calls.length > 2);
  proxy.cut("down");
  await read;
});

for (const advertised of ["node.invalid:7401", ENDPOINT]) {
  const what = advertised === ENDPOINT ? "another cluster" : "a name without an address";
  test(`a forwarded port is enough if the node advertises ${what}`, async (t) => {
    const free = range(2).map(() => createServer().listen(0, "127.0.0.1"));
    await Promise.all(free.map((server) => once(server, "listening")));
    const [own = "", http = ""] = free.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
    for (const server of free) server.close();
    const folder = mkdtempSync(join(tmpdir(), "trivet-forwarded-"));
    const names = `--advertise ${advertised} --found 1=${advertised}`;
    const serve = `serve --id 1 --data data --listen ${own} --http ${http} ${names}`;
    const node = spawn(resolve(process.env.TRIVET_BINARY ?? ""), serve.split(" "), { cwd: folder, stdio: "ignore" });
    const ended = once(node, "exit");
    t.after(async () => {
      node.kill("SIGKILL");
      await ended;
      rmSync(folder, { recursive: true });
    });

    const [port, name] = [await Proxy.start(t), unique("t")];
    port.target = own;
    const remote = client(t, port.address);
    await remote.createTable(name);
    const changes = remote.table(name).watch()[Symbol.asyncIterator]();
    await remote.table(name).put("k", 1);
    deepEqual([(await changes.next()).value?.key, (await remote.table(name).get("k"))?.json], ["k", 1]);
    await remote.queue(name).put("job", "");
    equal((await remote.queue(name).take()).length, 1);
    await rejects(db.table(name).get("k"), { reason: "UNKNOWN_TABLE" });
  });
}
