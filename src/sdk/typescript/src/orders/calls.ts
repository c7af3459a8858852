// Sends the calls of the orders service.

import type { Header } from "../generated/messages.js";
import type { Scope } from "../options.js";
import { checkBound } from "../rows/source-age.js";
import { type Core, deadlineOf, type Plan } from "../transport/core.js";
import type { Method } from "../wire/codec.js";

/** The feature level that brought currencies, revisions, jobs in updates, the effects of steps, and erasure. */
const MERCHANT_LEVEL = 5;
/** The shortest default timeout of a call that scans or creates tables. */
const LONG_TIMEOUT_MS = 30_000;

/** @internal */
export interface OrderPlan extends Pick<Plan, "effect" | "place" | "attemptMs"> {
  /** Names the features of the request that need `MERCHANT_LEVEL`, if it has any. */
  readonly newFeatures?: string | undefined;
}

/** @internal */
export async function call<Request, Response extends { header: Header | undefined }>(
  core: Core,
  scope: Scope,
  method: Method<Request, Response>,
  request: NoInfer<Request>,
  { newFeatures, ...plan }: OrderPlan,
): Promise<Response> {
  const isRead = plan.effect === "read";
  const classed: Scope = isRead ? scope : { ...scope, class: scope.class ?? "critical" };
  const deadline = newFeatures === undefined ? undefined : await requireLevel(core, classed, newFeatures);

  const spread = isRead && (scope.level?.maxAgeMs ?? scope.level?.any) !== undefined;
  const response = await core.unary(classed, method, request, { ...plan, spread, deadline });

  if (plan.place && response.header) core.nodes.learnPlace(plan.place, response.header);
  core.observe(response.header);
  if (isRead) checkBound(scope, response.header);
  return response;
}

/**
 * Returns the deadline of the call, because the check counts towards its timeout.
 * @internal
 */
export async function requireLevel(core: Core, scope: Scope, features: string): Promise<number> {
  const deadline = deadlineOf(scope);
  await core.level.require(MERCHANT_LEVEL, features, scope, deadline);
  return deadline;
}

/** @internal */
export function withLongTimeout(scope: Scope): Scope {
  return { ...scope, timeoutMs: Math.max(scope.timeoutMs ?? 0, LONG_TIMEOUT_MS) };
}
