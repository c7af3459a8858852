// The library states its version, and reports the refusal of a node at once.

import { deepEqual, ok, rejects } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

import { type ServerDuplexStream, type ServerUnaryCall, type sendUnaryData, status as Code } from "@grpc/grpc-js";

import { Mock, status, value } from "./mock.mjs";
import { client, Proxy, TIMEOUT_MS } from "./support.mjs";

const MANIFEST = readFileSync(join(process.env.TRIVET_PROTO ?? "", "../Cargo.toml"), "utf8");
const VERSION = /^version = "(.*)"/m.exec(MANIFEST)?.[1];
const REFUSAL = { name: "Invalid", reason: "INVALID_REQUEST", message: "the mock says INVALID_REQUEST" };

type Stream = ServerDuplexStream<object, object>;

test("each call and stream states the version of the workspace", async (t) => {
  const mock = await Mock.start(t, () => value("v"));
  const calls: Pick<Stream, "metadata">[] = [];
  mock.serve("trivet.v1.Kv", "Snapshot", (call: ServerUnaryCall<object, object>, send: sendUnaryData<object>) => {
    calls.push(call);
    send(null, {});
  });
  const refuse = (stream: Stream): void => {
    calls.push(stream);
    stream.emit("error", status("INVALID_REQUEST", Code.INVALID_ARGUMENT));
  };
  mock.serve("trivet.v1.Kv", "Changes", refuse);
  mock.serve("trivet.queue.v1.Queue", "Receive", refuse);

  const remote = client(t, mock.address);
  await remote.table("t").get("k");
  await remote.snapshot();
  await rejects(remote.table("t").watch({ after: 1n })[Symbol.asyncIterator]().next(), REFUSAL);
  await rejects(remote.queue("q").work(Boolean), REFUSAL);

  const stated = [...mock.streams, ...calls].map(({ metadata }) => metadata.get("trivet-version"));
  deepEqual(stated, [[VERSION], [VERSION], [VERSION], [VERSION]]);
});

test("a refused pipelined stream fails each call at once, also if another node is down", async (t) => {
  const [mock, down] = [await Mock.start(t, () => ({})), await Proxy.start(t)];
  mock.server.unregister("/trivet.v1.Kv/Pipeline");
  mock.serve("trivet.v1.Kv", "Pipeline", (stream: Stream) =>
    stream.emit("error", status("INVALID_REQUEST", Code.INVALID_ARGUMENT)),
  );
  down.cut("down");

  const start = Date.now();
  for (const endpoints of [[mock.address], [down.address, mock.address]]) {
    const remote = client(t, endpoints);
    const table = remote.table("t");
    for (const call of [
      () => table.get("k"),
      () => table.get("k", { orOlderMs: Infinity, orValue: 0 }),
      () => table.put("k", 1),
      () => table.getOrLoad("k", () => 1, { ttlMs: 60_000 }),
      () => table.watch()[Symbol.asyncIterator]().next(),
      () => remote.orders.create({ key: "k", user: "ana", amount: "1.00" }),
      () => remote.queue("q").work(Boolean),
      () => remote.isOn("sale"),
    ])
      await rejects(call(), REFUSAL);
  }
  ok(Date.now() - start < TIMEOUT_MS / 2);
});
