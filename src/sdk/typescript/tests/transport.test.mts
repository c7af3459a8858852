// Retries, failures of connections, TLS, and the life of the process.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "node:test";

import { type Metadata, type sendUnaryData, ServerCredentials, status as Code } from "@grpc/grpc-js";
import { Unauthenticated, Unavailable, Undetermined } from "trivet";

import { Mock, refusal, status, value } from "./mock.mjs";
import { client, ENDPOINT, gate, newTable, Proxy, range, run, TIMEOUT_MS, trivet, until } from "./support.mjs";

const APPLIED = { write: { applied: true, version: "9", header: { asOf: "9" } } };

test("a write whose answer is lost takes effect once", async (t) => {
  const [table, proxy] = [await newTable(), await Proxy.start(t)];
  const remote = client(t, proxy.address).table(table.name);
  await remote.get("n");
  proxy.mode = "mute";
  const sum = remote.increment("n");
  await until(() => table.get("n"));
  proxy.cut("open");
  deepEqual([await sum, (await table.get("n"))?.json], [1n, 1]);

  proxy.mode = "mute";
  await rejects(remote.increment("n", 1, { timeoutMs: 500 }), Undetermined);
  proxy.cut("down");
  await rejects(remote.get("n", { timeoutMs: 200 }), Unavailable);
  await rejects(remote.increment("n", 1, { timeoutMs: 200 }), {
    name: "Unavailable",
    message: /no node can be reached/,
  });
});

test("all attempts have one request id, and an open outcome stays undetermined", async (t) => {
  let script: object[] = [];
  const mock = await Mock.start(t, () => script.shift() ?? APPLIED);
  const table = client(t, mock.address).table("t");
  const put = (...reasons: string[]) => ((script = reasons.map((reason) => refusal(reason))), table.put("k", "v"));

  equal(await put("NOT_LEADER", "RESULT_UNDETERMINED", "NO_QUORUM", "OVERLOADED", "KEY_LOCKED", "UNKNOWN_TABLE"), 9n);
  deepEqual([mock.calls.length, new Set(mock.calls.map(({ write }) => JSON.stringify(write?.request))).size], [7, 1]);
  await rejects(put("NO_QUORUM", "PERMISSION_DENIED"), { name: "Denied" });
  await rejects(put("RESULT_UNDETERMINED", "PERMISSION_DENIED"), Undetermined);
  await rejects(put("RESULT_UNDETERMINED", "NOT_AN_INTEGER"), { reason: "NOT_AN_INTEGER" });
  await rejects(put("INTERNAL"), { kind: "internal", stack: /Table\.put/ });
  equal(mock.calls.at(-1)?.seen, "9");
});

test("reasons and fields of a later release are tolerated", async (t) => {
  const script = [refusal("NEW_OUTAGE"), value("v"), refusal("NEW_MISTAKE", Code.INVALID_ARGUMENT)];
  const mock = await Mock.start(t, () => script.shift() ?? {});
  const remote = client(t, mock.address);
  equal((await remote.table("t").get("k"))?.text, "v");
  await rejects(remote.table("t").put("k", "v"), { name: "Invalid", reason: "NEW_MISTAKE" });

  // Fields 20 to 23, one of each wire type, and then the version 5.
  const response = Buffer.from(
    "a001ff01" + "a9010102030405060708" + "b201026869" + "bd0101020304" + "090500000000000000",
    "hex",
  );
  const asIs = (bytes: Buffer) => bytes;
  mock.server.register(
    "/trivet.v1.Kv/Snapshot",
    (_: unknown, send: sendUnaryData<Buffer>) => send(null, response),
    asIs,
    asIs,
    "unary",
  );
  equal(await remote.snapshot(), 5n);
});

test("a change without a request id is not repeated after an open outcome", async (t) => {
  const mock = await Mock.start(t, () => ({}));
  const script = [status("NOT_READY", Code.UNAVAILABLE), { code: Code.UNAVAILABLE, details: "from a proxy" }, null];
  mock.serve("trivet.v1.Table", "Drop", (_: unknown, send: sendUnaryData<object>) => send(script.shift() ?? null, {}));
  await rejects(client(t, mock.address).dropTable("t"), Undetermined);
  equal(script.length, 1);
});

test("refused calls are repeated only within a budget", async (t) => {
  const mock = await Mock.start(t, () => refusal("OVERLOADED", Code.RESOURCE_EXHAUSTED));
  const table = client(t, mock.address).table("t");
  await Promise.all(range(1000).map(() => rejects(table.get("k", { timeoutMs: 2000 }), Unavailable)));
  // The budget allows about 400 retries. Without it, there would be over 3,000.
  ok(mock.calls.length < 2500, `${mock.calls.length} attempts`);
});

