// Orders as plain values. docs/build/orders.md describes their life.

import { randomUUID } from "node:crypto";

import * as check from "../check.js";
import { Conflict } from "../errors.js";
import type { CreateOrderRequestInit, Order as OrderMessage } from "../generated/messages.js";
import { parseJson, toJson } from "../rows/json.js";

const STATUSES = ["awaiting_payment", "paid", "shipped", "completed", "cancelled", "refunding", "refunded"] as const;

/** The status of an order. */
export type OrderStatus = (typeof STATUSES)[number];

/** One product of an order. */
export interface Item {
  product: string;
  quantity: number;
  /** The price of one piece, such as `"6.25"`. */
  price?: string | undefined;
}

/** An order to create. */
export interface NewOrder {
  /** The business key: a unique name, such as the number of a cart. It belongs to one order forever. */
  key: string;
  user: string;
  /** A decimal number with at most two places, such as `"12.50"`. */
  amount: string;
  items?: readonly Item[] | undefined;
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

/** An order. Times are in milliseconds since 1970. */
export interface Order {
  readonly id: string;
  /** The business key. */
  readonly key: string;
  readonly user: string;
  /** `unknown` is a status of a later release. */
  readonly status: OrderStatus | "unknown";
  readonly amount: string;
  readonly items: Item[];
  readonly fields: Record<string, unknown>;
  readonly createdMs: number;
  readonly updatedMs: number;
  /** All steps, oldest first. Empty in lists. */
  readonly trace: Step[];
  /** The version of the order's row. In a list, it is that of the row in the view. */
  readonly version: bigint;
  readonly archived: boolean;
}

/** The result of `create` and `checkout`. */
export interface PlacedOrder extends Order {
  /** Another request had already created the order with this business key. */
  readonly duplicate: boolean;
}

/** A checkout has changed nothing, because too few pieces of a product are left. */
export class OutOfStock extends Conflict {
  readonly product: string;
  readonly wanted: number;
  readonly available: bigint;

  constructor(product: string, wanted: number, available: bigint) {
    super(
      "PRECONDITION_FAILED",
      "invalid",
      `${product} is short: ${wanted} wanted, ${available} in stock; nothing has changed`,
    );
    this.product = product;
    this.wanted = wanted;
    this.available = available;
  }
}

/** A checkout has changed nothing, because the user's balance is less than the debit. */
export class LowBalance extends Conflict {
  /** The balance in hundredths. */
  readonly balance: bigint;

  constructor(balance: bigint) {
    super(
      "PRECONDITION_FAILED",
      "invalid",
      `the balance of ${balance} hundredths is less than the debit; nothing has changed`,
    );
    this.balance = balance;
  }
}

/** @internal */
export function statusNumber(status: unknown): number {
  return STATUSES.indexOf(check.choice("a status", status, STATUSES)) + 1;
}

/**
 * Refuses numbers, because they cannot hold decimal fractions exactly.
 * @internal
 */
export function money(what: string, value: unknown): string {
  const text = check.text(what, value);
  if (!/^\d+(\.\d{1,2})?$/.test(text))
    throw new RangeError(`${what} must be a decimal number with at most two places, such as "12.50"`);
  return text;
}

/** @internal */
export function orderMessage(order: NewOrder, further: readonly string[]): CreateOrderRequestInit {
  check.properties("an order", order, [
    "key",
    "user",
    "amount",
    "items",
    "fields",
    "createdMs",
    "requestId",
    ...further,
  ]);
  check.optional(check.entries, "fields", order.fields);
  return {
    requestId: check.name("requestId", order.requestId ?? randomUUID()),
    businessKey: check.name("key", order.key),
    userId: check.name("user", order.user),
    amount: money("amount", order.amount),
    items: check.list("items", order.items ?? []).map((item) => {
      check.properties("an item", item, ["product", "quantity", "price"]);
      return {
        productId: check.name("product", item.product),
        quantity: check.count("quantity", item.quantity),
        price: check.optional(money, "price", item.price),
      };
    }),
    fields: order.fields && toJson("fields", order.fields),
    createdMs: check.optional(check.ms, "createdMs", order.createdMs, 0),
  };
}

/** @internal */
export function orderOf(order: OrderMessage, version: bigint, archived: boolean): Order {
  const statusOf = (number: number): Order["status"] => STATUSES[number - 1] ?? "unknown";
  return {
    id: order.orderId,
    key: order.businessKey,
    user: order.userId,
    amount: order.amount,
    createdMs: order.createdMs,
    updatedMs: order.updatedMs,
    status: statusOf(order.status),
    items: order.items.map(({ productId, quantity, price }) => ({
      product: productId,
      quantity,
      price: price === "" ? undefined : price,
    })),
    fields: parseJson(order.fields || "{}") as Order["fields"],
    trace: order.trace.map(({ from, to, atMs, who, note }) => ({
      from: from === 0 ? undefined : statusOf(from),
      to: statusOf(to),
      atMs,
      who,
      note,
    })),
    version,
    archived,
  };
}
