// Definitions of tables and views.
//
// These calls have no request id. The client repeats them only after a failure that proves that they had no effect.

import * as check from "./check.js";
import { failure, hasReason, required } from "./errors.js";
import {
  type TableInfo as TableMessage,
  TableService,
  type ViewInfo as ViewMessage,
  ViewService,
} from "./generated/messages.js";
import { CALL, type CallOptions, narrow, type Scope } from "./options.js";
import { toJson } from "./rows/json.js";
import type { Key } from "./rows/values.js";
import { now, sleep } from "./time.js";
import type { Store } from "./rows/store.js";
import type { Core } from "./transport/core.js";
import type { Method } from "./wire/codec.js";

/** The default timeout. A new table needs elections. */
const SCHEMA_TIMEOUT_MS = 30_000;
/** Interval at which `createView` looks whether the view is ready. */
const LOOK_EVERY_MS = 100;
const PARTITIONINGS = ["hash", "range"] as const;
const VIEW_STATES = ["building", "ready", "rebuilding", "paused"] as const;
const SETTINGS = ["replication", "historyMs", "readReplicas", "defaultTtlMs"];

/** The settings of a table that can be changed. */
export interface TableSettings {
  /** Voters per shard. The default is 3. */
  replication?: number | undefined;
  /** How long replaced versions stay readable. The default is one hour. */
  historyMs?: number | undefined;
  /** Replicas per shard that serve reads and do not vote. */
  readReplicas?: number | undefined;
  /** Time to live of the puts and new counters that name none. 0: none. */
  defaultTtlMs?: number | undefined;
}

/** Options of `Schema.createTable`. */
export interface CreateTableOptions extends TableSettings, CallOptions {
  /** The default is `hash`. A `range` table is sorted by key. */
  partitioning?: "hash" | "range" | undefined;
  /** Hash tables: the number of shards at the start. */
  shards?: number | undefined;
  /** Range tables: the keys at which the second and all further shards start. */
  splitPoints?: readonly Key[] | undefined;
  /** Range tables: keys that are equal up to this delimiter form a group, and can be in one batch. */
  groupDelimiter?: string | undefined;
  /** Returns an existing table of this name as it is, instead of throwing `AlreadyExists`. */
  existOk?: boolean | undefined;
}

/** Options of `Schema.createView`. */
export interface CreateViewOptions extends Pick<TableSettings, "replication" | "historyMs">, CallOptions {
  /** Builds the view beside the existing one of this name, which it replaces when it is ready. */
  replace?: boolean | undefined;
  /** Returns an existing view of this name as it is, instead of throwing `AlreadyExists`. Needs an object as definition. */
  existOk?: boolean | undefined;
  /** Whether to wait until the view is ready, within `timeoutMs`. The default is true. */
  wait?: boolean | undefined;
}

/** Describes a table or the table of a view. */
export interface TableInfo {
  /** It is never used for another table. */
  readonly id: number;
  readonly name: string;
  readonly partitioning: "hash" | "range" | "unknown";
  readonly groupDelimiter: string | undefined;
  readonly isView: boolean;
  /** The number of shards. */
  readonly shards: number;
  readonly replication: number;
  readonly readReplicas: number;
  readonly historyMs: number;
  readonly defaultTtlMs: number | undefined;
}

/** Describes a view. */
export interface ViewInfo extends TableInfo {
  readonly definition: Record<string, unknown>;
  readonly sources: string[];
  readonly state: (typeof VIEW_STATES)[number] | "unknown";
}

/** Creates, changes and describes tables and views. The default timeout of these calls is 30 seconds. */
export abstract class Schema {
  /** @internal */
  protected abstract readonly core: Core;
  /** @internal */
  protected abstract readonly scope: Scope;
  /** @internal */
  protected abstract readonly store: Store;

  /** Creates a table. */
  async createTable(name: string, options: CreateTableOptions = {}): Promise<TableInfo> {
    const scope = this.schemaScope(options, [
      ...SETTINGS,
      "partitioning",
      "shards",
      "splitPoints",
      "groupDelimiter",
      "existOk",
    ]);
    const mayExist = check.optional(check.flag, "existOk", options.existOk) === true;
    const request = {
      ...named(name),
      ...settingsOf(options),
      partitioning:
        PARTITIONINGS.indexOf(check.choice("partitioning", options.partitioning ?? "hash", PARTITIONINGS)) + 1,
      shards: check.optional(check.count, "shards", options.shards),
      splitPoints: check.list("splitPoints", options.splitPoints ?? []).map(check.key),
      groupDelimiter: check.optional(check.name, "groupDelimiter", options.groupDelimiter),
    };
    try {
      return tableOf(await this.change(scope, TableService.Create, request, mayExist));
    } catch (error) {
      if (mayExist && hasReason(error, "TABLE_EXISTS")) return this.describeTable(name, callOptions(scope));
      throw error;
    }
  }

  /** Describes a table or view. Throws `NotFound` if there is none. */
  async describeTable(name: string, options?: CallOptions): Promise<TableInfo> {
    return tableOf(
      await this.core.unary(this.schemaScope(options, []), TableService.Describe, named(name), { effect: "read" }),
    );
  }

  /** Lists all tables and views. */
  async tables(options?: CallOptions): Promise<TableInfo[]> {
    const [scope, all] = [this.schemaScope(options, []), [] as TableInfo[]];
    for (;;) {
      const { tables, more } = await this.core.unary(
        scope,
        TableService.List,
        { partial: true, after: all.at(-1)?.id },
        { effect: "read" },
      );
      all.push(...tables.map(tableOf));
      if (!more || tables.length === 0) return all;
    }
  }

