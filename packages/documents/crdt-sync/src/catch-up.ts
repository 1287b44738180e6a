import { decodeDocumentVersion, type SyncSource } from "@coterie/crdt";
import { type Content, countOf, sourceOf } from "./content.ts";

/** Fewer operations are cheap to replay, and a replica with the option `history` then has each of them. */
export const SNAPSHOT_OPERATIONS_MIN = 1_024;
const LONG_BYTES = 1 << 20;

/** What a client or server has said about its copy of a document. */
export interface OtherCopy {
  readonly version: Uint8Array;
  /** Undefined if the other side is of a release up to 0.3.0. Empty if it has no summary. */
  readonly summary?: Uint8Array | undefined;
}

export function summaryOf(content: Content): Uint8Array {
  return sourceOf(content).summary?.() ?? new Uint8Array();
}

export function readsCompact(
  source: Pick<SyncSource, "readsCompact">,
  { version, summary }: OtherCopy,
): boolean {
  return summary !== undefined && source.readsCompact?.(version) === true;
}

/** Returns the changes that another copy lacks, or a snapshot if it is empty. Throws like `SyncSource.since`. */
export function missingIn(other: OtherCopy, content: Content): Uint8Array | undefined {
  const { version, summary } = other;
  const source = sourceOf(content);
  if ("root" in content && countOf(decodeDocumentVersion(version)) === 0) {
    const [own, compact] = [content.version(), readsCompact(source, other)];
    if (own.epoch > 0 || (compact && countOf(own) >= SNAPSHOT_OPERATIONS_MIN))
      return content.encode({ compact, lengths: !compact, history: true });
  }
  const update = source.since(version, summary);
  return update && readsCompact(source, other) ? shortened(update, content) : update;
}

/** Replaces a long update, such as an import of many cards, by a compact snapshot if that is much shorter. */
export function shortened(update: Uint8Array, content: Content): Uint8Array {
  if (update.length < LONG_BYTES || !("root" in content)) return update;
  const snapshot = content.encode({ compact: true, history: true });
  return 2 * snapshot.length < update.length ? snapshot : update;
}
