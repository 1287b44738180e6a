import { folderOwner, raiseFormat } from "@coterie/host";
import { noteRecovery } from "@coterie/host/internal";
import { OptionError } from "@coterie/options";
import type { Disk, NodeId } from "@coterie/ports";
import { fileDisk, isDamage, lockFolder } from "@coterie/storage";
import { Marker } from "../../blocks/index.ts";

/** Exists while a recovery has changed only a part of the folder. Such a node must not start. */
export const recovering: Marker = new Marker("cluster", "recovering");

/** Gives `recover` the disk and the id of a stopped node. Throws `Refusal` if no node has used the folder, and `FolderInUseError`. */
export async function inStoppedNode<Report>(
  directory: string,
  recover: (disk: Disk, id: NodeId) => Promise<Report>,
  Refusal: new (text: string) => Error = OptionError,
): Promise<Report> {
  const owner = await folderOwner(directory);
  if (owner === undefined)
    throw new Refusal(`No node has used the folder ${directory}. Is it the right one?`);
  await using _lock = await lockFolder(directory);
  return await recover(fileDisk(directory), owner.id).catch((error: Error) => {
    if (isDamage(error))
      error.message += " (This folder cannot be recovered. Recover another node, or restore a backup.)";
    throw error;
  });
}

/**
 * Carries out a recovery after most voters were lost. `recover` changes the groups, and may be repeated after a crash. The only
 * survivor becomes a new cluster, which refuses lost nodes that come back. Several survivors must still recognise each other, so
 * they keep the old identity, and only their groups refuse the lost nodes.
 */
export async function recoverNode<Report>(
  disk: Disk,
  survivors: number,
  recover: () => Promise<Report>,
): Promise<Report> {
  // The folder's marker precedes every change.
  await raiseFormat({ disk });
  await recovering.set(disk);
  if (survivors === 1) await noteRecovery(disk);
  const report = await recover();
  await recovering.clear(disk);
  return report;
}
