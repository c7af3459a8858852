// The state of one endpoint: its connection, its pipelined stream, and whether it answers.
//
// Calls go only to a link whose stream is open. So a failure to connect never makes a write undetermined.
//
// If its node seems cut off, the link tries a new connection. It changes to that only if the node behind it is ready,
// because an unready node can still answer reads of older states.

import { type ClientDuplexStream, type ClientReadableStream, type Metadata, type StatusObject } from "@grpc/grpc-js";

import { failure, type TrivetError } from "../errors.js";
import { type Answer, ClusterService, type RuleSet, type TopologyResponse } from "../generated/messages.js";
import { abortable, Backoff, clearTimeout, ignore, linked, now, onAbort, setTimeout, TIMER_MS_MAX } from "../time.js";
import { decode, EMPTY, encode, type Method } from "../wire/codec.js";
import { detailsOf, errorOfStatus, isUnready } from "../wire/status.js";
import { asIs, Connection, type Endpoint, type Identity } from "./connection.js";
import { explainHttpPort } from "./diagnose.js";
import { CHECK_EVERY_MS, Doubts } from "./doubts.js";
import type { Pipelined } from "./pipeline.js";
import { Session } from "./session.js";

/** Longest wait for a connection and its stream. Calls use the other links meanwhile. */
const CONNECT_MS = 3000;
/** First and longest pause between attempts to connect. */
const RECONNECT_MS = [20, 1000] as const;
/** After a stream that lasted this long, the pauses start again with the shortest. */
const GOOD_STREAM_MS = 1000;
/** A link that sent nothing for this long while a call timed out is suspect. */
const SILENT_MS = 250;
/** How long a suspect link is avoided. By then, the keepalive has closed the connection to a frozen node. */
const SUSPECT_MS = 4000;
/** A unary call that grpc-js has not ended this long after its deadline is cancelled. */
const OVERDUE_MS = 100;
const TOPOLOGY_TIMEOUT_MS = 5000;
/** Shortest time between two questions whether the feature level has risen. */
const LEVEL_EVERY_MS = 30_000;

/** What a link reports to its owner. */
export interface LinkEvents {
  /** An attempt to connect has ended. */
  settled(link: Link): void;
  rules(rules: RuleSet): void;
}

export class Link {
  /** Why the latest attempt to connect failed. Its kind is `invalid` if further attempts will fail too. */
  error: TrivetError | undefined;
  /** The latest `NOT_READY` with which the node has refused a stream, until it accepts one. */
  refusal: TrivetError | undefined;
  private up: Session | undefined;
  /** The replaced sessions that still have calls. */
  private readonly draining = new Set<Session>();
  /** Each of these ends a stream, so that its owner opens another. */
  private readonly leavers = new Set<() => void>();
  private readonly doubts = new Doubts();
  private readonly closing = new AbortController();
  private isConnecting = false;
  private nextAttempt = 0;
  private readonly pauses = new Backoff(...RECONNECT_MS);
  private receivedAt = 0;
  private suspectUntil = 0;

  constructor(
    readonly endpoint: Endpoint,
    private readonly identity: Identity,
    private readonly events: LinkEvents,
  ) {}

  get isUp(): boolean {
    return this.up !== undefined;
  }

  /** Whether the catalog means this endpoint by an address. */
  hasAddress(address: string): boolean {
    return address === this.endpoint.address || address === this.up?.connection.resolved;
  }

  isSuspect(time: number): boolean {
    return time < this.suspectUntil || this.up?.isGoing === true;
  }

  /** Connects in the background, unless the link has a connection for new calls or pauses after a failure. */
  connectIfDue(time: number): void {
    if ((this.up && !this.up.isGoing) || this.isConnecting || time < this.nextAttempt) return;
    if (this.closing.signal.aborted) return;

    this.isConnecting = true;
    void this.connect(false).then((error) => {
      [this.error, this.isConnecting, this.nextAttempt] = [error, false, now() + this.pauses.next()];
      if (error === undefined || isUnready(error)) this.refusal = error;
      this.events.settled(this);
    });
  }

  /** Looks for another node if the failure of an attempt suggests that this one is cut off or not ready. */
  note(error: TrivetError): void {
    if (this.doubts.note(error)) void this.search();
  }

  /** Asks in the background whether the node is ready. The streams of a cut-off node report no error. */
  check(): void {
    const session = this.up;
    if (session === undefined || !this.doubts.tryCheck(now())) return;

    void session.connection.isReady().then(async (isReady) => {
      if (isReady || this.up !== session) return;
      await this.search();
      // If this endpoint leads to no ready node, another may.
      if (this.up === session) this.endStreams();
    });
  }

  /** Like `check`, unless the node has answered recently. */
  checkIfQuiet(): void {
    if (now() - this.receivedAt >= CHECK_EVERY_MS) this.check();
  }

