// The bound that a read sets on the source age.

import { failure } from "../errors.js";
import type { Header, ReadLevelInit } from "../generated/messages.js";
import type { Scope } from "../options.js";

/** Adds the bound of the call to a level. */
export function bounded({ maxSourceAgeMs }: Scope, level: ReadLevelInit | undefined): ReadLevelInit | undefined {
  return maxSourceAgeMs === undefined ? level : { ...level, maxSourceAgeMs };
}

/** A node of an older release ignores the bound. */
export function checkBound({ maxSourceAgeMs }: Scope, header: Header | undefined): void {
  if (maxSourceAgeMs !== undefined && header?.sourceAgeUs === undefined)
    throw failure("SOURCE_BEHIND", "the node states no source age: upgrade it");
}
