// The bound that a read sets on the source age.

import type { ReadLevelInit } from "../generated/messages.js";
import type { Scope } from "../options.js";

/** Adds the bound of the call to a level. */
export function bounded({ maxSourceAgeMs }: Scope, level: ReadLevelInit | undefined): ReadLevelInit | undefined {
  return maxSourceAgeMs === undefined ? level : { ...level, maxSourceAgeMs };
}
