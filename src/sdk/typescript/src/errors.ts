// The errors of the library. docs/reference/errors.md explains each reason.

import type { Order } from "./orders/order.js";
import type { Row } from "./rows/row.js";

/** What a caller can do after an error. Except for `undetermined` and `internal`, the call had no effect. */
export type ErrorKind =
  | "redirect"
  | "refresh"
  | "back off"
  | "unavailable"
  | "invalid"
  | "not found"
  | "undetermined"
  | "corrupt"
  | "internal";

/** A call has failed. Act on the subclass or on `reason`; the message is for people. */
export class TrivetError extends Error {
  /** Why the call failed, such as `UNKNOWN_TABLE`. Later releases may add reasons. */
  readonly reason: string;
  /** What the caller can do. */
  readonly kind: ErrorKind;
  /** How long to wait before another call, if waiting helps. */
  readonly retryAfterMs: number | undefined;

  constructor(reason: string, kind: ErrorKind, message: string, retryAfterMs?: number) {
    super(message);
    this.name = new.target.name;
    this.reason = reason;
    this.kind = kind;
    this.retryAfterMs = retryAfterMs;
  }
}

/** The cluster refuses the request as it is. */
export class Invalid extends TrivetError {}
/** Changes after the cursor have left the history: read the data again, and watch from then on. */
export class CursorTrimmed extends Invalid {}
/** The table, order or job does not exist. */
export class NotFound extends TrivetError {}
/** The caller lacks an identity or a right, or a rule refuses the call. */
export class Denied extends TrivetError {}
/** TLS, a certificate or a token is missing or invalid. */
export class Unauthenticated extends Denied {}
/** The cluster could not serve the call before its deadline. The call had no effect. */
export class Unavailable extends TrivetError {}
/** The cluster cannot keep up, and serves more important calls first. */
export class Overloaded extends Unavailable {}
/** A rule limits these calls, and the limit is reached. */
export class RateLimited extends TrivetError {}
/** The write may or may not have taken effect. */
export class Undetermined extends TrivetError {}

/** The data are not in the state that the call requires. Nothing has changed, except the record of a late payment. */
export class Conflict extends TrivetError {
  /** The row that failed a condition or a bound. `null`: the key is absent. `undefined`: the conflict concerns no row. */
  current: Row | null | undefined;
  /** The index of the condition that failed. */
  condition: number | undefined;
  /** The index of the operation that was not possible. Jobs count as further operations. */
  operation: number | undefined;
  /** If an order has refused a change: that order as it is now. Missing if the client could not read it. */
  order?: Order | undefined;
}

/** An increment would take a counter beyond its bounds. */
export class OutOfBounds extends Conflict {}
/** The name of a table, a business key or the key of a job is in use. */
export class AlreadyExists extends Conflict {}
/** Another caller holds the lease. */
export class LeaseBusy extends Conflict {}
/** The lease of a lock or a job has ended while its holder worked. */
export class LeaseLost extends Conflict {}

/** A checkout has changed nothing, because too few pieces of a product are left. */
export class OutOfStock extends Conflict {
  readonly product: string;
  readonly wanted: number;
  readonly available: bigint;

  constructor(product: string, wanted: number, available: bigint) {
    super(
      "PRECONDITION_FAILED",
      "invalid",
      `${product} is short: ${wanted} wanted, ${available} in stock; nothing has changed`,
    );
    this.product = product;
    this.wanted = wanted;
    this.available = available;
  }
}

/** A checkout has changed nothing, because the user's balance is less than the debit. */
export class LowBalance extends Conflict {
  /** The balance in hundredths. */
  readonly balance: bigint;

  constructor(balance: bigint) {
    super(
      "PRECONDITION_FAILED",
      "invalid",
      `the balance of ${balance} hundredths is less than the debit; nothing has changed`,
    );
    this.balance = balance;
  }
}

