// Definitions of tables and views.
//
// These calls have no request id. The client repeats them only after a failure that proves that they had no effect.

import * as check from "./check.js";
import { PARTITIONINGS, type TableInfo, tableOf, type ViewInfo, viewOf } from "./descriptions.js";
import { failure, hasReason, required } from "./errors.js";
import {
  type DescribeViewRequestInit,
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
const SETTINGS = ["replication", "historyMs", "readReplicas", "defaultTtlMs", "beside", "owner"];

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
  /** A hash table whose family this one joins. Empty: none. */
  beside?: string | undefined;
  /** The path of the field that names the owner of a document. Empty: none. */
  owner?: string | undefined;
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
  /**
   * Returns an existing table of this name. Still throws `AlreadyExists` if it differs in its partitioning, its default
   * time to live, or another setting that the call names.
   */
  existOk?: boolean | undefined;
}

/** Options of `Schema.createView`. */
export interface CreateViewOptions extends Pick<TableSettings, "replication" | "historyMs">, CallOptions {
  /** Builds the view beside the existing one of this name, which it replaces when it is ready. */
  replace?: boolean | undefined;
  /** Returns an existing view of this name. Still throws `AlreadyExists` if its definition or a named setting differs. */
  existOk?: boolean | undefined;
  /** Whether to wait until the view is ready, within `timeoutMs`. The default is true. */
  wait?: boolean | undefined;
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
      if (!mayExist || !hasReason(error, "TABLE_EXISTS")) throw error;
    }

    const existing = await this.core.unary(scope, TableService.Describe, named(name), { effect: "read" });
    if (existing.view) throw failure("TABLE_EXISTS", `${name} exists, but is a view: use another name`);
    checkSettings(existing, {
      ...settingsOf({ ...options, defaultTtlMs: options.defaultTtlMs ?? 0 }),
      partitioning: options.partitioning ?? "hash",
      groupDelimiter: options.groupDelimiter,
    });
    return tableOf(existing);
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
   * transactions of the table may then be lost in other tables. With `missingOk`, a missing table is no error.
   */
  async dropTable(
    name: string,
    options?: CallOptions & { acceptLoss?: boolean | undefined; missingOk?: boolean | undefined },
  ): Promise<void> {
    const request = { ...named(name), acceptLoss: check.optional(check.flag, "acceptLoss", options?.acceptLoss) };
    const mayBeMissing = check.optional(check.flag, "missingOk", options?.missingOk);
    try {
      await this.change(this.schemaScope(options, ["acceptLoss", "missingOk"]), TableService.Drop, request);
    } catch (error) {
      if (!mayBeMissing || !hasReason(error, "UNKNOWN_TABLE")) throw error;
    } finally {
      this.store.forgetTable(name);
    }
  }

  /** Creates a view from its definition: an object, or a text in TOML or JSON. Its warnings also go to `onWarning`. */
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
    const request = {
      ...settingsOf(options),
      definition:
        typeof definition === "string"
          ? check.name("the definition", definition)
          : toJson("the definition", definition),
      replace: check.optional(check.flag, "replace", options.replace),
    };

    const keepsExisting = mayExist && request.replace !== true;
    const first = await this.change(scope, ViewService.Create, request, keepsExisting).catch(async (error: unknown) => {
      if (!keepsExisting || !hasReason(error, "TABLE_EXISTS")) throw error;
      const existing = await this.examineView(scope, { name, compareWith: request.definition });
      if (existing.difference) throw failure("TABLE_EXISTS", existing.difference);
      checkSettings(required(existing.table, "table"), settingsOf(options));
      return existing;
    });
    let view = viewOf(first);
    const warn = (warning: string): void => this.core.warn(new Error(`the view ${view.name}: ${warning}`));
    first.warnings.forEach(warn);

    // A replacement is built under another name, and takes the name when it is ready.
    const [id, finalName] = [view.id, request.replace ? view.name.replace(/\.next$/, "") : view.name];
    this.store.noteView(finalName);
    while (
      waits &&
      (view.state === "building" || view.state === "rebuilding" || view.id !== id || view.name !== finalName)
    ) {
      if (now() >= deadline) {
        const advice = view.warnings?.length ? view.warnings.join("; ") : "look at it with describeView";
        throw failure("VIEW_BEHIND", `the view ${finalName} was created, but is not ready yet: ${advice}`);
      }
      await sleep(LOOK_EVERY_MS, scope.signal);
      view = viewOf(await this.examineView(scope, { name: finalName }));
    }
    if (first.warnings.length === 0) view.warnings?.forEach(warn);
    return view;
  }

  /** Describes a view, with its lags and its bad documents. */
  async describeView(name: string, options?: CallOptions): Promise<ViewInfo> {
    return viewOf(await this.examineView(this.schemaScope(options, []), named(name)));
  }

  /** Lists all views, without their lags and documents. */
  async views(options?: CallOptions): Promise<ViewInfo[]> {
    const scope = this.schemaScope(options, []);
    const all: ViewInfo[] = [];
    for (;;) {
      const request = { partial: true, after: all.at(-1)?.id };
      const { views, more } = await this.core.unary(scope, ViewService.List, request, { effect: "read" });
      all.push(...views.map(viewOf));
      if (!more || views.length === 0) return all;
    }
  }

  /** @internal */
  private examineView(scope: Scope, request: DescribeViewRequestInit): Promise<ViewMessage> {
    return this.core.unary(scope, ViewService.Describe, request, { effect: "read", attemptMs: SCHEMA_TIMEOUT_MS });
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

function named(name: string): { name: string } {
  return { name: check.name("the name of a table", name) };
}

function settingsOf(settings: TableSettings): TableSettings {
  return {
    replication: check.optional(check.count, "replication", settings.replication),
    historyMs: check.optional(check.ms, "historyMs", settings.historyMs, 0),
    readReplicas: check.optional(check.count, "readReplicas", settings.readReplicas, 0),
    defaultTtlMs: check.optional(check.ms, "defaultTtlMs", settings.defaultTtlMs, 0),
    beside: settings.beside === "" ? "" : check.optional(check.name, "beside", settings.beside),
    owner: settings.owner === "" ? "" : check.optional(check.name, "owner", settings.owner),
  };
}

/** Throws `AlreadyExists` if an existing table or view differs in one of these settings. */
function checkSettings(
  table: TableMessage,
  desired: TableSettings & Pick<CreateTableOptions, "partitioning" | "groupDelimiter">,
): void {
  const others = table.family.filter((name) => name !== table.name);
  const actual = {
    ...tableOf(table),
    replication: table.desiredReplication ?? table.replication,
    defaultTtlMs: table.defaultTtlMs ?? 0,
    beside: others.find((name) => name === desired.beside) ?? others[0],
  };
  const found = (Object.keys(desired) as (keyof typeof desired)[])
    .filter((setting) => desired[setting] !== undefined && desired[setting] !== (actual[setting] ?? ""))
    .map((setting) => `${setting} is ${actual[setting] ?? "not set"}, not ${String(desired[setting])}`)
    .join("; ");
  if (found) throw failure("TABLE_EXISTS", `${table.name} exists, but ${found}: use alterTable or another name`);
}
