import { folderOwner } from "@coterie/host";
import { type GroupsRecoveryReport, recoverGroups } from "@coterie/raft";
import { fileDisk, lockFolder } from "@coterie/storage";
import { ClusterOptionError } from "./errors.ts";
import { settingsOf } from "./settings.ts";

/** Options of `recoverCluster`. */
export interface RecoverOptions {
  /** The folder of the surviving node. Default: as for `openCluster`. */
  readonly directory?: string;
  /** Confirms that the last acknowledged writes may be lost. Otherwise nothing is changed, and the result is only a report. */
  readonly acceptLoss?: boolean;
}

/**
 * Makes a stopped node the only voter, after most voters were lost for good. All other nodes must then start with empty folders.
 * Throws `ClusterOptionError` if no node has used the folder, and `FolderInUseError` if the node is running.
 */
export async function recoverCluster(options: RecoverOptions = {}): Promise<GroupsRecoveryReport> {
  const { directory } = settingsOf(options);
  const owner = await folderOwner(directory);
  if (owner === undefined)
    throw new ClusterOptionError(`No node has used the folder ${directory}. Is it the right one?`);
  await using _lock = await lockFolder(directory);
  return await recoverGroups(fileDisk(directory), { id: owner.id, acceptLoss: options.acceptLoss });
}
