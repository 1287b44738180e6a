import type { Content } from "../content.ts";
import { SyncProblemError } from "../errors.ts";
import type { StoredUpdate, User } from "./browser-store.ts";
import { type EpochUpdate, epochOf, inEpochOrder } from "./epochs.ts";
import type { LocalCopy } from "./local-copy.ts";
import { encodeAll, isEmpty, LocalCopyWriter } from "./local-copy-writer.ts";
import { Tabs } from "./tabs.ts";

/** How long to wait for the browser's database, and for the server before a withheld copy is shown. */
const COPY_TIMEOUT_MS = 3_000;
/** How long a room must be quiet before its copy records what the server has stored. Typing thus causes no further writes. */
const CONFIRM_MS = 2_000;

/** The effect of an update: it changed the document, depends on missing updates, was known, is of another epoch, or is invalid. */
export type Applied = "changed" | "pending" | "known" | "other-epoch" | "rejected";

export interface LocalParts {
  readonly content: Content;
  readonly copy: LocalCopy;
  /** Returns the name of the channel between a user's tabs on this document. Undefined if tabs do not exchange changes. */
  readonly channel?: ((user: string) => string) | undefined;
  readonly link: { readonly isOpen: boolean; readonly isUnreachable: boolean };
  apply(update: Uint8Array): Applied;
  receiveFromTab(update: Uint8Array): void;
  /** Called after stored updates were applied. */
  loaded(hasChanged: boolean): void;
  /** Called when `isKept` may have changed. */
  changed(): void;
  isConnected(): boolean;
  isStored(): boolean;
  /** False once the server has said that the user may not see the document. */
  mayShow(): boolean;
}

/** Synchronizes a room's document within the browser: with its stored copy, and with the same user's other tabs. */
export class LocalSync {
  readonly writer: LocalCopyWriter;
  /** Resolves once the copy has been read, or has taken too long. */
  readonly ready: Promise<unknown>;
  /** This client's user, once the server has named it. */
  user: User | undefined;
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
  #hasWritten = false;
  #isLoaded = false;
  #isClosed = false;

  constructor(parts: LocalParts) {
    this.#parts = parts;
    this.#copy = parts.copy;
    this.#hadChanges = !isEmpty(parts.content);
    this.writer = new LocalCopyWriter(parts.copy, parts.content, parts.changed);
    this.#tabs =
      parts.channel &&
      new Tabs(parts.channel, {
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
    this.#hasWritten = true;
    this.#tabs?.send(update);
    this.writer.add(update, "root" in this.#parts.content && !this.#parts.isConnected());
  }

  /** Called when the server has named this client's user. Returns false if the client already shows another user's copy. */
  identify(user: User): boolean {
    this.user = user;
    if (this.#copy.isWithheld) return true;
    if (!this.#copy.identify(user)) {
      this.writer.stop();
      return false;
    }
    if (this.#copy.isOutdated) this.writer.writeAll();
    this.#switchTabs(user);
    return true;
  }

  /** Applies the withheld updates of the user that the server has named. */
  showOwn(): void {
    this.#showWithheld(this.user);
  }

  /** Shows the withheld copy, because no server can name the user. */
  serverUnreachable(): void {
    void this.ready.then(() => {
      if (!this.#parts.link.isOpen) this.#showWithheld(undefined);
    });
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
    void (this.#copy.isWithheld ? Promise.resolve() : this.loadMore()).then(
      () => this.#isClosed || this.writer.writeAll(),
    );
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
    const { link, changed, isConnected } = this.#parts;
    let isIncomplete = this.#hadChanges;
    try {
      this.#applyStored(await this.#copy.load());
    } catch {
      // This happens in private windows, and when the disk is full. The server still has the document.
      isIncomplete = true;
    }
    this.#isLoaded = true;
    if (isIncomplete && !this.#isClosed) this.writer.writeAll();
    changed();
    if (!this.#copy.isWithheld || this.#isClosed) return;
    if (this.user !== undefined || isConnected()) this.showOwn();
    else if (link.isUnreachable) this.#showWithheld(undefined);
    else setTimeout(() => this.serverUnreachable(), COPY_TIMEOUT_MS);
  }

  /** Applies the updates that were stored since the last reading. */
  async loadMore(): Promise<void> {
    const updates = await this.#copy.load().catch(() => undefined);
    if (updates !== undefined) this.#applyStored(updates);
  }

  #showWithheld(user: User | undefined): void {
    if (!this.#copy.isWithheld || this.#isClosed || !this.#parts.mayShow()) return;
    this.#applyStored(this.#copy.release(user));
    this.#switchTabs(this.#copy.user);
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
    if (this.#copy.isOutdated) this.writer.writeAll();
    if (updates.length > 0) this.#parts.loaded(hasChanged);
  }

  /** Exchanges updates with the tabs of this user from now on. */
  #switchTabs(user: User | undefined): void {
    if (this.#isClosed || !this.#tabs?.switchUser(user ?? "")) return;
    // Tabs lack each other's earlier changes, so this tab sends the whole document if it has written anything.
    const written = this.#hasWritten ? encodeAll(this.#parts.content) : undefined;
    if (written !== undefined) this.#tabs.send(written);
    void this.loadMore();
  }
}
