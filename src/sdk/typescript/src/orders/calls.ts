// Sends the calls of the orders service.

import { type Header, OrdersService } from "../generated/messages.js";
import type { Scope } from "../options.js";
import type { Core, Plan } from "../transport/core.js";
import type { Method } from "../wire/codec.js";

/** The shortest default timeout of a call that scans or creates tables. */
const LONG_TIMEOUT_MS = 30_000;
/** The methods that nodes take on the pipelined stream. */
const PIPELINED = new Set<object>([
  OrdersService.CreateOrder,
  OrdersService.Checkout,
  OrdersService.Transition,
  OrdersService.UpdateOrder,
  OrdersService.GetOrder,
  OrdersService.ListUserOrders,
  OrdersService.UserStats,
]);

/** @internal */
export type OrderPlan = Pick<Plan, "effect" | "place" | "attemptMs" | "needs">;

/** @internal */
export async function call<Request, Response extends { header: Header | undefined }>(
  core: Core,
  scope: Scope,
  method: Method<Request, Response>,
  request: NoInfer<Request>,
  plan: OrderPlan,
): Promise<Response> {
  const isRead = plan.effect === "read";
  const classed: Scope = isRead ? scope : { ...scope, class: scope.class ?? "critical" };
  const spread = isRead && (scope.level?.maxAgeMs ?? scope.level?.any) !== undefined;
  const response = PIPELINED.has(method)
    ? await core.service(classed, method, request, { ...plan, spread })
    : await core.unary(classed, method, request, { ...plan, spread });

  if (plan.place && response.header) core.nodes.learnPlace(plan.place, response.header);
  core.observe(response.header);
  return response;
}

/** @internal */
export function withLongTimeout(scope: Scope): Scope {
  return { ...scope, timeoutMs: Math.max(scope.timeoutMs ?? 0, LONG_TIMEOUT_MS) };
}
