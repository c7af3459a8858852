// Checks the endpoints and the options of a client, and creates it.

import { readFileSync } from "node:fs";
import { isIPv6 } from "node:net";
import { createSecureContext } from "node:tls";

import * as check from "./check.js";
import { Client } from "./client.js";
import { CALL, type CallOptions, DEFAULT_SCOPE, narrow, printable } from "./options.js";
import { Store } from "./rows/store.js";
import type { Endpoint, Identity } from "./transport/connection.js";
import { Core } from "./transport/core.js";

const ENDPOINT = /^(?:\[(?<ipv6>[^\]]+)\]|(?<name>[\w.-]+)):(?<port>\d{1,5})$/;
const PORT_MAX = 65_535;

/** Certificates and keys in PEM. A string that is not PEM is the path of a file. */
export interface TlsOptions {
  /** The certificate of the cluster's authority. The default is the authorities of Node.js. */
  ca?: string | Uint8Array | undefined;
  /** The client's certificate. It needs `key`. */
  cert?: string | Uint8Array | undefined;
  key?: string | Uint8Array | undefined;
  /** The name that the certificates of the nodes must have. The default is the host of each endpoint. */
  serverName?: string | undefined;
}

/** Options of a client. Those of `CallOptions` are the defaults of its calls. */
export interface ConnectOptions extends CallOptions {
  /** Connects with TLS. The default is plaintext. */
  tls?: TlsOptions | undefined;
  /** The token that proves the client's identity. It needs `tls`. */
  token?: string | undefined;
  /** Memory for a near cache, which answers `get` with `maxAgeMs`. The default is 0: no cache. */
  nearCacheBytes?: number | undefined;
  /** Changes nothing. Like the variable `TRIVET_ROW_JSON`, it throws a `RangeError` unless it is `shared`. */
  rowJson?: "shared" | undefined;
  /** Receives warnings, and the errors that no caller waits for. The default is `process.emitWarning`. */
  onWarning?: ((warning: Error) => void) | undefined;
}

/**
 * Returns a client, which connects at its first call.
 *
 * `endpoints` are the gRPC ports of nodes or of a load balancer, such as `"10.0.0.1:7401,10.0.0.2:7401"`. The default is
 * the variable `TRIVET_ENDPOINTS`. The client uses no other addresses.
 */
export function connect(endpoints?: string | readonly string[], options: ConnectOptions = {}): Client {
  const scope = narrow(DEFAULT_SCOPE, options, [...CALL, "tls", "token", "nearCacheBytes", "rowJson", "onWarning"]);
  const nearCacheBytes = check.count("nearCacheBytes", options.nearCacheBytes ?? 0, 0, Number.MAX_SAFE_INTEGER);
  const warn = options.onWarning ?? emitWarning;
  check.callable("onWarning", warn);
  checkRowJson(options.rowJson);

  const core = new Core(endpointsOf(endpoints ?? process.env.TRIVET_ENDPOINTS), identityOf(options), warn);
  return new Client(new Store(core, nearCacheBytes), scope);
}

function emitWarning(warning: Error): void {
  process.emitWarning(warning.message, "TrivetWarning");
}

/** Refuses a program that expects a new document from each use of `row.json`. It could skip its writes. */
function checkRowJson(option: unknown): void {
  const variable = process.env.TRIVET_ROW_JSON === "" ? undefined : process.env.TRIVET_ROW_JSON;
  const [name, given] = option === undefined ? ["TRIVET_ROW_JSON", variable] : ["rowJson", option];
  if (given === undefined || given === "shared") return;

  const shown = typeof given === "string" ? JSON.stringify(given) : check.describe(given);
  throw new RangeError(
    `${name} is ${shown}, but each use of row.json returns the same document: where the program needs the ` +
      `stored value too, change a structuredClone(row.json); then remove ${name}`,
  );
}

function endpointsOf(endpoints: string | readonly string[] | undefined): Endpoint[] {
  if (endpoints === undefined) throw new TypeError("no endpoints: pass them to connect, or set TRIVET_ENDPOINTS");
  const given = typeof endpoints === "string" ? endpoints.split(",") : check.list("the endpoints", endpoints);
  if (given.length === 0) throw new RangeError("the endpoints must not be empty");
  return [...new Set(given.map((address) => check.text("an endpoint", address).trim()))].map((address) => {
    const { ipv6, name, port } = ENDPOINT.exec(address)?.groups ?? {};
    const host = ipv6 !== undefined && isIPv6(ipv6) ? ipv6 : name;
    if (host === undefined || !(Number(port) >= 1 && Number(port) <= PORT_MAX)) {
      throw new RangeError(
        `the endpoint ${JSON.stringify(address)} must have the form host:port, such as 10.0.0.1:7401 or [::1]:7401`,
      );
    }
    return { address, host, port: Number(port) };
  });
}

function identityOf({ tls, token }: ConnectOptions): Identity {
  if (tls === undefined) {
    if (token !== undefined)
      throw new TypeError("a token needs the option tls, because it must not be sent in plaintext");
    return { tls, token };
  }
  check.properties("tls", tls, ["ca", "cert", "key", "serverName"]);
  if ((tls.cert === undefined) !== (tls.key === undefined)) throw new TypeError("tls.cert and tls.key need each other");
  const [ca, cert, key] = (["ca", "cert", "key"] as const).map((part) => check.optional(pem, `tls.${part}`, tls[part]));
  return {
    tls: {
      context: createSecureContext({ ca, cert, key }),
      serverName: check.optional(check.name, "tls.serverName", tls.serverName),
    },
    token: token === undefined ? undefined : printable("token", check.text("token", token).trim()),
  };
}

function pem(what: string, value: unknown): Buffer {
  const bytes =
    typeof value === "string" && !value.includes("-----BEGIN") ? readFileSync(value) : check.bytes(what, value);
  if (!bytes.includes("-----BEGIN")) throw new RangeError(`${what} must be in PEM`);
  return bytes;
}
