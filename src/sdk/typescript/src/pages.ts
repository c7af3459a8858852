// Lists that the cluster returns page by page.

import * as check from "./check.js";

/** Options of a list. */
export interface PageOptions {
  /** The maximum number of items in all pages together. */
  limit?: number | undefined;
  /** Continues after the page that had this cursor. The other arguments must be the same as for that page. */
  cursor?: string | undefined;
}

/** Some items of a list. */
export interface Page<Item> {
  readonly items: Item[];
  /** Requests the rest, also in another process. Missing at the end. */
  readonly cursor: string | undefined;
}

/** @internal */
export const PAGE = ["limit", "cursor"];

/** A list that requests its pages when they are needed. Each iteration starts at its beginning. */
export class Pages<Item> implements AsyncIterable<Item> {
  /** @internal */
  private readonly limit: number;
  /** @internal */
  private readonly first: Buffer | undefined;

  /** @internal */
  constructor(
    options: PageOptions | undefined,
    /**
     * Requests one page. `left` is `Infinity` without a limit.
     * @internal
     */
    private readonly fetch: (
      cursor: Buffer | undefined,
      left: number,
    ) => Promise<{ items: Item[]; cursor: Buffer | undefined }>,
  ) {
    this.limit = check.optional(check.count, "limit", options?.limit, 0, Number.MAX_SAFE_INTEGER) ?? Infinity;
    this.first = check.optional(cursorBytes, "cursor", options?.cursor);
  }

  /** Yields the pages. A page can be empty although more follow. */
  async *pages(): AsyncGenerator<Page<Item>, void, undefined> {
    for (let [cursor, left] = [this.first, this.limit]; left > 0;) {
      const page = await this.fetch(cursor, left);
      yield { items: page.items, cursor: page.cursor?.toString("base64url") };
      if (page.cursor === undefined) return;
      [cursor, left] = [page.cursor, left - page.items.length];
    }
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item, void, undefined> {
    for await (const page of this.pages()) yield* page.items;
  }

  /** Returns the items up to `limit`, and the cursor of the rest. */
  async page(): Promise<Page<Item>> {
    if (this.limit === 0) return { items: [], cursor: this.first?.toString("base64url") };
    const pages = await Array.fromAsync(this.pages());
    return { items: pages.flatMap((page) => page.items), cursor: pages.at(-1)?.cursor };
  }

  /** Returns the items up to `limit`. */
  async toArray(): Promise<Item[]> {
    return (await this.page()).items;
  }
}

/** @internal */
export function cursorBytes(what: string, cursor: unknown): Buffer {
  const text = check.name(what, cursor);
  const bytes = Buffer.from(text, "base64url");
  if (bytes.toString("base64url") !== text)
    throw new RangeError(`${what} must be a cursor that the library has returned`);
  return bytes;
}

/**
 * The size of a page to request, where 0 means as many as the node allows.
 * @internal
 */
export function pageSize(left: number, max = Infinity): number {
  return left === Infinity && max === Infinity ? 0 : Math.min(left, max);
}
