import { Worker } from "node:worker_threads";

type Row = Readonly<Record<string, unknown>>;
type Locations = readonly [uri: string, path: string];

/** On macOS, only a full sync empties the drive's cache before SQLite reuses its write-ahead log. */
export const syncedCheckpoints: string = "PRAGMA synchronous = NORMAL; PRAGMA checkpoint_fullfsync = ON";
/** The thread takes about 10 MB, so it ends when it has had no work for this long. Writes wait while it starts again. */
const idleMs = 60_000;

// The program is text, so that bundlers need no entry file for it. It keeps no file open between two requests.
const program = `
  const { parentPort } = process.getBuiltinModule("node:worker_threads");
  const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
  parentPort.on("message", ([uri, path]) => {
    let database, row;
    try {
      try { database = new DatabaseSync(uri); } catch { database = new DatabaseSync(path); }
      database.exec("${syncedCheckpoints}");
      row = database.prepare("PRAGMA wal_checkpoint(PASSIVE)").get();
    } catch {}
    database?.close();
    parentPort.postMessage(row);
  });`;

/** A worker thread that does the checkpoints of all files, one after the other. */
class CheckpointThread {
  readonly #worker: Worker;
  readonly #waiting: ((row: Row | undefined) => void)[] = [];
  readonly #idle: NodeJS.Timeout;
  hasEnded = false;

  constructor() {
    // An empty environment keeps modules in NODE_OPTIONS out of the thread.
    this.#worker = new Worker(program, { eval: true, execArgv: ["--no-warnings"], env: {} });
    // biome-ignore lint/plugin: Only the real state disk has this thread.
    this.#idle = setTimeout(() => this.#endIfIdle(), idleMs).unref();
    this.#worker.on("message", (row: Row | undefined) => {
      this.#waiting.shift()!(row);
      this.#idle.refresh();
      if (this.#waiting.length === 0) this.#worker.unref();
    });
    // The callers then repeat their checkpoints without the thread.
    this.#worker.on("error", () => {});
    this.#worker.on("exit", () => {
      this.hasEnded = true;
      for (const answer of this.#waiting.splice(0)) answer(undefined);
    });
  }

  #endIfIdle(): void {
    if (this.#waiting.length > 0) return;
    this.hasEnded = true;
    void this.#worker.terminate();
  }

  /** Resolves with undefined if the checkpoint or the thread has failed. */
  run(locations: Locations): Promise<Row | undefined> {
    this.#worker.ref();
    this.#worker.postMessage(locations);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}

let thread: CheckpointThread | undefined;

/** Resolves with undefined if there is no thread, or if the checkpoint has failed. */
export async function checkpointInThread(locations: Locations): Promise<Row | undefined> {
  try {
    if (thread?.hasEnded !== false) thread = new CheckpointThread();
  } catch {
    // The permission model of Node.js may forbid threads.
    return undefined;
  }
  return thread.run(locations);
}
