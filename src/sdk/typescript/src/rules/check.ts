// Asks whether an end user may do something now, so that an application can use rules as its rate limiter.

import { isIP } from "node:net";

import * as check from "../check.js";
import { RuleService } from "../generated/messages.js";
import { CALL, type CallOptions, narrow, type Scope } from "../options.js";
import type { Core } from "../transport/core.js";

/** Options of `Client.check`. `user` names the end user. */
export interface CheckOptions extends CallOptions {
  /** The IP address of the end user. The default is that of this client. */
  address?: string | undefined;
  /** What the action concerns, such as a coupon, for limits `per key`. */
  key?: string | undefined;
  /** As how many calls the action counts. The default is 1. */
  cost?: number | undefined;
  /** Answers, but counts nothing. */
  dryRun?: boolean | undefined;
}

/** The answer of `Client.check`. */
export interface Verdict {
  readonly allowed: boolean;
  /** How many more calls the tightest limit allows now. Missing if no limit concerns the action. */
  readonly remaining: number | undefined;
  /** After a refusal: when to ask again. Missing if waiting does not help. */
  readonly retryAfterMs: number | undefined;
  /** The rule that refuses the action, or else the one with the tightest limit. Empty: none. */
  readonly rule: string;
  /** The limit of this rule, such as `5/min per user`. */
  readonly limit: string;
  /** Whether any rule names the action. If none does, the action is allowed, and its name may be misspelt. */
  readonly known: boolean;
}

/**
 * After a lost answer, the action may count twice.
 * @internal
 */
export async function checkAction(
  core: Core,
  outer: Scope,
  action: string,
  options: CheckOptions | undefined,
): Promise<Verdict> {
  const scope = narrow(outer, options, [...CALL, "address", "key", "cost", "dryRun"]);
  const request = {
    action: check.name("the action", action),
    user: scope.user,
    address: check.optional(check.name, "address", options?.address),
    key: check.optional(check.text, "key", options?.key),
    cost: check.optional(check.count, "cost", options?.cost),
    dryRun: check.optional(check.flag, "dryRun", options?.dryRun),
  };
  if (request.address !== undefined && isIP(request.address) === 0)
    throw new RangeError("address must be an IP address");
  return core.unary(scope, RuleService.Check, request, { effect: "read" });
}
