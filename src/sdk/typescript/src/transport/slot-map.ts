// Guesses the node that leads a slot of a hash table or view. Nodes forward calls, so a wrong guess costs only a hop.

import type { Header, ShardInfo, TopologyResponse } from "../generated/messages.js";

const HASH = 1;
export const ROLE_LEADER = 1;
/** An encoded key starts with the id of its table. In a hash table, two bytes for the slot follow. */
const TABLE_BYTES = 4;

/** A slot of a table or view. */
export interface Place {
  readonly table: string;
  readonly slot: number;
}

interface SlotRange {
  readonly shard: number;
  readonly firstSlot: number;
  leader: number | undefined;
}

/** The newest topology that the client has fetched, and the leaders that have answered since. */
export class SlotMap {
  private revision = -1;
  private tables = new Map<string, SlotRange[]>();

  /** Replaces the map, unless it is newer. */
  learn(topology: TopologyResponse): void {
    if (topology.revision < this.revision) return;
    this.revision = topology.revision;
    const hashed = topology.tables.filter(({ partitioning }) => partitioning === HASH);
    this.tables = new Map(hashed.map(({ name, shards }) => [name, shards.map(slotRange)]));
  }

  leaderOf(place: Place): number | undefined {
    return this.locate(place)?.leader;
  }

  /** Learns from the answer to a call. Returns false if another shard has answered, so the map may be outdated. */
  note(place: Place, header: Header): boolean {
    const range = this.locate(place);
    if (range?.shard !== header.shard) return false;
    if (header.role === ROLE_LEADER) range.leader = header.node;
    return true;
  }

  /** Forgets the leader of a place until an answer names one. */
  forget(place: Place): void {
    const range = this.locate(place);
    if (range) range.leader = undefined;
  }

  private locate({ table, slot }: Place): SlotRange | undefined {
    return this.tables.get(table)?.findLast(({ firstSlot }) => firstSlot <= slot);
  }
}

function slotRange({ id, start, leader }: ShardInfo): SlotRange {
  return { shard: id, firstSlot: 256 * (start[TABLE_BYTES] ?? 0) + (start[TABLE_BYTES + 1] ?? 0), leader };
}
