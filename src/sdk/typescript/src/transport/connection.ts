// One gRPC connection that never keeps the process alive.
//
// grpc-js keeps the process alive while any call is open, and the pipelined stream is always open. So the connection
// takes the socket over through its credentials. Callers that wait for an answer hold a timer instead.

import { once } from "node:events";
import * as net from "node:net";
import * as tls from "node:tls";

import {
  CallCredentials,
  ChannelCredentials,
  Client,
  connectivityState,
  type experimental,
  Metadata,
} from "@grpc/grpc-js";

import { VERSION } from "../generated/version.js";
import { clearTimeout, setTimeout } from "../time.js";
import { EMPTY } from "../wire/codec.js";

/** The address of a node. */
export interface Endpoint {
  readonly address: string;
  readonly host: string;
  readonly port: number;
}

/** How the client proves its identity and checks that of the nodes. */
export interface Identity {
  readonly tls: { context: tls.SecureContext; serverName: string | undefined } | undefined;
  readonly token: string | undefined;
}

const CHANNEL_OPTIONS = {
  // A node that answers no ping for two seconds is frozen or cut off.
  "grpc.keepalive_time_ms": 1000,
  "grpc.keepalive_timeout_ms": 2000,
  "grpc.max_receive_message_length": 64 << 20,
  "grpc-node.flow_control_window": 4 << 20,
  // Only the library knows which calls are safe to repeat.
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.enable_channelz": 0,
  "grpc.use_local_subchannel_pool": 1,
};

const HEALTH_PATH = "/grpc.health.v1.Health/Check";
const HEALTH_TIMEOUT_MS = 3000;
/** An encoded `HealthCheckResponse` with the status `SERVING` begins with these bytes. */
const SERVING = Buffer.from([8, 1]);

/** Passes an encoded message on. */
export const asIs = (bytes: Buffer): Buffer => bytes;

/** The options with which Node.js checks the certificate of a node. */
export function tlsOptions(
  { host }: Endpoint,
  { context, serverName }: NonNullable<Identity["tls"]>,
): tls.ConnectionOptions {
  const name = serverName ?? host;
  return { secureContext: context, host: name, servername: net.isIP(name) ? undefined : name };
}

/** A gRPC channel for one socket. After a failure, the owner opens a new connection. */
export class Connection extends ChannelCredentials {
  readonly client: Client;
  /** Why the socket or its TLS handshake failed. */
  error: Error | undefined;
  private socket: net.Socket | undefined;
  private closed = false;

  private constructor(
    private readonly endpoint: Endpoint,
    private readonly identity: Identity,
    /** The IP address and port that the endpoint has resolved to. */
    readonly resolved: string,
  ) {
    super();
    const target = `${resolved.startsWith("[") ? "ipv6" : "ipv4"}:${resolved}`;
    this.client = new Client(target, this, { ...CHANNEL_OPTIONS, "grpc.default_authority": endpoint.address });
  }

  /**
   * Checks that the endpoint accepts connections, and returns a channel to it. grpc-js cannot cancel a TCP handshake, so
   * an address that drops packets would keep the process alive for minutes without this check.
   */
  static async open(endpoint: Endpoint, identity: Identity, signal: AbortSignal): Promise<Connection> {
    const probe = net.connect({ host: endpoint.host, port: endpoint.port, autoSelectFamily: true }).unref();
    try {
      await once(probe, "connect", { signal });
      const ip = probe.remoteAddress ?? endpoint.host;
      return new Connection(endpoint, identity, `${net.isIPv6(ip) ? `[${ip}]` : ip}:${endpoint.port}`);
    } finally {
      probe.destroy();
    }
  }

  /** Waits for the end of the handshakes. A call that waited for them instead would keep the process alive. */
  async handshake(): Promise<void> {
    const channel = this.client.getChannel();
    let state = channel.getConnectivityState(true);
    while (state === connectivityState.IDLE || state === connectivityState.CONNECTING) {
      await new Promise((resolve) => {
        channel.watchConnectivityState(state, Infinity, resolve);
      });
      state = channel.getConnectivityState(false);
    }
  }

  /** Whether new calls can begin. After a GOAWAY, only the open streams continue. */
  get acceptsCalls(): boolean {
    return this.client.getChannel().getConnectivityState(false) === connectivityState.READY;
  }

  /** Calls `listener` once when the connection no longer accepts calls. */
  onRefusing(listener: () => void): void {
    this.client.getChannel().watchConnectivityState(connectivityState.READY, Infinity, listener);
  }

  /** Whether the node passes its health check. The call has no deadline, whose timer would keep the process alive. */
  isReady(): Promise<boolean> {
    if (!this.acceptsCalls) return Promise.resolve(false);
    return new Promise((resolve) => {
      const call = this.client.makeUnaryRequest(HEALTH_PATH, asIs, asIs, EMPTY, this.metadata(), (_, response) => {
        clearTimeout(timer);
        resolve(response?.subarray(0, SERVING.length).equals(SERVING) ?? false);
      });
      const timer = setTimeout(() => {
        call.cancel();
      }, HEALTH_TIMEOUT_MS).unref();
    });
  }

  /** The metadata that every call needs. */
  metadata(): Metadata {
    const metadata = new Metadata();
    metadata.set("trivet-version", VERSION);
    if (this.identity.token !== undefined) metadata.set("authorization", `Bearer ${this.identity.token}`);
    return metadata;
  }

  /** Ends all calls on the connection. */
  close(): void {
    this.closed = true;
    this.client.close();
    this.socket?.destroy();
  }

  override _isSecure(): boolean {
    return this.identity.tls !== undefined;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(): experimental.SecureConnector {
    return {
      connect: async (socket) => ({ socket: await this.adopt(socket), secure: this._isSecure() }),
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => CallCredentials.createEmpty(),
      destroy: () => undefined,
    };
  }

  private async adopt(plain: net.Socket): Promise<net.Socket> {
    if (this.closed || this.socket) throw new Error("the connection was closed");
    const settings = this.identity.tls;
    const socket = settings
      ? tls.connect({ ...tlsOptions(this.endpoint, settings), socket: plain, ALPNProtocols: ["h2"] })
      : plain;
    this.socket = socket.unref();
    socket.ref = () => socket;
    socket.on("error", (error: Error) => (this.error ??= error));
    if (settings) await once(socket, "secureConnect");
    return socket;
  }
}
