// The near cache: recent answers in the client's memory.
//
// An entry contains every write that was acknowledged before the time at which its read was sent, less the age in the
// answer. So it can answer `maxAgeMs` reads while it is young enough, and nothing needs to invalidate it.

import type { GetResponse, Header, Versioned } from "../generated/messages.js";
import { DEFAULT_SCOPE, type Scope, TIMEOUT_MS } from "../options.js";
import { ignore, now, wallClock, within } from "../time.js";
import { freshUntilOf } from "./entry.js";

/** Reads that allow a shorter age do not use the cache, because their callers could rarely share an entry. */
const AGE_MS_MIN = 20;
/** A caller waits for another caller's read for at most this part of its time. */
const SHARED_PART = 1 / 4;
/** For this long, a key whose answer cannot be stored is read without the cache. */
const UNSTORABLE_MS = 10_000;
/** The same for a key that this client has written. By then, all replicas have probably applied the write. */
const WRITTEN_MS = 1000;
/** Memory of an entry besides its key and value. */
const OVERHEAD_BYTES = 512;

interface Copy {
  readonly header: Header;
  readonly found: Versioned | undefined;
  /** The copy contains every write that was acknowledged before this time. */
  readonly provenAt: number;
  /** The same for the changes of the sources of links. `-Infinity` without a proof. */
  readonly sourceAt: number;
  /** The copy is not used from this time on, in milliseconds since 1970. */
  readonly endMs: number;
  /** The part of the allowed age after which the key is read again. It is random, so that entries do not expire together. */
  renewal: number;
}

interface Entry {
  readonly copy?: Copy;
  /** Until this time, the key is read without the cache. */
  readonly bypassUntil?: number;
  readonly bytes: number;
  /** Whether the entry was read since the eviction last passed it. */
  isUsed: boolean;
}

type Fetch = (scope: Scope) => Promise<GetResponse>;

export class NearCache {
  private readonly entries = new Map<string, Entry>();
  /** The reads in progress that will fill the cache. */
  private readonly loads = new Map<string, Promise<unknown>>();
  private bytes = 0;

  constructor(private readonly bytesMax: number) {}

  /** Answers from a copy that is young enough, or else from one read for all callers. */
  async get(place: string, maxAgeMs: number, scope: Scope, fetch: Fetch): Promise<GetResponse> {
    scope.signal?.throwIfAborted();
    if (maxAgeMs < AGE_MS_MIN || this.isBypassed(place)) return fetch(scope);
    const hit = this.find(place, maxAgeMs, scope, fetch);
    if (hit) return hit;
    const load = this.loads.get(place);
    if (load === undefined) return this.load(place, scope, fetch);
    const [start, timeoutMs] = [now(), scope.timeoutMs ?? TIMEOUT_MS];
    await within(timeoutMs * SHARED_PART, load, scope.signal);
    return this.find(place, maxAgeMs, scope, fetch) ?? fetch({ ...scope, timeoutMs: timeoutMs - (now() - start) });
  }

  /** A copy that is at most this old. The caller may change it. */
  copy(
    place: string,
    maxAgeMs: number,
    { maxSourceAgeMs = Infinity, readsEntry = false }: Scope,
  ): GetResponse | undefined {
    const entry = this.entries.get(place);
    if (entry?.copy === undefined) return undefined;
    const { header, found, provenAt, sourceAt, endMs } = entry.copy;
    if (endMs !== Infinity && (!readsEntry || wallClock() >= endMs)) return undefined;
    const ageMs = now() - provenAt;
    const sourceAgeMs = ageMs + provenAt - sourceAt;
    if (ageMs > maxAgeMs || sourceAgeMs > maxSourceAgeMs) return undefined;
    entry.isUsed = true;
    return {
      header: { ...header, ageUs: ageMs * 1000, sourceAgeUs: sourceAgeMs < Infinity ? sourceAgeMs * 1000 : undefined },
      found: found && { ...found, value: Buffer.from(found.value) },
      unchanged: false,
    };
  }

