// What the tests share. They run under `trivet dev`, beside each other, so each uses names of its own.

import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as net from "node:net";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import { type Client, connect, type ConnectOptions, type CreateTableOptions, type Table } from "trivet";

/** The timeout of calls that must succeed. It is long, because the machine may be busy. */
export const TIMEOUT_MS = 60_000;
export const ENDPOINT = process.env.TRIVET_ENDPOINTS ?? "";
export const db = connect(undefined, { timeoutMs: TIMEOUT_MS });
export const run = promisify(execFile);

export function unique(prefix: string): string {
  return `${prefix}_${randomBytes(5).toString("hex")}`;
}

export function range(length: number): number[] {
  return Array.from({ length }, (_, index) => index);
}

/** Returns a function that gives repeatable numbers below a bound. */
export function seeded(seed: number): (bound: number) => number {
  return (bound) => (seed = (seed * 48_271) % 2_147_483_647) % bound;
}

export async function newTable<T>(options?: CreateTableOptions): Promise<Table<T>> {
  return db.table((await db.createTable(unique("t"), { timeoutMs: TIMEOUT_MS, ...options })).name);
}

/** A client that is closed after the test. */
export function client(t: TestContext, endpoints: string | string[], options?: ConnectOptions): Client {
  const connected = connect(endpoints, { timeoutMs: TIMEOUT_MS, ...options });
  t.after(() => connected.close());
  return connected;
}

/** Like `client`, and collects the texts of its warnings. */
export function warnedClient(t: TestContext, endpoint = ENDPOINT): { remote: Client; warnings: string[] } {
  const warnings: string[] = [];
  return { remote: client(t, endpoint, { onWarning: ({ message }) => warnings.push(message) }), warnings };
}

/** Runs the command line, and returns its output. */
export async function trivet(args: string[], input = ""): Promise<string> {
  const running = run(process.env.TRIVET_BINARY ?? "trivet", ["--deadline", "60s", ...args]);
  running.child.stdin?.on("error", () => undefined).end(input);
  return (await running).stdout;
}

export async function until(condition: () => unknown): Promise<void> {
  const start = Date.now();
  while (!(await condition())) {
    await sleep(10);
    if (Date.now() - start > TIMEOUT_MS) throw new Error(`this never became true: ${String(condition)}`);
  }
}

/** A promise that the test resolves. */
export function gate(): { opened: Promise<void>; open: () => void } {
  const { promise: opened, resolve: open }: PromiseWithResolvers<void> = Promise.withResolvers();
  return { opened, open };
}

/** Forwards connections to the node, and injects faults. */
export class Proxy {
  /** `mute` drops the node's answers, and `down` closes new connections. */
  mode: "open" | "mute" | "down" = "open";
  address = "";
  /** The node for new connections. A load balancer changes it, and leaves open connections alone. */
  target = ENDPOINT;
  connections = 0;
  private readonly sockets = new Set<net.Socket>();

  static async start(t: TestContext): Promise<Proxy> {
    const proxy = new Proxy();
    const server = net.createServer((socket) => proxy.forward(socket)).listen(0, "127.0.0.1");
    await once(server, "listening");
    proxy.address = `127.0.0.1:${(server.address() as net.AddressInfo).port}`;
    t.after(() => {
      server.close();
      proxy.cut("down");
    });
    return proxy;
  }

  /** Closes all connections, and continues in a mode. */
  cut(mode: Proxy["mode"]): void {
    this.mode = mode;
    for (const socket of this.sockets) socket.destroy();
    this.sockets.clear();
  }

  private forward(caller: net.Socket): void {
    this.connections++;
    if (this.mode === "down") {
      caller.destroy();
      return;
    }
    const node = net.connect(Number(this.target.split(":")[1]), "127.0.0.1");
    caller.pipe(node);
    node.on("data", (bytes: Buffer) => this.mode === "open" && caller.write(bytes));
    for (const socket of [caller, node]) {
      this.sockets.add(socket.setNoDelay());
      socket.on("error", () => undefined);
      socket.on("close", () => [caller.destroy(), node.destroy()]);
    }
  }
}
