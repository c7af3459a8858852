// Writes src/generated/messages.ts from the protobuf files: types, encoders and decoders for the methods below.
// Also writes src/generated/version.ts from package.json.
//
// General protobuf libraries have no `bigint`, and read a string in a `bytes` field as base64. Here `fixed64` (versions
// and tokens) and `sint64` (counters) are `bigint`, and `uint64` (times and counts) is `number`.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import protobuf from "protobufjs";

const PACKAGE = join(import.meta.dirname, "..");
const PROTO = join(PACKAGE, "../../../proto");
const FILES = ["trivet/v1/admin.proto", "trivet/orders/v1/orders.proto", "trivet/queue/v1/queue.proto"];
const METHODS = {
  "trivet.v1.Kv": "Pipeline Batch Transact Changes Snapshot",
  "trivet.v1.Table": "Create Drop Alter Truncate Describe List",
  "trivet.v1.View": "Create Describe List",
  "trivet.v1.Cluster": "Topology",
  "trivet.v1.Rule": "List Check",
  "trivet.orders.v1.Orders":
    "SetUp CreateOrder Checkout Transition UpdateOrder GetSteps SetSteps GetOrder ListUserOrders ListOrders " +
    "CountOrders ExportOrders EraseUser UserStats GetProduct",
  "trivet.queue.v1.Queue":
    "Put Replace PutInTransaction Take Receive Ack Fail Renew Get Cancel Revive Reschedule Count ListDead List",
  "trivet.queue.v1.Leases": "Acquire Renew Release",
};
// For each scalar type: its TypeScript type, its wire type, its default, and its method of Reader and Writer.
const SCALARS = {
  bool: ["boolean", 0, "false", "bool"],
  uint32: ["number", 0, "0", "uint"],
  int32: ["number", 0, "0", "uint"],
  uint64: ["number", 0, "0", "uint"],
  version: ["bigint", 0, "0n", "bigUint"],
  sint64: ["bigint", 0, "0n", "sint64"],
  fixed64: ["bigint", 1, "0n", "fixed64"],
  string: ["string", 2, '""', "string"],
  bytes: ["Buffer", 2, "EMPTY", "bytes"],
};
const VERSIONS_AS_UINT64 = [".trivet.v1.Call.seen"];

const root = new protobuf.Root();
root.resolvePath = (_, file) => join(PROTO, file);
root.loadSync(FILES).resolveAll();

const nameOf = (type) => (type.fullName.startsWith(".trivet.queue.") ? `Queue${type.name}` : type.name);
const messageOf = (field) => (field.resolvedType instanceof protobuf.Type ? field.resolvedType : undefined);

function scalarOf(field) {
  const kind = VERSIONS_AS_UINT64.includes(field.fullName) ? "version" : field.resolvedType ? "uint32" : field.type;
  if (field.map || !(kind in SCALARS)) throw new Error(`${field.fullName}: add its type to tools/generate.mjs`);
  const [type, wire, zero, method] = SCALARS[kind];
  return { type, wire, zero, method };
}

/** Adds a message and all messages inside it to `found`. */
function collect(type, found) {
  if (found.has(type)) return;
  found.add(type);
  for (const inner of type.fieldsArray.map(messageOf)) if (inner) collect(inner, found);
}

function encoder(type) {
  const name = nameOf(type);
  const members = [];
  const steps = [];
  for (const field of type.fieldsArray) {
    const message = messageOf(field);
    const scalar = message ? undefined : scalarOf(field);
    const element = message ? `${nameOf(message)}Init` : scalar.type;
    const write = (value) =>
      message
        ? `{ const at = w.begin(${field.id * 8 + 2}); encode${nameOf(message)}(w, ${value}); w.end(at); }`
        : `{ w.uint(${field.id * 8 + scalar.wire}); w.${scalar.method}(${value}); }`;
    members.push(`  ${field.name}?: ${field.repeated ? `readonly ${element}[]` : element} | undefined;`);
    const step = field.repeated ? `for (const e of m.${field.name}) ${write("e")}` : write(`m.${field.name}`);
    steps.push(`  if (m.${field.name} !== undefined) ${step}`);
  }
  return [
    `export interface ${name}Init {`,
    ...members,
    "}",
    `export function encode${name}(w: Writer, m: ${name}Init): void {`,
    ...steps,
    "}",
  ];
}

function decoder(type) {
  const name = nameOf(type);
  const members = [];
  const zeros = [];
  const cases = [];
  for (const field of type.fieldsArray) {
    const message = messageOf(field);
    const scalar = message ? undefined : scalarOf(field);
    const element = message ? nameOf(message) : scalar.type;
    const optional = message !== undefined || field.partOf !== null;
    const read = message ? `decode${nameOf(message)}(r, r.limit(end))` : `r.${scalar.method}()`;
    const tag = field.id * 8 + (scalar?.wire ?? 2);
    members.push(`  ${field.name}: ${element}${field.repeated ? "[]" : optional ? " | undefined" : ""};`);
    zeros.push(`${field.name}: ${field.repeated ? "[]" : optional ? "undefined" : scalar.zero}`);
    cases.push(`      case ${tag}: m.${field.name}${field.repeated ? `.push(${read})` : ` = ${read}`}; break;`);
    if (field.repeated && tag % 8 !== 2) {
      const packed = `for (const last = r.limit(end); r.at < last; ) m.${field.name}.push(${read});`;
      cases.push(`      case ${field.id * 8 + 2}: ${packed} break;`);
    }
  }
  return [
    `export interface ${name} {`,
    ...members,
    "}",
    `export function decode${name}(r: Reader, end: number): ${name} {`,
    `  const m: ${name} = { ${zeros.join(", ")} };`,
    "  while (r.at < end) {",
    "    const tag = r.uint();",
    "    switch (tag) {",
    ...cases,
    "      default: r.skip(tag);",
    "    }",
    "  }",
    "  r.expectEnd(end);",
    "  return m;",
    "}",
  ];
}

const requests = new Set();
const responses = new Set();
const services = [];
for (const [path, names] of Object.entries(METHODS)) {
  const service = root.lookupService(path);
  services.push(`export const ${service.name}Service = {`);
  for (const name of names.split(" ")) {
    if (!(name in service.methods)) throw new Error(`the protobuf files have no method ${path}.${name}`);
    const { resolvedRequestType: request, resolvedResponseType: response } = service.methods[name];
    collect(request, requests);
    collect(response, responses);
    services.push(
      `  ${name}: { path: "/${path}/${name}", encode: encode${nameOf(request)}, decode: decode${nameOf(response)} },`,
    );
  }
  services.push("};");
}

const HEADING = "// Generated by tools/generate.mjs. Do not edit.";
const lines = [
  HEADING,
  'import { EMPTY, type Reader, type Writer } from "../wire/codec.js";',
  ...[...requests].flatMap(encoder),
  ...[...responses].flatMap(decoder),
  ...services,
];
mkdirSync(join(PACKAGE, "src/generated"), { recursive: true });
writeFileSync(join(PACKAGE, "src/generated/messages.ts"), `${lines.join("\n")}\n`);

const { version } = JSON.parse(readFileSync(join(PACKAGE, "package.json"), "utf8"));
writeFileSync(join(PACKAGE, "src/generated/version.ts"), `${HEADING}\nexport const VERSION = "${version}";\n`);
