import type { NodeId } from "@coterie/host";
import { noteRecovery } from "@coterie/host/clusters";
import { type GroupsRecoveryReport, recoverGroups } from "@coterie/raft";
import type { Disk } from "@coterie/storage";
import { ClusterOptionError } from "../errors.ts";

/** This empty file exists while a recovery has changed only a part of the folder. */
const [folder, name] = ["cluster", "recovering"];

const isInterrupted = async (disk: Disk): Promise<boolean> => (await disk.list(folder)).includes(name);

/** Recovers all groups of a stopped node, or only reports what that would do. Throws the errors of `recoverGroups`. */
export async function recoverOn(disk: Disk, id: NodeId, acceptLoss: boolean): Promise<GroupsRecoveryReport> {
  const plan = await recoverGroups(disk, { id });
  if (!acceptLoss) return plan;
  if (plan.lost.size === 0 && !(await isInterrupted(disk))) {
    // An earlier call may have been killed before its removal of the file was durable.
    if ((await disk.list(folder)).length > 0) await disk.syncFolder(folder);
    return plan;
  }
  await (await disk.open(`${folder}/${name}`, { create: true }))[Symbol.asyncDispose]();
  await disk.syncFolder(folder);
  await noteRecovery(disk);
  const report = await recoverGroups(disk, { id, acceptLoss });
  await disk.remove(`${folder}/${name}`);
  await disk.syncFolder(folder);
  return report;
}

/** A group that the recovery has not reached would never elect a leader. Throws `ClusterOptionError`. */
export async function demandCompleteRecovery(disk: Disk): Promise<void> {
  if (await isInterrupted(disk))
    throw new ClusterOptionError(
      "The recovery of this node's folder was interrupted. Call recoverCluster with acceptLoss again, and then start the node.",
    );
}
