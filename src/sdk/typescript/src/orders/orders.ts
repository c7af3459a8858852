// The calls of the orders service. `setUp` creates its tables.

import * as check from "../check.js";
import { LowBalance, OutOfStock, required } from "../errors.js";
import {
  type CreateOrderRequestInit,
  type CreateOrderResponse,
  type GetOrderRequestInit,
  type Header,
  OrdersService,
} from "../generated/messages.js";
import { CALL, LEVEL, type Scope } from "../options.js";
import { PAGE, type PageOptions, Pages, pageSize } from "../pages.js";
import { nullIfUnknown } from "../queues/queue.js";
import type { Decimal } from "../rows/decimal.js";
import { parseJson, serializable } from "../rows/json.js";
import { bounded } from "../rows/source-age.js";
import type { Store } from "../rows/store.js";
import { slotOf, slotOfPartition } from "../slots.js";
import type { Place } from "../transport/slot-map.js";
import type { Method } from "../wire/codec.js";
import {
  call,
  type OrderCallOptions,
  type OrderPlan,
  type OrderReadOptions,
  orderScope,
  placeOfOrder,
} from "./calls.js";
import {
  jobMessage,
  rejectRefund,
  type RejectRefundOptions,
  transition,
  type TransitionOptions,
  update,
  type UpdateOrderOptions,
} from "./changes.js";
import { erase, type EraseOptions, type Erasure } from "./erasure.js";
import { businessKey } from "./keys.js";
import {
  listedOrderOf,
  money,
  type NewOrder,
  type Order,
  orderMessage,
  orderOf,
  type OrderStatus,
  type PlacedOrder,
  statusNumber,
  statusNumbers,
  type StepRule,
  stepRuleOf,
} from "./order.js";
import {
  all,
  type AllOrdersOptions,
  type ArchiveOptions,
  count,
  type CountOrdersOptions,
  exported,
  type ExportOrdersOptions,
  isLiveOnly,
  type OrderPage,
  type OrderPageOptions,
  page,
  requireValid,
} from "./selection.js";
import { setUp, type SetUpOptions, type SetUpStates } from "./set-up.js";

/** Number of orders in a page. */
const PAGE_MAX = 100;

/** An order whose stock, payment and jobs take effect together with it. */
export interface Checkout<Money = string> extends NewOrder<Money> {
  items: NonNullable<NewOrder<Money>["items"]>;
  /** The amount to take from the user's balance, such as `"12.50"`. */
  debit?: Money | undefined;
  /** After this time, the nodes cancel the order if it is unpaid. The default is 30 minutes. */
  payWithinMs?: number | undefined;
  /** At most 8 jobs, each for another queue. Their key is the id of the order. */
  jobs?: readonly { queue: string; body: unknown; delayMs?: number | undefined }[] | undefined;
}

/** Options of `Orders.ofUser`. */
export interface ListOrdersOptions extends OrderReadOptions, PageOptions {
  /** Only orders in this status, or in one of these. */
  status?: OrderStatus | readonly OrderStatus[] | undefined;
  /** Another name for `status`. */
  statuses?: readonly OrderStatus[] | undefined;
  /** Only orders that were created at or after this time, in milliseconds since 1970. */
  sinceMs?: number | undefined;
  /** Only orders that were created before this time. */
  untilMs?: number | undefined;
}

/** The orders of a user that are neither cancelled nor refunded. */
export interface UserStats {
  readonly orders: number;
  /** The exact sum of their amounts. Like `credited` and `net`, it covers only the orders in `currency`. */
  readonly spent: string;
  /** The sum of the credit notes. Missing if the view `user_stats` lacks this field. */
  readonly credited?: string | undefined;
  /** `spent` minus `credited`. */
  readonly net?: string | undefined;
  /** When the first and the last of them were created, in milliseconds since 1970. */
  readonly firstMs: number | undefined;
  readonly lastMs: number | undefined;
  /** The currency of the newest of them. Missing if that names none. */
  readonly currency?: string | undefined;
  /** The totals in each currency, sorted by it. Empty if no order names a currency. */
  readonly currencies?: CurrencyTotals[];
  /** The sum of all refunds in `currency`, also of the refunded orders. Missing if the cluster does not know it yet. */
  readonly totalRefunded?: string | undefined;
  /** `spent` plus `totalRefunded`: the amounts before all refunds. */
  readonly ordered?: string | undefined;
}