const REASONS_BY_KIND: Record<ErrorKind, string> = {
  invalid:
    "EMPTY_KEY KEY_TOO_LARGE VALUE_TOO_LARGE BATCH_TOO_LARGE INVALID_REQUEST CROSS_SHARD NOT_AN_INTEGER NOT_A_DOCUMENT " +
    "TABLE_EXISTS READ_ONLY_TABLE HISTORY_TRIMMED REQUEST_EXPIRED REQUEST_MISMATCH CURSOR_TRIMMED INVALID_CURSOR " +
    "TABLE_IN_USE PRECONDITION_FAILED KEY_TAKEN CLOCKS_APART REFUSED_BY_RULE UNAUTHENTICATED PERMISSION_DENIED " +
    "APPROVAL_REQUIRED WRONG_CLUSTER NODE_ID_TAKEN NOT_ENOUGH_NODES VIEW_INCOMPLETE",
  "not found": "UNKNOWN_TABLE UNKNOWN_DOCUMENT UNKNOWN_NODE UNKNOWN_SHARD",
  redirect: "NOT_LEADER TOO_STALE",
  refresh: "WRONG_EPOCH SHARD_NOT_HERE",
  "back off": "OVERLOADED RATE_LIMITED KEY_LOCKED CONFLICT",
  unavailable: "NO_QUORUM NOT_READY DEADLINE_EXCEEDED DISK_FULL VIEW_BEHIND SOURCE_BEHIND",
  undetermined: "RESULT_UNDETERMINED",
  corrupt: "CORRUPTION",
  internal: "INTERNAL",
};
const KINDS = new Map(
  Object.entries(REASONS_BY_KIND).flatMap(([kind, reasons]) =>
    reasons.split(" ").map((reason) => [reason, kind as ErrorKind]),
  ),
);
const CLASSES_BY_KIND: Record<ErrorKind, typeof TrivetError> = {
  invalid: Invalid,
  "not found": NotFound,
  redirect: Unavailable,
  refresh: Unavailable,
  "back off": Unavailable,
  unavailable: Unavailable,
  undetermined: Undetermined,
  corrupt: TrivetError,
  internal: TrivetError,
};
const CLASSES_BY_REASON = new Map<string, typeof TrivetError>([
  ["PRECONDITION_FAILED", Conflict],
  ["KEY_TAKEN", AlreadyExists],
  ["TABLE_EXISTS", AlreadyExists],
  ["CONFLICT", Conflict],
  ["CURSOR_TRIMMED", CursorTrimmed],
  ["UNAUTHENTICATED", Unauthenticated],
  ["PERMISSION_DENIED", Denied],
  ["REFUSED_BY_RULE", Denied],
  ["APPROVAL_REQUIRED", Denied],
  ["OVERLOADED", Overloaded],
  ["RATE_LIMITED", RateLimited],
]);

/**
 * The error for a reason. `otherwise` is the kind if this release does not know the reason.
 * @internal
 */
export function failure(
  reason: string,
  message: string,
  retryAfterMs?: number,
  otherwise: ErrorKind = "internal",
): TrivetError {
  const kind = KINDS.get(reason) ?? otherwise;
  return new (CLASSES_BY_REASON.get(reason) ?? CLASSES_BY_KIND[kind])(reason, kind, message, retryAfterMs);
}

/**
 * An error for a state that does not allow the call.
 * @internal
 */
export function conflict(message: string, type = Conflict): Conflict {
  return new type("PRECONDITION_FAILED", "invalid", message);
}

/** @internal */
export function hasReason(error: unknown, reason: string): error is TrivetError {
  return error instanceof TrivetError && error.reason === reason;
}

/**
 * Whether the same call may succeed later.
 * @internal
 */
export function isTemporary(error: unknown): error is TrivetError {
  return (
    error instanceof TrivetError && error.kind !== "invalid" && error.kind !== "not found" && error.kind !== "internal"
  );
}

/**
 * Whether the cluster cannot serve the call now. A rate limit is no outage, because a fallback must not evade it.
 * @internal
 */
export function isOutage(error: unknown): error is TrivetError {
  return isTemporary(error) && error.reason !== "RATE_LIMITED";
}

/**
 * Returns a field that every valid response has.
 * @internal
 */
export function required<T>(field: T | undefined, what: string): T {
  if (field === undefined) throw failure("INTERNAL", `unexpected response: it has no ${what}`);
  return field;
}
