import { errorText, systemClock, withTimeLimit } from "@coterie/node-kit";
import { refuseUnknown, warnOfSetting } from "@coterie/options";
import type { GroupsRecoveryReport } from "@coterie/raft";
import { inStoppedNode } from "@coterie/service-kit/internal/node";
import { Archive } from "./backup/format/archive.ts";
import { openBranches } from "./backup/format/branches.ts";
import { timeText } from "./backup/format/times.ts";
import { defaultBranch } from "./backup/ownership/policy.ts";
import { archiveSettings, hasBackup } from "./backup/settings.ts";
import { optionNames } from "./cluster-options.ts";
import { ClusterOptionError } from "./errors.ts";
import { recoverOn } from "./recovery/recovery.ts";
import { settingsOf } from "./settings/settings.ts";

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
 * Warns if the backup at `COTERIE_BACKUP_URL` has writes that the node lacks, and sets `isBehindBackup`.
 *
 * Throws `ClusterOptionError` for an unknown option or if no node has used the folder, `FolderInUseError` if the node is running, and `NewerDataError`.
 */
export async function recoverCluster(
  options: RecoverOptions = {},
): Promise<GroupsRecoveryReport & { readonly isBehindBackup?: boolean }> {
  // A program may pass the options of its node.
  refuseUnknown("recoverCluster", options, { ...optionNames, acceptLoss: true }, ClusterOptionError);
  const { directory } = settingsOf(options);
  const acceptLoss = options.acceptLoss === true;
  const report = await inStoppedNode(
    directory,
    (disk, id) => recoverOn(disk, id, acceptLoss),
    ClusterOptionError,
  );
  if (!hasBackup(undefined)) return report;
  const isBehindBackup = await compareWithBackup(report).catch((error: unknown) =>
    warnOfSetting(`This folder could not be compared with the backup. ${errorText(error)}`),
  );
  return isBehindBackup ? { ...report, isBehindBackup } : report;
}

async function compareWithBackup({ lost, whole, refused }: GroupsRecoveryReport): Promise<boolean> {
  const [settings, clock] = [archiveSettings({}), systemClock()];
  const branches = await withTimeLimit(clock, 10_000, (signal) =>
    openBranches(new Archive(settings, clock, signal)),
  );
  const usual = defaultBranch(branches);
  if (!usual?.head)
    throw usual?.damage.values().next().value ?? new Error(`${settings.bucket.url} is empty.`);
  const { ends, time } = usual.head.header;
  const ahead = Object.entries(ends).flatMap(([group, { term, index }]) => {
    const last = lost.get(group)?.last ?? { term: 0, index: 0 };
    return !whole.includes(group) && !refused.has(group) && (term > last.term || index > last.index)
      ? group
      : [];
  });
  if (ahead.length > 0)
    warnOfSetting(
      `The backup at ${settings.bucket.url} is ahead of this folder in ${ahead.join(", ")}, with writes until ${timeText(time)}. A recovery loses them. To keep them, restore the backup instead.`,
    );
  return ahead.length > 0;
}