  /** Removes the copy of a key that this client has written. A read in progress must not bring the old value back. */
  forget(place: string): void {
    if (this.entries.has(place) || this.loads.has(place)) this.set(place, { bypassUntil: now() + WRITTEN_MS });
    this.loads.delete(place);
  }

  /** Removes the copies of all places with this beginning, and ignores their reads in progress. */
  forgetAll(prefix: string): void {
    for (const place of [...this.entries.keys(), ...this.loads.keys()])
      if (place.startsWith(prefix)) this.forget(place);
  }

  private isBypassed(place: string): boolean {
    const until = this.entries.get(place)?.bypassUntil;
    return until !== undefined && now() < until;
  }

  /** Also reads the key again in the background if the copy is due. */
  private find(place: string, maxAgeMs: number, scope: Scope, fetch: Fetch): GetResponse | undefined {
    const [hit, copy] = [this.copy(place, maxAgeMs, scope), this.entries.get(place)?.copy];
    if (hit && copy && now() - copy.provenAt > maxAgeMs * copy.renewal && !this.loads.has(place)) {
      copy.renewal = Infinity;
      this.load(place, { ...DEFAULT_SCOPE, level: { maxAgeMs: Math.floor(maxAgeMs / 4) } }, fetch).catch(ignore);
    }
    return hit;
  }

  private load(place: string, scope: Scope, fetch: Fetch): Promise<GetResponse> {
    const sentAt = now();
    const isCurrent = (): boolean => this.loads.get(place) === ended;
    const read = fetch(scope).then((response) => {
      if (isCurrent()) this.store(place, response, sentAt);
      return response;
    });
    const ended: Promise<unknown> = read.catch(ignore).then(() => isCurrent() && this.loads.delete(place));
    this.loads.set(place, ended);
    return read;
  }

  private store(place: string, { header, found }: GetResponse, sentAt: number): void {
    if (header === undefined || header.degraded) return;
    const endMs = endOf(found);
    if (header.ageUs === undefined || endMs === undefined) {
      this.set(place, { bypassUntil: now() + UNSTORABLE_MS });
      return;
    }
    const provenAt = sentAt - header.ageUs / 1000;
    const sourceAt = sentAt - (header.sourceAgeUs ?? Infinity) / 1000;
    const old = this.entries.get(place)?.copy;
    // Reads that share a replica's proof of age can still differ in their source age.
    if (old && provenAt < old.provenAt && (sourceAt <= old.sourceAt || header.asOf < old.header.asOf)) return;
    // The value is a part of a message with other answers, which would stay in memory.
    const value = Buffer.allocUnsafeSlow(found?.value.length ?? 0);
    found?.value.copy(value);
    this.set(place, {
      copy: {
        header,
        found: found && { ...found, value },
        provenAt,
        sourceAt,
        endMs,
        renewal: 0.5 + Math.random() / 2,
      },
    });
  }

  /** Evicts the oldest entries, but gives those that were read a second chance. */
  private set(place: string, content: Pick<Entry, "copy" | "bypassUntil">): void {
    const bytes = OVERHEAD_BYTES + place.length + (content.copy?.found?.value.length ?? 0);
    this.bytes -= this.entries.get(place)?.bytes ?? 0;
    this.entries.delete(place);
    if (bytes > this.bytesMax) return;
    this.bytes += bytes;
    for (const [oldest, entry] of this.entries) {
      if (this.bytes <= this.bytesMax) break;
      this.entries.delete(oldest);
      if (entry.isUsed) this.entries.set(oldest, { ...entry, isUsed: false });
      else this.bytes -= entry.bytes;
    }
    this.entries.set(place, { ...content, bytes, isUsed: false });
  }
}

/**
 * Until when a copy may be used, if at all. Only the cluster's clock knows when a row expires, but each client judges the
 * entries of `getOrLoad` by its own clock.
 */
function endOf(found: Versioned | undefined): number | undefined {
  if (found?.expiresMs === undefined) return Infinity;
  const freshUntil = freshUntilOf(found.value);
  return freshUntil === undefined ? undefined : Math.min(freshUntil, found.expiresMs);
}