test("calls beyond the window wait, the most important first", async (t) => {
  const first = gate();
  const mock = await Mock.start(t, ({ get }) =>
    get?.key.toString() === "first" ? first.opened.then(() => value("v")) : value("v"),
  );
  const table = client(t, mock.address).table("t");
  await table.get("connect");
  mock.streams[0]?.write({ window: 1 });
  await table.get("window");
  const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  const reads = [
    table.get("first", { class: "critical" }),
    table.get("bulk", { class: "bulk", user: "ana", traceparent }),
    table.get("normal"),
    table.get("critical", { class: "critical" }),
  ];
  await until(() => mock.calls.length > 2);
  first.open();
  await Promise.all(reads);
  const sent = mock.calls.slice(2).filter(({ get }) => String(get?.key) !== "first");
  deepEqual(
    sent.map(({ get, rank }) => [String(get?.key), Math.ceil(rank / 128)]),
    [
      ["critical", 3],
      ["normal", 2],
      ["bulk", 1],
    ],
  );
  deepEqual([sent[2]?.user, sent[2]?.traceparent], ["ana", traceparent]);
});

test("a burst of unary calls waits in order, and an unsent call has a definite error", async (t) => {
  const mock = await Mock.start(t, () => ({}));
  const [answering, received] = [gate(), [] as string[]];
  mock.serve(
    "trivet.queue.v1.Queue",
    "Replace",
    ({ request }: { request: { key: string } }, send: sendUnaryData<object>) => {
      received.push(request.key);
      void answering.opened.then(() => send(null, {}));
    },
  );
  mock.serve("trivet.queue.v1.Queue", "Renew", (_: unknown, send: sendUnaryData<object>) => send(null, {}));
  const queue = client(t, mock.address).queue("q");
  const renew = () => queue.renew({ key: "k", token: 1n });
  await renew();

  const keys = range(200).map(String);
  const burst = [...keys.map((key) => queue.replace(key, "")), queue.replace("critical", "", { class: "critical" })];
  await rejects(queue.replace("late", "", { timeoutMs: 50 }), { name: "Unavailable", reason: "DEADLINE_EXCEEDED" });
  await rejects(queue.replace("aborted", "", { signal: AbortSignal.timeout(1) }), { name: "TimeoutError" });
  await renew();
  await until(() => received.length === 64);

  answering.open();
  await Promise.all(burst);
  deepEqual(received, keys.toSpliced(64, 0, "critical"));
  await Promise.all(keys.map((key) => queue.replace(key, "")));
});

test("calls work and time out while a test has replaced the clock and the timers", async (t) => {
  const [table, down] = [await newTable(), await Proxy.start(t)];
  down.cut("down");
  const load = 'const { connect } = require("trivet");';
  const calls = `(async () => {
    const db = connect("${ENDPOINT}", { timeoutMs: 20_000 });
    await db.table("${table.name}").put("k", "v");
    await db.snapshot(["${table.name}"]);
    await connect("${down.address}").table("t").get("k", { timeoutMs: 50 }).catch(({ name }) => console.log(name));
  })();`;
  const timers = 'require("node:test").mock.timers.enable({ apis: ["Date", "setTimeout", "setInterval"], now: 1e12 });';
  for (const start of [`Date.now = () => 1e12; ${load}`, load + timers])
    equal((await run(process.execPath, ["-e", start + calls], { timeout: TIMEOUT_MS })).stdout, "Unavailable\n");
});

test("a node that does not answer is avoided", async (t) => {
  const silent = await Mock.start(t, () => new Promise(() => undefined));
  const healthy = await Mock.start(t, () => value("v"));
  const table = client(t, [silent.address, healthy.address]).table("t").with({ maxAgeMs: 1000 });
  await until(async () => (await table.get("k")) && silent.calls.length > 0);
  const calls = silent.calls.length;
  await Promise.all(range(20).map(() => table.get("k")));
  equal(silent.calls.length, calls);
});

test("calls go to the node that leads the table", async (t) => {
  const nodes = await Promise.all(range(3).map(() => Mock.start(t, () => value("v", { node: 2, role: 1 }))));
  const topology = { nodes: nodes.map(({ address }, id) => ({ id, address })) };
  for (const node of nodes)
    node.serve("trivet.v1.Cluster", "Topology", (_: unknown, send: sendUnaryData<object>) => send(null, topology));
  t.mock.method(Math, "random", () => 0);
  const table = client(
    t,
    nodes.map(({ address }) => address),
  ).table("t");
  await until(async () => (await table.get("k")) && (nodes[2]?.calls.length ?? 0) >= 10);
});

test("a signal or the end of the client ends a call", async (t) => {
  const mock = await Mock.start(t, () => new Promise(() => undefined));
  const [remote, aborting] = [client(t, mock.address), new AbortController()];
  const warnings: Error[] = [];
  process.on("warning", (warning) => warnings.push(warning));
  await rejects(remote.table("t").put("k", "v", { signal: AbortSignal.abort() }), { name: "AbortError" });
  equal(mock.streams.length, 0);

  const reads = range(30).map(() => rejects(remote.table("t").get("k", { signal: aborting.signal }), /not needed/));
  const write = rejects(remote.table("t").put("k", "v"), Undetermined);
  await until(() => mock.calls.some((call) => call.write));
  aborting.abort(new Error("not needed"));
  await Promise.all(reads);
  remote.close();
  await write;
  await rejects(remote.table("t").get("k"), /the client is closed/);
  deepEqual(warnings, []);
});