/** The totals of a user's orders in one currency. */
export interface CurrencyTotals {
  /** Missing for the orders that name none. */
  readonly currency: string | undefined;
  /** The number of orders that are neither cancelled nor refunded. */
  readonly orders: number;
  /** The exact sum of their amounts. */
  readonly spent: string;
  /** The sum of the credit notes. */
  readonly credited: string;
  /** `spent` minus `credited`. */
  readonly net: string;
  /** The sum of all refunds, also of the refunded orders. Missing if the cluster does not know it yet. */
  readonly totalRefunded?: string | undefined;
  /** `spent` plus `totalRefunded`. */
  readonly ordered?: string | undefined;
}

/** The documents of a product. Each is `undefined` if the product has none. */
export interface Product {
  readonly id: string;
  /** The version of the row in the view. */
  readonly version: bigint;
  readonly base: unknown;
  readonly spec: unknown;
  readonly price: unknown;
}

/** The orders of the shop. */
export class Orders {
  /** @internal */
  constructor(
    /** @internal */
    private readonly store: Store,
    /** @internal */
    private readonly scope: Scope,
  ) {}

  /** Creates the tables and views of orders, and leaves existing ones unchanged. The default timeout is 30 seconds. */
  async setUp(options?: SetUpOptions): Promise<SetUpStates> {
    return setUp(this.store.core, this.scope, options);
  }

  /**
   * Derives a business key that is stored beside the user's orders, so that one Raft group creates the order. The same
   * arguments always give the same key, and different ones never do. The result is another business key than `key`:
   * use it only for carts that were never submitted under `key`.
   */
  keyFor(user: string, key: string): string {
    return businessKey(check.name("user", user), check.name("key", key));
  }

  /** Creates an order, or returns the one with this business key. Throws `AlreadyExists` if that has other content. */
  async create(order: NewOrder<string | Decimal>, options?: OrderCallOptions): Promise<PlacedOrder> {
    return this.submit(orderMessage(order, []), options);
  }

  /** Like `create`, but the shop owes the amount to the user. The order has it as its `credit`. */
  async createCreditNote(order: NewOrder<string | Decimal>, options?: OrderCallOptions): Promise<PlacedOrder> {
    const { amount, ...rest } = orderMessage(order, []);
    return this.submit({ ...rest, credit: amount }, options);
  }

  /** Takes the stock, debits the balance, creates the order and puts its jobs. Throws `OutOfStock` or `LowBalance`. */
  async checkout(checkout: Checkout<string | Decimal>, options?: OrderCallOptions): Promise<PlacedOrder> {
    const request = {
      order: orderMessage(checkout, ["debit", "payWithinMs", "jobs"]),
      debit: check.optional(money, "debit", checkout.debit),
      payWithinMs: check.optional(check.ms, "payWithinMs", checkout.payWithinMs),
      jobs: check.list("jobs", checkout.jobs ?? []).map((job) => jobMessage(job, [])),
    };
    const { user, currency } = checkout;
    const balances = currency === undefined ? [user] : [user, `{${user}}/${currency}`];
    const written = [
      ...balances.map((balance) => ["user_balances", balance] as const),
      ...check.list("items", checkout.items).map(({ product }) => ["product_stock", product] as const),
    ];
    const forget = (): void => {
      for (const [table, key] of written) this.store.forget(table, key);
    };
    const scope = orderScope(this.scope, options, CALL);
    // The stock of the first product coordinates the transaction, unless the node knows a better seller.
    const stocked = (request.order.items ?? []).filter(({ noStock }) => !noStock);
    const [first = ""] = stocked.map(({ productId }) => productId).sort();
    const stock = { table: "product_stock", slot: slotOf(first) };
    const answer = this.call(scope, OrdersService.Checkout, request, { effect: "idempotent", place: stock });
    const response = await answer.catch((error: unknown) => {
      // Attempts to buy a sold-out item must not keep its stock out of the cache.
      if (!(error instanceof OutOfStock || error instanceof LowBalance)) forget();
      throw error;
    });
    if (response.order) forget();

    // On the pipelined stream and below feature level 6, a refusal is a response.
    if (response.shortage)
      throw new OutOfStock(response.shortage.productId, response.shortage.wanted, response.shortage.available);
    if (response.lowBalance !== undefined) throw new LowBalance(response.lowBalance);
    return placed(response);
  }

  /**
   * Changes the status of an order, and returns the order. Throws `Conflict`, with the current order in `order`, if its
   * status does not allow that. A payment revives an order that has timed out, if its stock and its debit are still
   * there. Any other cancelled order records the payment and throws: refund its `kept`.
   */
  async transition(orderId: string, to: OrderStatus, options: TransitionOptions): Promise<Order> {
    return transition(this.store.core, this.scope, orderId, to, options);
  }

