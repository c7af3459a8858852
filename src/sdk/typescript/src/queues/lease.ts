// Leases: named locks that end unless their holder renews them.

import { randomBytes } from "node:crypto";
import { hostname } from "node:os";

import * as check from "../check.js";
import { conflict, hasReason, LeaseBusy, required } from "../errors.js";
import { LeasesService, type QueueLease } from "../generated/messages.js";
import { CALL, type CallOptions, narrow, type Scope } from "../options.js";
import { parseJson } from "../rows/json.js";
import { ignore, linked, now } from "../time.js";
import type { Core } from "../transport/core.js";
import { poll } from "./queue.js";
import { leaseMsOf, Renewal } from "./renewal.js";

/** Options for acquiring a lease. */
export interface LeaseOptions extends CallOptions {
  /** Describes the caller for people. The default is the host name and the process id. A random suffix is added. */
  holder?: string | undefined;
  /** The lease ends this long after its latest renewal. The default is 30 seconds. */
  ttlMs?: number | undefined;
  /** How long to wait while another caller holds the lease. It does not count towards `timeoutMs`. */
  waitMs?: number | undefined;
}

/** Describes a lease that any caller holds. */
export type LeaseInfo = Readonly<Pick<Lease, "name" | "holder" | "token" | "expiresMs">>;

/** The table and its rows are part of the stored format (docs/internals/formats.md). */
const TABLE = "trivet.leases";
const LEASE = [...CALL, "holder", "ttlMs", "waitMs"];

/** A lease that this client has acquired. */
export class Lease {
  readonly name: string;
  readonly holder: string;
  /** The fencing token. Each holder has a greater one than the holder before. */
  readonly token: bigint;
  /** When the lease ends, in milliseconds since 1970 by the cluster's clock. */
  expiresMs: number;
  /**
   * Whether `hold` renews the lease, and relies on its length.
   * @internal
   */
  isHeld = false;

  /** @internal */
  constructor(
    /** @internal */
    private readonly core: Core,
    /** @internal */
    private readonly scope: Scope,
    /** @internal */
    readonly leaseMs: number,
    lease: QueueLease,
  ) {
    this.name = lease.name;
    this.holder = lease.holder;
    this.token = lease.token;
    this.expiresMs = lease.expiresMs;
  }

  /** Lets the lease end after `ttlMs`, by default its first length. Throws `Conflict` if it has ended. */
  async renew(options?: CallOptions & { ttlMs?: number | undefined }): Promise<void> {
    const scope = narrow(this.scope, options, [...CALL, "ttlMs"]);
    const leaseMs = leaseMsOf(options?.ttlMs ?? this.leaseMs, "ttlMs");
    if (this.isHeld && leaseMs !== this.leaseMs) throw new TypeError("hold renews this lease: pass ttlMs to hold");
    const request = { name: this.name, token: this.token, leaseMs };
    this.expiresMs = (await this.core.unary(scope, LeasesService.Renew, request, { effect: "idempotent" })).expiresMs;
  }

  /** Ends the lease. Returns false if it had ended already, which a lost answer to this call can also cause. */
  async release(options?: CallOptions): Promise<boolean> {
    const request = { name: this.name, token: this.token };
    return (
      await this.core.unary(narrow(this.scope, options, CALL), LeasesService.Release, request, { effect: "idempotent" })
    ).released;
  }
}

/** The leases of the cluster. */
export class Leases {
  /** @internal */
  constructor(
    /** @internal */
    private readonly core: Core,
    /** @internal */
    private readonly scope: Scope,
  ) {}

  /** Acquires a lease, which the caller must renew and release. Returns `null` if another caller holds it. */
  async acquire(name: string, options?: LeaseOptions): Promise<Lease | null> {
    const lease = await acquire(this.core, this.scope, name, options);
    return typeof lease === "string" ? null : lease;
  }

  /** Describes the current holder of a lease. Returns `null` if the lease is free. */
  async get(name: string, options?: CallOptions): Promise<LeaseInfo | null> {
    const scope = narrow(this.scope, options, CALL);
    const get = { table: TABLE, key: Buffer.from(check.name("the name of a lease", name)) };
    const answer = await this.core
      .pipelined(scope, { get }, { effect: "read", table: TABLE })
      .catch((error: unknown) => {
        if (!hasReason(error, "UNKNOWN_TABLE")) throw error;
        return undefined;
      });

    const row = answer?.get?.found;
    if (row === undefined) return null;
    const { holder, token } = parseJson(row.value) as { holder: string; token?: bigint | number };
    return { name, holder, token: BigInt(token ?? row.version), expiresMs: required(row.expiresMs, "expiry") };
  }

  /**
   * Holds a lease while `work` runs, and returns its result. `signal` fires before the lease ends if no renewal succeeds.
   * Throws `LeaseBusy` if another caller holds the lease, and `LeaseLost` if it was lost during the work.
   */
  async hold<R>(
    name: string,
    work: (lease: Lease, signal: AbortSignal) => R | PromiseLike<R>,
    options?: LeaseOptions,
  ): Promise<R> {
    return hold(this.core, this.scope, name, work, options);
  }
}

/** Returns the lease, or the name of its holder. */
async function acquire(
  core: Core,
  outer: Scope,
  name: string,
  options: LeaseOptions | undefined,
): Promise<Lease | string> {
  const scope = narrow(outer, options, LEASE);
  const leaseMs = leaseMsOf(options?.ttlMs, "ttlMs");
  // After a lost answer, the suffix shows that the holder of the busy lease is this call.
  const holder = `${check.name("holder", options?.holder ?? `${hostname()}:${process.pid}`)} #${randomBytes(6).toString("hex")}`;
  const request = { name: check.name("the name of a lease", name), holder, leaseMs };
  let other = "";
  const lease = await poll(scope, options?.waitMs, async (waitMs, plan) => {
    const response = await core.unary(
      scope,
      LeasesService.Acquire,
      { ...request, waitMs },
      { ...plan, effect: "idempotent" },
    );
    other = required(response.lease, "lease").holder;
    return other === holder ? response.lease : undefined;
  });
  return lease ? new Lease(core, { ...scope, signal: undefined }, leaseMs, lease) : other;
}

async function hold<R>(
  core: Core,
  outer: Scope,
  name: string,
  work: (lease: Lease, signal: AbortSignal) => R | PromiseLike<R>,
  options: LeaseOptions | undefined,
): Promise<R> {
  check.callable("the work", work);
  const lease = await acquire(core, outer, name, options);
  if (typeof lease === "string")
    throw conflict(`${lease} holds the lease ${name}: try again later, or pass waitMs`, LeaseBusy);
  lease.isHeld = true;
  try {
    // The caller may have waited, so only a renewal shows on this clock how long the lease lasts.
    const since = now();
    await lease.renew();
    const renewal = new Renewal(lease.leaseMs, since, (signal) => lease.renew({ signal }));
    const { controller, detach } = linked(renewal.lost, options?.signal ?? outer.signal, core.closed);
    try {
      const result = await work(lease, controller.signal);
      renewal.lost.throwIfAborted();
      return result;
    } catch (error) {
      throw renewal.lost.aborted ? renewal.lost.reason : error;
    } finally {
      renewal.stop();
      detach();
    }
  } finally {
    // If this fails, the lease ends with its time.
    await lease.release().catch(ignore);
  }
}
