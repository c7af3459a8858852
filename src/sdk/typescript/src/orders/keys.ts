// Business keys and request ids whose rows in the table `order_keys` lie in a chosen slot.

import { randomBytes } from "node:crypto";

import { endingInSlot, percentEncoded, slotOf, slotOfPartition } from "../slots.js";

/** A business key whose row lies in the slot of the user. */
export function businessKey(user: string, key: string): string {
  const start = `${percentEncoded(user)}/${key}~`;
  return start + endingInSlot(reservation(start), slotOfPartition(user));
}

/** A random request id whose row lies in the slot of this business key. */
export function newRequestId(key: string): string {
  const start = randomBytes(14).toString("hex");
  return start + endingInSlot(`request/${start}`, slotOf(reservation(key)));
}

function reservation(key: string): string {
  return `key/${percentEncoded(key)}`;
}
