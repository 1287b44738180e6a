import { Worker } from "node:worker_threads";
import { locationsOf, type Row, type SqliteFile } from "./sqlite-file.ts";

const sql = "PRAGMA wal_checkpoint(PASSIVE)";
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
      database.exec("PRAGMA synchronous = NORMAL; PRAGMA checkpoint_fullfsync = ON");
      row = database.prepare("${sql}").get();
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
    // biome-ignore lint/plugin: SQLite uses real files, so this code never runs in virtual time.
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
  run(path: string): Promise<Row | undefined> {
    this.#worker.ref();
    this.#worker.postMessage(locationsOf(path));
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}

let thread: CheckpointThread | undefined;

async function inThread(path: string): Promise<Row | undefined> {
  try {
    if (thread?.hasEnded !== false) thread = new CheckpointThread();
  } catch {
    // The permission model of Node.js may forbid threads.
    return undefined;
  }
  return thread.run(path);
}

/**
 * Moves the write-ahead log into the file, in another thread if possible. Resolves with false if a reader holds back a part of the
 * log. Until then, the caller must neither change nor close the file.
 */
export async function checkpoint(file: SqliteFile): Promise<boolean> {
  file.demandInPlace();
  const answer = await inThread(file.path);
  // SQLite reuses the write-ahead log only in a transaction that has begun after the checkpoint.
  file.exec("COMMIT");
  // If the file or the disk has made the thread fail, this statement throws the error.
  const { busy, log, checkpointed } = answer ?? file.get(sql)!;
  file.exec("BEGIN");
  return busy === 0 && log === checkpointed;
}
