import { folderOwner, lockFolder } from "@coterie/host";
import { GroupStateError } from "@coterie/log-engine";
import type { QuorumRecoveryReport } from "@coterie/raft";
import { type RecoverOptions, recoveryWarning, table } from "@coterie/server/internal";
import { recoverNode } from "@coterie/service-kit/internal/node";
import { fileDisk } from "@coterie/storage";
import { groupName, locksGroupName, placeOf, protocols, storedConsensus } from "../node/consensus.ts";

/** `openCluster` keeps all groups in the shared journal. A node of the demo always has its first group in its own journal. */
export async function isOfOpenCluster(directory: string): Promise<boolean> {
  const disk = fileDisk(directory);
  return (await storedConsensus(disk)) === undefined && (await disk.list("raft-groups/journal")).length > 0;
}

async function recoverFolder(
  { directory, id, voters, acceptLoss }: RecoverOptions,
  say: (text: string) => void,
): Promise<QuorumRecoveryReport> {
  // Refuses a folder with an unknown format.
  await folderOwner(directory);
  await using _lock = await lockFolder(directory);
  const disk = fileDisk(directory);
  const stored = await storedConsensus(disk);
  say(recoveryWarning);
  const consensus = stored ?? "raft";
  const { recoverQuorum, recoverGroups } = protocols[consensus];
  const recovery = { id, voters, acceptLoss };
  // Reports problems with the keys before anything is changed.
  const report = await recoverQuorum(disk, { ...recovery, group: groupName, acceptLoss: false });
  if (!acceptLoss) return report;
  return await recoverNode(disk, report.voters.length, async () => {
    // All groups that share the keys have the same members, so they are recovered with the same voters.
    if ((await disk.list(`${consensus}-groups/journal`)).length > 0) {
      const { refused } = await recoverGroups(disk, { id, survivors: voters, acceptLoss });
      for (const [group, error] of refused)
        say(`The keys of group ${group} cannot be recovered here: ${error.message}`);
    }
    if ((await disk.list(`${placeOf(consensus, locksGroupName)}/journal`)).length > 0)
      await recoverQuorum(disk, { ...recovery, group: locksGroupName }).catch((error: Error) => {
        if (!(error instanceof GroupStateError)) throw error;
        say(`Locks cannot be recovered here: ${error.message} Start the remaining nodes with --no-locks.`);
      });
    return recoverQuorum(disk, { ...recovery, group: groupName });
  });
}

/**
 * Lets the survivors continue without the lost majority, or only prints what would change. Throws `FolderInUseError` if the
 * node is running, and the errors of `recoverQuorum`.
 */
export async function recover(options: RecoverOptions, say: (text: string) => void): Promise<void> {
  const report = await recoverFolder(options, say);
  const { before, last, committed, term, done } = report;
  say(
    table(
      ["", ""],
      [
        ["voters until now", before.voters.join(", ")],
        ["voters from now on", report.voters.join(", ")],
        ["the log ends at", `index ${last.index} of term ${last.term}`],
        ["certainly committed up to", `index ${committed}`],
        ["the cluster continues in", `term ${term}`],
      ],
    ),
  );
  if (done) return say(`Done. Start ${report.voters.join(", ")}, and no other node.`);
  say(
    "Nothing was changed. Run this for every survivor: the one whose log ends in the highest term and, within that term, at the highest index has lost the least. Recover that one, with --yes-i-may-lose-writes.",
  );
}
