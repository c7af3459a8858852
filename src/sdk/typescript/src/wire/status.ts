// Turns gRPC statuses and the failures of pipelined calls into errors.

import { status as Code, type StatusObject } from "@grpc/grpc-js";

import { type ErrorKind, failure, LowBalance, OutOfStock, type TrivetError } from "../errors.js";
import type { Failure } from "../generated/messages.js";
import { EMPTY, Reader } from "./codec.js";

/** Maximum length of the text that is copied from the status of a proxy or of the gRPC library. */
const FOREIGN_TEXT_MAX = 500;
const REFUSALS: number[] = [
  Code.INVALID_ARGUMENT,
  Code.OUT_OF_RANGE,
  Code.FAILED_PRECONDITION,
  Code.ALREADY_EXISTS,
  Code.PERMISSION_DENIED,
  Code.UNAUTHENTICATED,
  Code.UNIMPLEMENTED,
];
const KINDS_BY_CODE = new Map<number, ErrorKind>([
  [Code.NOT_FOUND, "not found"],
  [Code.RESOURCE_EXHAUSTED, "back off"],
]);

/** The errors that a node has sent. The client makes errors with the same reasons itself. */
const answers = new WeakSet<TrivetError>();
const subjects = new WeakMap<TrivetError, Buffer>();

/** The encoded order that has refused a change, if the node has sent it with the error. */
export function subjectOf(error: TrivetError): Buffer | undefined {
  return subjects.get(error);
}

/** Whether a node has answered that it is starting, stopping or cut off. */
export function isUnready(error: TrivetError): boolean {
  return (error.reason === "NO_QUORUM" || error.reason === "NOT_READY") && answers.has(error);
}

/** Whether a node has answered that the request is invalid. When a stream opens, that concerns the client's version. */
export function isRefusedAsInvalid(error: TrivetError): boolean {
  return error.reason === "INVALID_REQUEST" && answers.has(error);
}

function answered(error: TrivetError, subject?: Buffer | string): TrivetError {
  answers.add(error);
  if (Buffer.isBuffer(subject)) subjects.set(error, subject);
  return error;
}

/** The kind of a reason from a later release. A write counts as refused only if the code proves it. */
function kindOfCode(code: number, writes: boolean): ErrorKind {
  if (REFUSALS.includes(code)) return "invalid";
  return KINDS_BY_CODE.get(code) ?? (writes ? "undetermined" : "unavailable");
}

/** The error of a pipelined call. */
export function errorOfFailure(failed: Failure, writes: boolean): TrivetError {
  const error = failure(failed.reason, failed.message, failed.retryAfterMs, kindOfCode(failed.code, writes));
  return answered(error, failed.subject);
}

/** The error of a call that was sent and got no answer from Trivet. */
export function unanswered(reason: "NOT_READY" | "DEADLINE_EXCEEDED", why: string, writes: boolean): TrivetError {
  return writes
    ? failure("RESULT_UNDETERMINED", `the write may or may not have taken effect: ${why}`)
    : failure(reason, why);
}

/** The error of a unary call or a stream. */
export function errorOfStatus(status: StatusObject, address: string, writes: boolean): TrivetError {
  const { reason, retryAfterMs, refusal } = detailsOf(status);
  if (refusal) return answered(refusal);
  if (reason !== undefined) {
    const text =
      status.code === Code.UNIMPLEMENTED
        ? `${address} runs an older release that lacks this call: upgrade it`
        : status.details;
    const [subject] = status.metadata.get("trivet-subject-bin");
    return answered(failure(reason, text, retryAfterMs, kindOfCode(status.code, writes)), subject);
  }
  if (status.code === Code.DEADLINE_EXCEEDED)
    return unanswered("DEADLINE_EXCEEDED", `${address} did not answer in time`, writes);
  return unanswered(
    "NOT_READY",
    `the call to ${address} failed (${status.details.slice(0, FOREIGN_TEXT_MAX)})`,
    writes,
  );
}

interface Details {
  reason?: string;
  retryAfterMs?: number;
  /** The error of a refused checkout. */
  refusal?: TrivetError;
}

/** Reads the trailer `trivet-reason` and the details. */
export function detailsOf({ metadata }: StatusObject): Details {
  const found: Details = { reason: metadata.get("trivet-reason")[0]?.toString() };
  const [encoded] = metadata.get("grpc-status-details-bin");
  if (!Buffer.isBuffer(encoded)) return found;
  try {
    // A google.rpc.Status has its details in field 3, each as a type name (1) and a message (2).
    for (const detail of fields(encoded, 3)) {
      const [type, message] = [field(detail, 1).toString(), field(detail, 2)];
      if (type.endsWith("/google.rpc.RetryInfo")) found.retryAfterMs = milliseconds(field(message, 1));
      if (type.endsWith("/google.rpc.ErrorInfo") && found.reason === "PRECONDITION_FAILED")
        found.refusal = refusedCheckout(message);
    }
  } catch {
    // Malformed details count as missing.
  }
  return found;
}

/** Reads the metadata (3) of a google.rpc.ErrorInfo, whose entries have a name (1) and a value (2). */
function refusedCheckout(info: Buffer): TrivetError | undefined {
  const entries = new Map(fields(info, 3).map((entry) => [field(entry, 1).toString(), field(entry, 2).toString()]));
  const [product, wanted, available, balance] = ["product_id", "wanted", "available", "balance"].map((name) =>
    entries.get(name),
  );
  if (product !== undefined && wanted !== undefined && available !== undefined)
    return new OutOfStock(product, Number(wanted), BigInt(available));
  return balance === undefined ? undefined : new LowBalance(BigInt(balance));
}

function fields(message: Buffer, number: number): Buffer[] {
  const [reader, found] = [new Reader(message), [] as Buffer[]];
  while (reader.at < message.length) {
    const tag = reader.uint();
    if (tag === number * 8 + 2) found.push(reader.bytes());
    else reader.skip(tag);
  }
  return found;
}

function field(message: Buffer, number: number): Buffer {
  return fields(message, number)[0] ?? EMPTY;
}

/** Reads a google.protobuf.Duration: seconds (1) and nanoseconds (2). */
function milliseconds(duration: Buffer): number {
  const reader = new Reader(duration);
  let sum = 0;
  while (reader.at < duration.length) {
    const tag = reader.uint();
    if (tag === 8) sum += reader.uint() * 1000;
    else if (tag === 16) sum += reader.uint() / 1e6;
    else reader.skip(tag);
  }
  return Math.ceil(sum);
}