  /** Calls `leave` when the owner of a stream should end it and open another. Returns a function that undoes this. */
  onLeave(leave: () => void): () => void {
    this.leavers.add(leave);
    return () => this.leavers.delete(leave);
  }

  close(): void {
    this.closing.abort();
    for (const session of [this.up, ...this.draining]) session?.close("the client was closed");
    this.draining.clear();
    this.up = undefined;
  }

  /** Fetches the topology, and notes its feature level. */
  async topology(ms = TOPOLOGY_TIMEOUT_MS): Promise<TopologyResponse> {
    const session = this.current();
    const call = { writes: false, ms, signal: undefined, headers: <T>(metadata: T): T => metadata };
    session.askedAt = now();
    const topology = await this.unary(ClusterService.Topology, EMPTY, call);
    session.level = topology.level;
    return topology;
  }

  /** Whether the cluster is known to have a feature level. If not, the link asks again in the background. */
  hasLevel(level: number): boolean {
    const session = this.current();
    if (session.level < level && now() - session.askedAt >= LEVEL_EVERY_MS) this.topology().catch(ignore);
    return session.level >= level;
  }

  /** Throws `Invalid` if the cluster is below a feature level. It waits at most `ms` for the topology. */
  async requireLevel(needed: number, feature: string, ms: number): Promise<void> {
    if (this.current().level >= needed) return;

    const { level } = await this.topology(Math.ceil(ms));
    if (level >= needed) return;
    const cause = `${feature} need feature level ${needed}, but the cluster is at feature level ${level}`;
    throw failure("INVALID_REQUEST", `${cause}: run \`trivet cluster upgrade\` first`);
  }

  /** Makes one attempt of a call on the pipelined stream. */
  send(call: Pipelined, attemptMs: number, deadline: number): Promise<Answer> {
    return this.current().pipeline.send(call, attemptMs, deadline);
  }

  /** Makes one attempt of a unary call. `headers` adds its metadata. */
  async unary<Response>(
    method: Pick<Method<never, Response>, "path" | "decode">,
    body: Buffer,
    call: { writes: boolean; ms: number; signal: AbortSignal | undefined; headers: (metadata: Metadata) => Metadata },
  ): Promise<Response> {
    const session = this.forNewCall();
    const [{ connection }, sentAt] = [session, now()];
    let removeListener = ignore;
    let timer: NodeJS.Timeout | undefined;
    session.uses++;
    try {
      return await new Promise((resolve, reject) => {
        const metadata = call.headers(connection.metadata());
        // grpc-js compares the deadline with this clock, even if a test has replaced it.
        const options = { deadline: new Date().getTime() + call.ms };
        const read = (bytes: Buffer): Response => decode(method.decode, bytes);
        const started = connection.client.makeUnaryRequest(
          method.path,
          asIs,
          read,
          body,
          metadata,
          options,
          (status, response) => {
            if (!status || detailsOf(status).reason !== undefined) this.noteAlive();
            else if (now() - sentAt >= call.ms - 1) this.noteTimeout(sentAt);
            if (status) reject(errorOfStatus(status, this.endpoint.address, call.writes));
            else resolve(response as Response);
          },
        );
        // A test may have replaced the timer of the deadline. This one also keeps the process alive.
        timer = setTimeout(() => started.cancel(), Math.min(call.ms + OVERDUE_MS, TIMER_MS_MAX));
        removeListener = onAbort(call.signal, () => {
          started.cancel();
        });
      });
    } finally {
      session.uses--;
      clearTimeout(timer);
      removeListener();
    }
  }

  /** Opens a stream of responses. */
  readable<Request, Response>(
    method: Method<Request, Response>,
    request: Request,
    headers: (metadata: Metadata) => Metadata,
  ): ClientReadableStream<Response> {
    const session = this.forNewCall();
    const { connection } = session;
    const read = (bytes: Buffer): Response => decode(method.decode, bytes);
    const stream = connection.client.makeServerStreamRequest(
      method.path,
      asIs,
      read,
      encode(method.encode, request),
      headers(connection.metadata()),
    );
    return session.hold(stream);
  }

  /** Opens a stream of requests and responses. */
  duplex<Request, Response>(
    method: Method<Request, Response>,
    headers: (metadata: Metadata) => Metadata,
  ): ClientDuplexStream<Request, Response> {
    const session = this.forNewCall();
    const { connection } = session;
    const write = (request: Request): Buffer => encode(method.encode, request);
    const read = (bytes: Buffer): Response => decode(method.decode, bytes);
    const metadata = headers(connection.metadata());
    return session.hold(connection.client.makeBidiStreamRequest(method.path, write, read, metadata));
  }

  private current(): Session {
    if (this.up) return this.up;
    throw failure("NOT_READY", `${this.endpoint.address} is no longer connected`);
  }

