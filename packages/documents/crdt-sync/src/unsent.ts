import type { ApplyReport } from "@coterie/crdt";
import { updateFor } from "./catch-up.ts";
import {
  bytesOf,
  type Content,
  type ContentVersion,
  countOf,
  seenIn,
  sourceOf,
  tallyOf,
  totalOf,
} from "./content.ts";

/**
 * The operations that a room has neither received nor passed on. They are found by counting, because an event does not say who has
 * called `apply`, and some updates cause no event.
 */
export class UnsentChanges {
  readonly #content: Content;
  /** No operation in this version is unsent. */
  #version!: ContentVersion;
  /** The `total` and `rest` of that version's tally. */
  #total = 0;
  #rest: string | undefined;
  /** The number of operations that were received or taken. */
  #count: number;
  /** The size of the pending updates, if none of them needs to be passed on. */
  #pendingBytes = 0;
  /** Set while `receive` runs. `applies` is the tally's value that includes this update. */
  receiving: { readonly isLocal: boolean; readonly applies: number } | undefined;

  constructor(content: Content) {
    this.#content = content;
    this.#readVersion();
    this.#count = this.#total;
  }

  /** While `receive` runs, tells only whether a listener has edited or called `apply`. So ask again afterwards. */
  get exist(): boolean {
    const content = this.#content;
    if (!this.receiving) return totalOf(content) !== this.#count;
    const [tally, { replica }] = [tallyOf(content), content];
    if ((tally?.applies ?? 0) > this.receiving.applies) return true;
    const own = tally ? (tally.writer === replica ? tally.count : 0) : seenIn(content.version()).get(replica);
    return (own ?? 0) > (seenIn(this.#version).get(replica) ?? 0);
  }

  /** Applies an update without counting it as unsent. With `isLocal`, it does count if it has to wait for another update. */
  receive(update: Uint8Array, isLocal = false, apply?: (update: Uint8Array) => ApplyReport): ApplyReport {
    const content = this.#content;
    const { pendingBytes } = content;
    this.receiving = { isLocal, applies: (tallyOf(content)?.applies ?? 0) + 1 };
    try {
      const report = apply ? apply(update) : content.apply(update);
      const left = content.pendingBytes;
      const areKnown = !isLocal && pendingBytes === this.#pendingBytes;
      if (areKnown || left === 0) this.#pendingBytes = left;
      // The report includes pending updates that have become applicable.
      if (areKnown || left >= pendingBytes) this.#count += report.applied;
      if (totalOf(content) === this.#count && !this.#advance()) this.#readVersion();
      return report;
    } finally {
      this.receiving = undefined;
    }
  }

  /** Returns the unsent operations, and perhaps some received ones. Call it only if they `exist`. */
  take(): Uint8Array {
    const [content, before, count] = [this.#content, this.#version, this.#count];
    const ownIn = (version: ContentVersion): number => seenIn(version).get(content.replica) ?? 0;
    // Undefined if the program, or another room, has taken the update.
    const own = sourceOf(content).take();
    this.#count = totalOf(content);
    if (own && tallyOf(content)?.writer === content.replica && this.#advance()) return own;
    this.#readVersion();
    if (own && this.#count - count === ownIn(this.#version) - ownIn(before)) return own;
    try {
      return updateFor({ version: bytesOf(before) }, content) ?? content.encode();
    } catch {
      // The operations are part of discarded history.
      return content.encode();
    }
  }

  /** Updates the version in constant time, if only the last writer has added to it. Otherwise returns false. */
  #advance(): boolean {
    const tally = tallyOf(this.#content);
    if (tally === undefined || tally.rest !== this.#rest) return false;
    const { total, writer, count } = tally;
    const seen = seenIn(this.#version) as Map<string, number>;
    if (total - this.#total !== count - (seen.get(writer) ?? 0)) return false;
    if (count > 0) seen.set(writer, count);
    this.#total = total;
    return true;
  }

  /** Takes time for each past writer. */
  #readVersion(): void {
    // The tally comes first: it opens a decoded text, which until then gives the same map to all callers.
    this.#rest = tallyOf(this.#content)?.rest;
    this.#version = this.#content.version();
    this.#total = countOf(this.#version);
  }
}
