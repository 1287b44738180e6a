import { decodeDocumentVersion, Reader, Writer } from "@coterie/crdt";
import { type Content, countOf, epochIn, sourceOf, totalOf, versionIn } from "./content.ts";

/** Fewer operations are cheap to replay, and a replica with the option `history` then has each of them. */
const SNAPSHOT_OPERATIONS_MIN = 1_024;
/** No version has this many operations, so `since` ignores the rest of a summary that begins with it. */
const NO_COUNT = Number.MAX_SAFE_INTEGER;

/** What a client or server has said about its copy of a document. */
export interface OtherCopy {
  readonly version: Uint8Array;
  /** Limits the reply to the parts that differ. May be empty. */
  readonly summary?: Uint8Array | undefined;
  /**
   * If false, it gets the result of changes instead of each one. The default, true, is for servers and for the browser's copy, which
   * pass changes on to pages that may keep history.
   */
  readonly keepsHistory?: boolean | undefined;
}

/** Returns an update with the changes that another copy lacks, if any. Throws like `SyncSource.since`. */
export function updateFor(other: OtherCopy, content: Content): Uint8Array | undefined {
  // A summary begins with the number of operations and a flag for the history, which is replaced here.
  const [reader, writer] = [other.summary?.length ? Reader.sealed(other.summary) : undefined, new Writer()];
  writer.uint(reader?.uint() ?? NO_COUNT);
  reader?.uint();
  writer.uint(other.keepsHistory === false ? 0 : 1);
  if (reader) writer.raw(reader.raw(reader.left));
  return sourceOf(content).since(other.version, writer.sealed());
}

/** Like `updateFor`, but an empty copy gets a large document whole, which opens much faster. */
export function missingIn(other: OtherCopy, content: Content): Uint8Array | undefined {
  const isWhole =
    "root" in content &&
    isEmptyCopy(other, content) &&
    (epochIn(content)! > 0 || totalOf(content) >= SNAPSHOT_OPERATIONS_MIN);
  return isWhole ? content.encode({ history: true }) : updateFor(other, content);
}

export function isEmptyCopy({ version }: OtherCopy, content: Content): boolean {
  return countOf(versionIn(version, content)) === 0;
}

/** The range of discarded history from the other copy's epoch on. A copy begins an epoch only once it has all earlier ones. */
export function missedHistory(
  { version }: OtherCopy,
  content: Content | undefined,
  history: readonly Uint8Array[],
): [from: number, to: number] {
  if (content === undefined || !("root" in content)) return [0, history.length];
  const { epoch } = decodeDocumentVersion(version);
  const from = history.findLastIndex((update) => (epochIn(content, update) ?? epoch) < epoch) + 1;
  // After an import, the copy's own epoch may be missing. If the next one does not fit, later ones would only fill its buffer.
  const hasGap = from < history.length && (epochIn(content, history[from]!) ?? epoch) > epoch;
  return [from, hasGap ? from + 1 : history.length];
}
