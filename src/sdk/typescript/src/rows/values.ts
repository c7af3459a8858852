// Converts between values of the application and stored bytes.

import * as check from "../check.js";
import type { Decimal } from "./decimal.js";
import { parseExactJson, parseJson, toJson, UTF8 } from "./json.js";
import { Adopting, type Spelling } from "./spelling.js";

/** A key, a tag or a prefix. A string is stored as UTF-8. */
export type Key = string | Uint8Array;

/** A value to store: bytes as they are, a string as UTF-8, a `bigint` in decimal, and anything else as JSON. */
export type Value<T> = T | Exact<T> | string | Uint8Array;

/** A JSON type in which each number may be a `Decimal`. */
export type Exact<T> = T extends number
  ? T | Decimal
  : T extends Decimal | Date
    ? T
    : T extends object
      ? { [Field in keyof T]: Exact<T[Field]> }
      : T;

/** What has been parsed from a `Content`. */
interface Documents {
  json?: unknown;
  exactJson?: unknown;
  /** The parsed text, if it may have numbers that JavaScript writes differently. Each use of `json` reports it. */
  unusual?: string;
  readonly onUnusual?: (json: string) => void;
}

/** A clone or a proxy of a row has no private fields. */
const documentsOfClones = new WeakMap<object, Documents>();

/** Gives a `Content` its documents. With a private field of its own, no object literal would have the type of a row. */
class WithDocuments extends Adopting {
  readonly #documents: Documents;

  constructor(content: object, documents: Documents) {
    super(content);
    this.#documents = documents;
  }

  static of(content: object): Documents {
    if (#documents in content) return content.#documents;
    const documents = documentsOfClones.get(content) ?? {};
    documentsOfClones.set(content, documents);
    return documents;
  }
}

/** The latest `json` that a row has returned again, with the bytes of that row. */
let reread: { json: unknown; content: Buffer } | undefined;

/**
 * The bytes of a row in place of its `json`, which the caller may have changed. Anything else stays as it is.
 * @internal
 */
export function asRead(value: unknown): unknown {
  return reread && typeof value === "object" && value === reread.json ? reread.content : value;
}

/** Stored bytes, which can be read as text or as JSON. */
export abstract class Content<T> {
  /** Like `json`, but a separate document in which each number with a fraction or an exponent is a `Decimal`. */
  declare readonly exactJson?: Exact<T>;

  // A getter cannot be declared optional.
  static {
    Object.defineProperty(this.prototype, "exactJson", {
      configurable: true,
      get(this: Content<unknown>) {
        return (WithDocuments.of(this).exactJson ??= parseExactJson(this.content));
      },
    });
  }

  /** @internal */
  constructor(onUnusual?: (json: string) => void) {
    new WithDocuments(this, { json: undefined, unusual: undefined, onUnusual });
  }

  /** @internal */
  protected abstract get content(): Buffer;

  /** The bytes as text. Throws a `TypeError` if they are not UTF-8. */
  get text(): string {
    return UTF8.decode(this.content);
  }

  /**
   * The bytes as JSON. Each use returns the same document, with your changes. An integer beyond
   * `Number.MAX_SAFE_INTEGER` is a `bigint`. The type is not checked. Throws a `SyntaxError` if they are not JSON.
   */
  get json(): T {
    const documents = WithDocuments.of(this);
    if (documents.json) reread = { json: documents.json, content: this.content };

    documents.json ??= parseJson(this.content, (text) => (documents.unusual = text));
    if (documents.unusual !== undefined) documents.onUnusual?.(documents.unusual);
    return documents.json as T;
  }
}

/** @internal */
export function encodeValue(what: string, value: unknown, replacing?: Spelling): Buffer {
  if (typeof value === "string" || check.isBytes(value)) return check.bytes(what, value);
  return Buffer.from(toJson(what, value, replacing));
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
