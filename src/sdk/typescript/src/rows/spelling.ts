// Remembers the digits of the numbers in a parsed document, such as those of 12.50, for the write that stores it again.
//
// Each object and array of the document points to its place in the text. Only a write looks for the digits there.

import { randomUUID } from "node:crypto";

/** Node.js 20 gives no access to the digits of a JSON number, so they pass as a string that begins with this. */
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
/** A `number` holds every decimal number with at most this many significant digits. */
const EXACT_DIGITS_MAX = 15;
/** Up to this length of a text, a search for each field costs less than parsing it. */
const SEARCH_LENGTH_MAX = 1024;
const COLON_AND_NUMBER = /: ?(-?\d[\d.eE+-]*)/y;
/** Keeps a hash among the integers that V8 stores without an allocation. */
const HASH_MASK = (1 << 30) - 1;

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

/** The same text for all spellings of an absolute value. */
export function magnitude(number: string): string {
  const [mantissa = "", exponent = "0"] = number.split(/e/i);
  const [whole = "", fraction = ""] = mantissa.split(".");
  const digits = (whole + fraction).replace(/^-?0*/, "");
  let end = digits.length;
  while (digits[end - 1] === "0") end -= 1;
  return end === 0 ? "0" : `0.${digits.slice(0, end)}e${String(Number(exponent) + digits.length - fraction.length)}`;
}

/**
 * Whether digits that parse as this number can replace it, although the application may have set it. They have the
 * same value, or the number is too long to be exact. So 0.1 never becomes 0.10000000000000000001.
 */
function canReplace(digits: string, number: number): boolean {
  if (digits.length <= EXACT_DIGITS_MAX && !/e/i.test(digits)) return true;
  const plain = magnitude(String(number));
  const isLong = plain.indexOf("e") - "0.".length > EXACT_DIGITS_MAX && !Number.isSafeInteger(number);
  return isLong || plain === magnitude(digits);
}

/**
 * Whether a put of the JSON text `given` may have become `stored` by keeping digits. Digits with another value count
 * only if they are in the text `remembered`, because they may otherwise be the change of another client.
 */
export function isRespelling(stored: string, given: string, remembered = ""): boolean {
  const known = new Set(remembered.match(STRING_OR_NUMBER));
  const tokens = stored.match(STRING_OR_NUMBER) ?? [];
  let index = 0;
  const respelled = given.replace(STRING_OR_NUMBER, (token) => {
    const kept = tokens[index++];
    const number = Number(token);
    if (kept === undefined || Number(kept) !== number) return token;

    const isPlain = token === String(isBig(String(number)) ? BigInt(number) : number);
    const isRounded = known.has(kept) && !isBig(kept) && canReplace(kept, number);
    return isPlain && (isRounded || magnitude(kept) === magnitude(token)) ? kept : token;
  });
  return respelled === stored;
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

  /**
   * `source` is a valid JSON text, or the place that has this one as its `property`. With `isGuess`, the written
   * document may have another origin than this text.
   */
  constructor(
    private readonly source: string | Spelling,
    private readonly property: string | number = "",
    private readonly isGuess: boolean = typeof source !== "string" && source.isGuess,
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
    const digits = this.search() ?? this.find(number)?.slice(MARK.length);
    if (!digits || digits === String(number) || Number(digits) !== number || isBig(digits)) return undefined;
    return !this.isGuess || canReplace(digits, number) ? MARK + digits : undefined;
  }

  /** The digits of a top-level field, or "" if it is absent. Returns `undefined` if only parsing can tell. */
  private search(): string | undefined {
    const json = typeof this.source === "string" ? undefined : this.source.source;
    if (typeof json !== "string" || json.length > SEARCH_LENGTH_MAX) return undefined;
    if (!json.startsWith("{") || json.includes("\\")) return undefined;

    const name = `"${this.property}"`;
    const start = json.lastIndexOf(name);
    if (start < 0) return "";
    if (json.lastIndexOf("{", start) > 0) return undefined;

    COLON_AND_NUMBER.lastIndex = start + name.length;
    return COLON_AND_NUMBER.exec(json)?.[1];
  }

  private find(number: number): string | undefined {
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
        ? parseUnusual(this.source)
        : (this.source.value() as Record<string, unknown> | null | undefined)?.[this.property];
    return this.marked;
  }
}

/** A copy and the original objects within it need the same text, one after the other. */
let lastParsed: { json: string; marked: unknown } | undefined;

/** Parses a valid JSON text, with its unusual numbers marked. */
function parseUnusual(json: string): unknown {
  if (lastParsed?.json !== json) {
    const marked = mark(json, (digits) => String(Number(digits)) !== digits && !isBig(digits));
    lastParsed = { json, marked: JSON.parse(marked) };
  }
  return lastParsed.marked;
}

function numberOf(marked: string): number {
  return Number(marked.slice(MARK.length));
}

interface RecentRow {
  readonly table: string;
  readonly key: Buffer;
  readonly version: bigint;
  /** Missing if the row has no unusual numbers. It then hides the older texts of its key. */
  readonly json: string | undefined;
  /** The previous row of this generation whose key has the same hash. */
  readonly previous: RecentRow | undefined;
}

/**
 * The texts of the rows with unusual numbers whose `json` was used last. A copy such as `{ ...row.json }` points to
 * no text, so a put finds the text here by its key.
 */
export class RecentSpellings {
  private newer = new Map<number, RecentRow>();
  private older = new Map<number, RecentRow>();
  private newerRows = 0;
  private newerLength = 0;
  private last: RecentRow | undefined;

  /** Notes a use of a row's `json`. */
  add(table: string, key: Buffer, version: bigint, json: string | undefined): void {
    if (this.last?.key === key && this.last.version === version) return;
    if (json === undefined && this.textOf(table, key) === undefined) return;

    if (this.newerRows >= RECENT_ROWS_MAX || this.newerLength >= RECENT_LENGTH_MAX) {
      this.older = this.newer;
      this.newer = new Map();
      this.newerRows = 0;
      this.newerLength = 0;
    }

    const hash = hashOf(key);
    this.last = { table, key, version, json, previous: this.newer.get(hash) };
    this.newer.set(hash, this.last);
    this.newerRows++;
    this.newerLength += json?.length ?? 0;
  }

  /** The digits for a put of this value. A bare number gets no guess, because `increment` refuses a counter of 1.0. */
  find(table: string, key: Buffer, value: unknown, version?: bigint): Spelling | undefined {
    const isGuess = version === undefined;
    const json = isGuess && typeof value !== "object" ? undefined : this.textOf(table, key, version);
    return json === undefined ? undefined : new Spelling(json, "", isGuess);
  }

  /** The text of a key at a version, or without a version the one that was used last. */
  textOf(table: string, key: Buffer, version?: bigint): string | undefined {
    if (this.last === undefined) return undefined;
    const hash = hashOf(key);
    for (const rows of [this.newer, this.older]) {
      for (let row = rows.get(hash); row; row = row.previous) {
        if (row.version === (version ?? row.version) && row.table === table && row.key.equals(key)) return row.json;
      }
    }
    return undefined;
  }
}

function hashOf(key: Buffer): number {
  let hash = 0;
  for (const byte of key) hash = (Math.imul(hash, 31) + byte) & HASH_MASK;
  return hash;
}
