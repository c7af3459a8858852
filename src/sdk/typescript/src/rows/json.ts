// Reads and writes JSON without changing its numbers.

import { randomUUID } from "node:crypto";

/** @internal */
export const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Node.js 20 gives no access to the digits of a JSON number, so they pass as a string that begins with this. */
const MARK = randomUUID();
const MARKED = new RegExp(`"${MARK}([^"]+)"`, "g");
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|(-?\d[\d.eE+-]*)/g;

/**
 * Like `JSON.stringify`, but writes a `bigint` as a number, and refuses what that would silently change or drop.
 * A number that has the same place and value in `spelling` gets the digits that it has there.
 * @internal
 */
export function toJson(what: string, value: unknown, spelling?: unknown): string {
  const counterparts = spelling === undefined ? undefined : new Map<unknown, unknown>();
  const json = JSON.stringify(value, function (this: Record<string, unknown>, property, replaced: unknown) {
    const original = this[property];
    if (typeof original === "bigint") return MARK + String(original);
    const lost = ArrayBuffer.isView(original) ? "bytes" : lostInJson(replaced, original);
    if (lost !== undefined) throw new TypeError(`${what} contains ${lost}, which JSON cannot represent`);
    if (counterparts === undefined) return withExactDigits(replaced);
    const old = counterparts.has(this)
      ? (counterparts.get(this) as Record<string, unknown> | null | undefined)?.[property]
      : spelling;
    if (typeof replaced === "object") counterparts.set(replaced, old);
    return isMarked(old) && Number(old.slice(MARK.length)) === replaced ? old : withExactDigits(replaced);
  }) as string | undefined;
  if (json === undefined) throw new TypeError(`${what} must not be undefined`);
  return json.replace(MARKED, "$1");
}

/** JavaScript pads the shortest digits of a large integer with zeros, which a reader takes for another integer. */
function withExactDigits(value: unknown): unknown {
  const isPadded = typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER && isBig(String(value));
  return isPadded ? MARK + String(BigInt(value)) : value;
}

function lostInJson(value: unknown, original: unknown): string | undefined {
  if (typeof value === "number") return Number.isFinite(value) ? undefined : String(value);
  if (typeof value === "bigint" || typeof value === "function" || typeof value === "symbol") return `a ${typeof value}`;
  if (value === null) return original instanceof Date ? "an invalid Date" : undefined;
  if (typeof value !== "object" || Array.isArray(value)) return undefined;
  const type = Object.prototype.toString.call(value).slice("[object ".length, -1);
  // Other types, such as Map or Blob, keep their content outside their properties, so JSON would show only {}.
  return type === "Object" ? undefined : `an object of the type ${type}`;
}

/**
 * Like `JSON.parse`, but an integer that is not safe as a `number` becomes a `bigint`.
 * @internal
 */
export function parseJson(stored: Buffer | string): unknown {
  let text: string, document: unknown;
  try {
    text = typeof stored === "string" ? stored : UTF8.decode(stored);
    document = JSON.parse(text);
  } catch {
    // The parser's message would quote the stored value.
    throw new SyntaxError("the value is not JSON: read it as text or bytes");
  }
  const marked = /\d{16}/.test(text) ? mark(text, isBig) : text;
  if (marked === text) return document;
  return JSON.parse(marked, (_, value: unknown) => (isMarked(value) ? BigInt(value.slice(MARK.length)) : value));
}

/**
 * Parses a document that will be written back, and returns its `spelling` for `toJson`. Refuses one with a number
 * that this would round.
 * @internal
 */
export function parseExactly(bytes: Buffer): { document: unknown; spelling: unknown } {
  const document = parseJson(bytes);
  const marked = mark(bytes.toString(), (digits) => {
    const written = String(Number(digits));
    if (written === digits || isBig(digits)) return false;
    if (magnitude(written) === magnitude(digits)) return true;
    throw new RangeError("the value has a number that JavaScript would round: use patch, or store it as a string");
  });
  return { document, spelling: JSON.parse(marked) };
}

function mark(json: string, wanted: (digits: string) => boolean): string {
  return json.replace(STRING_OR_NUMBER, (token, digits: string | undefined) =>
    digits !== undefined && wanted(digits) ? `"${MARK}${digits}"` : token,
  );
}

function isMarked(value: unknown): value is string {
  return typeof value === "string" && value.startsWith(MARK);
}

function isBig(digits: string): boolean {
  return /^-?\d+$/.test(digits) && !Number.isSafeInteger(Number(digits));
}

/** The same text for all spellings of an absolute value. */
function magnitude(number: string): string {
  const [mantissa = "", exponent = "0"] = number.split(/e/i);
  const [whole = "", fraction = ""] = mantissa.split(".");
  const digits = (whole + fraction).replace(/^-?0*/, "");
  let end = digits.length;
  while (digits[end - 1] === "0") end -= 1;
  return end === 0 ? "0" : `0.${digits.slice(0, end)}e${String(Number(exponent) + digits.length - fraction.length)}`;
}
