import type { Disk } from "@coterie/ports";
import type { Snapshot, SnapshotStore } from "@coterie/storage";

export async function readWhole(snapshots: SnapshotStore, snapshot: Snapshot): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  for await (const piece of snapshots.read(snapshot)) pieces.push(new Uint8Array(piece));
  return Buffer.concat(pieces);
}

export async function emptyFolder(disk: Disk, folder: string): Promise<void> {
  const files = await disk.list(folder);
  for (const file of files) await disk.remove(`${folder}/${file}`);
  if (files.length > 0) await disk.syncFolder(folder);
}
