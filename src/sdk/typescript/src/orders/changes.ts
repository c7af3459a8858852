// The calls that change one order. A refusal carries the current order.

import { randomUUID } from "node:crypto";

import * as check from "../check.js";
import { Conflict, required } from "../errors.js";
import {
  decodeStoredOrder,
  type Header,
  OrdersService,
  type ReturnedItemInit,
  type TransitionRequestInit,
  type UpdateJobInit,
  type UpdateOrderRequestInit,
} from "../generated/messages.js";
import { CALL, type Scope } from "../options.js";
import type { Decimal } from "../rows/decimal.js";
import { encodeValue } from "../rows/values.js";
import type { Core } from "../transport/core.js";
import { decode, type Method } from "../wire/codec.js";
import { subjectOf } from "../wire/status.js";
import { BOOKS_LEVEL, call, type OrderCallOptions, orderScope, placeOfOrder } from "./calls.js";
import { fieldsJson, money, type Order, orderOf, type OrderStatus, statusNumber } from "./order.js";

/** The options of each change of an order. */
const CHANGE = [...CALL, "who", "note", "ifVersion", "ifRevision", "requestId"];
/** The options of each update. */
const UPDATE = [...CHANGE, "to", "fields", "jobs"];

/** Options of `Orders.transition`. */
export interface TransitionOptions extends OrderCallOptions {
  /** The person or program that makes the change, for the trace. */
  who: string;
  /** Why the change is made, for the trace. */
  note?: string | undefined;
  /** Makes the change only if the order has this version. */
  ifVersion?: bigint;
  /** Makes the change only if the order has this revision, which all lists have too. */
  ifRevision?: number;
  /** Identifies the request across processes. The default is random. */
  requestId?: string | undefined;
}

/** A job that an update puts. If its queue still knows its key, the update throws `Conflict`. */
export interface UpdateJob {
  /** A missing queue is created. */
  queue: string;
  body: unknown;
  /** The job is due after this time. */
  delayMs?: number | undefined;
  /** Tells apart the jobs of one order in one queue. The job's key is `ORDER_ID/NAME`, or without a name the id. */
  name?: string | undefined;
}

/** Options of `Orders.update`. */
export interface UpdateOrderOptions extends TransitionOptions {
  /** The status or named step to move to. */
  to?: string | undefined;
  /**
   * The amount to refund, such as `"2.50"`. If it leaves nothing, the order becomes `refunded`. It needs a `requestId`,
   * and is made once for each.
   */
  refund?: string | Decimal | undefined;
  /**
   * The pieces that leave the order, by product, such as `{ tea: 1 }`. Those that its checkout has taken return to the
   * stock. It needs a `requestId` too.
   */
  returns?: Readonly<Record<string, number>> | undefined;
  /** The own fields to set. A `null` removes its field. */
  fields?: object | undefined;
  /** The user to move the order to, such as the account that a guest has opened. */
  toUser?: string | undefined;
  /** At most 8 jobs to put. */
  jobs?: readonly UpdateJob[] | undefined;
}

/** Options of `Orders.rejectRefund`. */
export interface RejectRefundOptions extends TransitionOptions {
  /** The former status. Only an order that was imported without a trace needs it. */
  to?: OrderStatus | undefined;
  /** The own fields to set. A `null` removes its field. */
  fields?: object | undefined;
  /** At most 8 jobs to put. */
  jobs?: readonly UpdateJob[] | undefined;
}

/** @internal */
export async function transition(
  core: Core,
  outer: Scope,
  orderId: string,
  to: OrderStatus,
  options: TransitionOptions,
): Promise<Order> {
  check.entries("the options with who", options);
  const scope = orderScope(outer, options, CHANGE);
  const request = { ...changeMessage(orderId, options), to: statusNumber(to) };
  const response = await change(core, scope, OrdersService.Transition, request);
  return orderOf(required(response.order, "order"), response.version, false, response.repeated);
}

/** @internal */
export async function update(core: Core, outer: Scope, orderId: string, options: UpdateOrderOptions): Promise<Order> {
  check.entries("the options with who", options);
  const scope = orderScope(outer, options, [...UPDATE, "refund", "returns", "toUser"]);
  const returns = check.optional(returnedItems, "returns", options.returns) ?? [];
  if ((options.refund !== undefined || returns.length > 0) && typeof options.requestId !== "string")
    throw new TypeError("a refund needs a requestId, such as the number of the return, so that a repeat is safe");

  const request = {
    ...updateMessage(orderId, options),
    refund: check.optional(money, "refund", options.refund),
    returns,
    userId: check.optional(check.name, "toUser", options.toUser),
  };
  // An older node would refund the money, and overlook the pieces.
  return sendUpdate(core, scope, request, returns.length > 0 ? "returned items" : undefined);
}

