// Derives the money of an order from a node of 0.6.0, which sends none. It follows the rules of newer nodes.

import type { Order, Refund } from "../generated/messages.js";
import { Decimal } from "../rows/decimal.js";

const ZERO = "0.00";

/**
 * Fills in the sums, and also the refunds unless the order is from the list of a user.
 * @internal
 */
export function completeMoney(order: Order, status: string, isListed: boolean): void {
  const byAmount = order.refunded || ZERO;
  order.ordered = String(new Decimal(order.amount || ZERO).plus(byAmount));
  order.received = status === "awaiting_payment" || status === "cancelled" ? byAmount : order.ordered;
  order.totalRefunded = status === "refunded" ? order.received : byAmount;
  order.kept = minus(order.received, order.totalRefunded);
  if (!isListed && order.totalRefunded !== ZERO) order.refunds = refundsOf(order, byAmount);
}

function refundsOf({ changes, trace, updatedMs, totalRefunded }: Order, byAmount: string): Refund[] {
  const refunds = changes.filter(({ refund }) => refund).map((change) => entry(change, change.refund));

  const imported = refunds.reduce((rest, { amount }) => minus(rest, amount), byAmount);
  if (imported !== ZERO) refunds.unshift(entry({ atMs: Math.min(updatedMs, refunds[0]?.atMs ?? updatedMs) }, imported));

  const byStatus = minus(totalRefunded, byAmount);
  if (byStatus !== ZERO) refunds.push(entry(trace.at(-1) ?? { atMs: updatedMs }, byStatus));
  return refunds;
}

function entry({ atMs = 0, who = "", note = "", requestId = "" }: Partial<Refund>, amount: string): Refund {
  return { atMs, who, note, requestId, amount, returns: [] };
}

function minus(amount: string, part: string): string {
  return String(new Decimal(amount).minus(part));
}