  private forNewCall(): Session {
    const session = this.current();
    if (session.connection.acceptsCalls) return session;
    throw failure("NOT_READY", `${this.endpoint.address} accepts no further calls on its connection`);
  }

  private noteAlive(): void {
    this.receivedAt = now();
    this.suspectUntil = 0;
  }

  private noteTimeout(sentAt: number): void {
    const time = now();
    if (time - Math.max(sentAt, this.receivedAt) < SILENT_MS || time < this.suspectUntil) return;
    this.suspectUntil = time + SUSPECT_MS;
    this.up?.pipeline.refuseWaiting(`${this.endpoint.address} does not answer`);
  }

  private endStreams(): void {
    for (const leave of [...this.leavers]) leave();
  }

  /** Tries a new connection, unless the latest try is too recent. */
  private async search(): Promise<void> {
    if (this.up === undefined || this.isConnecting || !this.doubts.trySearch(now())) return;

    this.isConnecting = true;
    const error = await this.connect(true);
    this.isConnecting = false;
    this.doubts.endSearch(now(), error === undefined);
    if (error === undefined) this.events.settled(this);
  }

  /** Opens a connection, which replaces the present one. Returns the error if the attempt fails. */
  private async connect(mustBeReady: boolean): Promise<TrivetError | undefined> {
    const { address } = this.endpoint;
    const { controller, detach } = linked(this.closing.signal);
    const { signal } = controller;
    const timer = setTimeout(() => {
      controller.abort();
    }, CONNECT_MS).unref();

    let connection: Connection | undefined;
    try {
      connection = await Connection.open(this.endpoint, this.identity, signal);
      await abortable(connection.handshake(), signal);
      if (mustBeReady && !(await abortable(connection.isReady(), signal))) {
        connection.close();
        return failure("NOT_READY", `${address} is not ready`);
      }

      const session = this.openSession(connection);
      const refusal = await abortable(session.opened, signal);
      signal.throwIfAborted();
      if (refusal === undefined && !session.hasEnded) {
        this.adopt(session);
        return undefined;
      }

      connection.close();
      if (refusal === undefined) return failure("NOT_READY", `${address} has ended its stream`);
      return await this.explain(refusal, connection.error, signal);
    } catch (error) {
      connection?.close();
      const cause = (error as NodeJS.ErrnoException).code ?? String(error);
      return failure(
        "NOT_READY",
        signal.aborted ? `${address} does not answer` : `${address} accepts no connection (${cause})`,
      );
    } finally {
      clearTimeout(timer);
      detach();
    }
  }

  private openSession(connection: Connection): Session {
    return new Session(connection, this.endpoint.address, {
      received: ({ rules }) => {
        this.noteAlive();
        if (rules) this.events.rules(rules);
      },
      timedOut: (sentAt) => {
        this.noteTimeout(sentAt);
      },
      ended: (session) => {
        if (this.up !== session) return;
        this.endStreams();
        this.retire(session);
        this.up = undefined;
      },
    });
  }

  /** Sends all further calls through this session. */
  private adopt(session: Session): void {
    const old = this.up;
    this.up = session;
    this.noteAlive();
    if (old) {
      this.retire(old);
      this.endStreams();
    }

    session.connection.onRefusing(() => {
      if (this.up !== session) return;
      session.isGoing = true;
      this.connectIfDue(now());
    });
  }

  private retire(session: Session): void {
    if (now() - session.startedAt >= GOOD_STREAM_MS) this.pauses.reset();
    this.draining.add(session);
    session.drain(() => this.draining.delete(session));
  }

  private async explain(
    status: StatusObject,
    socketError: NodeJS.ErrnoException | undefined,
    signal: AbortSignal,
  ): Promise<TrivetError> {
    const { address } = this.endpoint;
    if (detailsOf(status).reason !== undefined) return errorOfStatus(status, address, false);
    // The HTTP port of a secured node refuses HTTP/2 in the handshake.
    const code = socketError?.code ?? "";
    if (/CERT|SIGNATURE|ISSUER|ERR_SSL/.test(code) && !code.includes("NO_APPLICATION_PROTOCOL")) {
      return failure(
        "UNAUTHENTICATED",
        `the TLS handshake with ${address} failed (${socketError?.message.trim() ?? ""}): check the option tls`,
      );
    }
    const explained = await explainHttpPort(this.endpoint, this.identity, signal);
    if (explained !== undefined) return failure("INVALID_REQUEST", `${address} ${explained}`);
    const advice = this.identity.tls
      ? "if it runs without TLS, remove the option tls"
      : "if it needs TLS, set the option tls";
    return failure("NOT_READY", `${address} opens no stream (${socketError?.message ?? status.details}); ${advice}`);
  }
}
