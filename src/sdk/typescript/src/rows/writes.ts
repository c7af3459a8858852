// Conditions and operations: their public form, their checks, and their messages.

import * as check from "../check.js";
import { failure } from "../errors.js";
import type { ConditionInit, FieldChangeInit, FieldTestInit, OperationInit } from "../generated/messages.js";
import type { DecimalLike } from "./decimal.js";
import { toJson } from "./json.js";
import type { Spelling } from "./spelling.js";
import { encodeValue, type Key, type Value } from "./values.js";

/**
 * A test of a field of a JSON object, such as `["address.city", "=", "Bonn"]` or `["coupon", "absent"]`. Only a filter
 * takes `in` and `not in`, with at most 100 values.
 */
export type FieldTest =
  | readonly [path: string, comparison: "=" | "!=" | "<" | "<=" | ">" | ">=", operand: unknown]
  | readonly [path: string, comparison: "in" | "not in", values: readonly unknown[]]
  | readonly [path: string, test: "present" | "absent"];

/** Tests of a key. All that are given must hold. */
export interface Tests {
  /** The key has this version. `undefined` is refused, because it would make the write unconditional. */
  ifVersion?: bigint;
  /** The key has no value. */
  ifAbsent?: boolean;
  /** The key has a value. */
  ifPresent?: boolean;
  /** The key has exactly these bytes, encoded as by `put`. */
  ifValue?: unknown;
  /** The key holds a JSON object whose fields pass these tests. */
  ifFields?: readonly FieldTest[];
}

/** A condition of a batch. */
export interface Condition extends Tests {
  key: Key;
}

/** The limits of a counter. */
export interface Bounds {
  /** The smallest allowed sum. */
  atLeast?: number | bigint | undefined;
  /** The greatest allowed sum. */
  atMost?: number | bigint | undefined;
  /** Time to live, if the increment creates the key. */
  ttlMs?: number | undefined;
}

/** Changes of fields of a JSON object, by paths such as `address.city`. They are applied in this order. */
export interface Patch {
  set?: Readonly<Record<string, unknown>>;
  /** Numbers to add. A string such as `"0.10"` is an exact decimal number. */
  add?: Readonly<Record<string, DecimalLike>>;
  remove?: readonly string[];
}

/** One change of one key. `expire` sets a time to live in milliseconds, or removes it with `null`. */
export type Operation<T = unknown> = { key: Key } & (
  | { put: Value<T>; ttlMs?: number | undefined }
  | { delete: true }
  | ({ increment: number | bigint } & Bounds)
  | { patch: Patch }
  | { expire: number | null }
  | { rollback: bigint }
);

/** @internal */
export const TESTS = ["ifVersion", "ifAbsent", "ifPresent", "ifValue", "ifFields"];
/** @internal */
export const BOUNDS = ["atLeast", "atMost", "ttlMs"];
const COMPARISONS = {
  "=": "equal",
  "!=": "notEqual",
  "<": "less",
  "<=": "lessOrEqual",
  ">": "greater",
  ">=": "greaterOrEqual",
};

/** @internal */
export function fieldTest(test: FieldTest): FieldTestInit {
  const [given, comparison, ...operands] = check.list<unknown>("a test of a field", test);
  const path = check.name("the path of a field", given);
  const known = check.choice("a comparison", comparison, [
    ...(Object.keys(COMPARISONS) as (keyof typeof COMPARISONS)[]),
    "present",
    "absent",
  ]);
  const isUnary = known === "present" || known === "absent";
  if (operands.slice(isUnary ? 0 : 1).some((surplus) => (surplus ?? true) !== true))
    throw new TypeError(
      `the test "${known}" takes ${isUnary ? "no operand" : "one operand"}: write each test as an array of its own`,
    );
  return isUnary
    ? { path, present: known === "present" }
    : { path, [COMPARISONS[known]]: toJson("an operand", operands[0]) };
}

/**
 * Like `fieldTest`, with `in` and `not in`.
 * @internal
 */
export function filterTest(test: FieldTest): FieldTestInit {
  const [path, comparison, operand, ...surplus] = check.list<unknown>("a test of a field", test);
  if (comparison !== "in" && comparison !== "not in") {
    // A node would read the list as the operand of `in`.
    if (Array.isArray(operand) && (comparison === "=" || comparison === "!="))
      throw failure("INVALID_REQUEST", `"${comparison}" takes one value: for several, use "in" or "not in"`);
    return fieldTest(test);
  }
  if (surplus.length > 0) throw new TypeError(`the test "${comparison}" takes one operand: put the values in an array`);
  const values = check.list(`the operand of "${comparison}"`, operand as unknown[]);
  return fieldTest([path as string, comparison === "in" ? "=" : "!=", values]);
}

