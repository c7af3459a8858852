// Finds the loaders that wait for the current code, so that a loader cannot wait for its own key.
//
// Each loader runs within a function of a unique name, which V8 lists in the asynchronous stack of all that it awaits.
// `AsyncLocalStorage` would also follow callbacks, but it slows down every promise of the process.

/** Maximum number of frames between a loader and its call of `getOrLoad`. */
const FRAMES_MAX = 100;

let started = 0;

export class Nesting {
  /** By the name of its function: the place of each running loader, and those of the loaders that wait for it. */
  private readonly running = new Map<string, readonly string[]>();

  /** The places of the loaders that await the caller, also through other loaders. */
  enclosing(): readonly string[] {
    if (this.running.size === 0) return [];
    return callers().flatMap((frame) => this.running.get(frame.getFunctionName() ?? "") ?? []);
  }

  /** Starts a loader. The caller calls `end` when it no longer waits for the result. */
  start<T>(places: readonly string[], loader: () => T): { result: Promise<{ value: Awaited<T> }>; end: () => void } {
    const name = `trivetLoader${++started}`;
    const frame = Object.defineProperty(async () => ({ value: await loader() }), "name", { value: name });
    this.running.set(name, places);
    return { result: frame(), end: () => this.running.delete(name) };
  }
}

/** The result is empty if the program has frozen `Error`. */
function callers(): NodeJS.CallSite[] {
  const limit = Error.stackTraceLimit;
  const prepare: unknown = Reflect.get(Error, "prepareStackTrace");
  try {
    Reflect.set(Error, "stackTraceLimit", FRAMES_MAX);
    Reflect.set(Error, "prepareStackTrace", (_: Error, frames: NodeJS.CallSite[]) => frames);
    const frames: unknown = new Error().stack;
    return Array.isArray(frames) ? (frames as NodeJS.CallSite[]) : [];
  } finally {
    Reflect.set(Error, "stackTraceLimit", limit);
    Reflect.set(Error, "prepareStackTrace", prepare);
  }
}
