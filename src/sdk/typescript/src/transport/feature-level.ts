// The feature level of the cluster. A node of an older release ignores unknown fields and reports success, so the
// client checks the level before it sends such a field.

import { failure } from "../errors.js";
import { ClusterService } from "../generated/messages.js";
import type { Scope } from "../options.js";
import { now, within } from "../time.js";
import type { Core } from "./core.js";

/** The highest level that a node has reported. The level of a cluster never falls. */
export class FeatureLevel {
  private known = 0;
  /** A request for the level that is in progress. */
  private request: Promise<void> | undefined;

  constructor(private readonly core: Core) {}

  /** Throws unless the cluster has this level. `features` is a plural, such as "currencies". */
  async require(level: number, features: string, scope: Scope, deadline: number): Promise<void> {
    // A burst of calls shares one answer. Each call has its own signal and deadline, so it shares no failure.
    if (this.known < level && this.request) await within(deadline - now(), this.request, scope.signal);
    if (this.known < level) await this.fetch(scope, deadline);
    if (this.known < level)
      throw failure("INVALID_REQUEST", `${features} need feature level ${level}: run \`trivet cluster upgrade\` first`);
  }

  private async fetch(scope: Scope, deadline: number): Promise<void> {
    const answer = this.core.unary(scope, ClusterService.Topology, {}, { effect: "read", deadline });
    const learned = answer.then(({ level }) => {
      this.known = Math.max(this.known, level);
    });

    const forget = (): void => {
      this.request = undefined;
    };
    this.request ??= learned.then(forget, forget);
    await learned;
  }
}
