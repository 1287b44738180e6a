import type { GroupsRecoveryReport } from "@coterie/raft";
import { inStoppedNode } from "@coterie/server-shell/internal";
import { ClusterOptionError } from "./errors.ts";
import { recoverOn } from "./node/recovery.ts";
import { settingsOf } from "./settings.ts";

/** Options of `recoverCluster`. */
export interface RecoverOptions {
  /** The folder of the surviving node. Default: as for `openCluster`. */
  readonly directory?: string;
  /** Confirms that the last acknowledged writes may be lost. Otherwise nothing is changed, and the result is only a report. */
  readonly acceptLoss?: boolean;
}

/**
 * Makes a stopped node the only voter, after most voters were lost for good. The node then refuses all other nodes of its cluster
 * until they start with empty folders. If the call is interrupted, the node does not start until you repeat the call.
 *
 * Throws `ClusterOptionError` if no node has used the folder, `FolderInUseError` if the node is running, and `NewerDataError`.
 */
export async function recoverCluster(options: RecoverOptions = {}): Promise<GroupsRecoveryReport> {
  const { directory } = settingsOf(options);
  const acceptLoss = options.acceptLoss === true;
  return await inStoppedNode(directory, (disk, id) => recoverOn(disk, id, acceptLoss), ClusterOptionError);
}
