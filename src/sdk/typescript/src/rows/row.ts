// The rows that reads return.

import type { Header, ViewRow as ViewRowMessage } from "../generated/messages.js";
import { parseJson } from "./json.js";
import { Content, keyText } from "./values.js";

/** @internal */
export interface Stored {
  readonly value: Buffer;
  readonly version: bigint;
  readonly expiresMs?: number | undefined;
}

/**
 * How old an answer can be.
 * @internal
 */
export type Freshness = Pick<Header, "ageUs" | "degraded"> & Partial<Pick<Header, "sourceAgeUs">>;

/** A key with its value. `text` and `json` decode the value. */
export class Row<T = unknown> extends Content<T> {
  /** The bytes of the key. */
  readonly keyBytes: Buffer;
  /** The bytes of the value. */
  readonly value: Buffer;
  /** The version of the write that set the value. 0 for a default value, and for a write that is not committed yet. */
  readonly version: bigint;
  /** When the value expires, in milliseconds since 1970. */
  readonly expiresMs: number | undefined;
  /** The answer contains every write that was acknowledged this long before. Missing if the replica has no proof. */
  readonly ageMs: number | undefined;
  /** The answer contains every change that the sources of links had committed this long before, if that is proven. */
  readonly sourceAgeMs: number | undefined;
  /** Whether the row is older than requested, or a default value, because of an outage. Do not cache such a row. */
  readonly degraded: boolean;

  /** @internal */
  constructor(
    key: Buffer,
    { value, version, expiresMs }: Stored,
    freshness?: Freshness,
    onUnusual?: (json: string) => void,
  ) {
    super(onUnusual);
    this.keyBytes = key;
    this.value = value;
    this.version = version;
    this.expiresMs = expiresMs;
    this.ageMs = freshness?.ageUs === undefined ? undefined : freshness.ageUs / 1000;
    this.sourceAgeMs = freshness?.sourceAgeUs === undefined ? undefined : freshness.sourceAgeUs / 1000;
    this.degraded = freshness?.degraded ?? false;
  }

  /** The key as text. Throws a `TypeError` if it is not UTF-8: use `keyBytes` then. */
  get key(): string {
    return keyText(this.keyBytes);
  }

  /** @internal */
  protected get content(): Buffer {
    return this.value;
  }
}

/** A row of a view, with its key decoded. */
export class ViewRow<T = unknown> extends Row<T> {
  /** The row's `order_by` fields. */
  readonly orderBy: Record<string, unknown>;
  /** The place of the row's source in the definition, from 0. */
  readonly source: number;
  /** The bytes of the key of the source's row. Empty in an aggregate or a merged view. */
  readonly sourceKeyBytes: Buffer;
  /** With `for_each`: the place of the row's element in its list, from 0. */
  readonly element: number | undefined;

  /** @internal */
  constructor(row: ViewRowMessage, freshness: Freshness | undefined) {
    super(row.key, row, freshness);
    this.orderBy = row.orderBy.length === 0 ? {} : (parseJson(row.orderBy) as Record<string, unknown>);
    this.source = row.source;
    this.sourceKeyBytes = row.sourceKey;
    this.element = row.element;
  }

  /** The key of the source's row as text. Throws a `TypeError` if it is not UTF-8. */
  get sourceKey(): string {
    return keyText(this.sourceKeyBytes, "sourceKeyBytes");
  }
}

/** One version of a key. */
export interface Revision<T = unknown> {
  readonly version: bigint;
  /** `null`: the write deleted the key. */
  readonly row: Row<T> | null;
}

/** @internal */
export function rowOrNull<T>(
  key: Buffer,
  stored: (Omit<Stored, "value"> & { value: Buffer | undefined }) | undefined,
  freshness?: Freshness,
  onUnusual?: (json: string) => void,
): Row<T> | null {
  return stored?.value === undefined ? null : new Row(key, stored as Stored, freshness, onUnusual);
}