/** @internal */
export async function rejectRefund(
  core: Core,
  outer: Scope,
  orderId: string,
  options: RejectRefundOptions,
): Promise<Order> {
  check.entries("the options with who", options);
  const scope = orderScope(outer, options, UPDATE);
  const request = { ...updateMessage(orderId, options), rejectRefund: true };

  // An older node refuses a bare rejection as an empty update. Of any other, it would apply only the rest.
  const isBare = request.to === undefined && request.fields === undefined && !request.jobs?.length;
  return sendUpdate(core, scope, request, isBare ? undefined : "rejections with to, fields or jobs");
}

/** @internal */
export function jobMessage(job: UpdateJob, known: readonly string[]): UpdateJobInit {
  check.properties("a job", job, ["queue", "body", "delayMs", ...known]);
  return {
    queue: check.name("the name of a queue", job.queue),
    body: encodeValue("the body", job.body),
    delayMs: check.optional(check.ms, "delayMs", job.delayMs, 0),
    name: check.optional(check.name, "the name of a job", job.name),
  };
}

function changeMessage(orderId: string, options: TransitionOptions): Omit<TransitionRequestInit, "to"> {
  return {
    orderId: check.name("the id of an order", orderId),
    who: check.name("who", options.who),
    note: check.optional(check.text, "note", options.note),
    ifVersion: "ifVersion" in options ? check.version("ifVersion", options.ifVersion) : undefined,
    ifRevision: "ifRevision" in options ? check.count("ifRevision", options.ifRevision, 0) : undefined,
    requestId: check.name("requestId", options.requestId ?? randomUUID()),
  };
}

function updateMessage(orderId: string, options: UpdateOrderOptions): UpdateOrderRequestInit {
  return {
    ...changeMessage(orderId, options),
    to: check.optional(check.name, "to", options.to),
    fields: fieldsJson(options.fields),
    jobs: check.list("jobs", options.jobs ?? []).map((job) => jobMessage(job, ["name"])),
  };
}

function returnedItems(what: string, value: unknown): ReturnedItemInit[] {
  return check.entries(what, value).map(([product, quantity]) => ({
    productId: check.name("a returned product", product),
    quantity: check.count("a returned quantity", quantity),
  }));
}

async function sendUpdate(core: Core, scope: Scope, request: UpdateOrderRequestInit, feature?: string): Promise<Order> {
  const response = await change(core, scope, OrdersService.UpdateOrder, request, feature);
  return orderOf(required(response.order, "order"), response.version, response.archived, response.repeated);
}

/** `feature` names the part of the request that an older node would ignore, if any. */
async function change<
  Request extends Pick<TransitionRequestInit, "orderId">,
  Response extends { header: Header | undefined },
>(
  core: Core,
  scope: Scope,
  method: Method<Request, Response>,
  request: NoInfer<Request>,
  feature?: string,
): Promise<Response> {
  const { orderId = "" } = request;
  const needs = feature === undefined ? undefined : { level: BOOKS_LEVEL, feature };
  try {
    return await call(core, scope, method, request, { effect: "idempotent", place: placeOfOrder(orderId), needs });
  } catch (error) {
    // After mere contention, the order has not judged the change.
    if (error instanceof Conflict && error.reason === "PRECONDITION_FAILED")
      error.order = await refusingOrder(core, scope, orderId, subjectOf(error));
    throw error;
  }
}

/** Reads the newest state if the refusal lacks the order. A failure of that read must not hide the refusal. */
async function refusingOrder(core: Core, scope: Scope, orderId: string, subject?: Buffer): Promise<Order | undefined> {
  const [newest, place] = [{ ...scope, level: undefined }, placeOfOrder(orderId)];
  try {
    const { order, version, archived } = subject
      ? decode(decodeStoredOrder, subject)
      : await call(core, newest, OrdersService.GetOrder, { orderId }, { effect: "read", place });
    return order && orderOf(order, version, archived);
  } catch {
    return undefined;
  }
}
