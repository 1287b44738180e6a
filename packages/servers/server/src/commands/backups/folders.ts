import { recoverCluster } from "@coterie/cluster";
import { adoptFolder, dataFolderOf, folderOwner } from "@coterie/host";
import { SettingsError } from "../../errors.ts";
import { note, say } from "../../terminal.ts";
import { table } from "../table.ts";
import type { OtherNodes, RecoverOptions } from "./other-nodes.ts";
import { recoveryWarning } from "./recovery-warning.ts";

const folderOf = (given: string | undefined): string =>
  dataFolderOf(given ?? (process.env.COTERIE_DATA || "data/coterie"), note).path;

/** Makes a stopped node the only voter, or only prints what would change. Throws `SettingsError`, and like `recoverCluster`. */
export async function recover(options: Partial<RecoverOptions>, others?: OtherNodes): Promise<void> {
  const directory = folderOf(options.directory);
  const owner = (await folderOwner(directory))?.id;
  const { id = owner, voters, acceptLoss = false } = options;
  if (id !== undefined && (await others?.recover({ directory, id, voters, acceptLoss }))) return;
  const plan = await recoverCluster({ directory });
  if (![...plan.lost.keys(), ...plan.whole, ...plan.refused.keys()].includes("cluster"))
    throw new SettingsError(
      `${directory} has no cluster of serve or openCluster. Use the command recover of the program that has written it.`,
    );
  if (id !== owner)
    throw new SettingsError(`${directory} belongs to ${owner}, not to ${id}. Check the folder.`);
  if (voters !== undefined && voters.join() !== id)
    throw new SettingsError("This cluster recovers from one survivor: leave out --voters.");
  say(recoveryWarning);
  if (!process.env.COTERIE_BACKUP_URL)
    say("If the cluster has a continuous backup, set its variables to learn whether a restore loses less.");
  const { lost, whole, refused } = acceptLoss ? await recoverCluster({ directory, acceptLoss }) : plan;
  const rows = [...lost].map(([group, { before, last, done }]) => [
    group,
    before.voters.join(", "),
    last.term,
    last.index,
    done ? "recovered" : "unchanged",
  ]);
  say(
    table(
      ["group", "voters until now", "last term", "last index", "result"],
      [...rows, ...whole.map((group) => [group, "", "", "", "needs no recovery"])],
    ),
  );
  for (const [group, { message }] of refused) note(`${group} cannot be recovered here: ${message}`);
  if (refused.size > 0)
    throw new SettingsError(`${id} cannot serve all groups. Recover another survivor, or restore a backup.`);
  if (lost.size === 0 && !acceptLoss)
    return say(
      `${id} is the only voter already. If its recovery was interrupted, finish it with --accept-loss.`,
    );
  say(
    acceptLoss
      ? `Done. Start ${id}. Then start the other nodes with empty folders and without COTERIE_FOUNDERS, and restart all clients.`
      : "Nothing was changed. Run this for every survivor: the one with the highest term, and then the highest index, has lost the least. Recover that one, with --accept-loss.",
  );
  if (plan.isBehindBackup)
    say(`But the continuous backup has writes that ${id} lacks. To keep them, restore the backup instead.`);
}

export async function adopt(given: string | undefined): Promise<void> {
  const directory = folderOf(given);
  if ((await folderOwner(directory)) === undefined)
    throw new SettingsError(`No node has used the folder ${directory}. Is it the right one?`);
  await adoptFolder(directory);
  say(`${directory} is adopted. Start the nodes once you have adopted the folder of each.`);
}
