// Follows the changes of a table. After a failure, the watch continues at another node from its last cursor.

import * as check from "../check.js";
import { isTemporary, required } from "../errors.js";
import { type ChangesRequestInit, type ChangesResponse, KvService } from "../generated/messages.js";
import type { CallOptions, Scope } from "../options.js";
import { cursorBytes } from "../pages.js";
import { abortable, Backoff, ignore, linked, now, pause } from "../time.js";
import type { Link } from "../transport/link.js";
import { responsesOf } from "../transport/stream.js";
import { type Row, rowOrNull } from "./row.js";
import { boundsOf, type KeyRange } from "./scan.js";
import type { Store } from "./store.js";
import { keyText } from "./values.js";

/** A node sends a page at least this often, even without changes. */
const PAGE_EVERY_MS = 1000;
/** If a node sends nothing, or nothing recent, for this long, the watch tries another one. */
const STUCK_MS = 10_000;
/** An empty page of this age, or of none, suggests that its node is cut off from the others. */
const AGE_MS_SUSPECT = 3000;
/** First and longest pause before a new stream. */
const PAUSE_MS = [20, 1000] as const;
/** Begins a cursor that names a version, for the changes of the first page. */
const AFTER = "after.";
const KINDS = ["put", "delete"] as const;

/** Options of `Table.watch`. Without `cursor` and `after`, the watch begins now. */
export interface WatchOptions extends KeyRange, CallOptions {
  /** Continues after the change or page that had this cursor. The keys must be selected in the same way. */
  cursor?: string | undefined;
  /** Begins after this version. */
  after?: bigint | undefined;
  /** Also returns the value that each change has replaced. */
  previous?: boolean | undefined;
  /** Returns only changes of this kind. */
  only?: "put" | "delete" | undefined;
}

/** A new version of a key. */
export interface Change<T = unknown> {
  /** The key as text. Throws a `TypeError` if it is not UTF-8: use `keyBytes` then. */
  readonly key: string;
  readonly keyBytes: Buffer;
  readonly version: bigint;
  /** `null`: the key was deleted. */
  readonly row: Row<T> | null;
  /** With `previous`: the row that was replaced, if there was one. */
  readonly previous: Row<T> | null;
  /** A watch from this cursor misses no later change. It may repeat changes of the same page. */
  readonly cursor: string;
}

/** The changes that a node has sent together. There may be none. */
export interface ChangePage<T = unknown> {
  readonly changes: Change<T>[];
  /** A watch from this cursor neither misses nor repeats a change. */
  readonly cursor: string;
  /** Every change that was acknowledged this long before has been returned. */
  readonly ageMs: number | undefined;
  /** Every change up to this version has been returned. 0: not known yet. */
  readonly completeUntil: bigint;
}

/** @internal */
export const WATCH = ["cursor", "after", "previous", "only"];

/** The changes of a table, without end. Leaving the loop stops the watch, and another loop continues it. */
export class Watch<T = unknown> implements AsyncIterable<Change<T>> {
  /** @internal */
  private readonly request: ChangesRequestInit;
  /** @internal */
  private cursor: string | undefined;
  /**
   * The changes of the latest page that were not returned yet.
   * @internal
   */
  private unread: Change<T>[] = [];
  /** @internal */
  private latest: ChangePage<T> | undefined;
  /** @internal */
  private starting: Promise<void> | undefined;
  /** @internal */
  private readonly closing = new AbortController();

  /** @internal */
  constructor(
    /** @internal */
    private readonly store: Store,
    /** @internal */
    private readonly scope: Scope,
    /** @internal */
    private readonly table: string,
    options: WatchOptions = {},
  ) {
    check.exclusive(options, ["cursor", "after"]);
    const only = options.only === undefined ? undefined : KINDS.indexOf(check.choice("only", options.only, KINDS)) + 1;
    this.request = {
      table,
      ...boundsOf(options),
      only,
      withPrevious: check.optional(check.flag, "previous", options.previous),
    };
    this.cursor =
      options.after === undefined
        ? check.optional(check.name, "cursor", options.cursor)
        : AFTER + String(check.version("after", options.after));
    if (this.cursor === undefined) store.noteWatch(table, (this.starting = this.start()));
    else positionOf(this.cursor);
  }

