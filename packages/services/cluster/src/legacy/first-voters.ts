// The file `cluster/first-voters`, in folders up to format 3. The oldest ones have only this file, and the others keep a copy of
// their origin's first voters in it.
import type { Disk, NodeId } from "@coterie/ports";
import { openAtomicFile } from "@coterie/storage";

const [folder, name] = ["cluster", "first-voters"];

const exists = async (disk: Disk): Promise<boolean> => (await disk.list(folder)).includes(name);

/** Throws the disk's errors, also if the file is damaged. */
export async function readFirstVoters(disk: Disk): Promise<readonly NodeId[] | undefined> {
  if (!(await exists(disk))) return undefined;
  const { value } = await openAtomicFile(disk, `${folder}/${name}`);
  return value && (JSON.parse(new TextDecoder().decode(value)) as readonly NodeId[]);
}

/** Call this once the origin is stored. An outdated copy could give a vote back to a node that has lost its logs. */
export async function removeFirstVoters(disk: Disk): Promise<void> {
  if (!(await exists(disk))) return;
  await disk.remove(`${folder}/${name}`);
  await disk.syncFolder(folder);
}
