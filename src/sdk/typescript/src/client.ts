// The entry point of the library.

import * as check from "./check.js";
import { KvService } from "./generated/messages.js";
import { CALL, type CallOptions, narrow, type Scope } from "./options.js";
import { Orders } from "./orders/orders.js";
import { PAGE, type PageOptions, type Pages } from "./pages.js";
import { Leases } from "./queues/lease.js";
import { listQueues, Queue, type QueueInfo } from "./queues/queue.js";
import type { Store } from "./rows/store.js";
import { Table, type Written } from "./rows/table.js";
import { commit, type MultiTableBatch, transact, type Transaction } from "./rows/transaction.js";
import { checkAction, type CheckOptions, type Verdict } from "./rules/check.js";
import { readSwitch, type SwitchOptions } from "./rules/switch.js";
import { Schema } from "./schema.js";
import type { Core } from "./transport/core.js";

/** A client of one cluster. Create one with `connect`, and share it within the process. */
export class Client extends Schema {
  /** The orders of the shop. */
  readonly orders: Orders;
  /** Named locks that end unless their holder renews them. */
  readonly leases: Leases;
  /** @internal */
  protected readonly core: Core;

  /** @internal */
  constructor(
    /** @internal */
    protected readonly store: Store,
    /** @internal */
    protected readonly scope: Scope,
  ) {
    super();
    this.core = store.core;
    this.orders = new Orders(store, scope);
    this.leases = new Leases(this.core, scope);
  }

  /** Returns a client on the same connections whose calls have these options by default. It is cheap to create. */
  with(options: CallOptions): Client {
    return new Client(this.store, narrow(this.scope, options, CALL));
  }

  /** Returns the handle of a table or view, without a call. `T` is the type of its JSON values. */
  table<T = unknown>(name: string): Table<T> {
    if (arguments.length === 2) throw new TypeError("table takes no options: pass them to with");
    return new Table(this.store, name, this.scope);
  }

  /** Returns the handle of a queue, without a call. `T` is the type of its JSON bodies. */
  queue<T = unknown>(name: string): Queue<T> {
    if (arguments.length === 2) throw new TypeError("queue takes no options: pass them to its methods");
    return new Queue(this.core, name, this.scope);
  }

  /** Lists the queues that the caller may read, by name. */
  queues(options?: CallOptions & PageOptions): Pages<QueueInfo> {
    return listQueues(this.core, narrow(this.scope, options, [...CALL, ...PAGE]), options);
  }

  /**
   * Runs a function as one strictly serializable transaction, and returns its result. If another client changes a key
   * that it has read, the function runs again, so it should have no other effects. If it throws, nothing is written.
   */
  async transact<R>(work: (transaction: Transaction) => R | PromiseLike<R>, options?: CallOptions): Promise<R> {
    return transact(this.store, narrow(this.scope, options, CALL), work);
  }

  /** Applies all operations and puts all jobs if all conditions hold, and otherwise throws `Conflict`. */
  async batch(batch: MultiTableBatch, options?: CallOptions): Promise<Written> {
    return commit(this.store, narrow(this.scope, options, CALL), batch);
  }

  /** Returns the present as a version at which these tables, or all, can be read together with `asOf`. */
  async snapshot(tables: readonly string[] = [], options?: CallOptions): Promise<bigint> {
    const request = {
      tables: check.list("the tables", tables).map((table) => check.name("the name of a table", table)),
    };
    return (await this.core.unary(narrow(this.scope, options, CALL), KvService.Snapshot, request, { effect: "read" }))
      .version;
  }

  /**
   * Whether a switch is on for the end user. `null` if there is no such rule, or if no node has been reached yet. Nodes
   * push the rules to the client, so only the first call waits. During an outage, the client keeps the rules that it knows.
   */
  async switch(name: string, options?: CallOptions): Promise<boolean | null> {
    return readSwitch(this.core, narrow(this.scope, options, CALL), name);
  }

  /** Like `switch`, but returns `default` in place of `null`. */
  async isOn(name: string, options?: SwitchOptions): Promise<boolean> {
    const scope = narrow(this.scope, options, [...CALL, "default"]);
    const otherwise = check.optional(check.flag, "default", options?.default) ?? true;
    return (await readSwitch(this.core, scope, name)) ?? otherwise;
  }

  /** Asks whether the rules allow an action of an end user now, and counts it. A refusal is an answer, not an error. */
  async check(action: string, options?: CheckOptions): Promise<Verdict> {
    return checkAction(this.core, this.scope, action, options);
  }

  /**
   * Closes the connections, also for all clients from `with`. Calls in progress fail, and watches and workers end. An
   * idle client does not keep the process alive, so most programs need not close it.
   */
  close(): void {
    this.core.close();
  }
}
