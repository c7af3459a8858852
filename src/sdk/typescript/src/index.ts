// The client library of Trivet. docs/build/typescript.md is its manual.
//
// `transport` runs calls on the nodes, and `wire` encodes them. `rows`, `cache`, `queues`, `orders`, `rules` and `schema`
// hold the features.

/// <reference types="node" preserve="true" />

export { Loaded, type Loader, type LoadOptions } from "./cache/load.js";
export { Client } from "./client.js";
export { connect, type ConnectOptions, type TlsOptions } from "./connect.js";
export type { TableInfo, ViewDocuments, ViewInfo, ViewLag } from "./descriptions.js";
export {
  AlreadyExists,
  Conflict,
  CursorTrimmed,
  Denied,
  type ErrorKind,
  Invalid,
  LeaseBusy,
  LeaseLost,
  LowBalance,
  NotFound,
  OutOfBounds,
  OutOfStock,
  Overloaded,
  RateLimited,
  TrivetError,
  Unauthenticated,
  Unavailable,
  Undetermined,
} from "./errors.js";
export type { CallClass, CallOptions, LevelOptions, ReadOptions } from "./options.js";
export type { OrderCallOptions, OrderReadOptions } from "./orders/calls.js";
export type { RejectRefundOptions, TransitionOptions, UpdateJob, UpdateOrderOptions } from "./orders/changes.js";
export type { EraseOptions, Erasure } from "./orders/erasure.js";
export type {
  Item,
  NewOrder,
  Order,
  OrderChange,
  OrderStatus,
  PlacedOrder,
  Refund,
  Step,
  StepRule,
} from "./orders/order.js";
export {
  type Checkout,
  type CurrencyTotals,
  type ListOrdersOptions,
  Orders,
  type Product,
  type UserStats,
} from "./orders/orders.js";
export type {
  AllOrdersOptions,
  ArchiveOptions,
  CountOrdersOptions,
  ExportOrdersOptions,
  OrderPage,
  OrderPageOptions,
  OrderSelection,
} from "./orders/selection.js";
export type { SetUpOptions, SetUpStates } from "./orders/set-up.js";
export { type Page, type PageOptions, Pages } from "./pages.js";
export { Job, type JobOptions, type JobState, type JobToPut, type NewJob, type Receipt } from "./queues/job.js";
export { Lease, type LeaseInfo, type LeaseOptions, Leases } from "./queues/lease.js";
export { type JobCounts, Queue, type QueueInfo, type Schedule, type TakeOptions } from "./queues/queue.js";
export type { Handler, WorkOptions } from "./queues/worker.js";
export { Decimal, type DecimalLike } from "./rows/decimal.js";
export { type Revision, Row, ViewRow } from "./rows/row.js";
export type { CountOptions, FilterOptions, KeyRange, LookupOptions, Partition, ScanOptions } from "./rows/scan.js";
export {
  type Batch,
  type GetOptions,
  type PutOptions,
  Table,
  type UpdateOptions,
  type WriteOptions,
  type Written,
} from "./rows/table.js";
export type { MultiTableBatch, Transaction, TransactionTable } from "./rows/transaction.js";
export type { Exact, Key, Value } from "./rows/values.js";
export { type Change, type ChangePage, Watch, type WatchOptions } from "./rows/watch.js";
export type { Bounds, Condition, FieldTest, Operation, Patch, Tests } from "./rows/writes.js";
export type { CheckOptions, Verdict } from "./rules/check.js";
export type { SwitchOptions } from "./rules/switch.js";
export type { CreateTableOptions, CreateViewOptions, TableSettings } from "./schema.js";
export { beside } from "./slots.js";
