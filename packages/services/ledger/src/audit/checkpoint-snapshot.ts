import type { Disk } from "@coterie/ports";
import { memoryDisk } from "@coterie/storage";
import { partialPaths } from "../core/merkle/tiles.ts";
import { PublicFiles, parentOf, publicFolder, readFile } from "../node/public-files.ts";

/** A checkpoint, and a disk on which its files do not change. */
export interface CheckpointSnapshot {
  readonly note: string | undefined;
  readonly disk: Disk;
}

/** Maximum number of attempts. A running ledger may publish while its files are copied. */
const triesMax = 100;

/**
 * Copies the partial tiles of the checkpoint, which a running ledger removes after a while. All other files never change.
 * `sizeOf` returns the number of entries of a checkpoint.
 */
export async function takeSnapshot(
  live: Disk,
  sizeOf: (note: string | undefined) => number,
): Promise<CheckpointSnapshot> {
  const files = new PublicFiles(live);
  for (let tries = 1; ; tries++) {
    const note = await files.readCheckpoint();
    const copies = memoryDisk();
    const paths = partialPaths(sizeOf(note)).map((path) => `${publicFolder}/${path}`);
    const found = await Promise.all(paths.map((path) => copyFile(live, copies, path)));
    const disk: Disk = { ...live, open: (path) => copies.open(path).catch(() => live.open(path)) };
    // If files are missing but the checkpoint has not changed, the audit reports the missing files.
    if (found.every(Boolean) || tries === triesMax || note === (await files.readCheckpoint()))
      return { note, disk };
  }
}

/** Returns false if the file does not exist. */
export async function copyFile(from: Disk, to: Disk, path: string): Promise<boolean> {
  const bytes = await readFile(from, path);
  if (bytes === undefined) return false;
  await to.createFolder(parentOf(path));
  await using copy = await to.open(path, { create: true });
  await copy.write(0, [bytes]);
  return true;
}
