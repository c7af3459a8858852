// Converts between values of the application and stored bytes.

import * as check from "../check.js";

/** A key, a tag or a prefix. A string is stored as UTF-8. */
export type Key = string | Uint8Array;

/** A value to store: bytes as they are, a string as UTF-8, a `bigint` in decimal, and anything else as JSON. */
export type Value<T> = T | string | Uint8Array;

const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Stored bytes, which can be read as text or as JSON. */
// eslint-disable-next-line @typescript-eslint/no-unnecessary-type-parameters -- the application names the type
export abstract class Content<T> {
  /** @internal */
  protected abstract get content(): Buffer;

  /** The bytes as text. Throws a `TypeError` if they are not UTF-8. */
  get text(): string {
    return UTF8.decode(this.content);
  }

  /** The bytes as JSON, parsed at each access. The type is not checked. Throws a `SyntaxError` if they are not JSON. */
  get json(): T {
    return parseJson(this.content) as T;
  }
}

/** @internal */
export function encodeValue(what: string, value: unknown): Buffer {
  if (typeof value === "string" || check.isBytes(value)) return check.bytes(what, value);
  return Buffer.from(toJson(what, value));
}

/**
 * Like `JSON.stringify`, but refuses what that would silently change or drop.
 * @internal
 */
export function toJson(what: string, value: unknown): string {
  if (typeof value === "bigint") return String(value);
  const json = JSON.stringify(value, function (this: Record<string, unknown>, property, replaced: unknown) {
    const original = this[property];
    const lost = ArrayBuffer.isView(original) ? "bytes" : lostInJson(replaced, original);
    if (lost !== undefined) throw new TypeError(`${what} contains ${lost}, which JSON cannot represent`);
    return replaced;
  }) as string | undefined;
  if (json === undefined) throw new TypeError(`${what} must not be undefined`);
  return json;
}

function lostInJson(value: unknown, original: unknown): string | undefined {
  if (typeof value === "number") return Number.isFinite(value) ? undefined : String(value);
  if (typeof value === "bigint" || typeof value === "function" || typeof value === "symbol") return `a ${typeof value}`;
  if (value === null) return original instanceof Date ? "an invalid Date" : undefined;
  if (typeof value !== "object" || Array.isArray(value)) return undefined;
  const type = Object.prototype.toString.call(value).slice("[object ".length, -1);
  return ["Map", "Set", "Promise", "ArrayBuffer", "Error", "RegExp"].includes(type)
    ? `an object of the type ${type}`
    : undefined;
}

/** @internal */
export function parseJson(bytes: Buffer): unknown {
  try {
    return JSON.parse(UTF8.decode(bytes));
  } catch {
    // The parser's message would quote the stored value.
    throw new SyntaxError("the value is not JSON: read it as text or bytes");
  }
}

/**
 * Parses a document that will be written back. Refuses one with an integer that this would round.
 * @internal
 */
export function parseExactly(bytes: Buffer): unknown {
  const document = parseJson(bytes);
  for (const [token] of bytes.toString().matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[\d.eE+-]+/g)) {
    if (/^-?\d{16,}$/.test(token) && String(Number(token)) !== token) {
      throw new RangeError("the value has an integer above 2^53, which an update would round: use patch");
    }
  }
  return document;
}
