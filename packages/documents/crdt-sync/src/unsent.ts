import type { ApplyReport } from "@coterie/crdt";
import { shortened } from "./catch-up.ts";
import { type Content, type ContentVersion, countOf, seenIn, sourceOf } from "./content.ts";

/**
 * The operations that a room has neither received nor passed on. They are found by counting, because an event does not say who has
 * called `apply`, and some updates cause no event.
 */
export class UnsentChanges {
  readonly #content: Content;
  /** No operation in this version is unsent. */
  #version: ContentVersion;
  /** The number of operations that were received or taken. */
  #count: number;
  /** The size of the pending updates, if none of them needs to be passed on. */
  #pendingBytes = 0;
  #isReceiving = false;

  constructor(content: Content) {
    this.#content = content;
    this.#version = content.version();
    this.#count = countOf(this.#version);
  }

  /** False while `receive` runs, so ask again afterwards. */
  get exist(): boolean {
    return !this.#isReceiving && countOf(this.#content.version()) !== this.#count;
  }

  /** Applies an update without counting it as unsent. With `isLocal`, it does count if it has to wait for another update. */
  receive(update: Uint8Array, isLocal = false): ApplyReport {
    const content = this.#content;
    const { pendingBytes } = content;
    this.#isReceiving = true;
    try {
      const report = content.apply(update);
      const left = content.pendingBytes;
      const areKnown = !isLocal && pendingBytes === this.#pendingBytes;
      if (areKnown || left === 0) this.#pendingBytes = left;
      // The report includes pending updates that have become applicable.
      if (areKnown || left >= pendingBytes) this.#count += report.applied;
      const version = content.version();
      if (countOf(version) === this.#count) this.#version = version;
      return report;
    } finally {
      this.#isReceiving = false;
    }
  }

  /** Returns the unsent operations, and perhaps some received ones. Call it only if they `exist`. */
  take(compact: boolean): Uint8Array {
    const update = this.#take(compact);
    return compact ? shortened(update, this.#content) : update;
  }

  #take(compact: boolean): Uint8Array {
    const [content, before, count] = [this.#content, this.#version, this.#count];
    const ownIn = (version: ContentVersion): number => seenIn(version).get(content.replica) ?? 0;
    // Undefined if the program, or another room, has taken the update.
    const own = sourceOf(content).take({ compact });
    this.#version = content.version();
    this.#count = countOf(this.#version);
    if (own && this.#count - count === ownIn(this.#version) - ownIn(before)) return own;
    try {
      return content.updateSince(before as never);
    } catch {
      // The operations are part of discarded history.
      return content.encode();
    }
  }
}
