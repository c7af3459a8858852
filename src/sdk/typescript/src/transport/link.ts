// The state of one endpoint: its connection, its pipelined stream, and whether it answers.
//
// Calls go only to a link whose stream is open. So a failure to connect never makes a write undetermined.

import { type ClientDuplexStream, type ClientReadableStream, type Metadata, type StatusObject } from "@grpc/grpc-js";

import { failure, type TrivetError } from "../errors.js";
import { type Answer, KvService, type PipelineResponse, type RuleSet } from "../generated/messages.js";
import { abortable, Backoff, clearTimeout, ignore, now, onAbort, setTimeout, TIMER_MS_MAX } from "../time.js";
import { decode, encode, type Method } from "../wire/codec.js";
import { detailsOf, errorOfStatus } from "../wire/status.js";
import { Connection, type Endpoint, type Identity } from "./connection.js";
import { explainHttpPort } from "./diagnose.js";
import { Pipeline, type Pipelined } from "./pipeline.js";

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

/** What a link reports to its owner. */
export interface LinkEvents {
  /** An attempt to connect has ended. */
  settled(link: Link): void;
  rules(rules: RuleSet): void;
}

const asIs = (bytes: Buffer): Buffer => bytes;

export class Link {
  /** Why the latest attempt to connect failed. Its kind is `invalid` if further attempts will fail too. */
  error: TrivetError | undefined;
  private up: { connection: Connection; pipeline: Pipeline } | undefined;
  private connecting: AbortController | undefined;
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
    return time < this.suspectUntil;
  }

  /** Connects in the background, unless the link is up or pauses after a failure. */
  connectIfDue(time: number): void {
    if (this.up || this.connecting || time < this.nextAttempt) return;
    const controller = (this.connecting = new AbortController());
    const timer = setTimeout(() => {
      controller.abort();
    }, CONNECT_MS).unref();
    void this.connect(controller.signal).then((error) => {
      clearTimeout(timer);
      [this.error, this.connecting, this.nextAttempt] = [error, undefined, now() + this.pauses.next()];
      this.events.settled(this);
    });
  }

  close(): void {
    this.nextAttempt = Infinity;
    this.connecting?.abort();
    this.drop("the client was closed");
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
    const { connection } = this.current();
    const sentAt = now();
    let removeListener = ignore;
    let timer: NodeJS.Timeout | undefined;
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
    const { connection } = this.current();
    const read = (bytes: Buffer): Response => decode(method.decode, bytes);
    const stream = connection.client.makeServerStreamRequest(
      method.path,
      asIs,
      read,
      encode(method.encode, request),
      headers(connection.metadata()),
    );
    return stream.on("error", ignore);
  }

  /** Opens a stream of requests and responses. */
  duplex<Request, Response>(
    method: Method<Request, Response>,
    headers: (metadata: Metadata) => Metadata,
  ): ClientDuplexStream<Request, Response> {
    const { connection } = this.current();
    const write = (request: Request): Buffer => encode(method.encode, request);
    const read = (bytes: Buffer): Response => decode(method.decode, bytes);
    return connection.client
      .makeBidiStreamRequest(method.path, write, read, headers(connection.metadata()))
      .on("error", ignore);
  }

  private current(): NonNullable<Link["up"]> {
    if (this.up) return this.up;
    throw failure("NOT_READY", `${this.endpoint.address} is no longer connected`);
  }

  private noteAlive(): void {
    this.receivedAt = now();
    this.suspectUntil = 0;
  }

  private noteTimeout(sentAt: number): void {
    const time = now();
    if (time - Math.max(sentAt, this.receivedAt) < SILENT_MS || this.isSuspect(time)) return;
    this.suspectUntil = time + SUSPECT_MS;
    this.up?.pipeline.refuseWaiting(`${this.endpoint.address} does not answer`);
  }

  private drop(why: string): void {
    this.up?.pipeline.abandon(why);
    this.up?.connection.close();
    this.up = undefined;
  }

  /** Returns the error if the attempt fails. */
  private async connect(signal: AbortSignal): Promise<TrivetError | undefined> {
    const { address } = this.endpoint;
    let connection: Connection | undefined;
    try {
      connection = await Connection.open(this.endpoint, this.identity, signal);
      await abortable(connection.handshake(), signal);
      const refusal = await abortable(this.openStream(connection), signal);
      if (refusal === undefined) return undefined;
      connection.close();
      return await this.explain(refusal, connection.error, signal);
    } catch (error) {
      connection?.close();
      const cause = (error as NodeJS.ErrnoException).code ?? String(error);
      return failure(
        "NOT_READY",
        signal.aborted ? `${address} does not answer` : `${address} accepts no connection (${cause})`,
      );
    }
  }

  /** Opens the pipelined stream. Returns the status if the stream ends before the node has accepted it. */
  private openStream(connection: Connection): Promise<StatusObject | undefined> {
    const { address } = this.endpoint;
    const read = (bytes: Buffer): PipelineResponse => decode(KvService.Pipeline.decode, bytes);
    const stream = connection.client.makeBidiStreamRequest(KvService.Pipeline.path, asIs, read, connection.metadata());
    const pipeline = new Pipeline(
      address,
      (message) => stream.write(message),
      (sentAt) => {
        this.noteTimeout(sentAt);
      },
    );
    let openedAt = 0;
    return new Promise((resolve) => {
      stream.on("error", ignore);
      stream.on("metadata", (metadata: Metadata) => {
        if (!metadata.get("content-type")[0]?.toString().startsWith("application/grpc")) return;
        [this.up, openedAt] = [{ connection, pipeline }, now()];
        this.noteAlive();
        resolve(undefined);
      });
      stream.on("data", (message: PipelineResponse) => {
        this.noteAlive();
        if (message.rules) this.events.rules(message.rules);
        pipeline.deliver(message);
      });
      stream.on("status", (status: StatusObject) => {
        resolve(status);
        if (this.up?.connection !== connection) return;
        if (now() - openedAt >= GOOD_STREAM_MS) this.pauses.reset();
        this.drop(`${address} is no longer connected (${status.details})`);
      });
    });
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
