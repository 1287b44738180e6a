import type { FileTransfer } from "@coterie/state-machine";
import type { SnapshotMeta } from "../gen/log.ts";
import type { ReadableSnapshot } from "./sender.ts";

// Another member's files go straight into the state machine's inbox. The snapshot then contains only their receipt.

export type FileInbox = NonNullable<FileTransfer["inbox"]>;

/** A replica puts this many zeros before its files, and expects them before a receipt too. */
export const filesHeadBytes = 4;
const prefix = "receipt for ";

/** No member reports such a format. So a receipt is never sent. */
export function receiptFormat(fileFormat: string): string {
  return prefix + fileFormat;
}

/** Whether a replica with this format of files can install a snapshot from its own disk. */
export function isInstallable({ fileFormat }: SnapshotMeta, own: string | undefined): boolean {
  return [undefined, own, own && receiptFormat(own)].includes(fileFormat);
}

/** Undefined for a snapshot that contains the state itself. Throws the disk's errors. */
export async function receiptIn(snapshot: ReadableSnapshot | null): Promise<Uint8Array | undefined> {
  if (!snapshot?.meta.fileFormat?.startsWith(prefix)) return undefined;
  const bytes: number[] = [];
  for await (const chunk of snapshot.read(filesHeadBytes)) bytes.push(...chunk);
  return Uint8Array.from(bytes);
}
