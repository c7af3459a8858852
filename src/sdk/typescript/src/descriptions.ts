// What the cluster says about tables and views.

import { required } from "./errors.js";
import type { TableInfo as TableMessage, ViewInfo as ViewMessage } from "./generated/messages.js";

/** @internal */
export const PARTITIONINGS = ["hash", "range"] as const;
const VIEW_STATES = ["building", "ready", "rebuilding", "paused"] as const;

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
  /** The path of the field that names the owner of a document. Missing if the table has no owner. */
  readonly owner?: string;
  /** The tables of its family, including itself. Missing if it has no family. */
  readonly family?: string[];
}

/** Describes a view. */
export interface ViewInfo extends TableInfo {
  readonly definition: Record<string, unknown>;
  readonly sources: string[];
  readonly state: (typeof VIEW_STATES)[number] | "unknown";
  /** Sentences about all that may be unintended, such as bad documents, unknown fields or a stopped view. */
  readonly warnings?: string[];
  /** The sources that the view lags behind. Missing if the call has not determined them. */
  readonly lags?: ViewLag[] | undefined;
  /** How the documents of the sources match the definition. Missing if the call has not examined them. */
  readonly documents?: ViewDocuments | undefined;
}

/** A source that a view lags behind. */
export interface ViewLag {
  /** The source. */
  readonly table: string;
  /** Whether the view still applies the content that the source had at its creation. */
  readonly building: boolean;
  /** Some of the bad documents at which the view has stopped. */
  readonly stoppedAt: { readonly table: string; readonly key: Buffer; readonly why: string }[];
}

/** How the documents of a view's sources match its definition. */
export interface ViewDocuments {
  /** The number of examined documents. */
  readonly documents: number;
  /** Whether these are all documents. */
  readonly complete: boolean;
  /** How many of them belong to the view. */
  readonly belonging: number;
  /** The bad documents by source and reason, with their number and one key. */
  readonly unfit: { readonly table: string; readonly why: string; readonly documents: number; readonly key: Buffer }[];
  /** How many bad documents a rebuild would accept. */
  readonly unfitUntilRebuilt: number;
  /** Fields of the definition that no document has, with what was probably meant. */
  readonly lacking: { readonly table: string; readonly field: string; readonly nearest: string }[];
  /** Sources of which `where` excludes every document. */
  readonly leftOut: string[];
  /** How many other documents a rebuild would add, remove or sort differently. */
  readonly changedByRebuild: number;
  /**
   * The exact numbers of documents that the whole view leaves out, and of those with an unusable value that counts as
   * null. Absent if the node could not count them, as when a shard is silent.
   */
  readonly omissions?: { readonly documents: number; readonly values: number } | undefined;
}

/** @internal */
export function tableOf(table: TableMessage): TableInfo {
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
    ...(table.owner ? { owner: table.owner } : {}),
    ...(table.family.length > 0 ? { family: table.family } : {}),
  };
}

/** @internal */
export function viewOf({
  table,
  definition,
  sources,
  state,
  warnings,
  lagsKnown,
  lags,
  documents,
}: ViewMessage): ViewInfo {
  const parsed = JSON.parse(definition) as ViewInfo["definition"];
  return {
    ...tableOf(required(table, "table")),
    definition: parsed,
    sources,
    state: VIEW_STATES[state - 1] ?? "unknown",
    warnings,
    lags: lagsKnown ? lags : undefined,
    documents,
  };
}
