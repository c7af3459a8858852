// Puts that never expire. A put without a time to live gets the default of its table, so a second operation removes it.

import type { OperationInit, WriteResponse } from "../generated/messages.js";

export function isPermanent({ put }: OperationInit): boolean {
  return put?.ttlMs === Infinity;
}

/** The operations that a node gets for one of the caller. */
export function expand(operation: OperationInit): OperationInit[] {
  if (!isPermanent(operation)) return [operation];
  const { key, put } = operation;
  return [
    { key, put: { value: put?.value } },
    { key, expire: {} },
  ];
}

/** Makes the response to expanded operations refer to those of the caller. */
export function contract(response: WriteResponse, operations: readonly OperationInit[]): WriteResponse {
  const isAdded = operations.flatMap((operation) => (isPermanent(operation) ? [false, true] : [false]));
  const { integers, observed } = response;
  if (observed?.operation !== undefined)
    observed.operation -= isAdded.slice(0, observed.operation).filter(Boolean).length;
  return { ...response, integers: integers.filter((_, index) => !isAdded[index]) };
}
