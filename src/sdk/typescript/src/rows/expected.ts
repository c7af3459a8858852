// Lets an object in `ifValue` match the row that a put of an equal object has written.
//
// A put may store 12.5 as the 12.50 that its key had, and a shard compares bytes. A refusal has changed nothing and
// contains the stored bytes. If only such digits differ, the client sends the write again with these bytes as its test.

import { isUtf8 } from "node:buffer";

import type { WriteResponse } from "../generated/messages.js";
import type { Scope } from "../options.js";
import { now } from "../time.js";
import { deadlineOf } from "../transport/core.js";
import { isRespelling, type RecentSpellings } from "./spelling.js";
import type { Draft } from "./store.js";
import { expectedDocuments } from "./writes.js";

type Send = (scope: Scope) => Promise<WriteResponse>;

/** Sends a write that begins with these conditions. It changes each of them at most once, and then sends again. */
export function withStoredDigits(
  spellings: RecentSpellings,
  scope: Scope,
  tests: Draft["conditions"],
  send: Send,
): Promise<WriteResponse> {
  if (!tests.some(({ condition }) => condition.ifValue)) return send(scope);

  const deadline = deadlineOf(scope);
  return send(scope).then((response) => {
    const timeoutMs = deadline - now();
    const repeats = timeoutMs > 0 && adoptDigits(spellings, tests, response);
    return repeats ? withStoredDigits(spellings, { ...scope, timeoutMs }, tests, send) : response;
  });
}

/** Gives the failed condition the stored bytes, if it has failed only because of kept digits. */
function adoptDigits(
  spellings: RecentSpellings,
  tests: Draft["conditions"],
  { applied, observed }: WriteResponse,
): boolean {
  if (applied || observed === undefined || observed.operation !== undefined) return false;
  const failed = tests[observed.condition];
  const stored = observed.current?.value;
  if (!failed || !stored || !isUtf8(stored)) return false;

  const { key, ifValue } = failed.condition;
  if (!key || !ifValue || !expectedDocuments.has(ifValue)) return false;
  if (!isRespelling(stored.toString(), ifValue.toString(), spellings.textOf(failed.table, key))) return false;

  failed.condition.ifValue = stored;
  return true;
}
