// Remembers the digits of the numbers in a parsed document, such as those of 12.50, for the write that stores it again.
//
// Each object and array of the document points to its place in the text. Only a write looks for the digits there.

import { randomUUID } from "node:crypto";

/**
 * The digits of a JSON number pass as a string that begins with this. A reviver that reads their source text, and
 * `JSON.rawJSON`, would make writes slower.
 */
export const MARK = randomUUID();
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|(-?\d[\d.eE+-]*)/g;
/** The end of a short number that JavaScript writes differently: 1.50, 0.0000001, 1e3 or -0. */
const UNUSUAL_NUMBER = /\d(?:[,\]}\s]|$)(?<=(?:\.\d*0|\.0{6}\d+|\d[eE][+-]?\d+|-0)\D?)/;
/** A number that JavaScript may round. V8 searches this form several times faster than one with a quantifier. */
const LONG_NUMBER = new RegExp("[\\d.]".repeat(16));
/** Deeper objects find their digits only through the objects that contain them. */
const DEPTH_MAX = 128;
/** Maximum number of rows, and length of their texts, in one generation of `RecentSpellings`. More would slow reads down. */
const RECENT_ROWS_MAX = 128;
const RECENT_LENGTH_MAX = 4 << 20;

/** Whether parsing and writing this JSON text may change a number. */
export function mayRespell(json: string): boolean {
  return LONG_NUMBER.test(json) || UNUSUAL_NUMBER.test(json);
}

/** Replaces the wanted numbers of a valid JSON text by marked strings. */
export function mark(json: string, wanted: (digits: string) => boolean): string {
  return json.replace(STRING_OR_NUMBER, (token, digits: string | undefined) =>
    digits !== undefined && wanted(digits) ? `"${MARK}${digits}"` : token,
  );
}

export function isMarked(value: unknown): value is string {
  return typeof value === "string" && value.startsWith(MARK);
}

/** Whether the digits are an integer that a `number` cannot hold safely. */
export function isBig(digits: string): boolean {
  return /^-?\d+$/.test(digits) && !Number.isSafeInteger(Number(digits));
}

/** Its constructor returns the argument, which then gets the private fields of a subclass. */
export const Adopting = function (object: object) {
  return object;
} as unknown as new (object: object) => object;

/** Gives a plain object a field that no other code can see. A `WeakMap` would double the time of parsing. */
class Parsed extends Adopting {
  readonly #spelling: Spelling;

  constructor(object: object, spelling: Spelling) {
    super(object);
    this.#spelling = spelling;
  }

  static spellingOf(object: object): Spelling | undefined {
    return #spelling in object ? object.#spelling : undefined;
  }
}

/** A place in a JSON text. */
export class Spelling {
  /** The value at this place, with its unusual numbers marked. */
  private marked: unknown;
  /** For an array: its marked elements by value. */
  private elements: Map<number, string> | undefined;

  /** `source` is a valid JSON text, or the place that has this one as its `property`. */
  constructor(
    private readonly source: string | Spelling,
    private readonly property: string | number = "",
  ) {}

  /** The place from which an object was parsed. */
  static of(object: object): Spelling | undefined {
    return Parsed.spellingOf(object);
  }

  /** Notes that a document was parsed from this place. */
  attach(document: unknown, depth = 0): void {
    if (typeof document !== "object" || document === null || depth > DEPTH_MAX) return;
    new Parsed(document, this);
    if (Array.isArray(document)) {
      for (let index = 0; index < document.length; index++) {
        const inner: unknown = document[index];
        if (typeof inner === "object") new Spelling(this, index).attach(inner, depth + 1);
      }
      return;
    }

    for (const property in document) {
      const inner = (document as Record<string, unknown>)[property];
      if (typeof inner === "object" && Object.hasOwn(document, property))
        new Spelling(this, property).attach(inner, depth + 1);
    }
  }

  /** The marked digits of a number, if it was parsed from this place or from another element of the same array. */
  digitsOf(number: number): string | undefined {
    const old = this.value();
    if (isMarked(old) && numberOf(old) === number) return old;
    return old === number || typeof this.source === "string" ? undefined : this.source.element(number);
  }

  private element(number: number): string | undefined {
    const array = this.value();
    if (!Array.isArray(array)) return undefined;
    if (this.elements === undefined) {
      this.elements = new Map(array.filter(isMarked).map((marked) => [numberOf(marked), marked]));
      for (const plain of array) if (typeof plain === "number") this.elements.delete(plain);
    }
    return this.elements.get(number);
  }

  private value(): unknown {
    this.marked ??=
      typeof this.source === "string"
        ? JSON.parse(mark(this.source, (digits) => String(Number(digits)) !== digits && !isBig(digits)))
        : (this.source.value() as Record<string, unknown> | null | undefined)?.[this.property];
    return this.marked;
  }
}

function numberOf(marked: string): number {
  return Number(marked.slice(MARK.length));
}

/**
 * The texts of the rows with unusual numbers whose `json` was used last. A copy such as `{ ...row.json }` points to
 * no text, so a put finds the text here by its `ifVersion`.
 */
export class RecentSpellings {
  private newer: { table: string; key: Buffer; version: bigint; json: string }[] = [];
  private older: typeof this.newer = [];
  private newerLength = 0;

  add(table: string, key: Buffer, version: bigint, json: string): void {
    const last = this.newer.at(-1);
    if (last?.key === key && last.version === version) return;
    if (this.newer.length >= RECENT_ROWS_MAX || this.newerLength >= RECENT_LENGTH_MAX) {
      this.older = this.newer;
      this.newer = [];
      this.newerLength = 0;
    }
    this.newer.push({ table, key, version, json });
    this.newerLength += json.length;
  }

  find(table: string, key: Buffer, version: bigint): Spelling | undefined {
    for (const rows of [this.newer, this.older]) {
      const found = rows.findLast((row) => row.version === version && row.table === table && row.key.equals(key));
      if (found) return new Spelling(found.json);
    }
    return undefined;
  }
}
