// Converts between values of the application and stored bytes.

import * as check from "../check.js";
import { parseJson, toJson, UTF8 } from "./json.js";

/** A key, a tag or a prefix. A string is stored as UTF-8. */
export type Key = string | Uint8Array;

/** A value to store: bytes as they are, a string as UTF-8, a `bigint` in decimal, and anything else as JSON. */
export type Value<T> = T | string | Uint8Array;

/** Stored bytes, which can be read as text or as JSON. */
// eslint-disable-next-line @typescript-eslint/no-unnecessary-type-parameters -- the application names the type
export abstract class Content<T> {
  /** @internal */
  protected abstract get content(): Buffer;

  /** The bytes as text. Throws a `TypeError` if they are not UTF-8. */
  get text(): string {
    return UTF8.decode(this.content);
  }

  /**
   * The bytes as JSON, parsed at each access. An integer beyond `Number.MAX_SAFE_INTEGER` is a `bigint`. The type is
   * not checked. Throws a `SyntaxError` if they are not JSON.
   */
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
 * A stored key as text. A replacement character would name another key.
 * @internal
 */
export function keyText(bytes: Buffer, property = "keyBytes"): string {
  try {
    return UTF8.decode(bytes);
  } catch {
    throw new TypeError(`the key is not UTF-8: use ${property}`);
  }
}
