// The stored form of `getOrLoad`, which the libraries of all languages share.

import { failure } from "../errors.js";
import { wallClock } from "../time.js";
import { EMPTY } from "../wire/codec.js";

const FIRST_LINE = /^trivet-cache\/1 (value|absent|empty) (\d{1,19}) (\d{1,19})\n/;
const FIRST_LINE_BYTES_MAX = 64;

/** Times are in milliseconds since 1970. */
export interface Entry {
  /** `absent`: the loader found nothing. `empty`: nothing was loaded yet. */
  readonly kind: "value" | "absent" | "empty";
  readonly freshUntil: number;
  /** Until this time, a client has claimed the key and runs its loader. */
  readonly loadingUntil: number;
  readonly value: Buffer;
}

export const NO_ENTRY: Entry = { kind: "empty", freshUntil: 0, loadingUntil: 0, value: EMPTY };

export function encodeEntry({ kind, freshUntil, loadingUntil, value }: Entry): Buffer {
  return Buffer.concat([Buffer.from(`trivet-cache/1 ${kind} ${freshUntil} ${loadingUntil}\n`), value]);
}

/** Throws for a row in another form, which must never be overwritten. */
export function decodeEntry(key: Buffer, stored: Buffer): Entry {
  const [line, kind, freshUntil, loadingUntil] =
    FIRST_LINE.exec(stored.toString("latin1", 0, FIRST_LINE_BYTES_MAX)) ?? [];
  if (line === undefined || (kind !== "value" && stored.length > line.length)) {
    const text = `the key ${JSON.stringify(key.toString())} was not written by getOrLoad: use a table of its own, or delete the key`;
    throw failure("INVALID_REQUEST", text);
  }
  return {
    kind: kind as Entry["kind"],
    freshUntil: Number(freshUntil),
    loadingUntil: Number(loadingUntil),
    value: stored.subarray(line.length),
  };
}

/** Until when a stored entry is fresh. `undefined` for a row in another form. */
export function freshUntilOf(stored: Buffer): number | undefined {
  const freshUntil = FIRST_LINE.exec(stored.toString("latin1", 0, FIRST_LINE_BYTES_MAX))?.[2];
  return freshUntil === undefined ? undefined : Number(freshUntil);
}

/** Whether the entry may be returned, up to `graceMs` after it has stopped being fresh. */
export function isUsable(entry: Entry, graceMs = 0): boolean {
  return entry.kind !== "empty" && wallClock() < entry.freshUntil + graceMs;
}
