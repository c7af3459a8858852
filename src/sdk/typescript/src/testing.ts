// The export `trivet/testing`: a temporary cluster for tests. It needs no particular test runner.

import { type ChildProcessByStdio, spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";

import * as check from "./check.js";
import type { Client } from "./client.js";
import { connect, type ConnectOptions } from "./connect.js";
import { within } from "./time.js";

/** Maximum time for the start of the node, and for the set-up of orders. */
const START_TIMEOUT_MS = 60_000;
/** Prints the endpoint, and ends with its input. So the node also ends if the tests are killed. */
const COMMAND = "console.log(process.env.TRIVET_ENDPOINTS); process.stdin.resume()";

type NodeProcess = ChildProcessByStdio<Writable, Readable, null>;

/** Options of `startTestCluster`. Those of `ConnectOptions` apply to its client. */
export interface TestClusterOptions extends Omit<ConnectOptions, "tls" | "token"> {
  /** Whether the cluster has the tables and views of orders, checkouts and products. The default is true. */
  orders?: boolean | undefined;
}

/** A running cluster of one node. */
export interface TestCluster {
  /** A client of the cluster. */
  readonly db: Client;
  /** The address for `connect`, or for the variable `TRIVET_ENDPOINTS`. */
  readonly endpoint: string;
  /** Closes the client, stops the node and removes its data. */
  readonly close: () => Promise<void>;
}

/**
 * Starts a cluster without data that can take an order at once. It runs `$TRIVET_BINARY`, or else `trivet` from the
 * path. The cluster does not keep the process alive, and ends with it.
 */
export async function startTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  check.entries("the options", options);
  const { orders = true, ...connectOptions } = options;
  check.flag("orders", orders);

  const data = await mkdtemp(join(tmpdir(), "trivet-"));
  const node = spawn(process.env.TRIVET_BINARY || "trivet", ["dev", "--", process.execPath, "-e", COMMAND], {
    env: { ...process.env, TMPDIR: data, NODE_OPTIONS: "" },
    stdio: ["pipe", "pipe", "inherit"],
  });
  const ended = endOf(node);

  let db: Client | undefined;
  const close = async (): Promise<void> => {
    db?.close();
    node.ref();
    // An orderly stop would wait for seconds if the tests have left a client open.
    if (node.pid !== undefined) node.kill("SIGKILL");
    await ended;
    node.stdin.destroy();
    await rm(data, { recursive: true, force: true });
  };

  try {
    const endpoint = await endpointOf(node, ended);
    db = connect(endpoint, connectOptions);
    const parts = { checkout: true, archivedStats: true, products: true };
    if (orders) await db.orders.setUp({ ...parts, shards: 1, timeoutMs: START_TIMEOUT_MS });

    node.unref();
    for (const pipe of [node.stdin, node.stdout]) if (pipe instanceof Socket) pipe.unref();
    return { db, endpoint, close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Resolves when the process has ended or has failed to start. The error is for a caller that waits for its start. */
function endOf(node: NodeProcess): Promise<Error> {
  return new Promise((resolve) => {
    node.on("error", (cause) => {
      resolve(new Error(`cannot run ${node.spawnfile}: add trivet to PATH, or set TRIVET_BINARY to it`, { cause }));
    });
    node.on("exit", (code, signal) => {
      resolve(new Error(`\`${node.spawnfile} dev\` has ended (${code ?? signal ?? ""}): see its standard error`));
    });
  });
}

async function endpointOf(node: NodeProcess, ended: Promise<Error>): Promise<string> {
  const line = new Promise<string>((resolve) => createInterface(node.stdout).once("line", resolve));
  const outcome = await within(START_TIMEOUT_MS, Promise.race([line, ended]));
  if (typeof outcome === "string") return outcome;
  throw outcome ?? new Error(`the node was not ready after ${START_TIMEOUT_MS} ms: see its standard error`);
}