  /**
   * Moves an order to a status, a named step or another user, refunds money, takes items back, sets own fields, and
   * puts jobs, together or not at all. Throws `Conflict`, with the current order in `order`, if the order refuses.
   */
  async update(orderId: string, options: UpdateOrderOptions): Promise<Order> {
    return update(this.store.core, this.scope, orderId, options);
  }

  /**
   * Rejects the refund of an order that is `refunding`, so that it gets its former status again. Throws `Conflict`,
   * with the current order in `order`, if no refund is in progress.
   */
  async rejectRefund(orderId: string, options: RejectRefundOptions): Promise<Order> {
    return rejectRefund(this.store.core, this.scope, orderId, options);
  }

  /** Returns the shop's named steps and restricted statuses, by name. */
  async steps(options?: OrderCallOptions): Promise<Record<string, StepRule>> {
    const scope = orderScope(this.scope, options, CALL);
    const response = await this.store.core.unary(scope, OrdersService.GetSteps, {}, { effect: "read" });
    return Object.fromEntries(response.steps.map((rule) => [rule.name, stepRuleOf(rule)]));
  }

  /** Replaces the shop's named steps, such as `{ packed: { status: "paid", after: ["paid"] } }`. */
  async setSteps(steps: Readonly<Record<string, StepRule>>, options?: OrderCallOptions): Promise<void> {
    check.entries("steps", steps);
    const rules = Object.entries(steps).map(([name, rule]) => {
      check.properties("a step", rule, ["status", "after", "endsTimeout", "returnsStock"]);
      return {
        name,
        status: rule.status === undefined ? undefined : statusNumber(rule.status),
        after: check.list("after", rule.after).map((place) => check.name("a name in after", place)),
        endsTimeout: check.optional(check.flag, "endsTimeout", rule.endsTimeout),
        returnsStock: check.optional(check.flag, "returnsStock", rule.returnsStock),
      };
    });

    const scope = orderScope(this.scope, options, CALL);
    await this.call(scope, OrdersService.SetSteps, { steps: rules }, { effect: "idempotent" });
  }

  /** Reads an order with its trace, live or archived. Returns `null` if there is none. */
  async get(orderId: string, options?: OrderReadOptions): Promise<Order | null> {
    return this.read({ orderId: check.name("the id of an order", orderId) }, options, placeOfOrder(orderId));
  }

  /** Like `get`, but finds the order by its business key. */
  async getByKey(key: string, options?: OrderReadOptions): Promise<Order | null> {
    return this.read({ businessKey: check.name("key", key) }, options);
  }

  /**
   * Returns a page of the selected orders, newest first, with tokens for both directions. It has archived orders only
   * with `withArchived`. Without the index of `setUp`, each page of the orders of all users scans the table.
   */
  async page(options?: OrderPageOptions): Promise<OrderPage> {
    return page(this.store.core, this.scope, options);
  }

  /** Lists the orders of all pages of `page`. To read many orders without the index, use `export`. */
  all(options?: AllOrdersOptions): Pages<Order> {
    return all(this.store.core, this.scope, options);
  }

  /**
   * Counts the selected orders, including the archived ones. A long count takes several calls, each with a default
   * timeout of 30 seconds.
   */
  async count(options?: CountOrdersOptions): Promise<number> {
    return count(this.store.core, this.scope, options);
  }

  /**
   * Lists the selected orders as they were at one moment, unsorted and including the archived ones. The iteration must
   * end while the tables keep the history of that moment. Each page has a default timeout of 30 seconds. A sync misses
   * nothing if `changedSinceMs` is the greatest `changedMs` of its last complete export.
   */
  export(options?: ExportOrdersOptions): Pages<Order> {
    return exported(this.store.core, this.scope, options);
  }

  /**
   * Removes the notes and own fields of a user's orders, except the fields that `setUp` keeps. It replaces the user's
   * id with a random one, and the business keys with digests. Throws `Conflict` if an order is open, or would lose a
   * field before `keep` was set once. It takes several calls, each with a default timeout of 30 seconds. After an
   * error, call it again: the remaining orders then get another random id.
   */
  async erase(userId: string, options?: EraseOptions): Promise<Erasure> {
    return erase(this.store.core, this.scope, userId, options);
  }

