// Orders as plain values. docs/build/orders.md describes their life.

import * as check from "../check.js";
import type {
  CreateOrderRequestInit,
  Item as ItemMessage,
  OrderChange as ChangeMessage,
  Order as OrderMessage,
  Refund as RefundMessage,
  ReturnedItem,
  StepRule as StepRuleMessage,
} from "../generated/messages.js";
import { Decimal } from "../rows/decimal.js";
import { parseJson, serializable, toJson } from "../rows/json.js";
import { newRequestId } from "./keys.js";
import { completeMoney } from "./money.js";

const STATUSES = ["awaiting_payment", "paid", "shipped", "completed", "cancelled", "refunding", "refunded"] as const;

/** Nodes repeat these properties of an order or item among its own fields. */
const SERVICE_FIELDS = [
  "trivet_credit",
  "trivet_refunded",
  "trivet_steps",
  "trivet_currency",
  "trivet_stock",
  "trivet_erased",
  "trivet_returned",
  "trivet_late_payment",
  "trivet_no_stock",
];

/** The status of an order. */
export type OrderStatus = (typeof STATUSES)[number];

/** One product of an order. */
export interface Item<Money = string> {
  product: string;
  quantity: number;
  /** The price of one piece, such as `"6.25"`. */
  price?: Money | undefined;
  /** Fields of your own, such as a merchant. */
  fields?: Record<string, unknown> | undefined;
  /** The item has no stock, such as shipping or a download, so a checkout takes none. */
  noStock?: boolean | undefined;
  /** How many of the pieces refunds have named; missing if none. Ship only the others. A new order ignores it. */
  returned?: number | undefined;
}

/** An order to create. */
export interface NewOrder<Money = string> {
  /** The business key: a unique name, such as the number of a cart. It belongs to one order forever. */
  key: string;
  user: string;
  /** A decimal number with at most two places, such as `"12.50"`. */
  amount: Money;
  /** The currency of all amounts: three capital letters, such as `"EUR"`. It never changes. */
  currency?: string | undefined;
  items?: readonly Item<Money>[] | undefined;
  /** Fields of your own, such as an address. */
  fields?: object | undefined;
  /** When the order was placed, in milliseconds since 1970. The default is now. */
  createdMs?: number | undefined;
  /** Identifies the request across processes. The default is random. */
  requestId?: string | undefined;
}

/** How an order got a status. */
export interface Step {
  /** Missing in the first step. */
  readonly from: OrderStatus | "unknown" | undefined;
  readonly to: OrderStatus | "unknown";
  readonly atMs: number;
  readonly who: string;
  readonly note: string;
}

/** A named step of the shop, or a restriction of the ways into a status. */
export interface StepRule {
  /** The status that the step lies within. Missing in the rule of a status. */
  status?: OrderStatus | undefined;
  /** The steps and statuses that it can follow. A status stands for its orders without a named step. */
  after: readonly string[];
  /** For a step within `awaiting_payment`: the order no longer expires, and keeps its stock. */
  endsTimeout?: boolean | undefined;
  /** The order returns the pieces that its checkout has taken, unless it has done so. */
  returnsStock?: boolean | undefined;
}

/** An update, as the order records it. */
export interface OrderChange {
  readonly atMs: number;
  readonly who: string;
  readonly note: string;
  /** The status or named step that the order moved to. */
  readonly to: string | undefined;
  readonly refund: string | undefined;
  /** The own fields that were set. */
  readonly fields: Record<string, unknown>;
  /** The user that the order moved to. Missing if it kept its user. */
  readonly user?: string | undefined;
  /** The user that the order had before that move. */
  readonly formerUser?: string | undefined;
  /** The jobs that were put, each as its queue, or as `QUEUE/NAME`. */
  readonly jobs?: string[];
  /** The pieces that left the order, by product. */
  readonly returns?: Record<string, number>;
  /** Whether the change has rejected a refund. */
  readonly rejectsRefund?: boolean;
  /** The amount of a payment that arrived after the cancellation. Missing in any other change. */
  readonly latePayment?: string | undefined;
}

/** One refund of an order, whole or partial, by status or by amount. */
export interface Refund {
  readonly atMs: number;
  /** Empty if an imported order does not say, like `note` and `requestId`. */
  readonly who: string;
  readonly note: string;
  readonly requestId: string;
  /** It is `"0.00"` if only pieces came back. */
  readonly amount: string;
  /** The pieces that the refund has named, by product. */
  readonly returns: Record<string, number>;
}

