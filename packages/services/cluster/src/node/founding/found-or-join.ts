import type { RaftGroupsHandle } from "@coterie/raft";
import { isUnused } from "../../backup/restore/auto-restore.ts";
import { restoreBackup } from "../../backup/restore/restore.ts";
import type { Release } from "../../core/release.ts";
import { ClusterBackupError } from "../../errors.ts";
import type { ServiceList } from "../../services/list.ts";
import type { DecisionLog } from "../members/decision-log.ts";
import type { NodeStartOptions } from "../start-options.ts";
import { type FirstStartParts, meetOthers } from "./first-start.ts";

export interface FoundingParts extends FirstStartParts {
  readonly raft: RaftGroupsHandle;
  readonly log: DecisionLog;
  readonly options: NodeStartOptions;
  readonly serviceList: ServiceList;
  readonly release: Release;
}

/** Resolves once the node knows to which cluster it belongs. Only the first start on an empty disk has to find that out. */
export async function foundOrJoin(parts: FoundingParts): Promise<void> {
  const { host, origin, intent, log, options } = parts;
  const restore = options.continuousRestore ?? options.restore;
  if (restore && origin.isDecided)
    log.write(`${host.id} does not restore the backup, because its folder is not empty.`);
  if (!origin.isDecided) await decide(parts);
  // In the oldest folders, the identity is not fixed yet.
  else if (origin.firstVoters.length === 1) await host.beginCluster?.();
  intent.restores = restore !== undefined;
}

/** Begins a cluster, possibly from a backup, or finds one to join. */
async function decide(parts: FoundingParts): Promise<void> {
  const { host, origin, intent, signal, log, options } = parts;
  const { autoRestore } = options;
  const tell = (text: string, isProblem = false): void => {
    log.write(text, isProblem);
    if (isProblem && options.log === undefined) host.warn(text);
  };
  let restore = options.continuousRestore ?? options.restore;
  if (origin.restored && !intent.restores)
    throw new ClusterBackupError(
      "The restore of a backup into this folder was interrupted. Start the node with the backup again, or with an empty folder.",
    );
  const step = await meetOthers(parts, (text) => log.write(text));
  const voters = step.type === "found" ? step.voters : [];
  if (autoRestore && intent.restores && voters.length === 1) {
    intent.restores =
      origin.restored !== undefined || !(await isUnused(autoRestore.settings(), host.clock, signal, tell));
    if (!intent.restores)
      log.write(`${host.id} has nothing to restore, because the continuous backup is still empty.`);
    // The founders look in turn, and begin together if none finds a backup.
    if (!intent.restores && intent.founders.length > 1) return decide(parts);
    // The bucket may have taken long to answer.
    if (host.foundingObstacle?.() !== undefined) return decide(parts);
  }
  // Another cluster may have connected to this node, although this node has no seeds.
  const isTaken = voters.length === 1 && (await host.beginCluster?.()) === false;
  if (isTaken && restore) {
    log.write(
      `${host.id} does not restore the backup, because it has met another cluster, and waits for that cluster. To restore the backup here, stop all nodes and start them with empty folders.`,
      true,
    );
    intent.founders = [];
    return decide(parts);
  }
  if (step.type === "join" || isTaken) {
    const isFromBackup = step.type === "join" && step.restores;
    if ((restore && !isFromBackup) || origin.restored)
      throw new ClusterBackupError(
        `A backup can only begin a new cluster, but ${host.id} has found a cluster that is running. To join it, start this node without restore. To restore the backup, stop all nodes of that cluster. In both cases, empty this node's folder first.`,
      );
    if (restore)
      log.write(`${host.id} does not restore the backup, because it has found a cluster that is running.`);
    else if (intent.founders.includes(host.id))
      log.write(`${host.id} has an empty disk and does not begin a cluster, because it has found one.`);
    if (isFromBackup) await origin.update({ isFromBackup });
    return origin.decide([]);
  }
  if (intent.restores && voters.length === 1) restore ??= autoRestore;
  let { version } = step;
  if (restore) {
    const { cluster, takenAt, clusterVersion = 0 } = await restoreBackup(restore, { ...parts, tell });
    // Above the floor, a restore is no upgrade. On a host without a disk, each deployment and each rollback is a restore.
    version = Math.max(parts.release.floor, clusterVersion);
    options.onRestored?.(takenAt);
    log.write(
      `${host.id} has restored the backup of cluster ${cluster} from ${new Date(takenAt).toISOString()}.`,
    );
    const [wanted, stored] = [options.store?.shards, origin.restoredCounts?.shards ?? 1];
    if (wanted !== undefined && wanted < stored)
      host.warn(
        `The restored store keeps its ${stored} shards, although store.shards (COTERIE_SHARDS) is ${wanted}. A restore can only add shards. For fewer, copy the keys to a new cluster.`,
      );
  } else if (intent.founders.length > 1)
    log.write(`${intent.founders.join(", ")} begin a new cluster, because all their disks are empty.`);
  await origin.decide(voters, version);
}