  /** Lists the orders of a user, newest first. */
  ofUser(userId: string, options?: ListOrdersOptions): Pages<Order> {
    const scope = orderScope(this.scope, options, [...LEVEL, ...PAGE, "status", "statuses", "sinceMs", "untilMs"]);
    check.exclusive(options ?? {}, ["status", "statuses"]);
    const request = {
      userId: check.name("the id of a user", userId),
      statuses: statusNumbers(options?.statuses ?? options?.status),
      sinceMs: check.optional(check.ms, "sinceMs", options?.sinceMs, 0),
      untilMs: check.optional(check.ms, "untilMs", options?.untilMs, 0),
      level: bounded(scope, scope.level),
    };
    return new Pages(options, async (pageToken, left) => {
      const listed = await this.call(
        scope,
        OrdersService.ListUserOrders,
        { ...request, pageToken, pageSize: pageSize(left, PAGE_MAX) },
        { effect: "read", place: { table: "orders_by_user", slot: slotOfPartition(userId) } },
      );
      requireValid(listed.unreadable);
      return {
        items: listed.orders.map(({ order, version }) => listedOrderOf(required(order, "order"), version)),
        cursor: listed.pageToken,
      };
    });
  }

  /** Returns the number and the total amount of a user's orders, including the archived ones. */
  async stats(userId: string, options?: OrderReadOptions & ArchiveOptions): Promise<UserStats> {
    const scope = orderScope(this.scope, options, [...LEVEL, "liveOnly", "withArchived"]);
    const request = {
      userId: check.name("the id of a user", userId),
      level: bounded(scope, scope.level),
      liveOnly: isLiveOnly(options),
      withArchived: options?.withArchived,
    };
    const place = { table: "user_stats", slot: slotOfPartition(userId) };
    const stats = await this.call(scope, OrdersService.UserStats, request, { effect: "read", place });

    const { orders, spent, credited, net, firstMs, lastMs } = stats;
    const currencies = stats.currencies.map((totals) => ({ ...totals, ...optionalTotals(totals) }));
    return { orders, spent, credited, net, firstMs, lastMs, ...optionalTotals(stats), currencies };
  }

  /** Reads a product from the view that `setUp` creates with `products`. Returns `null` if there is none. */
  async product(productId: string, options?: OrderReadOptions): Promise<Product | null> {
    const scope = orderScope(this.scope, options, LEVEL);
    const request = { productId: check.name("the id of a product", productId), level: bounded(scope, scope.level) };
    const place = { table: "products", slot: slotOfPartition(productId) };
    const answer = this.call(scope, OrdersService.GetProduct, request, { effect: "read", place });
    const found = await answer.catch(nullIfUnknown);
    const parse = (json: string | undefined): unknown => (json === undefined ? undefined : parseJson(json));
    return (
      found &&
      serializable({
        id: productId,
        version: found.version,
        base: parse(found.base),
        spec: parse(found.spec),
        price: parse(found.price),
      })
    );
  }

  /** @internal */
  private async submit(request: CreateOrderRequestInit, options: OrderCallOptions | undefined): Promise<PlacedOrder> {
    const scope = orderScope(this.scope, options, CALL);
    const place = { table: "orders", slot: slotOfPartition(request.userId ?? "") };
    const response = await this.call(scope, OrdersService.CreateOrder, request, { effect: "idempotent", place });
    return placed(response);
  }

  /** @internal */
  private async read(
    request: GetOrderRequestInit,
    options: OrderReadOptions | undefined,
    place?: Place,
  ): Promise<Order | null> {
    const scope = orderScope(this.scope, options, LEVEL);
    const asked = { ...request, level: bounded(scope, scope.level) };
    const answer = this.call(scope, OrdersService.GetOrder, asked, { effect: "read", place });
    const response = await answer.catch(nullIfUnknown);
    return response && orderOf(required(response.order, "order"), response.version, response.archived);
  }

  /** @internal */
  private call<Request, Response extends { header: Header | undefined }>(
    scope: Scope,
    method: Method<Request, Response>,
    request: NoInfer<Request>,
    plan: OrderPlan,
  ): Promise<Response> {
    return call(this.store.core, scope, method, request, plan);
  }
}

type OptionalTotal = "currency" | "totalRefunded" | "ordered";

/** A message has an empty text in place of a missing one. */
function optionalTotals(totals: Record<OptionalTotal, string>): Record<OptionalTotal, string | undefined> {
  const { currency, totalRefunded, ordered } = totals;
  return { currency: currency || undefined, totalRefunded: totalRefunded || undefined, ordered: ordered || undefined };
}

function placed({ order, version, archived, duplicate }: CreateOrderResponse): PlacedOrder {
  return Object.assign(orderOf(required(order, "order"), version, archived), { duplicate });
}
