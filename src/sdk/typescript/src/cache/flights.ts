// Lets the callers of one client share the load of a key.

import type { Entry } from "./entry.js";

/** How a load has ended. */
export type Outcome = ({ entry: Entry; source: "cache" | "loader" | "stale" } | { error: unknown }) & {
  /** Whether callers that joined the load may take its result. It is false if they may have begun after an invalidation. */
  readonly isShareable: boolean;
};

export class Flights {
  private readonly running = new Map<string, Promise<Outcome>>();

  /** The load of this key that callers can still join. */
  find(place: string): Promise<Outcome> | undefined {
    return this.running.get(place);
  }

  /** Starts a load. It calls `close` when later callers must no longer join it. */
  start(place: string, load: (close: () => void) => Promise<Outcome>): Promise<Outcome> {
    const close = (): void => {
      if (this.running.get(place) === flight) this.running.delete(place);
    };
    const flight: Promise<Outcome> = Promise.resolve(close)
      .then(load)
      .catch((error: unknown) => ({ error, isShareable: true }))
      .finally(close);
    this.running.set(place, flight);
    return flight;
  }
}
