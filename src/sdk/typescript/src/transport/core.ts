// Runs calls: selects a node for each attempt, and retries until the deadline. All handles of a client share one core.

import { randomBytes } from "node:crypto";
import { crc32 } from "node:zlib";

import type { Metadata } from "@grpc/grpc-js";

import { failure, required, TrivetError } from "../errors.js";
import { type Answer, type CallInit, encodeCall, type Header, type RequestIdInit } from "../generated/messages.js";
import { CLASSES, type Scope, TIMEOUT_MS } from "../options.js";
import { KnownRules } from "../rules/known.js";
import { abortable, jitter, linked, now, sleep, wallClock } from "../time.js";
import { decode, encode, type Method } from "../wire/codec.js";
import { unanswered } from "../wire/status.js";
import type { Endpoint, Identity } from "./connection.js";
import type { Link } from "./link.js";
import { Nodes, type Route } from "./nodes.js";
import { type Pipelined, PIPELINED_BYTES_MAX, RANKS } from "./pipeline.js";
import { ATTEMPT_MS, Attempts, Budget, type Effect, marginOf } from "./retry.js";
import { WAITING_MAX, Window } from "./window.js";

/** Pause before a retry while the budget is empty. */
const THROTTLED_MS = 500;
/** Retries per second of refused calls, regardless of other calls: enough to notice the end of an overload. */
const REFUSED_RETRIES_PER_SECOND = 5;
/** A user keeps the same rank within a class for this long, in all clients. */
const SAME_RANK_MS = 600_000;
/** Spreads successive calls without a user evenly over the ranks. It has no factor in common with their number. */
const RANK_STEP = 79;
/** Maximum number of warnings that are remembered, so that they are not repeated. */
const WARNED_MAX = 256;
/** The feature level from which nodes take a `ServiceCall` on the pipelined stream. */
const SERVICE_LEVEL = 6;

/** Makes one attempt of a call, with a timeout of `ms`. */
type Attempt<T> = (link: Link, ms: number, deadline: number) => Promise<T>;

/** How a call is routed and repeated. */
export interface Plan extends Route {
  readonly effect: Effect;
  /** The time on the monotonic clock at which the call ends. The default follows from the timeout. */
  readonly deadline?: number | undefined;
  /** Shortest timeout of an attempt, for calls that the node may hold for long. */
  readonly attemptMs?: number | undefined;
  /** Whether the call waits at the node for an event. It then takes no place in the window of its method. */
  readonly isPoll?: boolean | undefined;
  /** The first attempt waits for this. */
  readonly after?: Promise<unknown> | undefined;
  /** For a unary call: a feature level, and the part of the request that a node may ignore below it. */
  readonly needs?: { readonly level: number; readonly feature: string } | undefined;
}

/** The time at which a call that starts now ends. */
export function deadlineOf(scope: Scope): number {
  return now() + (scope.timeoutMs ?? TIMEOUT_MS);
}

export class Core {
  readonly rules = new KnownRules();
  readonly nodes: Nodes;
  /** The newest version that the client has seen. Its writes get later ones, so that snapshots are causal. */
  private seen = 0n;
  private readonly closing = new AbortController();
  private readonly id = randomBytes(8).readBigUInt64LE();
  private sequence = 0;
  private lot = 0;
  /** The link of the latest probe. The next one prefers another. */
  private probed: Link | undefined;
  private readonly windows = new Map<string, Window>();
  private readonly warned = new Set<string>();
  private readonly budget = new Budget();
  /** Each class has its own budget for refused calls, so that bulk work cannot use up that of critical calls. */
  private readonly refused = {
    bulk: new Budget(REFUSED_RETRIES_PER_SECOND),
    normal: new Budget(REFUSED_RETRIES_PER_SECOND),
    critical: new Budget(REFUSED_RETRIES_PER_SECOND),
  };

  constructor(
    endpoints: readonly Endpoint[],
    identity: Identity,
    /** Receives the errors that no caller waits for. */
    readonly warn: (error: Error) => void,
  ) {
    this.nodes = new Nodes(endpoints, identity, (rules) => {
      this.rules.learn(rules);
    });
  }

  /** Is aborted when the client is closed. */
  get closed(): AbortSignal {
    return this.closing.signal;
  }

  close(): void {
    this.closing.abort(failure("INVALID_REQUEST", "the client is closed: connect again"));
    this.nodes.close();
  }

  /** Reports a mistake that the program will probably repeat with each call. */
  warnOnce(message: string): void {
    if (this.warned.has(message)) return;
    if (this.warned.size >= WARNED_MAX) this.warned.clear();
    this.warned.add(message);
    this.warn(new Error(message));
  }

