// Decides when a link asks for its node's health, and when it tries a new connection.
//
// Behind a load balancer, only a new connection can reach another node.

import type { TrivetError } from "../errors.js";
import { isUnready } from "../wire/status.js";

/** Shortest pause after a new connection that has found no ready node, and after one that has. */
const SEARCH_EVERY_MS = 1000;
const STAY_MS_MIN = 5000;
/** This many late or stale answers suggest that the node is cut off. */
const DELAYS_MAX = 2;
const DELAY_REASONS = ["DEADLINE_EXCEEDED", "RESULT_UNDETERMINED", "TOO_STALE"];
/** Shortest time between two health checks for quiet streams. */
export const CHECK_EVERY_MS = 5000;

export class Doubts {
  private delays = 0;
  private nextSearch = 0;
  private nextCheck = 0;

  /** Counts a failed attempt. Returns whether the node may be cut off or not ready. */
  note(error: TrivetError): boolean {
    return DELAY_REASONS.includes(error.reason) ? ++this.delays >= DELAYS_MAX : isUnready(error);
  }

  /** Whether a health check may begin. If so, it counts as begun. */
  tryCheck(time: number): boolean {
    if (time < this.nextCheck) return false;
    this.nextCheck = time + CHECK_EVERY_MS;
    return true;
  }

  /** Whether a new connection may be tried. If so, no other may until `endSearch`. */
  trySearch(time: number): boolean {
    if (time < this.nextSearch) return false;
    this.nextSearch = Infinity;
    return true;
  }

  endSearch(time: number, hasFoundNode: boolean): void {
    this.delays = 0;
    this.nextSearch = time + (hasFoundNode ? STAY_MS_MIN : SEARCH_EVERY_MS);
  }
}
