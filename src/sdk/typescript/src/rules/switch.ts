// Reads feature switches. Only the first readers wait for the cluster.

import * as check from "../check.js";
import { isTemporary } from "../errors.js";
import { RuleService } from "../generated/messages.js";
import { type CallOptions, type Scope, TIMEOUT_MS } from "../options.js";
import { within } from "../time.js";
import type { Core } from "../transport/core.js";

/** Options of `Client.isOn`. */
export interface SwitchOptions extends CallOptions {
  /** The answer if there is no such rule, or if no node has been reached yet. The default is true. */
  default?: boolean | undefined;
}

/** @internal */
export async function readSwitch(core: Core, scope: Scope, name: string): Promise<boolean | null> {
  check.name("the name of a switch", name);
  const { rules } = core;
  if (!rules.areKnown) {
    rules.firstRequest ??= requestRules(core, { ...scope, signal: undefined });
    await within(scope.timeoutMs ?? TIMEOUT_MS, rules.firstRequest, scope.signal);
  }

  // A cut-off node sends no new rules, and only other calls would reveal that.
  core.nodes.checkQuiet();
  return rules.switch(name, scope.user);
}

/** After an outage, the client connects by itself, and the node sends its rules. */
async function requestRules(core: Core, scope: Scope): Promise<void> {
  try {
    core.rules.learn(await core.unary(scope, RuleService.List, {}, { effect: "read" }));
  } catch (error) {
    if (core.rules.areKnown) return;
    if (!isTemporary(error)) {
      // A default must not hide a wrong token or endpoint.
      core.rules.firstRequest = undefined;
      throw error;
    }
    core.warn(new Error(`switches have their defaults until a node answers: ${error.message}`, { cause: error }));
  }
}
