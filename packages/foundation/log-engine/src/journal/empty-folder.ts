import type { Disk } from "@coterie/ports";

/**
 * Durably removes all files of the folder `parent/name`, if it exists. An empty folder is also synced, because an earlier process
 * may have been killed between its last removal and its sync.
 */
export async function emptyFolder(disk: Disk, parent: string, name: string): Promise<void> {
  const folder = `${parent}/${name}`;
  const files = await disk.list(folder);
  for (const file of files) await disk.remove(`${folder}/${file}`);
  if (files.length > 0 || (await disk.list(parent)).includes(name)) await disk.syncFolder(folder);
}
