// Explains why an endpoint accepts connections but opens no stream.

import { once } from "node:events";
import * as http from "node:http";
import * as net from "node:net";
import * as tls from "node:tls";

import { type Endpoint, type Identity, tlsOptions } from "./connection.js";

/** Maximum length of a page of the HTTP port that is read. */
const PAGE_BYTES_MAX = 4 << 20;

interface ClusterPage {
  node?: number;
  nodes?: { id?: number; address?: string }[];
}

/** If the endpoint is the HTTP port of a node, returns the rest of a sentence that names its gRPC port. */
export async function explainHttpPort(
  endpoint: Endpoint,
  identity: Identity,
  signal: AbortSignal,
): Promise<string | undefined> {
  const session = await fetchJson(endpoint, identity, "/api/v1/session", signal);
  if (session === undefined || !("enforced" in session)) return undefined;
  // A secured node shows this page only to callers that may monitor it.
  const cluster: ClusterPage | undefined = await fetchJson(endpoint, identity, "/api/v1/cluster", signal);
  const address = Array.isArray(cluster?.nodes)
    ? cluster.nodes.find((node) => node.id === cluster.node)?.address
    : undefined;
  return `is the HTTP port of a node: connect to its gRPC port, ${address ?? "7401 by default"}`;
}

async function fetchJson(
  endpoint: Endpoint,
  identity: Identity,
  path: string,
  signal: AbortSignal,
): Promise<object | undefined> {
  const { host, port } = endpoint;
  const plain = net.connect({ host, port }).unref();
  const socket = identity.tls
    ? tls.connect({ ...tlsOptions(endpoint, identity.tls), ALPNProtocols: ["http/1.1"], socket: plain })
    : plain;
  try {
    const headers = identity.token === undefined ? {} : { authorization: `Bearer ${identity.token}` };
    const request = http.get({ host, port, path, headers, signal, createConnection: () => socket });
    const [response] = (await once(request, "response")) as [http.IncomingMessage];
    let page = "";
    for await (const chunk of response.setEncoding("utf8")) {
      page += String(chunk);
      if (page.length > PAGE_BYTES_MAX) return undefined;
    }
    const parsed: unknown = JSON.parse(page);
    return typeof parsed === "object" && parsed !== null ? parsed : undefined;
  } catch {
    return undefined;
  } finally {
    socket.destroy();
  }
}
