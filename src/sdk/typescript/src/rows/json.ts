// Reads and writes JSON without changing its numbers.

import { Decimal, isDecimal } from "./decimal.js";
import { isBig, isMarked, MARK, mark, mayRespell, Spelling } from "./spelling.js";

/** @internal */
export const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

const MARKED = new RegExp(`"${MARK}([^"]+)"`, "g");
const LONG_INTEGER = new RegExp("\\d".repeat(16));

/**
 * Like `JSON.stringify`, but writes a `bigint` or a `Decimal` as a number, and refuses what that would silently change
 * or drop. An unchanged number keeps the digits of the text that it was parsed from, or else those in `replacing`.
 * @internal
 */
export function toJson(what: string, value: unknown, replacing?: Spelling): string {
  let places: Map<unknown, Spelling> | undefined;
  let root = replacing;
  const json = JSON.stringify(value, function (this: Record<string, unknown>, property, converted: unknown) {
    const outer = places?.get(this);
    const place = outer ? new Spelling(outer, property) : root;
    root = undefined;

    const original = this[property];
    if (typeof original === "string") return original;
    if (typeof original === "bigint" || isDecimal(original)) return MARK + new Decimal(original).digits;
    const written = original !== converted && isSerializable(original) ? original : converted;
    const lost = ArrayBuffer.isView(original) ? "bytes" : lostInJson(written, original);
    if (lost !== undefined) throw new TypeError(`${what} contains ${lost}, which JSON cannot represent`);

    if (typeof written === "number") return place?.digitsOf(written) ?? withExactDigits(written);
    const spelling = typeof written === "object" && written !== null ? (Spelling.of(written) ?? place) : undefined;
    if (spelling) (places ??= new Map()).set(written, spelling);
    return written;
  }) as string | undefined;
  if (json === undefined) throw new TypeError(`${what} must not be undefined`);
  return json.replace(MARKED, "$1");
}

/**
 * Lets `JSON.stringify` accept a result of the library, with each `bigint` in it as a string.
 * @internal
 */
export function serializable<T extends object>(result: T): T {
  return Object.defineProperty(result, "toJSON", { value: withoutBigints, configurable: true, writable: true });
}

function isSerializable(value: unknown): boolean {
  return (value as { toJSON?: unknown }).toJSON === withoutBigints;
}

function withoutBigints(this: object): unknown {
  return JSON.parse(
    JSON.stringify({ ...this }, (_, each: unknown) => (typeof each === "bigint" ? String(each) : each)),
  );
}

/** JavaScript pads the shortest digits of a large integer with zeros, which a reader takes for another integer. */
function withExactDigits(value: number): number | string {
  const isPadded = Math.abs(value) > Number.MAX_SAFE_INTEGER && isBig(String(value));
  return isPadded ? MARK + String(BigInt(value)) : value;
}

function lostInJson(value: unknown, original: unknown): string | undefined {
  if (typeof value === "number") return Number.isFinite(value) ? undefined : String(value);
  if (typeof value === "bigint" || typeof value === "function" || typeof value === "symbol") return `a ${typeof value}`;
  if (value === null) return original instanceof Date ? "an invalid Date" : undefined;
  if (typeof value !== "object" || Array.isArray(value)) return undefined;
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === Object.prototype || prototype === null) return undefined;

  // Other types, such as Map or Blob, keep their content outside their properties, so JSON would show only {}.
  const type = Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (type !== "Object") return `an object of the type ${type}`;
  return Object.keys(value).length === 0 && hasGetters(prototype)
    ? "an object with only getters and no toJSON"
    : undefined;
}

function hasGetters(prototype: object): boolean {
  const properties = Object.entries(Object.getOwnPropertyDescriptors(prototype));
  return properties.some(([name, descriptor]) => name !== "__proto__" && "get" in descriptor);
}

/**
 * Like `JSON.parse`, but an integer that is not safe as a `number` becomes a `bigint`, and `toJson` will find the digits
 * of other numbers. `onUnusual` gets the text if it may have numbers that JavaScript writes differently.
 * @internal
 */
export function parseJson(stored: Buffer | string, onUnusual?: (json: string) => void): unknown {
  const { text, rounded } = parsePlainly(stored);
  if (!mayRespell(text)) return rounded;

  const marked = LONG_INTEGER.test(text) ? mark(text, isBig) : text;
  const document = marked === text ? rounded : parseMarked(marked);
  new Spelling(text).attach(document);
  onUnusual?.(text);
  return document;
}

/**
 * Like `parseJson`, but a number with a fraction or an exponent becomes a `Decimal`.
 * @internal
 */
export function parseExactJson(stored: Buffer): unknown {
  return JSON.parse(parsePlainly(stored).text, (_, value: unknown, context?: { source: string }) => {
    if (typeof value !== "number" || context === undefined) return value;
    if (/[.eE]|^-0/.test(context.source)) return new Decimal(context.source);
    return Number.isSafeInteger(value) ? value : BigInt(context.source);
  });
}

/**
 * Refuses a valid JSON text with a number that `parseJson` rounds.
 * @internal
 */
export function refuseRounding(json: string): void {
  const isRounded = (digits: string): boolean =>
    !isBig(digits) && magnitude(String(Number(digits))) !== magnitude(digits);
  if (mark(json, isRounded) !== json)
    throw new RangeError("the value has a number that JavaScript would round: pass exact, or use patch");
}

function parsePlainly(stored: Buffer | string): { text: string; rounded: unknown } {
  try {
    const text = typeof stored === "string" ? stored : UTF8.decode(stored);
    return { text, rounded: JSON.parse(text) };
  } catch {
    // The parser's message would quote the stored value.
    throw new SyntaxError("the value is not JSON: read it as text or bytes");
  }
}

function parseMarked(marked: string): unknown {
  return JSON.parse(marked, (_, value: unknown) => (isMarked(value) ? BigInt(value.slice(MARK.length)) : value));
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
