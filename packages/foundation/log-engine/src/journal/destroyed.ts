import type { Disk } from "@coterie/ports";
import { openAtomicFile } from "@coterie/storage";
import { emptyFolder } from "./empty-folder.ts";
import { RefusedState } from "./refused-state.ts";
import { removeRequiredVersion } from "./required-version.ts";

// A destroyed log leaves one small file with the number of times it was opened here. If the log is created again, the count
// must continue, because other members may know earlier numbers.

const fileName = "destroyed";
const parts = ["journal", "snapshots"];

/**
 * Deletes a log that has its own folder. Resolves once the deletion is durable. An interrupted deletion continues when the log
 * is opened again.
 */
export async function destroyLog(disk: Disk, folder: string, epoch: number): Promise<void> {
  const file = await openAtomicFile(disk, `${folder}/${fileName}`);
  await file.replace(new TextEncoder().encode(String(epoch)));
  await removeParts(disk, folder);
}

async function removeParts(disk: Disk, folder: string): Promise<void> {
  for (const part of parts) await emptyFolder(disk, folder, part);
  await removeRequiredVersion(disk, folder);
  await (await RefusedState.read(disk, folder)).remove();
}

/** Completes an interrupted deletion. Returns how often the log was opened before its destruction, or 0. */
export async function epochBefore(disk: Disk, folder: string): Promise<number> {
  if (!(await disk.list(folder)).includes(fileName)) return 0;
  const file = await openAtomicFile(disk, `${folder}/${fileName}`);
  await removeParts(disk, folder);
  return Number(new TextDecoder().decode(file.value));
}

/** Called when the log was created again, so that its journal has the count, or when a group with a new id takes its place. */
export async function removeEpoch(disk: Disk, folder: string): Promise<void> {
  await disk.remove(`${folder}/${fileName}`);
  await disk.syncFolder(folder);
}
