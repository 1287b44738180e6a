import type { KeptDocument } from "./interface.ts";

const STORE = "updates";
const OF_DOCUMENT = "document";

/** The oldest entries have no `server`. */
export interface Entry {
  readonly document: string;
  readonly update: Uint8Array;
  readonly server?: string;
  /** The keys of entries whose changes the server has stored. An entry that no entry names counts as unsent. */
  readonly confirmed?: readonly number[];
}

interface WriteOptions {
  readonly instead: Iterable<number>;
  /** Asked just before the write, because the document may have been deleted while the write was waiting. */
  readonly isWanted: () => boolean;
}

export interface StoredUpdate extends Entry {
  readonly key: number;
}

/**
 * Called after the browser or a program has deleted data. `isForGood` means that nothing more will be stored. Without `document`,
 * all documents are affected.
 */
export type StoreLost = (isForGood: boolean, document?: string) => void;

const resultOf = <T>(request: IDBRequest<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

/**
 * Stores updates to one server's documents in IndexedDB. Each update is written at once, because a page that is being closed
 * may run no more code. Several tabs share one database. Each tab deletes only updates that its own document contains.
 */
export class BrowserStore {
  readonly #name: string;
  readonly #server: string;
  readonly #lost: StoreLost;
  /** Tabs announce deletions here. The names belong to the stored format: a sign-out must reach each tab that writes to the database. */
  readonly #channels: readonly [all: string, one: string];
  readonly #tabs: BroadcastChannel[] = [];
  /** Tells this store's announcements from those of other tabs. */
  readonly #id = Math.random();
  /** The documents of the entries that this page has written, by key. */
  readonly #written = new Map<number, string>();
  #database: Promise<IDBDatabase> | undefined;
  /** Counts the times that the database may have been cleared. A new database uses the old keys again. */
  #generation = 0;
  #isDeleted = false;
  #isClosed = false;

  constructor(name: string, server: string, lost: StoreLost) {
    this.#name = name;
    this.#server = server;
    this.#lost = lost;
    this.#channels = [
      JSON.stringify(["coterie deleted", name, server]),
      JSON.stringify(["coterie deleted one", name, server]),
    ];
    if (typeof BroadcastChannel !== "function") return;
    this.#tabs = this.#channels.map((channel) => new BroadcastChannel(channel));
    for (const tabs of this.#tabs)
      tabs.onmessage = ({ data: { id, document } }) => {
        if (id === this.#id) return;
        this.#stop(document);
        // Deletes what this page wrote after the other tab's deletion. Updates that other pages have stored since then are kept.
        void this.#transact("readwrite", async (store) => {
          // The answer to a request comes after all earlier transactions have ended.
          await resultOf(store.index(OF_DOCUMENT).getAllKeys(""));
          for (const [key, of] of this.#written) if (of === (document ?? of)) store.delete(key);
        }).catch(() => {});
      };
  }

  /** Returns the stored updates of a document, in the order in which they were written. */
  load(document: string): Promise<readonly StoredUpdate[]> {
    return this.#transact("readonly", async (store) => {
      const index = store.index(OF_DOCUMENT);
      const [keys, entries] = await Promise.all([
        resultOf(index.getAllKeys(document)),
        resultOf(index.getAll(document) as IDBRequest<Entry[]>),
      ]);
      return entries
        .map((entry, at) => ({ ...entry, key: keys[at] as number }))
        .filter((entry) => this.#isOurs(entry));
    });
  }

  /** Whether one of these entries is gone, and another exists. A deletion of the copy leaves no other entry. */
  async areReplaced(document: string, keys: readonly number[]): Promise<boolean> {
    const found = new Set(
      await this.#transact("readonly", (store) => resultOf(store.index(OF_DOCUMENT).getAllKeys(document))),
    );
    const left = keys.filter((key) => found.has(key)).length;
    return left < keys.length && left < found.size;
  }

  /** Stores an update that replaces the entries `instead`. Resolves with the new entry's key once the update is durable. */
  async write(document: string, update: Uint8Array, { instead, isWanted }: WriteOptions): Promise<number> {
    const [replaced, generation] = [[...instead], this.#generation];
    const entry: Entry = { document, update, server: this.#server };
    let added: number | undefined;
    const key = await this.#transact("readwrite", async (store) => {
      this.#demandWanted(isWanted);
      if (generation === this.#generation) for (const old of replaced) store.delete(old);
      added = await resultOf(store.add(entry) as IDBRequest<number>);
      // Recorded before the transaction ends, because a deletion by another tab may be announced in the meantime.
      this.#written.set(added, document);
      return added;
    }).catch((error: unknown) => {
      // The database will give this key to another entry.
      if (added !== undefined) this.#written.delete(added);
      throw error;
    });
    for (const old of replaced) this.#written.delete(old);
    return key;
  }

  /** Stores the updates of another store's entries, all or none. */
  addAll(entries: readonly Entry[], isWanted: () => boolean): Promise<void> {
    return this.#transact("readwrite", async (store) => {
      this.#demandWanted(isWanted);
      for (const { document, update } of entries) store.add({ document, update, server: this.#server });
    });
  }

  remove(entries: readonly StoredUpdate[]): Promise<void> {
    return this.#transact("readwrite", async (store) => {
      for (const { key } of entries) store.delete(key);
    });
  }

  /** Records that the server has the changes of these entries. Rewrites only the last one that still exists. */
  confirm(keys: readonly number[]): Promise<void> {
    const generation = this.#generation;
    return this.#transact("readwrite", async (store) => {
      if (generation !== this.#generation) return;
      for (const key of [...keys].sort((a, b) => b - a)) {
        const entry = await resultOf(store.get(key) as IDBRequest<Entry | undefined>);
        if (entry === undefined) continue;
        return void store.put({ ...entry, confirmed: [...(entry.confirmed ?? []), ...keys] }, key);
      }
    });
  }

  /** Returns a function that confirms entries later, unless the database may have been cleared in the meantime. */
  confirmerOf(keys: readonly number[]): () => Promise<unknown> {
    const generation = this.#generation;
    return async () => keys.length > 0 && generation === this.#generation && this.confirm(keys);
  }

  /** Lists the documents that have selected entries, by name. */
  async list(isSelected: (entry: Entry) => boolean = () => true): Promise<KeptDocument[]> {
    const sizes = new Map<string, number>();
    const unconfirmed = new Map<IDBValidKey, string>();
    await this.#scan("readonly", (entry, { key }) => {
      const { document, update, confirmed = [] } = entry;
      if (isSelected(entry)) {
        sizes.set(document, (sizes.get(document) ?? 0) + update.length);
        unconfirmed.set(key, document);
      }
      for (const earlier of confirmed) unconfirmed.delete(earlier);
    });
    const unsent = new Set(unconfirmed.values());
    return [...sizes.keys()]
      .sort()
      .map((name) => ({ name, bytes: sizes.get(name)!, hasUnsent: unsent.has(name) }));
  }

  /** Deletes all documents, or one. This page and other tabs store nothing more, or nothing more of their open rooms. */
  async delete(document?: string, isSelected: (entry: Entry) => boolean = () => true): Promise<void> {
    this.#stop(document);
    await this.#scan("readwrite", (entry, cursor) => {
      if (entry.document === (document ?? entry.document) && isSelected(entry)) cursor.delete();
    });
    if (typeof BroadcastChannel !== "function") return;
    // Uses a new channel, because `this.#tabs` closes together with the client.
    const tabs = new BroadcastChannel(this.#channels[document === undefined ? 0 : 1]);
    tabs.postMessage({ id: this.#id, document });
    tabs.close();
  }

  /** Finds out whether the browser has closed the database while the page was asleep. */
  check(): void {
    if (this.#database !== undefined) this.#transact("readonly", async () => {}).catch(() => {});
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const tabs of this.#tabs) tabs.close();
    (await this.#database?.catch(() => undefined))?.close();
  }

  #scan(mode: IDBTransactionMode, visit: (entry: Entry, cursor: IDBCursor) => void): Promise<void> {
    return this.#transact(
      mode,
      (store) =>
        new Promise((resolve, reject) => {
          const request = store.openCursor();
          request.onerror = () => reject(request.error);
          request.onsuccess = () => {
            const cursor = request.result;
            if (cursor === null) return resolve();
            const entry = cursor.value as Entry;
            if (this.#isOurs(entry)) visit(entry, cursor);
            cursor.continue();
          };
        }),
    );
  }

  /** Entries without a server belong to the first server that opens the document. */
  #isOurs({ server = this.#server }: Entry): boolean {
    return server === this.#server;
  }

  #demandWanted(isWanted: () => boolean): void {
    if (this.#isDeleted || !isWanted())
      throw new Error("The browser's copy was deleted, and is no longer kept.");
  }

  #stop(document?: string): void {
    this.#isDeleted ||= document === undefined;
    this.#lost(true, document);
  }

  #mayBeCleared(): void {
    this.#database = undefined;
    this.#generation++;
    this.#written.clear();
    this.#lost(false);
  }

  /** Runs a transaction. Reopens the database if the browser has closed it in the meantime, as phones do. */
  async #transact<T>(mode: IDBTransactionMode, act: (store: IDBObjectStore) => Promise<T>): Promise<T> {
    const begin = async (): Promise<IDBTransaction> => {
      this.#database ??= this.#open();
      const opening = this.#database;
      let database: IDBDatabase | undefined;
      try {
        database = await opening;
        return database.transaction(STORE, mode, { durability: "strict" });
      } catch (error) {
        if (this.#database === opening)
          if (database === undefined || this.#isClosed) this.#database = undefined;
          else this.#mayBeCleared();
        throw error;
      }
    };
    const transaction = await begin().catch(begin);
    const ended = new Promise<void>((resolve, reject) => {
      transaction.oncomplete = () => resolve();
      // Some errors, such as a full disk, are not reported by any single request.
      transaction.onabort = () =>
        reject(transaction.error ?? new Error("The browser's database aborted the transaction."));
    });
    const [result] = await Promise.all([act(transaction.objectStore(STORE)), ended]);
    return result;
  }

  async #open(): Promise<IDBDatabase> {
    const request = indexedDB.open(this.#name, 1);
    request.onupgradeneeded = () => {
      const store = request.result.createObjectStore(STORE, { autoIncrement: true });
      store.createIndex(OF_DOCUMENT, OF_DOCUMENT);
    };
    const database = await resultOf(request);
    const opening = this.#database;
    const close = (): void => {
      database.close();
      this.#database = undefined;
    };
    database.onversionchange = ({ newVersion }) => {
      // Closes the database, because otherwise another tab that upgrades it would wait forever.
      close();
      // The program itself is deleting the database.
      if (newVersion === null) this.#stop();
    };
    // The user has cleared the site's data, or the browser needs the space.
    database.onclose = () => {
      // A transaction may have noticed it already.
      if (this.#database === opening) this.#mayBeCleared();
    };
    return database;
  }
}