/** An order. Times are in milliseconds since 1970. */
export interface Order {
  readonly id: string;
  /** The business key. */
  readonly key: string;
  readonly user: string;
  /** `unknown` is a status of a later release. */
  readonly status: OrderStatus | "unknown";
  /** The named step within the status. */
  readonly step?: string | undefined;
  /** Refunds by amount lower it. It is `"0.00"` for a credit note. */
  readonly amount: string;
  /** The currency of all its amounts. Missing if the order names none. */
  readonly currency?: string | undefined;
  /** The amount over which the order was placed. It never changes. */
  readonly ordered?: string;
  /** The money that has arrived: `"0.00"` until the payment. It is always `totalRefunded` plus `kept`. */
  readonly received?: string;
  /** The sum of all refunds, by status or by amount. */
  readonly totalRefunded?: string;
  /** The money that the shop has of this order. */
  readonly kept?: string;
  /** The part of `totalRefunded` that was refunded by amount. */
  readonly refunded?: string;
  /** All refunds, oldest first. Empty in `ofUser`. */
  readonly refunds?: Refund[];
  /** The amount of a payment that arrived after the cancellation, if any. */
  readonly latePayment?: string | undefined;
  /** The amount of a credit note. Missing in any other order. */
  readonly credit?: string | undefined;
  readonly items: Item[];
  readonly fields: Record<string, unknown>;
  readonly createdMs: number;
  /** When the order got its status. */
  readonly updatedMs: number;
  /** When the order was last written in any way. Missing in `ofUser`, and from a node that is not upgraded yet. */
  readonly changedMs?: number | undefined;
  /** All steps, oldest first. Empty in `ofUser`. */
  readonly trace: Step[];
  /** The updates, oldest first. Empty in `ofUser`. */
  readonly changes?: OrderChange[];
  /** From a change of the order: an earlier attempt with this request id had already made the change. */
  readonly repeated?: boolean;
  /** The version of the order's row. In `ofUser`, it is that of the row in the view. */
  readonly version: bigint;
  /** Grows with each change, and is the same in all lists. Pass it as `ifRevision`. */
  readonly revision?: number;
  readonly archived: boolean;
  /** Whether `Orders.erase` has erased the order's user. */
  readonly erased?: boolean;
}

/** The result of `create` and `checkout`. */
export interface PlacedOrder extends Order {
  /** Another request had already created the order with this business key. */
  readonly duplicate: boolean;
}

/** @internal */
export function statusNumber(status: unknown): number {
  return STATUSES.indexOf(check.choice("a status", status, STATUSES)) + 1;
}

/**
 * The option `status`, which is one status or several.
 * @internal
 */
export function statusNumbers(status: OrderStatus | readonly OrderStatus[] = []): number[] {
  return [status].flat().map(statusNumber);
}

/**
 * Refuses numbers, because they cannot hold decimal fractions exactly.
 * @internal
 */
export function money(what: string, value: unknown): string {
  const text = value instanceof Decimal ? String(value) : check.text(what, value);
  if (!/^\d+(\.\d{1,2}0*)?$/.test(text))
    throw new RangeError(`${what} must be a decimal number with at most two places, such as "12.50"`);
  return text.replace(/(\.\d\d)0+$/, "$1");
}

/** @internal */
export function fieldsJson(fields: object | undefined): string | undefined {
  check.optional(check.entries, "fields", fields);
  return fields && toJson("fields", fields);
}

/** @internal */
export function stepRuleOf({ status, after, endsTimeout, returnsStock }: StepRuleMessage): StepRule {
  return {
    ...(status !== 0 && { status: STATUSES[status - 1] }),
    after,
    ...(endsTimeout && { endsTimeout }),
    ...(returnsStock && { returnsStock }),
  };
}

function fieldsOf(json: string): Record<string, unknown> {
  if (json === "") return {};
  const fields = parseJson(json) as Record<string, unknown>;
  if (json.includes("trivet_")) for (const name of SERVICE_FIELDS) Reflect.deleteProperty(fields, name);
  return fields;
}

