import type { BrowserStore, StoredUpdate, User } from "./browser-store.ts";

/** Number of stored updates after which a document's updates are combined into one. */
const UPDATES_MAX = 200;
/** Combining encodes the whole document, so a large one may have one update for this many of its bytes. */
const BYTES_PER_UPDATE = 1_024;

/** IndexedDB counts keys from 1. */
const NO_KEY = 0;

/** Whether two user names are known and different. Updates without a name may belong to any user. */
const areDifferentUsers = (owner: User | undefined, user: User | undefined): boolean =>
  typeof owner === "string" && owner !== "" && typeof user === "string" && owner !== user;

/**
 * One tab's view of a document in the browser's store. The store of an account holds only that account's documents. In a store
 * without an account, each update is stored with its user's name, and withheld until the server has named the client's user.
 */
export class LocalCopy {
  readonly #store: BrowserStore;
  readonly #document: string;
  readonly #isOfAccount: boolean;
  /** Keys of the stored updates that this tab's document contains, with their lengths. */
  #keys = new Map<number, number>();
  /** Keys for which the store records that the server has their changes. */
  #confirmed = new Set<number>();
  #withheld: readonly StoredUpdate[] = [];
  /** The user whose updates these are, if known. */
  user: User | undefined;
  /** Whether it has been decided which user's updates are shown. */
  #isUserDecided: boolean;
  #loadedTo = 0;
  #isStopped = false;
  /** Whether stored entries lack a server or user name. Writing the whole document adds the names. */
  isOutdated = false;
  readonly #earlier: Promise<unknown> | undefined;
  #last: Promise<unknown>;

  /** `earlier` resolves once the page's other rooms have written their changes to this document. */
  constructor(store: BrowserStore, document: string, isOfAccount: boolean, earlier?: Promise<unknown>) {
    this.#earlier = earlier;
    this.#last = earlier ?? Promise.resolve();
    this.#store = store;
    this.#document = document;
    this.#isOfAccount = isOfAccount;
    this.#isUserDecided = isOfAccount;
  }

  /** Whether updates wait for the server to name the client's user. */
  get isWithheld(): boolean {
    return this.#withheld.length > 0;
  }

  /** Returns the updates stored since the last call. Withholds updates that may not be shown yet. */
  async load(): Promise<readonly StoredUpdate[]> {
    if (this.#earlier) await this.#earlier;
    const found = (await this.#store.load(this.#document)).filter(({ key }) => key > this.#loadedTo);
    this.#loadedTo = found.at(-1)?.key ?? this.#loadedTo;
    if (!this.#isUserDecided && found.some(({ user }) => user !== null)) {
      this.#withheld = [...this.#withheld, ...found];
      return [];
    }
    if (!this.#isUserDecided && found.length > 0) this.user ??= null;
    this.#isUserDecided = true;
    return this.#selectShown(found);
  }

  /** Returns the withheld updates of `user`. If no server can name the user (undefined), returns the last writer's updates. */
  release(user: User | undefined): readonly StoredUpdate[] {
    const found = this.#withheld;
    this.#withheld = [];
    this.#isUserDecided = true;
    this.isOutdated ||= this.#keys.size > 0;
    this.user = user === undefined ? found.findLast((entry) => entry.user !== undefined)?.user : user;
    return this.#selectShown(found);
  }

  /** Sets the user that the server has named. Returns false if the document already shows another user's updates. */
  identify(user: User): boolean {
    if (this.#isOfAccount) return true;
    if (areDifferentUsers(this.user, user)) return false;
    this.isOutdated ||= this.user !== user && this.#keys.size > 0;
    this.user = user;
    return true;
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
    this.#withheld = this.#withheld.map((entry) => ({ ...entry, key: NO_KEY }));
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
    if (isWhole) this.isOutdated = false;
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
    const key = await this.#store.write(this.#document, update, { user: this.user, instead, isWanted });
    for (const old of instead) keys.delete(old);
    keys.set(key, update.length);
  }

  #selectShown(found: readonly StoredUpdate[]): readonly StoredUpdate[] {
    const shown = found.filter(({ user }) => this.#isOfAccount || !areDifferentUsers(user, this.user));
    this.isOutdated ||= shown.some(({ server, user }) => server === undefined || user !== this.user);
    return shown;
  }
}
