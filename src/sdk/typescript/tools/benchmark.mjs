// Measures linearizable gets of 64 tasks, first with this library and then with the Rust client.
//
//   npm run build && trivet dev -- node tools/benchmark.mjs [SECONDS]
//
// The cluster is that of TRIVET_ENDPOINTS. `trivet bench` is the program TRIVET_BINARY, or `trivet` on the path.

import { execFileSync } from "node:child_process";
import { connect } from "trivet";

const [TASKS, KEYS, VALUE_BYTES] = [64, 10_000, 256];
const WARM_UP_SECONDS = 1;
const seconds = Number(process.argv[2] ?? 10);

const db = connect();
await db.createTable("bench_typescript", { existOk: true });
const table = db.table("bench_typescript");
const inTasks = (task) => Promise.all(Array.from({ length: TASKS }, (_, number) => task(number)));

await inTasks(async (first) => {
  for (let key = first; key < KEYS; key += TASKS) await table.put(`key-${key}`, Buffer.alloc(VALUE_BYTES, "v"));
});

async function getsPerSecond(duration) {
  const start = performance.now();
  let gets = 0;
  await inTasks(async () => {
    for (; performance.now() - start < duration * 1000; gets++) {
      const row = await table.get(`key-${Math.floor(Math.random() * KEYS)}`);
      if (row?.value.length !== VALUE_BYTES) throw new Error("a get returned a wrong value");
    }
  });
  return (gets * 1000) / (performance.now() - start);
}

await getsPerSecond(WARM_UP_SECONDS);
const before = process.cpuUsage();
const own = await getsPerSecond(seconds);
const { user, system } = process.cpuUsage(before);
const microseconds = (user + system) / (own * seconds);
console.log(`TypeScript: ${Math.round(own)} gets/s, ${microseconds.toFixed(1)} us of processor time each`);

const load = `--load --mix read --concurrency ${TASKS} --keys ${KEYS} --value-size ${VALUE_BYTES} --time ${seconds}s -o json`;
const report = JSON.parse(execFileSync(process.env.TRIVET_BINARY ?? "trivet", ["bench", ...load.split(" ")]));
const rust = report.all.ops_per_s;
console.log(`Rust: ${Math.round(rust)} gets/s`);
console.log(`ratio: ${(own / rust).toFixed(2)}`);
