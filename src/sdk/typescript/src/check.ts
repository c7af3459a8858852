// Checks of arguments. They throw `TypeError` or `RangeError` before anything is sent.

const INT64_MAX = 2n ** 63n - 1n;
const UINT32_MAX = 2 ** 32 - 1;

/** Describes a wrong argument without showing a text, which may be a secret. */
export function describe(value: unknown): string {
  if (value === null || value === undefined || typeof value === "number") return String(value);
  if (Array.isArray(value)) return "an array";
  return typeof value === "object" ? "an object" : `a ${typeof value}`;
}

/** A string that UTF-8 can represent. It may be empty. */
export function text(what: string, value: unknown): string {
  if (typeof value !== "string") throw new TypeError(`${what} must be a string, not ${describe(value)}`);
  if (!value.isWellFormed())
    throw new TypeError(`${what} contains half of a surrogate pair, which UTF-8 cannot represent`);
  return value;
}

/** A string that is not empty. */
export function name(what: string, value: unknown): string {
  if (value === "") throw new RangeError(`${what} must not be empty`);
  return text(what, value);
}

/** A copy of bytes, or the UTF-8 of a string. */
export function bytes(what: string, value: unknown): Buffer {
  if (typeof value === "string") return Buffer.from(text(what, value));
  if (isBytes(value)) return Buffer.from(value);
  throw new TypeError(`${what} must be a string or a Uint8Array, not ${describe(value)}`);
}

/** Also recognizes the arrays of another realm, such as that of a test runner. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && Object.prototype.toString.call(value) === "[object Uint8Array]";
}

/** The bytes of a key. */
export function key(value: unknown): Buffer {
  const encoded = bytes("a key", value);
  if (encoded.length === 0) throw new RangeError("a key must not be empty");
  return encoded;
}

/** A number between two bounds. */
export function number(what: string, value: unknown, min: number, max: number): number {
  if (typeof value !== "number") throw new TypeError(`${what} must be a number, not ${describe(value)}`);
  if (!(value >= min && value <= max)) throw new RangeError(`${what} must be between ${min} and ${max}, not ${value}`);
  return value;
}

/** A whole number between two bounds. */
export function count(what: string, value: unknown, min = 1, max = UINT32_MAX): number {
  const checked = number(what, value, min, max);
  if (!Number.isInteger(checked)) throw new RangeError(`${what} must be a whole number, not ${checked}`);
  return checked;
}

/** A time in milliseconds, rounded up. */
export function ms(what: string, value: unknown, min = 1, max = Number.MAX_SAFE_INTEGER): number {
  return Math.ceil(number(what, value, min, max));
}

/** An age in milliseconds, rounded down. It may be `Infinity`. */
export function age(what: string, value: unknown): number {
  const checked = number(what, value, 0, Infinity);
  return checked > Number.MAX_SAFE_INTEGER ? Infinity : Math.floor(checked);
}

/** A signed 64-bit integer. */
export function int64(what: string, value: unknown): bigint {
  if (typeof value !== "bigint") return BigInt(count(what, value, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER));
  if (value > INT64_MAX || value < -INT64_MAX - 1n)
    throw new RangeError(`${what} must fit into a signed 64-bit integer`);
  return value;
}

/** A version or a fencing token. */
export function version(what: string, value: unknown): bigint {
  if (typeof value !== "bigint")
    throw new TypeError(`${what} must be a bigint, not ${describe(value)}: a number would round it`);
  if (BigInt.asUintN(64, value) !== value) throw new RangeError(`${what} must fit into an unsigned 64-bit integer`);
  return value;
}

export function flag(what: string, value: unknown): boolean {
  if (typeof value !== "boolean") throw new TypeError(`${what} must be true or false, not ${describe(value)}`);
  return value;
}

/** One of some strings. */
export function choice<T extends string>(what: string, value: unknown, choices: readonly T[]): T {
  const found = choices.find((each) => each === value);
  if (found === undefined) throw new RangeError(`${what} must be one of ${choices.join(", ")}`);
  return found;
}

/** A copy of an array. */
export function list<T>(what: string, value: readonly T[]): T[] {
  const given: unknown = value;
  if (!Array.isArray(given)) throw new TypeError(`${what} must be an array, not ${describe(value)}`);
  return [...value];
}

export function callable(what: string, value: unknown): void {
  if (typeof value !== "function") throw new TypeError(`${what} must be a function, not ${describe(value)}`);
}

/** The properties of a plain object. */
export function entries(what: string, value: unknown): [string, unknown][] {
  if (Object.prototype.toString.call(value) !== "[object Object]")
    throw new TypeError(`${what} must be an object, not ${describe(value)}`);
  return Object.entries(value as object);
}

/** Refuses unknown properties. A misspelt condition would otherwise make a write unconditional. */
export function properties(what: string, value: unknown, known: readonly string[]): void {
  for (const [property] of entries(what, value)) {
    if (!known.includes(property)) throw new TypeError(`"${property}" is unknown in ${what}: use ${known.join(", ")}`);
  }
}

/** Refuses an object in which more than one of these properties is set. */
export function exclusive<T extends object>(value: T, names: readonly (keyof T & string)[]): void {
  const given = names.filter((each) => value[each] !== undefined);
  if (given.length > 1) throw new TypeError(`${given.join(" and ")} exclude each other`);
}

/** Applies a check to a value that may be missing. */
export function optional<T, Rest extends unknown[]>(
  check: (what: string, value: unknown, ...rest: Rest) => T,
  what: string,
  value: unknown,
  ...rest: Rest
): T | undefined {
  return value === undefined ? undefined : check(what, value, ...rest);
}
