import type { Bytes } from "../../core/key-range.ts";
import { sizeOf } from "../../core/keyspace/versions.ts";

export interface StoredRevision {
  readonly revision: number;
  /** The revision that was stored before this one, which shows whether a block is missing; 0 if there is none. */
  readonly before: number;
  /** The numbers of the revision's first and last version. */
  readonly first: number;
  readonly last: number;
  readonly isQuiet: boolean;
  /** One for each change. Without them, the store must read the versions to discard the revision. */
  readonly summaries: readonly ChangeSummary[] | undefined;
}

/** What the store needs to discard a change. */
export interface ChangeSummary {
  /** The numbers of the new version, and of the version that it has replaced; 0 if there is none. */
  readonly number: number;
  readonly previous: number;
  /** The result of `sizeOf`. */
  readonly size: number;
  /** Set if the change is a deletion. */
  readonly deletedKey: Bytes | undefined;
}

// A block is a checksum (u32), before and first of its first revision (f64 each), and then the revisions. A revision is its number
// (f64), the number of its changes (u32), flags (u8), and then its summaries. A summary is previous (f64) and the size (i32). For a
// deletion, the bitwise complement of the key's length replaces the size, and the key follows.
const blockHeadBytes = 20;
const revisionHeadBytes = 13;
const summaryHeadBytes = 12;
const flags = { quiet: 1, summarized: 2 } as const;
/** A row of format 2 has one revision. After the same head come last (f64) and the flags. No block has this length. */
const singleRevisionBytes = 29;

export function summaryBytes({ deletedKey }: ChangeSummary): number {
  return summaryHeadBytes + (deletedKey?.length ?? 0);
}

export function revisionBytes({ summaries = [] }: StoredRevision): number {
  return summaries.reduce((sum, summary) => sum + summaryBytes(summary), revisionHeadBytes);
}

/** The versions of the revisions must have consecutive numbers. The caller writes the checksum. */
export function encodeBlock(block: readonly StoredRevision[]): Buffer {
  const record = Buffer.allocUnsafe(block.reduce((sum, one) => sum + revisionBytes(one), blockHeadBytes));
  const view = new DataView(record.buffer, record.byteOffset, record.length);
  view.setFloat64(4, block[0]!.before, true);
  view.setFloat64(12, block[0]!.first, true);
  let at = blockHeadBytes;
  for (const { revision, first, last, isQuiet, summaries } of block) {
    view.setFloat64(at, revision, true);
    view.setUint32(at + 8, last - first + 1, true);
    view.setUint8(at + 12, (isQuiet ? flags.quiet : 0) | (summaries ? flags.summarized : 0));
    at += revisionHeadBytes;
    for (const { previous, size, deletedKey } of summaries ?? []) {
      view.setFloat64(at, previous, true);
      view.setInt32(at + 8, deletedKey === undefined ? size : ~deletedKey.length, true);
      at += summaryHeadBytes;
      if (deletedKey) at += record.write(deletedKey, at, "latin1");
    }
  }
  return record;
}

/** `newest` is the number of the row, which is the block's last revision. */
export function decodeBlock(newest: number, record: Buffer): StoredRevision[] {
  const view = new DataView(record.buffer, record.byteOffset, record.length);
  let before = view.getFloat64(4, true);
  let first = view.getFloat64(12, true);
  if (record.length === singleRevisionBytes) {
    const [last, isQuiet] = [view.getFloat64(20, true), record[28] === flags.quiet];
    return [{ revision: newest, before, first, last, isQuiet, summaries: undefined }];
  }
  const block: StoredRevision[] = [];
  for (let at = blockHeadBytes; at < record.length;) {
    const revision = view.getFloat64(at, true);
    const last = first + view.getUint32(at + 8, true) - 1;
    const bits = view.getUint8(at + 12);
    const summaries = bits & flags.summarized ? new Array<ChangeSummary>(last - first + 1) : undefined;
    at += revisionHeadBytes;
    for (let number = first; summaries && number <= last; number++) {
      const summary = decodeSummary(number, record, at);
      summaries[number - first] = summary;
      at += summaryBytes(summary);
    }
    block.push({ revision, before, first, last, isQuiet: (bits & flags.quiet) !== 0, summaries });
    before = revision;
    first = last + 1;
  }
  return block;
}

function decodeSummary(number: number, record: Buffer, at: number): ChangeSummary {
  const previous = record.readDoubleLE(at);
  const size = record.readInt32LE(at + 8);
  if (size >= 0) return { number, previous, size, deletedKey: undefined };
  const key = record.toString("latin1", at + summaryHeadBytes, at + summaryHeadBytes + ~size);
  return { number, previous, size: sizeOf({ key, value: "" }), deletedKey: key };
}
