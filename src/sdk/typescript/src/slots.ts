// Slots of keys, and ids that lie in a chosen slot. The results equal those of src/base/keyspace/endings.rs.

import { crc32 } from "node:zlib";

import * as check from "./check.js";

const DIGITS = "0123456789abcdefghjkmnpqrstvwxyz".split("");
const EXPLICIT_TAG = /^[^{]*\{([^}]+)\}/;

/** The bits of a slot that digits flip, compared with zeros in their places. */
interface SlotFlips {
  readonly ofFirst: readonly (readonly [digit: string, flip: number])[];
  /** For each flip, the alphabetically last three final digits that cause it. */
  readonly tails: ReadonlyMap<number, string>;
}

let flips: SlotFlips | undefined;

/**
 * Appends four digits to `text`, so that the result, as a key, lies in the slot of the view rows of `tag`. `tag` is the
 * value as the document has it, such as `"Müller"` or `42`. Two tags can give the same digits, so `text` must be unique
 * by itself. Throws `RangeError` if `text` has a tag in braces, which alone decides its slot.
 */
export function beside(text: string, tag: string | number | bigint): string {
  if (EXPLICIT_TAG.test(check.text("the text", text)))
    throw new RangeError("the text has a tag in braces, which alone decides its slot: remove the braces");

  const whole = typeof tag === "number" ? check.int64("the tag", tag) : tag;
  const owner = typeof whole === "bigint" ? String(whole) : check.name("the tag", whole);
  return text + endingInSlot(text, slotOfPartition(owner));
}

/** The slot of a key in a hash table. */
export function slotOf(key: string): number {
  return crc32(EXPLICIT_TAG.exec(key)?.[1] ?? key) >>> 16;
}

/** The slot of the view rows whose `partition_by` field has this text. */
export function slotOfPartition(text: string): number {
  return slotOf(percentEncoded(text));
}

/** A text as the tags of views have it. */
export function percentEncoded(text: string): string {
  return text.replace(/[%{}/]|[^!-~]/gu, encodeURIComponent);
}

/** The four digits that move a key without a tag in braces into a slot. */
export function endingInSlot(key: string, slot: number): string {
  flips ??= slotFlips();
  const needed = slotOf(`${key}0000`) ^ slot;
  for (const [first, flip] of flips.ofFirst) {
    const tail = flips.tails.get(needed ^ flip);
    if (tail !== undefined) return first + tail;
  }
  throw new RangeError(`${slot} is no slot`);
}

function slotFlips(): SlotFlips {
  const flipsAt = (place: number): SlotFlips["ofFirst"] =>
    DIGITS.map((digit) => [digit, slotOf(("0".repeat(place) + digit).padEnd(4, "0")) ^ slotOf("0000")]);
  const ofThird = flipsAt(2);
  const ofFourth = flipsAt(3);

  const tails = new Map<number, string>();
  for (const [second, secondFlip] of flipsAt(1))
    for (const [third, thirdFlip] of ofThird)
      for (const [fourth, flip] of ofFourth) tails.set(secondFlip ^ thirdFlip ^ flip, second + third + fourth);
  return { ofFirst: flipsAt(0), tails };
}