  /** The id of a new write. All attempts must send it unchanged, including its time. */
  requestId(): RequestIdInit {
    return { client: this.id, sequence: ++this.sequence, issuedMs: wallClock() };
  }

  /** Notes what an answer says about versions and leaders. */
  observe(header: Header | undefined, table?: string): void {
    if (header === undefined) return;
    this.see(header.asOf);
    if (table !== undefined) this.nodes.learn(table, header);
  }

  see(version: bigint): void {
    if (version > this.seen) this.seen = version;
  }

  /** Runs a call on the pipelined stream. Adds the caller's fields to `call`. */
  pipelined(scope: Scope, call: CallInit, plan: Plan): Promise<Answer> {
    const prepared = this.prepare(scope, call, plan);
    return this.run(scope, plan, undefined, (link, attemptMs, deadline) => link.send(prepared, attemptMs, deadline));
  }

  /** Makes one attempt of a read for which no caller waits. It does not keep the process alive. */
  async probe(scope: Scope, call: CallInit, route: Route): Promise<Answer> {
    const link = (this.probed = this.nodes.chooseNow(route, this.probed));
    const [rank, ms] = [this.rankOf(scope), scope.timeoutMs ?? TIMEOUT_MS];
    const body = encode(encodeCall, { ...call, rank, user: scope.user });
    const prepared = { body, rank, writes: false, signal: undefined, marginMs: 0, isBackground: true };

    try {
      return await link.send(prepared, ms, now() + ms);
    } catch (error) {
      if (error instanceof TrivetError) link.note(error);
      throw error;
    }
  }

  /** Runs a unary call. */
  unary<Request, Response>(
    scope: Scope,
    method: Method<Request, Response>,
    request: NoInfer<Request>,
    plan: Plan,
  ): Promise<Response> {
    const attempt = this.unaryAttempt(scope, method, encode(method.encode, request), plan);
    return this.run(scope, plan, plan.isPoll ? undefined : this.windowOf(method.path), attempt);
  }

  /** Runs a unary call on the pipelined stream, unless it is too large or the node may not take it there. */
  service<Request, Response>(
    scope: Scope,
    method: Method<Request, Response>,
    request: NoInfer<Request>,
    plan: Plan,
  ): Promise<Response> {
    const body = encode(method.encode, request);
    const unary = this.unaryAttempt(scope, method, body, plan);
    let prepared: Pipelined | undefined;

    return this.run(scope, plan, this.windowOf(method.path), async (link, attemptMs, deadline) => {
      if (body.length > PIPELINED_BYTES_MAX || !link.hasLevel(SERVICE_LEVEL)) return unary(link, attemptMs, deadline);

      prepared ??= this.prepare(scope, { service: { method: method.path, request: body } }, plan);
      const { service } = await link.send(prepared, attemptMs, deadline);
      try {
        return decode(method.decode, required(service, "response"));
      } catch (error) {
        const why = `the response of ${link.endpoint.address} is malformed (${String(error)})`;
        throw unanswered("NOT_READY", why, prepared.writes);
      }
    });
  }

  /** Returns a function that adds the caller's fields to the metadata of a call. */
  headers({ class: callClass, user, traceparent }: Scope): (metadata: Metadata) => Metadata {
    return (metadata) => {
      if (callClass !== undefined) metadata.set("trivet-class", callClass);
      if (user !== undefined) metadata.set("trivet-user", encodeURIComponent(user));
      if (traceparent !== undefined) metadata.set("traceparent", traceparent);
      if (this.seen > 0n) metadata.set("trivet-seen", String(this.seen));
      return metadata;
    };
  }

  /** A link for a new stream. `avoid` carried the previous one. */
  async link(scope: Scope, route: Route, avoid: Link | undefined): Promise<Link> {
    return (
      this.nodes.choose(route, avoid, now()) ?? this.nodes.connect(route, deadlineOf(scope), this.closed, scope.signal)
    );
  }

  /** Adds the caller's fields to `call`, and encodes it. */
  private prepare(scope: Scope, call: CallInit, plan: Plan): Pipelined {
    const [rank, writes] = [this.rankOf(scope), plan.effect !== "read"];
    call.rank = rank;
    call.user = scope.user;
    call.traceparent = scope.traceparent;
    call.seen = writes ? this.seen : undefined;
    const marginMs = marginOf(scope.timeoutMs ?? TIMEOUT_MS);
    return { body: encode(encodeCall, call), rank, writes, signal: scope.signal, marginMs };
  }

