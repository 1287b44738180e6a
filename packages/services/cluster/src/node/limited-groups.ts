import type { NodeId, Wait } from "@coterie/host";
import type { Queues } from "@coterie/queue";
import type { OpenGroups } from "@coterie/service-kit/node";
import type { Store } from "@coterie/store";
import { setLimit } from "@coterie/store/face";
import type { ShardKeeper } from "./shard-keeper.ts";

/** A replicated group whose size is limited. */
export interface LimitedGroup {
  readonly name: string;
  /** `bytesMax` is undefined if this node does not hold the group. */
  usage(): { readonly usedBytes: number; readonly bytesMax: number | undefined };
  setLimit(bytesMax: number, wait: Wait): Promise<unknown>;
}

/** The groups of a service, which all get the same limit. */
export interface LimitedGroups {
  readonly all: readonly LimitedGroup[];
  /** The nodes that hold the groups. */
  nodes(): readonly NodeId[];
  /** The most groups that one node holds. */
  perNode(): number;
}

function oneGroup(group: LimitedGroup, groups: OpenGroups): LimitedGroups {
  const nodes = (): NodeId[] => {
    const { id, voters, learners } = groups.get(group.name)!.status();
    return [id, ...voters, ...learners];
  };
  return { all: [group], nodes, perNode: () => 1 };
}

export function groupsOfQueues(queues: Queues, groups: OpenGroups): LimitedGroups {
  const usage: LimitedGroup["usage"] = () => {
    const { usedBytes = 0, bytesMax } = queues.metrics();
    return { usedBytes, bytesMax };
  };
  return oneGroup({ name: "queues", usage, setLimit: queues.setLimit!.bind(queues) }, groups);
}

export function groupsOfStore(store: Store, groups: OpenGroups, keeper: ShardKeeper): LimitedGroups {
  if (keeper.sharding === undefined) {
    const usage: LimitedGroup["usage"] = () => {
      const { store_bytes: usedBytes = 0, store_bytes_max: bytesMax } = store.metrics();
      return { usedBytes, bytesMax };
    };
    return oneGroup({ name: "store", usage, setLimit: (...args) => setLimit(store, ...args) }, groups);
  }
  const all = keeper.shards.map(
    (shard): LimitedGroup => ({
      name: shard.name,
      usage: () => ({ usedBytes: shard.bytes, bytesMax: shard.bytesMax }),
      setLimit: (bytesMax, wait) => shard.propose({ type: "limit", bytesMax }, wait),
    }),
  );
  const nodes = (): NodeId[] => keeper.sharding!.nodes.map(({ id }) => id);
  const perNode = (): number =>
    Math.max(...nodes().map((id) => keeper.places.filter((place) => place.includes(id)).length));
  return { all, nodes, perNode };
}