  /** Changes the settings of a table or view, or its name. */
  async alterTable(
    name: string,
    changes: TableSettings & { newName?: string | undefined },
    options?: CallOptions,
  ): Promise<TableInfo> {
    check.properties("the changes", changes, [...SETTINGS, "newName"]);
    const request = {
      ...named(name),
      ...settingsOf(changes),
      newName: check.optional(check.name, "newName", changes.newName),
    };
    return tableOf(await this.change(this.schemaScope(options, []), TableService.Alter, request));
  }

  /** Replaces a table by an empty one with the same settings. Its history is lost. */
  async truncateTable(name: string, options?: CallOptions): Promise<TableInfo> {
    const request = named(name);
    try {
      return tableOf(await this.change(this.schemaScope(options, []), TableService.Truncate, request));
    } finally {
      this.store.forgetTable(name);
    }
  }

  /**
   * Drops a table or view with all its data. With `acceptLoss`, it does so even if a shard has no majority. The last
   * transactions of the table may then be lost in other tables.
   */
  async dropTable(name: string, options?: CallOptions & { acceptLoss?: boolean | undefined }): Promise<void> {
    const request = { ...named(name), acceptLoss: check.optional(check.flag, "acceptLoss", options?.acceptLoss) };
    try {
      await this.change(this.schemaScope(options, ["acceptLoss"]), TableService.Drop, request);
    } finally {
      this.store.forgetTable(name);
    }
  }

  /** Creates a view from its definition: an object, or a text in TOML or JSON. See docs/build/views.md. */
  async createView(
    definition: string | { readonly name: string; readonly [field: string]: unknown },
    options: CreateViewOptions = {},
  ): Promise<ViewInfo> {
    const scope = this.schemaScope(options, ["replication", "historyMs", "replace", "existOk", "wait"]);
    const deadline = now() + (scope.timeoutMs ?? SCHEMA_TIMEOUT_MS);
    const name =
      typeof definition === "string"
        ? undefined
        : check.name("the name of a view", new Map(check.entries("the definition", definition)).get("name"));
    const mayExist = check.optional(check.flag, "existOk", options.existOk) === true;
    const waits = check.flag("wait", options.wait ?? true);
    if (mayExist && name === undefined) throw new TypeError("existOk needs an object as definition");
    const request = {
      ...settingsOf(options),
      definition:
        typeof definition === "string"
          ? check.name("the definition", definition)
          : toJson("the definition", definition),
      replace: check.optional(check.flag, "replace", options.replace),
    };
    const describe = (view: string): Promise<ViewInfo> => this.describeView(view, callOptions(scope));
    let view = await this.change(scope, ViewService.Create, request, mayExist).then(viewOf, (error: unknown) => {
      if (name !== undefined && mayExist && hasReason(error, "TABLE_EXISTS")) return describe(name);
      throw error;
    });
    // A replacement is built under another name, and takes the name when it is ready.
    const [id, finalName] = [view.id, request.replace ? view.name.replace(/\.next$/, "") : view.name];
    while (
      waits &&
      (view.state === "building" || view.state === "rebuilding" || view.id !== id || view.name !== finalName)
    ) {
      if (now() >= deadline)
        throw failure(
          "VIEW_BEHIND",
          `the view ${finalName} was created, but is not ready yet: look at it with describeView`,
        );
      await sleep(LOOK_EVERY_MS, scope.signal);
      view = await describe(finalName);
    }
    return view;
  }

  /** Describes a view. */
  async describeView(name: string, options?: CallOptions): Promise<ViewInfo> {
    const plan = { effect: "read", attemptMs: SCHEMA_TIMEOUT_MS } as const;
    return viewOf(await this.core.unary(this.schemaScope(options, []), ViewService.Describe, named(name), plan));
  }

  /** @internal */
  private schemaScope(options: CallOptions | undefined, known: string[]): Scope {
    return narrow({ ...this.scope, timeoutMs: Math.max(this.scope.timeoutMs ?? 0, SCHEMA_TIMEOUT_MS) }, options, [
      ...CALL,
      ...known,
    ]);
  }

  /** @internal */
  private change<Request, Response>(
    scope: Scope,
    method: Method<Request, Response>,
    request: NoInfer<Request>,
    isRepeatable = false,
  ): Promise<Response> {
    return this.core.unary(scope, method, request, {
      effect: isRepeatable ? "idempotent" : "once",
      attemptMs: Infinity,
    });
  }
}

function callOptions({ timeoutMs, signal }: Scope): CallOptions {
  return { timeoutMs, signal };
}

function named(name: string): { name: string } {
  return { name: check.name("the name of a table", name) };
}

function settingsOf(settings: TableSettings): TableSettings {
  return {
    replication: check.optional(check.count, "replication", settings.replication),
    historyMs: check.optional(check.ms, "historyMs", settings.historyMs, 0),
    readReplicas: check.optional(check.count, "readReplicas", settings.readReplicas, 0),
    defaultTtlMs: check.optional(check.ms, "defaultTtlMs", settings.defaultTtlMs, 0),
  };
}

function tableOf(table: TableMessage): TableInfo {
  const { id, name, groupDelimiter, replication, readReplicas, historyMs, defaultTtlMs } = table;
  const partitioning = PARTITIONINGS[table.partitioning - 1] ?? "unknown";
  return {
    id,
    name,
    partitioning,
    groupDelimiter,
    isView: table.view,
    shards: table.shards.length,
    replication,
    readReplicas,
    historyMs,
    defaultTtlMs,
  };
}

function viewOf({ table, definition, sources, state }: ViewMessage): ViewInfo {
  const parsed = JSON.parse(definition) as ViewInfo["definition"];
  return {
    ...tableOf(required(table, "table")),
    definition: parsed,
    sources,
    state: VIEW_STATES[state - 1] ?? "unknown",
  };
}
