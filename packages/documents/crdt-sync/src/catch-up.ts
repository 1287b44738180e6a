import { decodeDocumentVersion, decodeVersion, Reader, type SyncSource, Writer } from "@coterie/crdt";
import { type Content, countOf, epochIn, sourceOf } from "./content.ts";

/** Fewer operations are cheap to replay, and a replica with the option `history` then has each of them. */
export const SNAPSHOT_OPERATIONS_MIN = 1_024;
/** From this length on, an update may lose its single changes even if a receiver keeps history. */
const LONG_BYTES = 1 << 20;
/** A shorter update is not worth the time that it takes to encode the whole document. */
const SHORT_BYTES = 1 << 14;
/** No version has this many operations, so `since` ignores a summary that begins with it. */
const NO_COUNT = Number.MAX_SAFE_INTEGER;

/** What a client or server has said about its copy of a document. */
export interface OtherCopy {
  readonly version: Uint8Array;
  /** Undefined if the other side asks for the default encoding. Empty if it has no summary. */
  readonly summary?: Uint8Array | undefined;
}

/** A summary begins with the number of operations, and whether history is kept. A text or small document tells only the latter. */
export function summaryOf(content: Content): Uint8Array {
  const source = sourceOf(content);
  return source.summary?.() ?? blankSummary(source.keepsHistory?.());
}

/** A summary that says nothing about the content. */
function blankSummary(keepsHistory: boolean | undefined): Uint8Array {
  if (keepsHistory === undefined) return new Uint8Array();
  const writer = new Writer();
  writer.uint(NO_COUNT);
  writer.uint(keepsHistory ? 1 : 0);
  return writer.sealed();
}

/** False only if the other side has said so. Throws CorruptBytesError. */
export function mayKeepHistory({ summary }: OtherCopy): boolean {
  if (!summary?.length) return true;
  const reader = Reader.sealed(summary);
  reader.uint();
  return reader.uint() > 0;
}

export function isEmptyCopy({ version }: OtherCopy, content: Content): boolean {
  return countOf("root" in content ? decodeDocumentVersion(version) : decodeVersion(version)) === 0;
}

/** An update repeats the receiver's version, and no other encoding would save these bytes. */
export function isShort(update: Uint8Array, { version }: OtherCopy): boolean {
  return update.length < SHORT_BYTES + version.length;
}

export function readsCompact(
  source: Pick<SyncSource, "readsCompact">,
  { version, summary }: OtherCopy,
): boolean {
  return summary !== undefined && source.readsCompact?.(version) === true;
}

/**
 * Returns the changes that another copy lacks, or a snapshot if it is empty or lacks much. Throws like `SyncSource.since`. A server
 * needs single changes even without history, because its pages may keep it.
 */
export function missingIn(other: OtherCopy, content: Content, isPage = false): Uint8Array | undefined {
  const { version, summary } = other;
  const source = sourceOf(content);
  if ("root" in content && isEmptyCopy(other, content)) {
    const [own, compact] = [content.version(), readsCompact(source, other)];
    if (own.epoch > 0 || (compact && countOf(own) >= SNAPSHOT_OPERATIONS_MIN))
      return content.encode({ compact, history: true });
  }
  const update = source.since(version, summary);
  if (update === undefined || !readsCompact(source, other)) return update;
  if (!isPage || mayKeepHistory(other)) return shortened(update, content);
  return isShort(update, other) ? update : snapshotOr(update, content, 0.8);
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

/** Replaces a long update, such as an import of many cards, by a compact snapshot if that is much shorter. */
export function shortened(update: Uint8Array, content: Content): Uint8Array {
  return update.length < LONG_BYTES ? update : snapshotOr(update, content, 0.5);
}

/** Returns a snapshot if it has less than this share of the update's length. Merging it takes longer. */
function snapshotOr(update: Uint8Array, content: Content, share: number): Uint8Array {
  if (!("root" in content)) return update;
  const snapshot = content.encode({ compact: true, history: true });
  return snapshot.length < share * update.length ? snapshot : update;
}