  private unaryAttempt<Response>(
    scope: Scope,
    method: Method<never, Response>,
    body: Buffer,
    { effect, needs }: Plan,
  ): Attempt<Response> {
    const [headers, writes] = [this.headers(scope), effect !== "read"];
    return async (link, attemptMs, deadline) => {
      if (needs) await link.requireLevel(needs.level, needs.feature, Math.min(attemptMs, deadline - now()));

      const ms = Math.ceil(Math.min(attemptMs, deadline - now()));
      if (ms <= 0) throw failure("DEADLINE_EXCEEDED", "the call ended before it could be sent: raise timeoutMs");
      return link.unary(method, body, { writes, ms, signal: scope.signal, headers });
    };
  }

  private windowOf(path: string): Window {
    const window = this.windows.get(path) ?? new Window();
    this.windows.set(path, window);
    return window;
  }

  private rankOf({ class: callClass = "normal", user }: Scope): number {
    let lot: number;
    if (user === undefined) {
      lot = this.lot = (this.lot + RANK_STEP) % RANKS;
    } else {
      const period = Buffer.alloc(8);
      period.writeUInt32LE(Math.floor(wallClock() / SAME_RANK_MS));
      lot = (crc32(user, crc32(period)) >>> 16) % RANKS;
    }
    return 1 + RANKS * CLASSES.indexOf(callClass) + lot;
  }

  private async run<T>(scope: Scope, plan: Plan, window: Window | undefined, attempt: Attempt<T>): Promise<T> {
    const { signal } = scope;
    const start = now();
    const deadline = plan.deadline ?? start + (scope.timeoutMs ?? TIMEOUT_MS);
    const refused = this.refused[scope.class ?? "normal"];
    let attempts: Attempts | undefined;
    let link: Link | undefined;
    this.budget.earn();
    refused.earn();
    if (plan.after) await abortable(plan.after, signal);
    for (;;) {
      signal?.throwIfAborted();
      try {
        const failed = link;
        link =
          this.nodes.choose(plan, failed, attempts ? now() : start) ??
          (await this.nodes.connect(plan, deadline, this.closed, signal));
        if (window && !window.tryEnter()) {
          if (window.isOverfull)
            throw failure("OVERLOADED", `${WAITING_MAX} calls wait in the client: start fewer calls at a time`);
          if (!(await window.enter(attempts ? "retry" : (scope.class ?? "normal"), deadline, signal))) break;
          link = this.nodes.choose(plan, failed, now()) ?? link;
        }

        const ms = Math.max(attempts?.attemptMs ?? ATTEMPT_MS, plan.attemptMs ?? 0);
        try {
          return await abortable(attempt(link, ms, deadline), signal);
        } finally {
          window?.leave();
        }
      } catch (error) {
        signal?.throwIfAborted();
        if (!(error instanceof TrivetError)) throw error;
        // The error comes from a callback. Here, the stack also shows the callers that wait.
        Error.captureStackTrace(error);
        link?.note(error);
        attempts ??= new Attempts(plan.effect, start, deadline);
        const pause = attempts.judge(error, now());
        if (link && error.kind !== "back off" && error.kind !== "not found") this.nodes.doubt(link, plan);
        const isRefusal = error.reason === "OVERLOADED" || error.reason === "RATE_LIMITED";
        await this.waitForRetry(attempts, pause, isRefusal ? refused : undefined, signal);
        if (now() >= attempts.lastStart) throw attempts.giveUp(error);
      }
    }

    signal?.throwIfAborted();
    const late = failure(
      "DEADLINE_EXCEEDED",
      "the call waited behind other calls for too long to be sent: start fewer at a time, or raise timeoutMs",
    );
    throw attempts?.giveUp(late) ?? late;
  }

  /**
   * Pauses and takes a retry from a budget. While the budget is empty, a refused call waits for a retry that other calls
   * have earned, and any other call retries slowly.
   */
  private async waitForRetry(
    attempts: Attempts,
    pause: number,
    refused: Budget | undefined,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { controller, detach } = linked(signal, this.closed);
    const wait = (ms: number): Promise<void> => sleep(Math.min(ms, attempts.lastStart - now()), controller.signal);
    try {
      if (pause > 0) await wait(pause);
      if (refused)
        while (now() < attempts.lastStart && !refused.trySpend(now())) await wait(attempts.refusalPauses.next());
      else if (!this.budget.trySpend(now())) await wait(jitter(THROTTLED_MS));
    } catch {
      // The next attempt reports the abort or the closed client.
    } finally {
      detach();
    }
  }
}
