import type { Disk, NodeId } from "@coterie/ports";
import { type GroupsRecoveryReport, recoverGroups } from "@coterie/raft";
import { Marker } from "@coterie/service-kit/internal";
import { recovering, recoverNode } from "@coterie/service-kit/internal/node";
import { hasLeftShard, recoveredShards, shardNames } from "@coterie/store/internal/face";
import { ClusterOptionError } from "../errors.ts";
import { shardsMax } from "../options.ts";
import { recordGroup } from "../peers/groups.ts";

/** Exists from a recovery until the cluster's record says that the services must skip the lost numbers. */
export const recovered: Marker = new Marker("cluster", "recovered");

/** Set by `adoptFolder`, with which the operator accepts lost writes. Exists until the folder matches its backup. */
export const adopted: Marker = new Marker("host", "adopted");

/** Recovers all groups of a stopped node, or only reports what that would do. Throws the errors of `recoverGroups`. */
export async function recoverOn(disk: Disk, id: NodeId, acceptLoss: boolean): Promise<GroupsRecoveryReport> {
  const plan = await recoverGroups(disk, { id });
  const shards = await knownShards(disk, plan);
  const hasShards = shards.length > 1;
  // A replica without a vote may have only the beginning of its shard.
  const missing = shards.filter(
    (name) => !plan.whole.includes(name) && !plan.lost.get(name)?.before.voters.includes(id),
  );
  if (hasShards && missing.length > 0)
    throw new ClusterOptionError(
      `This cluster's store has ${shards.length} shards, and ${id} does not hold ${missing.join(", ")}. Recover a node that holds all shards, start the other nodes again, or restore a backup.`,
    );
  if (!acceptLoss) return plan;
  if (plan.lost.size > 0 || (await recovering.isSet(disk)))
    return recoverNode(disk, 1, async () => {
      if (!plan.refused.has(recordGroup)) await recovered.set(disk);
      if (hasShards) await recoveredShards("store").set(disk);
      return recoverGroups(disk, { id, acceptLoss });
    });
  await recovering.clear(disk);
  return plan;
}

/** Every node opens all shards at first, and notes those that it gives up. */
async function knownShards(disk: Disk, { lost, whole, refused }: GroupsRecoveryReport): Promise<string[]> {
  const stored = new Set([...lost.keys(), ...whole, ...refused.keys()]);
  const names = shardNames("store", shardsMax);
  while (names.length > 0 && !stored.has(names.at(-1)!) && !(await hasLeftShard({ disk }, names.at(-1)!)))
    names.pop();
  return names;
}

/** A group that the recovery has not reached would never elect a leader. Throws `ClusterOptionError`. */
export async function demandCompleteRecovery(disk: Disk): Promise<void> {
  if (await recovering.isSet(disk))
    throw new ClusterOptionError(
      "The recovery of this node's folder was interrupted. Run the command recover (of coterie-server or coterie) with --accept-loss again, and then start the node.",
    );
}
