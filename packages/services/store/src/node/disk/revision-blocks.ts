import type { SqliteFile } from "@coterie/service-kit/internal/disk";
import { firstWhere } from "@coterie/state-machine";
import { decodeBlock, encodeBlock, revisionBytes, type StoredRevision } from "./block-codec.ts";
import { RowChecksums } from "./row-checksums.ts";

export const revisionBlocksSchema: string =
  "CREATE TABLE revisions (number INTEGER PRIMARY KEY, record BLOB);";

/** Two such blocks fit into one of SQLite's pages. A larger revision has a block of its own. */
const blockBytesMax = 2_000;

/** Reads and writes the revisions of the history. A row is a block of consecutive revisions, and has the number of the last one. */
export class RevisionBlocks {
  readonly #file: SqliteFile;
  readonly #checksums: RowChecksums;
  readonly #writer: RevisionBlocks;
  /** The latest revisions, which SQLite does not have yet. */
  #open: StoredRevision[] = [];
  #openBytes = 0;
  #lastRead: readonly StoredRevision[] = [];

  /** `writer` is the instance that adds revisions on this connection, if that is another one. */
  constructor(file: SqliteFile, salt: number, writer?: RevisionBlocks) {
    this.#file = file;
    this.#checksums = new RowChecksums(file, salt);
    this.#writer = writer ?? this;
  }

  add(revision: StoredRevision): void {
    const bytes = revisionBytes(revision);
    if (this.#openBytes + bytes > blockBytesMax || this.#open.at(-1)?.last !== revision.first - 1)
      this.flush();
    this.#open.push(revision);
    this.#openBytes += bytes;
  }

  /** Ends the open block. Must be called before a commit. */
  flush(): void {
    const number = this.#open.at(-1)?.revision;
    if (number === undefined) return;
    const record = this.#checksums.sealed(number, encodeBlock(this.#open));
    this.#file.run("INSERT INTO revisions VALUES (?, ?)", number, record);
    this.#open = [];
    this.#openBytes = 0;
  }

  /** The revision must exist. */
  get(revision: number): StoredRevision {
    const found = this.after(revision - 1);
    if (found.revision === revision) return found;
    throw this.#file.damaged(`revision ${revision} is missing`);
  }

  /** The first revision after the given one. Such a revision must exist. */
  after(after: number): StoredRevision {
    const found =
      firstAfter(this.#lastRead, after) ?? firstAfter(this.#writer.#open, after) ?? this.#readAfter(after);
    if (found) return found;
    throw this.#file.damaged(`the revision after ${after} is missing`);
  }

  #readAfter(after: number): StoredRevision | undefined {
    const row = this.#file.get("SELECT * FROM revisions WHERE number > ? ORDER BY number LIMIT 1", after);
    if (row === undefined) return undefined;
    const number = Number(row.number);
    this.#lastRead = decodeBlock(number, this.#checksums.verified("revision", number, row));
    return firstAfter(this.#lastRead, after);
  }

  /** Removes the stored blocks that have no later revision. */
  removeUpTo(revision: number): void {
    this.#file.run("DELETE FROM revisions WHERE number <= ?", revision);
  }
}

/** The history's first revision after the given one, if it is among these consecutive revisions. */
export function firstAfter(revisions: readonly StoredRevision[], after: number): StoredRevision | undefined {
  if (revisions.length === 0 || after < revisions[0]!.before) return undefined;
  return revisions[firstWhere(0, revisions.length, (at) => revisions[at]!.revision > after)];
}
