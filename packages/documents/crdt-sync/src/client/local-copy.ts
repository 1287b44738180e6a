import type { BrowserStore, StoredUpdate } from "./browser-store.ts";

/** Number of stored updates after which a document's updates are combined into one. */
const UPDATES_MAX = 200;
/** Combining encodes the whole document, so a large one may have one update for this many of its bytes. */
const BYTES_PER_UPDATE = 1_024;

/** One tab's view of a document in the store of its account. */
export class LocalCopy {
  readonly #store: BrowserStore;
  readonly #document: string;
  /** Keys of the stored updates that this tab's document contains, with their lengths. */
  #keys = new Map<number, number>();
  /** Keys for which the store records that the server has their changes. */
  #confirmed = new Set<number>();
  #loadedTo = 0;
  #isStopped = false;
  readonly #earlier: Promise<unknown> | undefined;
  #last: Promise<unknown>;

  /** `earlier` resolves once the page's other rooms have written their changes to this document. */
  constructor(store: BrowserStore, document: string, earlier?: Promise<unknown>) {
    this.#earlier = earlier;
    this.#last = earlier ?? Promise.resolve();
    this.#store = store;
    this.#document = document;
  }

  /** Returns the updates stored since the last call. */
  async load(): Promise<readonly StoredUpdate[]> {
    if (this.#earlier) await this.#earlier;
    const found = (await this.#store.load(this.#document)).filter(({ key }) => key > this.#loadedTo);
    this.#loadedTo = found.at(-1)?.key ?? this.#loadedTo;
    return found;
  }

  /** Records that this tab's document contains an update. The encoded document may then replace the stored update. */
  markApplied({ key, update, confirmed = [] }: StoredUpdate): void {
    for (const earlier of confirmed) this.#confirmed.add(earlier);
    this.#keys.set(key, update.length);
  }

  /** Called when the database may have been cleared. Its keys may then belong to other entries. */
  forgetKeys(): void {
    this.#keys = new Map();
    this.#confirmed = new Set();
    this.#loadedTo = 0;
  }

  /** Cancels the writes that are still waiting, and all later ones. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Deletes the document's entries, in all tabs. */
  delete(): Promise<void> {
    return this.#store.delete(this.#document);
  }

  /** Resolves once the update is stored. `whole` encodes the whole document; `isWhole`: `update` is the whole document. */
  add(update: Uint8Array, whole: () => Uint8Array | undefined, isWhole = false): Promise<void> {
    const keys = this.#keys;
    const instead = isWhole ? [...keys.keys()] : [];
    const adding = this.#last.then(async () => {
      await this.#write(update, keys === this.#keys ? instead : []);
      if (!this.#shouldCombine()) return;
      const all = whole();
      // If this fails, nothing is lost: the single updates are stored.
      if (all !== undefined) await this.#write(all, [...this.#keys.keys()]).catch(() => {});
    });
    this.#last = adding.catch(() => {});
    return adding;
  }

  /** False if another tab has replaced updates on which this tab's next ones depend. */
  isIntact(): Promise<boolean> {
    const checking = this.#last.then(() => this.#store.areReplaced(this.#document, [...this.#keys.keys()]));
    const isIntact = checking.then((areReplaced) => !areReplaced).catch(() => false);
    this.#last = isIntact;
    return isIntact;
  }

  /** After the waiting writes, records that the server has the updates that this tab's document contains, if `isStored`. */
  confirm(isStored: () => boolean): Promise<unknown> {
    const confirming = this.#last.then(async () => {
      const [keys, all] = [this.#keys, [...this.#keys.keys()]];
      const added = all.filter((key) => !this.#confirmed.has(key));
      if (added.length === 0 || this.#isStopped || !isStored()) return;
      await this.#store.confirm(added);
      if (keys === this.#keys) this.#confirmed = new Set(all);
    });
    // If this fails, the copy still counts as unsent.
    this.#last = confirming.catch(() => {});
    return this.#last;
  }

  /** Resolves once no write is waiting. */
  async idle(): Promise<void> {
    const last = this.#last;
    await last;
    if (last !== this.#last) await this.idle();
  }

  #shouldCombine(): boolean {
    let [total, longest] = [0, 0];
    for (const length of this.#keys.values()) {
      total += length;
      longest = Math.max(longest, length);
    }
    const allowed = Math.max(longest, UPDATES_MAX * BYTES_PER_UPDATE);
    return this.#keys.size * BYTES_PER_UPDATE >= allowed || total - longest > allowed;
  }

  async #write(update: Uint8Array, instead: readonly number[]): Promise<void> {
    const keys = this.#keys;
    const isWanted = (): boolean => !this.#isStopped;
    const key = await this.#store.write(this.#document, update, { instead, isWanted });
    for (const old of instead) keys.delete(old);
    keys.set(key, update.length);
  }
}