test("the HTTP port as endpoint names the gRPC port", async (t) => {
  const { nodes } = JSON.parse(await trivet(["cluster", "status", "-o", "json"])) as {
    nodes: { http_address: string }[];
  };
  const wrong = client(t, nodes[0]?.http_address ?? "");
  await rejects(wrong.table("t").get("k"), { message: new RegExp(`HTTP port .* gRPC port, ${ENDPOINT}`) });
});

test("the HTTP port of a secured node names the gRPC port", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "trivet-secured-"));
  const [ca, cert] = [join(folder, "ca"), join(folder, "tls")];
  await trivet(["cert", "ca", "--out", ca]);
  await trivet(["cert", "node", "--ca", ca, "--host", "127.0.0.1", "--out", cert]);
  const free = range(2).map(() => createServer().listen(0, "127.0.0.1"));
  await Promise.all(free.map((server) => once(server, "listening")));
  const [grpc = "", http = ""] = free.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
  for (const server of free) server.close();
  const serve = `serve --id 1 --data data --listen ${grpc} --http ${http} --found 1=${grpc} --tls tls`;
  const node = spawn(resolve(process.env.TRIVET_BINARY ?? ""), serve.split(" "), { cwd: folder, stdio: "ignore" });
  const ended = once(node, "exit");
  t.after(async () => {
    node.kill("SIGKILL");
    await ended;
    rmSync(folder, { recursive: true });
  });
  const admin = ["--endpoints", grpc, "--ca", join(ca, "ca.crt"), "--cert", cert];
  await trivet([...admin, "cluster", "status", "--wait", "60s"]);
  const token = (await trivet([...admin, "token", "create", "app", "--role", "viewer"])).trim();
  const wrong = client(t, http, { tls: { ca: readFileSync(join(ca, "ca.crt")) }, token });
  await rejects(wrong.table("t").get("k"), { message: new RegExp(`gRPC port, ${grpc}`) });
});

test("TLS checks the node, and sends the certificate and the token", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "trivet-tls-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const at = (path: string) => join(folder, path);
  await Promise.all(["ca", "other"].map((name) => trivet(["cert", "ca", "--out", at(name)])));
  await trivet(["cert", "node", "--ca", at("ca"), "--host", "127.0.0.1", "--out", at("node")]);
  await trivet(["cert", "client", "app", "--ca", at("ca"), "--out", at("app")]);
  const pair = { cert_chain: readFileSync(at("node/tls.crt")), private_key: readFileSync(at("node/tls.key")) };
  const mock = await Mock.start(
    t,
    () => value("v"),
    ServerCredentials.createSsl(readFileSync(at("node/ca.crt")), [pair], true),
  );

  const tls = {
    ca: at("app/ca.crt"),
    cert: readFileSync(at("app/tls.crt"), "utf8"),
    key: readFileSync(at("app/tls.key")),
  };
  equal((await client(t, mock.address, { tls, token: "secret\n" }).table("t").get("k"))?.text, "v");
  deepEqual((mock.streams[0]?.metadata as Metadata).get("authorization"), ["Bearer secret"]);
  for (const wrong of [{ ca: at("other/ca.crt") }, { serverName: "other.example" }]) {
    await rejects(
      client(t, mock.address, { tls: { ...tls, ...wrong } })
        .table("t")
        .get("k"),
      Unauthenticated,
    );
  }
  equal(mock.streams.length, 1);
});

test("a program ends by itself when its calls are done, with import and with require", async (t) => {
  const [table, down, mute] = [await newTable(), await Proxy.start(t), await Proxy.start(t)];
  [down.mode, mute.mode] = ["down", "mute"];
  const program = `
    const db = connect("${ENDPOINT},${down.address},${mute.address}", { timeoutMs: ${TIMEOUT_MS} });
    const table = db.table("${table.name}");
    const watch = table.watch()[Symbol.asyncIterator]();
    db.isOn("x").then(() => table.increment("n")).then(() => watch.next()).then(({ value }) => console.log(value.row.text));`;
  const options = { timeout: TIMEOUT_MS };
  const required = await run(process.execPath, ["-e", `const { connect } = require("trivet");${program}`], options);
  const imported = await run(
    process.execPath,
    ["--input-type=module", "-e", `import { connect } from "trivet";${program}`],
    options,
  );
  deepEqual(
    [{ ...required }, { ...imported }],
    [
      { stdout: "1\n", stderr: "" },
      { stdout: "2\n", stderr: "" },
    ],
  );
});

test("the examples of the manual print what it says", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "trivet-manual-"));
  t.after(() => rmSync(folder, { recursive: true }));
  await trivet(["cert", "ca", "--out", join(folder, "ca")]);
  const binary = process.env.TRIVET_BINARY ?? "trivet";
  const args = ["dev", "--", process.execPath, join(process.cwd(), "tests/examples.mjs")];
  const { stdout } = await run(binary, args, { cwd: join(folder, "ca") });
  match(stdout, /ran [1-9]\d* examples/);
});
