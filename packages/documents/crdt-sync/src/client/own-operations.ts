import { isDrawn } from "@coterie/crdt";
import { updateFor } from "../catch-up.ts";
import { bytesOf, type Content, seenIn, tallyOf, versionIn } from "../content.ts";

/** A shorter update whose reply was lost is compared at the next join. */
const COMPARED_BYTES_MAX = 4_096;

/** Numbers of a content's own operations. All its rooms share them. */
interface Counts {
  /** Those that it had at its first opening, has loaded, or has sent. */
  known: number;
  /** Those that a server is known to have in the same form. */
  verified: number;
}

const countsOf = new WeakMap<Content, Counts>();

/** Versions only count operations. So they hide that the server has another writer's operations under this content's id. */
export class OwnOperations {
  readonly #content: Content;
  readonly #counts: Counts;
  /** Whether the operations may reach the server through another client, without being a sign of a reused id. */
  readonly #mayBeRelayed: boolean;
  /** The number of own operations that came from the browser's copy. */
  #loaded = 0;

  constructor(content: Content, hasTabs: boolean) {
    this.#content = content;
    this.#counts = countsOf.get(content) ?? { known: this.count, verified: 0 };
    countsOf.set(content, this.#counts);
    this.#mayBeRelayed = hasTabs || isDrawn(content.replica);
  }

  get count(): number {
    const { replica } = this.#content;
    const tally = tallyOf(this.#content);
    return tally?.writer === replica ? tally.count : (seenIn(this.#content.version()).get(replica) ?? 0);
  }

  /** Called when all own operations have come from the browser's copy. */
  markLoaded(): void {
    this.#loaded = this.count;
  }

  /** Called when the server has stored all operations, or has given all own ones. */
  markVerified(): void {
    this.#counts.known = this.#counts.verified = this.count;
  }

  /** Called when all operations were sent. Sending a long update a second time could outlast each new token. */
  markSent(update: Uint8Array): void {
    if (update.length > COMPARED_BYTES_MAX) this.markVerified();
    else this.markPassedOn();
  }

  markPassedOn(): void {
    this.#counts.known = this.count;
  }

  /** Called when the server has found another writer. */
  markRefused(): void {
    this.#counts.verified = 0;
  }

  /** Whether the server has operations that were neither sent nor loaded, and the content has written without them. */
  conflictsWith(version: Uint8Array): boolean {
    const [{ count }, { known, verified }] = [this, this.#counts];
    if (count <= Math.max(this.#loaded, verified)) return false;
    const there = seenIn(versionIn(version, this.#content)).get(this.#content.replica) ?? 0;
    return there > (this.#mayBeRelayed ? count : known);
  }

  /**
   * If the server has own operations that are not verified, returns them with all that it lacks. They may have come from another
   * tab, a file or `apply`. The server refuses the update if they differ from its own.
   */
  toCompareWith(version: Uint8Array): Uint8Array | undefined {
    const [content, { verified }, decoded] = [this.#content, this.#counts, versionIn(version, this.#content)];
    if ((seenIn(decoded).get(content.replica) ?? 0) <= verified) return undefined;
    const seen = new Map(seenIn(decoded)).set(content.replica, verified);
    if (verified === 0) seen.delete(content.replica);
    try {
      return updateFor({ version: bytesOf("seen" in decoded ? { ...decoded, seen } : seen) }, content);
    } catch {
      // The operations are part of discarded history, which both sides have in common.
      return undefined;
    }
  }
}
