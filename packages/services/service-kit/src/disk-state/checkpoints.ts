import { dirname } from "node:path";
import { FileSystem } from "@coterie/storage/internal";

type Row = Readonly<Record<string, unknown>>;

/** On macOS, only a full sync empties the drive's cache before SQLite reuses its write-ahead log. */
export const syncedCheckpoints: string = "PRAGMA synchronous = NORMAL; PRAGMA checkpoint_fullfsync = ON";

const script = `(uri, path) => {
  const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
  let database;
  try { database = new DatabaseSync(uri); } catch { database = new DatabaseSync(path); }
  try {
    database.exec("${syncedCheckpoints}");
    return database.prepare("PRAGMA wal_checkpoint(PASSIVE)").get();
  } finally {
    database.close();
  }
}`;

/** By path. SQLite refuses a checkpoint during another one. */
const running: Map<string, Promise<unknown>> = new Map();

/** Resolves with undefined if there is no thread, or if the checkpoint has failed. */
export async function checkpointInThread(uri: string, path: string): Promise<Row | undefined> {
  while (running.has(path)) await running.get(path);
  const row = new FileSystem(dirname(path))
    .script(script, uri, path)
    .catch(() => undefined)
    .finally(() => running.delete(path));
  running.set(path, row);
  return row as Promise<Row | undefined>;
}