/** @internal */
export function conditionsOf(key: Buffer, tests: Tests | undefined): ConditionInit[] {
  const conditions: ConditionInit[] = [];
  if (tests === undefined) return conditions;
  if ("ifVersion" in tests) conditions.push({ key, ifVersion: check.version("ifVersion", tests.ifVersion) });
  if (check.optional(check.flag, "ifAbsent", tests.ifAbsent)) conditions.push({ key, ifAbsent: true });
  if (check.optional(check.flag, "ifPresent", tests.ifPresent)) conditions.push({ key, ifPresent: true });
  if ("ifValue" in tests) conditions.push({ key, ifValue: encodeValue("ifValue", tests.ifValue) });
  for (const test of check.list("ifFields", tests.ifFields ?? [])) conditions.push({ key, ifField: fieldTest(test) });
  return conditions;
}

/**
 * The messages of a condition. `further` names its other properties.
 * @internal
 */
export function conditionMessages(condition: Condition, further: readonly string[]): ConditionInit[] {
  check.properties("a condition", condition, ["key", ...TESTS, ...further]);
  const messages = conditionsOf(check.key(condition.key), condition);
  if (messages.length === 0) throw new TypeError(`a condition needs one of ${TESTS.join(", ")}`);
  return messages;
}

/** @internal */
export function put(key: Buffer, value: unknown, ttlMs: unknown, replacing?: Spelling): OperationInit {
  return { key, put: { value: encodeValue("the value", value, replacing), ttlMs: ttlOf(ttlMs) } };
}

/**
 * Checks the time to live of a put, which may be `Infinity`.
 * @internal
 */
export function ttlOf(ttlMs: unknown): number | undefined {
  return ttlMs === Infinity ? Infinity : check.optional(check.ms, "ttlMs", ttlMs);
}

/**
 * The amount of an increment. An `undefined` that was passed is probably a missing field.
 * @internal
 */
export function deltaOf(by: unknown, isPassed: boolean): unknown {
  if (by !== undefined) return by;
  if (isPassed) throw new TypeError("increment got undefined as its amount: pass a number");
  return 1;
}

/** @internal */
export function increment(key: Buffer, by: unknown, bounds: Bounds = {}): OperationInit {
  const delta = check.int64("the increment", by);
  const min = check.optional(check.int64, "atLeast", bounds.atLeast);
  const max = check.optional(check.int64, "atMost", bounds.atMost);
  const ttlMs = check.optional(check.ms, "ttlMs", bounds.ttlMs);
  if (min !== undefined && max !== undefined && min > max)
    throw new RangeError("atLeast must not be greater than atMost");
  return (min ?? max ?? ttlMs) === undefined ? { key, increment: delta } : { key, add: { delta, min, max, ttlMs } };
}

/** @internal */
export function patch(key: Buffer, changed: Patch): OperationInit {
  check.properties("a patch", changed, ["set", "add", "remove"]);
  const pathOf = (path: unknown): string => check.name("the path of a field", path);
  const changes: FieldChangeInit[] = [
    ...check
      .entries("set", changed.set ?? {})
      .map(([path, value]) => ({ path: pathOf(path), set: toJson("a field", value) })),
    ...check.entries("add", changed.add ?? {}).map(([path, value]) => ({ path: pathOf(path), add: decimal(value) })),
    ...check.list("remove", changed.remove ?? []).map((path) => ({ path: pathOf(path), remove: true })),
  ];
  if (changes.length === 0) throw new RangeError("a patch must change at least one field");
  return { key, patch: { changes } };
}

/** @internal */
export function expire(key: Buffer, ttlMs: unknown): OperationInit {
  return {
    key,
    expire: { ttlMs: ttlMs === null || ttlMs === Infinity ? undefined : check.ms("the time to live", ttlMs) },
  };
}

/**
 * The message of an operation. `further` names its other properties.
 * @internal
 */
export function operationMessage(operation: Operation, further: readonly string[]): OperationInit {
  check.entries("an operation", operation);
  const keyWith = (...properties: string[]): Buffer => {
    check.properties("this operation", operation, ["key", ...properties, ...further]);
    return check.key(operation.key);
  };
  if ("put" in operation) return put(keyWith("put", "ttlMs"), operation.put, operation.ttlMs);
  if ("increment" in operation) return increment(keyWith("increment", ...BOUNDS), operation.increment, operation);
  if ("patch" in operation) return patch(keyWith("patch"), operation.patch);
  if ("expire" in operation) return expire(keyWith("expire"), operation.expire);
  if ("rollback" in operation)
    return { key: keyWith("rollback"), rollbackTo: check.version("rollback", operation.rollback) };
  if ("delete" in operation && check.flag("delete", operation.delete)) return { key: keyWith("delete"), delete: true };
  throw new TypeError("an operation needs one of put, delete, increment, patch, expire, rollback");
}

function decimal(value: unknown): string {
  const text = typeof value === "string" ? value : toJson("a number to add", value);
  if (!/^-?\d+(\.\d+)?([eE][+-]?\d+)?$/.test(text)) throw new TypeError("a number to add must be a decimal number");
  return text;
}
