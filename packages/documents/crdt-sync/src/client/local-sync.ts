import type { Content } from "../content.ts";
import { SyncProblemError } from "../errors.ts";
import type { StoredUpdate } from "./browser-store.ts";
import { type EpochUpdate, epochOf, inEpochOrder } from "./epochs.ts";
import type { LocalCopy } from "./local-copy.ts";
import { isEmpty, LocalCopyWriter } from "./local-copy-writer.ts";
import { Tabs } from "./tabs.ts";

/** How long to wait for the browser's database. */
const COPY_TIMEOUT_MS = 3_000;
/** How long a room must be quiet before its copy records what the server has stored. Typing thus causes no further writes. */
const CONFIRM_MS = 2_000;

/** The effect of an update: it changed the document, depends on missing updates, was known, is of another epoch, or is invalid. */
export type Applied = "changed" | "pending" | "known" | "other-epoch" | "rejected";

export interface LocalParts {
  readonly content: Content;
  readonly copy: LocalCopy;
  /** The name of the channel between the account's tabs on this document. Undefined if tabs do not exchange changes. */
  readonly channel?: string | undefined;
  apply(update: Uint8Array): Applied;
  receiveFromTab(update: Uint8Array): void;
  /** Called after stored updates were applied. */
  loaded(hasChanged: boolean): void;
  /** Called when `isKept` may have changed. */
  changed(): void;
  isConnected(): boolean;
  isStored(): boolean;
}

/** Synchronizes a room's document within the browser: with its stored copy, and with the same account's other tabs. */
export class LocalSync {
  readonly writer: LocalCopyWriter;
  /** Resolves once the copy has been read, or has taken too long. */
  readonly ready: Promise<unknown>;
  /** Set while the copy has changes that do not fit the document's epoch. */
  problem: SyncProblemError | undefined;
  readonly #parts: LocalParts;
  readonly #copy: LocalCopy;
  readonly #tabs: Tabs | undefined;
  /** The stored updates that could not be applied yet. */
  #unapplied: (EpochUpdate & { readonly applied: Applied })[] = [];
  /** Whether the content has changes from before the room was opened. The copy lacks them. */
  readonly #hadChanges: boolean;
  #confirmTimer: ReturnType<typeof setTimeout> | undefined;
  #isLoaded = false;
  #isClosed = false;

  constructor(parts: LocalParts) {
    this.#parts = parts;
    this.#copy = parts.copy;
    this.#hadChanges = !isEmpty(parts.content);
    this.writer = new LocalCopyWriter(parts.copy, parts.content, parts.changed);
    this.#tabs =
      parts.channel === undefined
        ? undefined
        : new Tabs(parts.channel, {
            received: parts.receiveFromTab,
            // The next page can apply that write only to the stored updates of its epoch. So this tab must not replace them.
            foreignWrite: () => this.#copy.forgetKeys(),
          });
    this.ready = Promise.race([this.#load(), new Promise((resolve) => setTimeout(resolve, COPY_TIMEOUT_MS))]);
  }

  get isKept(): boolean {
    return this.#isLoaded && this.writer.isComplete;
  }

  /** Stores a change made in this tab, and sends it to the other tabs. */
  addOwn(update: Uint8Array): void {
    this.#tabs?.send(update);
    this.writer.add(update, "root" in this.#parts.content && !this.#parts.isConnected());
  }

  /** Called when the copy may have been deleted. `isForGood`: the program has deleted it, and none is kept any more. */
  storeLost(isForGood: boolean): void {
    if (isForGood) {
      this.#copy.stop();
      return this.writer.stop();
    }
    this.#copy.forgetKeys();
    this.writer.copyLost();
    // Entries that have survived are read again, so that the whole document replaces them.
    void this.loadMore().then(() => this.#isClosed || this.writer.writeAll());
  }

  /**
   * Tries the stored updates of other epochs again, after an update from the server. Those of a later epoch need its discarded
   * history. Those of an earlier epoch are known once their tab has sent them again.
   */
  retryStored(): void {
    const all = this.#unapplied;
    if (all.length === 0) return;
    const epoch = epochOf(this.#parts.content);
    // The document holds a pending update until the update's epoch ends.
    const isHeld = (found: (typeof all)[number]): boolean =>
      found.applied === "pending" && found.epoch >= epoch;
    this.#unapplied = all.filter(isHeld);
    if (this.#applyAll(all.filter((found) => !isHeld(found)))) this.#parts.loaded(true);
    const reason =
      "Another tab has made changes to history that is now discarded. Let that tab connect, or reload the page.";
    if (this.#unapplied.some((found) => found.epoch < epoch))
      this.problem ??= new SyncProblemError("storage", reason);
    else this.problem = undefined;
  }

  /** Finishes the waiting writes. If the server has all changes, the copy then records that. */
  confirm(): Promise<unknown> {
    clearTimeout(this.#confirmTimer);
    // A stored update may have a pending part, which the room has not sent.
    return this.#copy.confirm(() => this.#parts.isStored() && this.#parts.content.pendingBytes === 0);
  }

  confirmLater(): void {
    clearTimeout(this.#confirmTimer);
    if (!this.#isClosed) this.#confirmTimer = setTimeout(() => this.confirm(), CONFIRM_MS);
  }

  close(): void {
    this.#isClosed = true;
    this.writer.close();
    if (!this.#isLoaded && this.#hadChanges) this.writer.writeAll();
    void this.confirm();
    this.#tabs?.close();
  }

  async #load(): Promise<void> {
    let isIncomplete = this.#hadChanges;
    try {
      this.#applyStored(await this.#copy.load());
    } catch {
      // This happens in private windows, and when the disk is full. The server still has the document.
      isIncomplete = true;
    }
    this.#isLoaded = true;
    if (isIncomplete && !this.#isClosed) this.writer.writeAll();
    this.#parts.changed();
  }

  /** Applies the updates that were stored since the last reading. */
  async loadMore(): Promise<void> {
    const updates = await this.#copy.load().catch(() => undefined);
    if (updates !== undefined) this.#applyStored(updates);
  }

  /** Returns whether the document has changed. */
  #applyAll(updates: readonly EpochUpdate[]): boolean {
    let hasChanged = false;
    for (const found of updates) {
      // A listener may have closed the room.
      if (this.#isClosed) break;
      const applied = this.#parts.apply(found.update);
      hasChanged ||= applied === "changed";
      if (applied === "changed" || applied === "known") this.#copy.markApplied(found);
      else if (applied !== "rejected") this.#unapplied.push({ ...found, applied });
    }
    return hasChanged;
  }

  #applyStored(updates: readonly StoredUpdate[]): void {
    if (this.#isClosed) return;
    const hasChanged = this.#applyAll(inEpochOrder(this.#parts.content, updates));
    if (updates.length > 0) this.#parts.loaded(hasChanged);
  }
}