/** An order with a late payment has received just that. The field itself is a number, which would be rounded. */
function latePaymentOf({ fields, received }: OrderMessage): string | undefined {
  const isLate = fields.includes("trivet_late_payment") && "trivet_late_payment" in (parseJson(fields) as object);
  return isLate ? received : undefined;
}

/** @internal */
export function orderMessage(order: NewOrder<string | Decimal>, further: readonly string[]): CreateOrderRequestInit {
  check.properties("an order", order, [
    "key",
    "user",
    "amount",
    "currency",
    "items",
    "fields",
    "createdMs",
    "requestId",
    ...further,
  ]);
  const businessKey = check.name("key", order.key);
  return {
    requestId: check.name("requestId", order.requestId ?? newRequestId(businessKey)),
    businessKey,
    userId: check.name("user", order.user),
    amount: money("amount", order.amount),
    currency: check.optional(check.name, "currency", order.currency),
    items: check.list("items", order.items ?? []).map((item) => {
      check.properties("an item", item, ["product", "quantity", "price", "fields", "noStock", "returned"]);
      return {
        productId: check.name("product", item.product),
        quantity: check.count("quantity", item.quantity),
        price: check.optional(money, "price", item.price),
        fields: fieldsJson(item.fields),
        noStock: check.optional(check.flag, "noStock", item.noStock),
      };
    }),
    fields: fieldsJson(order.fields),
    createdMs: check.optional(check.ms, "createdMs", order.createdMs, 0),
  };
}

function statusOf(number: number): Order["status"] {
  return STATUSES[number - 1] ?? "unknown";
}

/**
 * An order from the list of a user.
 * @internal
 */
export function listedOrderOf(order: OrderMessage, version: bigint): Order {
  if (order.ordered === "") completeMoney(order, statusOf(order.status), true);
  return orderOf(order, version, false);
}

/** @internal */
export function orderOf(order: OrderMessage, version: bigint, archived: boolean, repeated = false): Order {
  if (order.ordered === "") completeMoney(order, statusOf(order.status), false);
  return serializable({
    id: order.orderId,
    key: order.businessKey,
    user: order.userId,
    amount: order.amount,
    createdMs: order.createdMs,
    updatedMs: order.updatedMs,
    status: statusOf(order.status),
    items: order.items.map(itemOf),
    fields: fieldsOf(order.fields),
    trace: order.trace.map(({ from, to, atMs, who, note }) => ({
      from: from === 0 ? undefined : statusOf(from),
      to: statusOf(to),
      atMs,
      who,
      note,
    })),
    version,
    archived,
    repeated,
    step: order.step || undefined,
    refunded: order.refunded || "0.00",
    credit: order.credit || undefined,
    changes: order.changes.map(changeOf),
    revision: order.revision,
    currency: order.currency || undefined,
    erased: order.erased,
    ordered: order.ordered,
    received: order.received,
    totalRefunded: order.totalRefunded,
    kept: order.kept,
    refunds: order.refunds.map(refundOf),
    changedMs: order.changedMs || undefined,
    latePayment: latePaymentOf(order),
  });
}

function itemOf({ productId, quantity, price, fields: json, noStock, returned }: ItemMessage): Item {
  const fields = fieldsOf(json);
  return {
    product: productId,
    quantity,
    price: price || undefined,
    ...(Object.keys(fields).length > 0 && { fields }),
    ...(noStock && { noStock }),
    ...(returned > 0 && { returned }),
  };
}

function returnsOf(items: readonly ReturnedItem[]): Record<string, number> {
  return Object.fromEntries(items.map(({ productId, quantity }) => [productId, quantity]));
}

function refundOf({ atMs, who, note, requestId, amount, returns }: RefundMessage): Refund {
  return { atMs, who, note, requestId, amount, returns: returnsOf(returns) };
}

function changeOf(change: ChangeMessage): OrderChange {
  const { atMs, who, note, to, refund, fields, userId, formerUserId, jobs } = change;
  return {
    atMs,
    who,
    note,
    to: to || undefined,
    refund: refund || undefined,
    fields: fieldsOf(fields),
    user: userId || undefined,
    formerUser: formerUserId || undefined,
    jobs,
    returns: returnsOf(change.returns),
    rejectsRefund: change.rejectsRefund,
    latePayment: change.latePayment || undefined,
  };
}
