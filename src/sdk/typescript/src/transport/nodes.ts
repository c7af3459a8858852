// Selects the node for each attempt.
//
// The client connects only to its endpoints, since every node forwards calls. It prefers the endpoint that led the
// table's shard in the latest answer, which saves that hop. Order calls prefer the leader of their slot.

import { failure, type TrivetError } from "../errors.js";
import type { Header, RuleSet } from "../generated/messages.js";
import { clearInterval, Notifier, now, setInterval } from "../time.js";
import { isRefusedAsInvalid } from "../wire/status.js";
import type { Endpoint, Identity } from "./connection.js";
import { Link } from "./link.js";
import { type Place, ROLE_LEADER, SlotMap } from "./slot-map.js";

/** Interval at which broken links are connected again while the client is idle. */
const RECONNECT_EVERY_MS = 500;
/** Interval at which a call looks at the links while none is up. */
const LOOK_EVERY_MS = 50;
/** Maximum number of tables whose leader is remembered. */
const LEADERS_MAX = 4096;
/** Shortest time between two fetches of an outdated map of slots. */
const TOPOLOGY_EVERY_MS = 5000;

/** Where an attempt should go. */
export interface Route {
  /** The table whose leader is preferred. */
  readonly table?: string | undefined;
  /** The slot whose leader is preferred. */
  readonly place?: Place | undefined;
  /** Whether any replica can answer, so that the calls are spread over all nodes. */
  readonly spread?: boolean | undefined;
}

export class Nodes {
  /** Whether a call has found no node, and none has answered since. */
  areSilent = false;
  private readonly links: Link[];
  private readonly settled = new Notifier();
  private readonly linksById = new Map<number, Link>();
  private readonly leaders = new Map<string, Link>();
  private readonly slots = new SlotMap();
  private nextTopology = 0;
  /** The index of the link for calls without a preference. It stays the same, so that calls share messages. */
  private home: number;
  private turn = 0;
  private reconnector: NodeJS.Timeout | undefined;

  constructor(endpoints: readonly Endpoint[], identity: Identity, rules: (rules: RuleSet) => void) {
    const settled = (link: Link): void => {
      if (link.isUp) this.areSilent = false;
      this.settled.notify();
      if (link.isUp && endpoints.length > 1) void this.identify(link);
    };
    this.links = endpoints.map((endpoint) => new Link(endpoint, identity, { settled, rules }));
    this.home = Math.floor(Math.random() * endpoints.length);
  }

  /** The best link that is up, if any. `avoid` has failed the previous attempt. */
  choose(route: Route, avoid: Link | undefined, time: number): Link | undefined {
    const leader = route.spread ? undefined : this.leaderOf(route);
    if (leader?.isUp && leader !== avoid && !leader.isSuspect(time)) return leader;
    const first = avoid ? this.links.indexOf(avoid) + 1 : route.spread ? this.turn++ : this.home;
    let suspect: Link | undefined;
    for (let step = 0; step < this.links.length; step++) {
      const link = this.links[(first + step) % this.links.length];
      if (!link?.isUp) continue;
      if (!link.isSuspect(time)) return link;
      suspect ??= link;
    }
    return suspect;
  }

  /** Like `choose`, but fails as `connect` does at its deadline. */
  chooseNow(route: Route, avoid: Link | undefined): Link {
    const link = this.choose(route, avoid, now());
    if (link) return link;
    this.areSilent = true;
    throw this.links.find(({ error }) => error?.kind === "invalid")?.error ?? this.unreachable();
  }

  /** Waits until a link is up. Fails at the deadline, or at once if the cluster refuses this client. */
  async connect(route: Route, deadline: number, closed: AbortSignal, signal: AbortSignal | undefined): Promise<Link> {
    for (;;) {
      closed.throwIfAborted();
      this.reconnector ??= setInterval(this.connectAll, RECONNECT_EVERY_MS).unref();
      this.connectAll();
      const link = this.choose(route, undefined, now());
      if (link) return link;

      const errors = this.links.flatMap(({ error }) => error ?? []);
      // The nodes that are down would refuse the client's version too.
      const outdated = errors.length === this.links.length ? errors.find(isRefusedAsInvalid) : undefined;
      if (outdated) throw failure(outdated.reason, outdated.message);

      const refusals = errors.filter(({ kind }) => kind === "invalid");
      const isLate = now() >= deadline;
      if (refusals[0] && (isLate || refusals.length === this.links.length))
        throw failure(refusals[0].reason, refusals[0].message);
      if (isLate) {
        this.areSilent = true;
        throw this.unreachable();
      }
      await this.settled.wait(Math.min(LOOK_EVERY_MS, deadline - now()), signal);
    }
  }

  /** Notes who has answered a call for a table. */
  learn(table: string, { role, node }: Header): void {
    const link = role === ROLE_LEADER ? this.linksById.get(node) : undefined;
    if (link === undefined) return;
    if (this.leaders.size >= LEADERS_MAX) this.leaders.clear();
    this.leaders.set(table, link);
  }

  /** Notes who has answered a call for a slot. */
  learnPlace(place: Place, header: Header): void {
    // Through a single address or through proxies, there is no node to choose.
    if (this.linksById.size === 0 || this.slots.note(place, header) || now() < this.nextTopology) return;

    this.nextTopology = now() + TOPOLOGY_EVERY_MS;
    const link = this.choose({}, undefined, now());
    if (link) void this.identify(link);
  }

  /** Notes that a link has failed a call, so that the next calls begin at another one. */
  doubt(link: Link, { table, place }: Route): void {
    if (place && this.leaderOf({ place }) === link) this.slots.forget(place);
    if (table !== undefined && this.leaders.get(table) === link) this.leaders.delete(table);
    if (this.links[this.home] === link) this.home = (this.home + 1) % this.links.length;
  }

  /** Asks in the background whether the nodes that have not answered recently are ready. */
  checkQuiet(): void {
    for (const link of this.links) link.checkIfQuiet();
  }

  close(): void {
    clearInterval(this.reconnector);
    for (const link of this.links) link.close();
    this.settled.notify();
  }

  private readonly connectAll = (): void => {
    for (const link of this.links) link.connectIfDue(now());
  };

  private leaderOf({ table, place }: Route): Link | undefined {
    if (table !== undefined) return this.leaders.get(table);
    const node = place && this.slots.leaderOf(place);
    return node === undefined ? undefined : this.linksById.get(node);
  }

  private unreachable(): TrivetError {
    const causes = this.links.map(({ error, refusal, endpoint }) => {
      const cause = error?.message ?? `${endpoint.address} does not answer`;
      return refusal && refusal !== error ? `${cause}, after the answer ${refusal.reason}: ${refusal.message}` : cause;
    });
    return failure("NOT_READY", `no node can be reached: ${causes.join("; ")}. Start a node, or check the endpoints`);
  }

  /** Fetches the map of slots and the id of a link's node. A proxy has no id, and calls are forwarded. */
  private async identify(link: Link): Promise<void> {
    const topology = await link.topology().catch(() => undefined);
    if (topology) this.slots.learn(topology);
    const node = topology?.nodes.find(({ address }) => link.hasAddress(address));
    if (node) this.linksById.set(node.id, link);
  }
}
