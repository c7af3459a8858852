// The temporary cluster of `trivet/testing`.

import { deepEqual, equal, match } from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";

import { run, until } from "./support.mjs";

/** Runs a CommonJS program with a temporary directory of its own. Returns its output and that directory. */
async function program(t: TestContext, code: string, env: object = {}): Promise<{ output: string; folder: string }> {
  const folder = mkdtempSync(join(tmpdir(), "trivet-testing-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const script = `const { startTestCluster } = require("trivet/testing"); (async () => { ${code} })()`;
  const { stdout } = await run(process.execPath, ["-e", script], { env: { ...process.env, TMPDIR: folder, ...env } });
  return { output: stdout.trim(), folder };
}

test("a test cluster takes an order at once, and close stops it and removes its data", async (t) => {
  const { output, folder } = await program(
    t,
    `const { db, close } = await startTestCluster({ timeoutMs: 60_000 });
     const { status } = await db.orders.create({ key: "k", user: "ana", amount: "1.00" });
     await close();
     await close();
     console.log(status);`,
  );
  equal(output, "awaiting_payment");
  deepEqual(readdirSync(folder), []);
});

test("a test cluster that is not closed ends with its process", async (t) => {
  const { output, folder } = await program(t, "console.log((await startTestCluster({ orders: false })).endpoint)");
  match(output, /^127\.0\.0\.1:\d+$/);
  // The node removes its data when it ends.
  await until(() => readdirSync(folder, { recursive: true }).length === 1);
});

test("a program that is missing or fails gives an error with the next step", async (t) => {
  const start = "await startTestCluster().catch(({ message }) => console.log(message))";
  for (const [TRIVET_BINARY, expected] of [
    ["./missing", /set TRIVET_BINARY/],
    ["false", /has ended \(1\): see its standard error/],
  ] as const) {
    const { output, folder } = await program(t, start, { TRIVET_BINARY });
    match(output, expected);
    deepEqual(readdirSync(folder), []);
  }
});
