import type { NodeId, Wait } from "@coterie/ports";
import type { QueuesNode } from "@coterie/queue/internal";
import type { OpenGroups } from "@coterie/service-kit/internal/node";
import type { Store } from "@coterie/store";
import { setLimit } from "@coterie/store/internal/face";
import type { GroupUse } from "../../core/quota.ts";
import type { ShardKeeper } from "../members/shard-keeper.ts";

/** A replicated group whose size is limited. */
export interface LimitedGroup {
  readonly name: string;
  use(): GroupUse;
  setLimit(bytesMax: number, wait: Wait, steadyBytes?: number): Promise<unknown>;
}

const votersOf = (groups: OpenGroups, name: string): readonly NodeId[] =>
  groups.get(name)?.status().voters ?? [];

export function groupsOfQueues(queues: QueuesNode, groups: OpenGroups): LimitedGroup[] {
  const use = (): GroupUse => {
    const { usedBytes = 0, bytesMax } = queues.metrics();
    return { usedBytes, bytesMax, voters: votersOf(groups, "queues") };
  };
  return [{ name: "queues", use, setLimit: queues.setLimit.bind(queues) }];
}

export function groupsOfStore(store: Store, groups: OpenGroups, keeper: ShardKeeper): LimitedGroup[] {
  if (keeper.sharding === undefined) {
    const use = (): GroupUse => {
      const { store_bytes: usedBytes = 0, store_bytes_max: bytesMax } = store.metrics();
      return { usedBytes, bytesMax, voters: votersOf(groups, "store") };
    };
    return [{ name: "store", use, setLimit: (bytesMax, wait) => setLimit(store, bytesMax, wait) }];
  }
  return keeper.shards.map((shard) => ({
    name: shard.name,
    use: () => ({ usedBytes: shard.bytes, bytesMax: shard.bytesMax, voters: shard.voters }),
    setLimit: (bytesMax, wait) => shard.propose({ type: "limit", bytesMax }, wait),
  }));
}
