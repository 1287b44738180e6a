import type { NodeId, Wait } from "@coterie/ports";
import type { Command, Query, Result, ServerCommand } from "../../core/commands.ts";
import type { Store } from "../../store.ts";
import type { StoreLog } from "../group.ts";
import type { ShardReplica } from "../replicas/shard-replica.ts";
import { StoreNode } from "../store-node.ts";
import { Shards } from "./shards.ts";

/** One shard, as one node sees it. */
export interface ShardView {
  /** The name of the shard's group. */
  readonly name: string;
  /** This node's replica, which may have no vote and no data yet. */
  readonly log: StoreLog | undefined;
  /** Whether this node's replica is a voter, or the others may still need its vote. */
  readonly isHeld: boolean;
  readonly leader: NodeId | null;
  readonly voters: readonly NodeId[];
  readonly bytes: number;
  /** Undefined unless this node holds the shard. */
  readonly bytesMax: number | undefined;
  /** Resolves once this node knows of every change that the shard has made before the call. */
  catchUp(wait?: Wait): Promise<unknown>;
  propose(command: Command | ServerCommand, wait?: Wait): Promise<Result>;
}

const nothing: Query = { revision: 0, if: [], do: [], else: [] };

/** The names of the groups of a store's shards. */
export function shardNames(group: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => (i === 0 ? group : `${group}-${i}`));
}

/** The shards of a store that was opened with `groups` or `members`. For the code that places them. */
export function shardsOf(store: Store): readonly ShardView[] {
  return store instanceof StoreNode && store.base instanceof Shards ? store.base.all.map(viewOf) : [];
}

function viewOf(shard: ShardReplica): ShardView {
  return {
    name: shard.name,
    get log() {
      return shard.local?.log;
    },
    get isHeld() {
      return shard.held !== undefined;
    },
    get leader() {
      return shard.status().leader;
    },
    get voters() {
      return shard.voters;
    },
    get bytes() {
      return shard.summary.bytes;
    },
    get bytesMax() {
      return shard.held?.bytesMax;
    },
    catchUp: (wait) => shard.read(nothing, wait),
    propose: (command, wait) => shard.propose(command as Command, wait),
  };
}
