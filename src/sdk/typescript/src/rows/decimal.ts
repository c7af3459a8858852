// Decimal numbers for money.

import { inspect } from "node:util";

import * as check from "../check.js";

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
/** Arithmetic refuses a greater exponent, because it writes out all digits. */
const PLACES_MAX = 10_000;

/** A `Decimal`, or what one can be created from. A `number` counts with its shortest digits, so `0.1` is a tenth. */
export type DecimalLike = Decimal | string | number | bigint;

/** An exact decimal number. In a value, it is stored as a JSON number with all its digits. */
export class Decimal {
  /** The number as JSON writes it, such as `19.90`. */
  readonly digits: string;
  /**
   * Marks the plain object that `structuredClone` makes of a `Decimal`. No parsed JSON has this value.
   * @internal
   */
  readonly trivetDecimal = 1n;

  /** Throws a `RangeError` if the value is no decimal number. */
  constructor(value: DecimalLike) {
    const given = isDecimal(value) ? value.digits : value;
    const isNumeric = typeof given === "number" || typeof given === "bigint";
    this.digits = isNumeric ? String(given) : check.text("a decimal number", given);
    if (!JSON_NUMBER.test(this.digits)) throw new RangeError('a decimal number must have a form such as "-12.50"');
    Object.freeze(this);
  }

  /** The sum, with the places of the more precise operand. */
  plus(other: DecimalLike): Decimal {
    const [left, right] = [scaled(this), scaled(other)];
    const places = Math.max(left.places, right.places);
    return decimalOf(left.units * power(places - left.places) + right.units * power(places - right.places), places);
  }

  /** The difference, with the places of the more precise operand. */
  minus(other: DecimalLike): Decimal {
    return this.plus(new Decimal(other).times(-1));
  }

  /** The product, with the places of both operands together. */
  times(other: DecimalLike): Decimal {
    const [left, right] = [scaled(this), scaled(other)];
    return decimalOf(left.units * right.units, left.places + right.places);
  }

  /** The nearest number with this many places. A half is rounded away from zero. */
  round(places: number): Decimal {
    const exact = scaled(this);
    const surplus = exact.places - check.count("places", places, 0, PLACES_MAX);
    if (surplus <= 0) return decimalOf(exact.units * power(-surplus), places);

    const half = power(surplus) / (exact.units < 0n ? -2n : 2n);
    return decimalOf((exact.units + half) / power(surplus), places);
  }

  /** -1 if this number is less than the other, 0 if they are equal, and 1 if it is greater. */
  compare(other: DecimalLike): number {
    return Math.sign(Number(scaled(this.minus(other)).units));
  }

  /** The digits. */
  toString(): string {
    return this.digits;
  }

  /** The digits, which `JSON.stringify` writes as a string. */
  toJSON(): string {
    return this.digits;
  }

  /** Throws a `TypeError`, because operators such as `+` and `<` would treat the number as a text or round it. */
  valueOf(): never {
    throw new TypeError("a Decimal has no operators: use plus, minus, times, compare or digits");
  }

  /** @internal */
  [inspect.custom](): string {
    return `Decimal(${this.digits})`;
  }
}

/**
 * Also recognizes a clone, which has no methods.
 * @internal
 */
export function isDecimal(value: unknown): value is Decimal {
  return typeof value === "object" && (value as Partial<Decimal> | null)?.trivetDecimal === 1n;
}

/** The number is `units / 10 ** places`. */
function scaled(value: DecimalLike): { units: bigint; places: number } {
  const [mantissa = "", exponent = "0"] = new Decimal(value).digits.split(/e/i);
  const [whole = "", fraction = ""] = mantissa.split(".");
  const places = fraction.length - check.number("the exponent", Number(exponent), -PLACES_MAX, PLACES_MAX);
  const units = BigInt(whole + fraction);
  return places < 0 ? { units: units * power(-places), places: 0 } : { units, places };
}

function decimalOf(units: bigint, places: number): Decimal {
  if (places === 0) return new Decimal(units);
  const digits = String(units < 0n ? -units : units).padStart(places + 1, "0");
  return new Decimal(`${units < 0n ? "-" : ""}${digits.slice(0, -places)}.${digits.slice(-places)}`);
}

function power(exponent: number): bigint {
  return 10n ** BigInt(exponent);
}
