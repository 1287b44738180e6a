import type { SqliteFile } from "@coterie/service-kit/internal/disk";
import { type KeyValue, linked, type Piece, type Version } from "../../core/keyspace/versions.ts";
import { RevisionBlocks } from "./revision-blocks.ts";
import { hashOf } from "./row-checksums.ts";
import { VersionRows, type VersionsRoot } from "./version-rows.ts";

const changesInPiece = 256;

/** Reads all versions through a second connection. `close` is called when the reading has ended. */
export function readVersions(
  reader: SqliteFile,
  root: VersionsRoot,
  close: () => void,
): { readonly base: Iterable<KeyValue>; readonly pieces: Iterable<Piece> } {
  const rows = new VersionRows(reader, root.salt);
  const blocks = new RevisionBlocks(reader, root.salt);
  let sum = 0;
  const base = function* (): Iterable<KeyValue> {
    let isComplete = false;
    try {
      const end = root.length > 0 ? blocks.get(root.oldest).first : root.next;
      const replaced = new Set<number>();
      for (const { previous } of rows.versionsIn(root.unswept ?? end, end)) replaced.add(previous);
      for (const row of rows.versionsIn(1, end)) {
        sum = (sum + hashOf(row.number)) >>> 0;
        if (row.version > 0 && !replaced.has(row.number)) yield row;
      }
      isComplete = true;
    } finally {
      // If the receiver of the snapshot has stopped, the history is not read.
      if (!isComplete) close();
    }
  };
  const pieces = function* (): Iterable<Piece> {
    try {
      for (let revision = root.oldest - 1; root.length > 0 && revision < root.newest;) {
        const { first, last, isQuiet, ...row } = blocks.after(revision);
        ({ revision } = row);
        let changes: Version[] = [];
        for (let number = first; number <= last; number++) {
          if (changes.length === changesInPiece) {
            yield { revision, changes, isQuiet, rest: number - first };
            changes = [];
          }
          changes.push(linked(rows.versionInOrder(number), null));
          sum = (sum + hashOf(number)) >>> 0;
        }
        yield { revision, changes, isQuiet };
      }
      if (sum !== root.sum) throw reader.damaged("a version is missing");
    } finally {
      close();
    }
  };
  return { base: base(), pieces: pieces() };
}
