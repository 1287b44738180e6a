import { randomUUID } from "node:crypto";
import { createReadStream } from "node:fs";
import { openBackup, type StoreClient } from "@coterie/server/internal";
import { BackupError } from "../errors.ts";
import { type Entry, Fill } from "../gen/store.ts";
import { type Backup, readBackup } from "../store/backup.ts";
import { progress } from "./output.ts";

/** Maximum size of the entries in one part, in bytes. A larger entry gets its own part. */
const partBytes = 256 * 1024;

function encode(part: Partial<Fill> & Pick<Fill, "restore">): Uint8Array {
  return Fill.encode({ part: 0, entries: [], revision: 0, last: false, dropped: false, ...part }).finish();
}

async function* partsOf({ entries }: Backup): AsyncGenerator<Entry[]> {
  let part: Entry[] = [];
  let bytes = 0;
  for await (const entry of entries) {
    const size = entry.key.length + entry.value.length;
    if (part.length > 0 && bytes + size > partBytes) {
      yield part;
      part = [];
      bytes = 0;
    }
    part.push(entry);
    bytes += size;
  }
  yield part;
}

async function send(client: StoreClient, backup: Backup, restore: string): Promise<void> {
  const { revision, count } = backup;
  using bar = progress("restoring", count);
  let part = 0;
  let sent = 0;
  for await (const entries of partsOf(backup)) {
    await client.restore(encode({ restore, part: part++, entries }));
    sent += entries.length;
    bar.set(sent);
  }
  await client.restore(encode({ restore, part, revision, last: true }));
}

/**
 * Restores a backup into an empty cluster. The whole file is checked before anything is sent. The cluster serves requests once
 * all parts have arrived. If the restore fails, the restored keys are removed again. Throws `BackupError`.
 */
export async function restore(client: StoreClient, path: string, say: (text: string) => void): Promise<void> {
  const open = async (): Promise<Backup> => {
    const { isOfCluster, chunks } = await openBackup(createReadStream(path));
    if (!isOfCluster) return readBackup(chunks);
    throw new BackupError(
      "foreign",
      `is a backup of openCluster, which is restored at a first start: start a new node with an empty folder and COTERIE_RESTORE=${path}, or run coterie serve --restore ${path}`,
    );
  };
  try {
    for await (const _ of (await open()).entries);
  } catch (error) {
    if (error instanceof BackupError) throw new BackupError(error.reason, error.what, path);
    throw error;
  }
  const backup = await open();
  const id = randomUUID();
  try {
    await send(client, backup, id);
  } catch (error) {
    // If this request fails too, the partial restore stays, but the next restore replaces it.
    await client.restore(encode({ restore: id, dropped: true })).catch(() => {});
    throw error;
  }
  const { cluster, takenAt } = backup.origin;
  say(
    `restored ${backup.count} keys of cluster ${cluster}, as they were on ${new Date(takenAt).toISOString()}`,
  );
}
