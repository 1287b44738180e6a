import { missingIn } from "../catch-up.ts";
import { type Content, emptyVersion, seenIn } from "../content.ts";
import { SyncProblemError } from "../errors.ts";
import type { LocalCopy } from "./local-copy.ts";

const RETRY_MS = 500;
const RETRY_MS_MAX = 30_000;

/**
 * Writes a document's updates to the browser's store, and tracks whether the copy is complete. After a failed write, later
 * updates may be unreadable without the missing update, so the whole document is written again.
 */
export class LocalCopyWriter {
  readonly #copy: LocalCopy;
  readonly #content: Content;
  readonly #changed: () => void;
  #writing = 0;
  #losses = 0;
  #hasGap = false;
  /** How many writes of the whole document are in progress. Updates made in the meantime are written after them. */
  #writingAll = 0;
  #isStopped = false;
  #isClosed = false;
  #retryMs = RETRY_MS;
  #retry: ReturnType<typeof setTimeout> | undefined;
  /** Why the last write has failed; undefined once the copy is complete again. */
  problem: SyncProblemError | undefined;

  /** Calls `changed` when `isComplete` may have changed. */
  constructor(copy: LocalCopy, content: Content, changed: () => void) {
    this.#copy = copy;
    this.#content = content;
    this.#changed = changed;
  }

  get isComplete(): boolean {
    return this.#writing === 0 && !this.#hasGap && !this.#isStopped;
  }

  /** Stores an update that the document already contains. `mayBeBehind`: other tabs may be in a later epoch. */
  add(update: Uint8Array, mayBeBehind = false): void {
    if (this.#isStopped) return;
    // An update after a gap cannot be read, so the whole document is written later.
    if (this.#hasGap && this.#writingAll === 0) this.#retryLater();
    else this.#write(update, false);
    if (!mayBeBehind || this.#hasGap) return;
    // The update cannot be applied to a copy that was combined in a later epoch.
    this.#writing++;
    void this.#copy.isIntact().then((isIntact) => {
      this.#writing--;
      if (!isIntact && !this.#hasGap) this.writeAll();
      this.#changed();
    });
  }

  /** Writes the whole document, because some of its updates may not be stored. */
  writeAll(): void {
    this.#hasGap = true;
    if (this.#isStopped) return;
    const whole = encodeAll(this.#content);
    if (whole === undefined) {
      // An earlier write of the whole document does not fill this gap.
      this.#losses++;
      this.#retryLater();
    } else {
      this.#writingAll++;
      this.#write(whole, true);
    }
    this.#changed();
  }

  /** Called when the browser has deleted its copy. */
  copyLost(): void {
    this.#losses++;
    this.#hasGap = true;
    this.#retryLater();
    this.#changed();
  }

  /** Stops storing. The existing copy may have been deleted. */
  stop(): void {
    this.#isStopped = true;
    this.problem = undefined;
    clearTimeout(this.#retry);
    this.#changed();
  }

  /** Called when the room is closed. Tries one last time to fill a gap. */
  close(): void {
    if (this.#hasGap) this.writeAll();
    this.#isClosed = true;
    clearTimeout(this.#retry);
  }

  #write(update: Uint8Array, isWhole: boolean): void {
    const losses = this.#losses;
    this.#writing++;
    const finished = (isKept: boolean): void => {
      this.#writing--;
      if (isWhole) this.#writingAll--;
      if (!isKept) {
        this.#losses++;
        this.#hasGap = true;
        this.#retryLater();
      } else if (isWhole && losses === this.#losses) {
        this.#hasGap = false;
        this.problem = undefined;
        this.#retryMs = RETRY_MS;
        clearTimeout(this.#retry);
        this.#retry = undefined;
      }
      this.#changed();
    };
    this.#copy
      .add(update, () => (this.#isClosed ? undefined : encodeAll(this.#content)), isWhole)
      .then(
        () => finished(true),
        (cause) => {
          const reason = `The browser cannot store the document: ${cause}`;
          if (!this.#isStopped) this.problem = new SyncProblemError("storage", reason, { cause });
          finished(false);
        },
      );
  }

  #retryLater(): void {
    if (this.#isStopped || this.#isClosed || this.#retry !== undefined) return;
    this.#retry = setTimeout(() => {
      this.#retry = undefined;
      if (this.#hasGap) this.writeAll();
    }, this.#retryMs);
    this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MS_MAX);
  }
}

/** Encodes all content as one update, or as a document if it is large or lacks its early history. Undefined during a transaction. */
export function encodeAll(content: Content): Uint8Array | undefined {
  try {
    return (
      missingIn({ version: emptyVersion(content) }, content) ??
      content.updateSince(content.version() as never)
    );
  } catch {
    return undefined;
  }
}

/** Whether the content has no history. */
export function isEmpty(content: Content): boolean {
  return seenIn(content.version()).size === 0;
}
