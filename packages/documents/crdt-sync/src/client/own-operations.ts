import { decodeDocumentVersion, decodeVersion, encodeDocumentVersion, encodeVersion } from "@coterie/crdt";
import { type Content, seenIn, sourceOf, tallyOf } from "../content.ts";

/** A shorter update whose reply was lost is compared at the next join. */
const COMPARED_BYTES_MAX = 4_096;

/** How many of a content's own operations a server has got from it, or has given to it. A later room need not compare them. */
const shared = new WeakMap<Content, number>();

/** Versions only count operations. So they hide that the server has another writer's operations under this content's id. */
export class OwnOperations {
  readonly #content: Content;
  /** The number of own operations that came from the browser's copy. */
  #loaded = 0;

  constructor(content: Content) {
    this.#content = content;
  }

  get count(): number {
    const { replica } = this.#content;
    const tally = tallyOf(this.#content);
    return tally?.writer === replica ? tally.count : (seenIn(this.#content.version()).get(replica) ?? 0);
  }

  /** Called when the browser's copy has been applied. `hasWritten`: the program has changed the content before. */
  markLoaded(hasWritten: boolean): void {
    if (!hasWritten) this.#loaded = this.count;
  }

  /** Called when the server has stored all operations, or has given all own ones. */
  markShared(): void {
    shared.set(this.#content, this.count);
  }

  /** Called when all operations were sent. Sending a long update a second time could outlast each new token. */
  markSent(update: Uint8Array): void {
    if (update.length > COMPARED_BYTES_MAX) this.markShared();
  }

  /** Called when the server has found another writer. */
  markRefused(): void {
    shared.delete(this.#content);
  }

  /** Whether the server has operations that this content has never made, although the content has written without them. */
  conflictsWith(version: Uint8Array): boolean {
    const { count } = this;
    return count > Math.max(this.#loaded, shared.get(this.#content) ?? 0) && this.#countIn(version) > count;
  }

  /**
   * If the server has own operations that no room has sent, returns all that it lacks, and those operations. They may have come
   * from another tab or through `apply`. The server refuses the update if they differ from its own.
   */
  toCompareWith(version: Uint8Array): Uint8Array | undefined {
    const content = this.#content;
    const from = shared.get(content) ?? 0;
    if (this.#countIn(version) <= from) return undefined;
    const decoded = "root" in content ? decodeDocumentVersion(version) : decodeVersion(version);
    const seen = new Map(seenIn(decoded));
    if (from > 0) seen.set(content.replica, from);
    else seen.delete(content.replica);
    try {
      return sourceOf(content).since(
        "seen" in decoded ? encodeDocumentVersion({ ...decoded, seen }) : encodeVersion(seen),
      );
    } catch {
      // The operations are part of discarded history, which both sides have in common.
      return undefined;
    }
  }

  #countIn(version: Uint8Array): number {
    const decoded = "root" in this.#content ? decodeDocumentVersion(version) : decodeVersion(version);
    return seenIn(decoded).get(this.#content.replica) ?? 0;
  }
}
