import type { NodeId } from "@coterie/host";
import { type GroupsRecoveryReport, recoverGroups } from "@coterie/raft";
import { Marker } from "@coterie/service-kit";
import { recovering, recoverNode } from "@coterie/service-kit/node";
import type { Disk } from "@coterie/storage";
import { hasLeftShard, shardNames } from "@coterie/store/face";
import { ClusterOptionError } from "../errors.ts";
import { recordGroup } from "./groups.ts";

/** Exists from a recovery until the cluster's record says that the services must skip the lost numbers. */
export const recovered: Marker = new Marker("cluster", "recovered");

/** Recovers all groups of a stopped node, or only reports what that would do. Throws the errors of `recoverGroups`. */
export async function recoverOn(disk: Disk, id: NodeId, acceptLoss: boolean): Promise<GroupsRecoveryReport> {
  const plan = await recoverGroups(disk, { id });
  // Every node opens all shards at first, and notes those that it gives up.
  const shard = shardNames("store", 2)[1]!;
  if (
    [...plan.lost.keys(), ...plan.whole, ...plan.refused.keys()].includes(shard) ||
    (await hasLeftShard({ disk }, shard))
  )
    throw new ClusterOptionError(
      "This cluster's store has shards, so one node cannot continue it. Start the other nodes again, or restore a backup.",
    );
  if (!acceptLoss) return plan;
  if (plan.lost.size > 0 || (await recovering.isSet(disk)))
    return recoverNode(disk, 1, async () => {
      if (!plan.refused.has(recordGroup)) await recovered.set(disk);
      return recoverGroups(disk, { id, acceptLoss });
    });
  await recovering.clear(disk);
  return plan;
}

/** A group that the recovery has not reached would never elect a leader. Throws `ClusterOptionError`. */
export async function demandCompleteRecovery(disk: Disk): Promise<void> {
  if (await recovering.isSet(disk))
    throw new ClusterOptionError(
      "The recovery of this node's folder was interrupted. Call recoverCluster with acceptLoss again, and then start the node.",
    );
}