  /** Ends the loops over this watch without an error. */
  close(): void {
    this.closing.abort();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Change<T>, void, undefined> {
    yield* this.takeUnread();
    for await (const page of this.pages()) {
      this.latest = page;
      this.unread = page.changes.reverse();
      yield* this.takeUnread();
    }
  }

  /** Yields pages, at least one each second while a node answers. Store their cursors, so that a cursor never gets too old. */
  async *pages(): AsyncGenerator<ChangePage<T>, void, undefined> {
    const { core } = this.store;
    // A loop over the changes has ended within a page.
    const rest = [...this.takeUnread()];
    if (this.latest && rest.length > 0) yield { ...this.latest, changes: rest };
    const { controller, detach } = linked(this.scope.signal, this.closing.signal, core.closed);
    const [scope, pauses] = [{ ...this.scope, signal: controller.signal }, new Backoff(...PAUSE_MS)];
    let link: Link | undefined;
    let warnAt = now() + STUCK_MS;
    try {
      while (!controller.signal.aborted) {
        let forget = ignore;
        try {
          if (this.cursor === undefined) await abortable((this.starting ??= this.start()), controller.signal);
          link = await core.link(scope, { table: this.table }, link);
          const request = { ...this.request, ...positionOf(required(this.cursor, "cursor")), waitMs: PAGE_EVERY_MS };
          const stream = link.readable(KvService.Changes, request, core.headers(scope));
          forget = link.onLeave(() => {
            stream.cancel();
          });
          let progressAt = now();
          for await (const response of responsesOf<ChangesResponse>(stream, link, STUCK_MS, controller.signal)) {
            pauses.reset();
            const page = this.advance(response);
            if (response.changes.length === 0 && (page.ageMs ?? Infinity) > AGE_MS_SUSPECT) link.check();
            yield page;
            warnAt = now() + STUCK_MS;
            // The node may be cut off from the others.
            if (response.changes.length > 0 || (page.ageMs ?? 0) < STUCK_MS) progressAt = now();
            else if (now() - progressAt > STUCK_MS) break;
          }
        } catch (error) {
          if (!isTemporary(error) && error !== controller.signal.reason && !core.closed.aborted) throw error;
          if (isTemporary(error)) link?.note(error);
          if (isTemporary(error) && now() >= warnAt) {
            core.warn(new Error(`a watch of ${this.table} waits for the cluster: ${error.message}`, { cause: error }));
            warnAt = Infinity;
          }
        } finally {
          forget();
          this.starting = undefined;
        }
        await pause(pauses.next(), controller.signal);
      }
      this.scope.signal?.throwIfAborted();
    } finally {
      detach();
    }
  }

  /** @internal */
  private *takeUnread(): Generator<Change<T>, void, undefined> {
    while (!this.closing.signal.aborted) {
      this.scope.signal?.throwIfAborted();
      const change = this.unread.pop();
      if (change === undefined) return;
      yield change;
    }
  }

  /**
   * Fixes the present as the start.
   * @internal
   */
  private async start(): Promise<void> {
    const answer = await this.store.core.pipelined(
      this.scope,
      { changes: this.request },
      { effect: "read", table: this.table },
    );
    this.cursor = required(answer.changes, "page").cursor.toString("base64url");
  }

  /** @internal */
  private advance({ header, changes, cursor, completeUntil }: ChangesResponse): ChangePage<T> {
    const [before, after] = [required(this.cursor, "cursor"), cursor.toString("base64url")];
    this.cursor = after;
    this.store.core.observe(header);
    for (const { version } of changes) this.store.core.see(version);
    return {
      changes: changes.map((change, index) => ({
        get key() {
          return keyText(change.key);
        },
        keyBytes: change.key,
        version: change.version,
        row: rowOrNull<T>(change.key, change),
        previous: rowOrNull<T>(change.key, change.previous),
        cursor: index === changes.length - 1 ? after : before,
      })),
      cursor: after,
      ageMs: header?.ageUs === undefined ? undefined : header.ageUs / 1000,
      completeUntil,
    };
  }
}

function positionOf(cursor: string): Pick<ChangesRequestInit, "cursor" | "after"> {
  const version = cursor.startsWith(AFTER) ? cursor.slice(AFTER.length) : "";
  return /^\d{1,20}$/.test(version)
    ? { after: check.version("cursor", BigInt(version)) }
    : { cursor: cursorBytes("cursor", cursor) };
}
