import type { Later } from "@coterie/node-kit/web-server";
import type { Store } from "@coterie/store";

/** Changes within this time are sent as one list, so that a crowd that arrives does not cause a list for each user. */
const GATHER_MS = 50;
const RETRY_MS = 500;

export interface PresenceList {
  readonly users: readonly string[];
  readonly count: number;
}

type Listener = (latest: () => PresenceList) => void;

/** The start of the presence keys of an object. No object's prefix starts with that of another. */
export function presencePrefix(prefix: string, type: string, name: string): string {
  return `${prefix}presence/${JSON.stringify([type, name])}/`;
}

/** Follows which users are connected to objects, through any gateway. All clients of an object share one watch. */
export class PresenceLists {
  readonly #watches = new Map<string, PresenceWatch>();
  readonly #create: (prefix: string) => PresenceWatch;

  constructor(store: Store, later: Later, usersMax: number) {
    this.#create = (prefix) => new PresenceWatch(store, later, usersMax, prefix);
  }

  /** Calls the listener for the first list, and after changes. Returns a function that removes it. */
  follow(prefix: string, listener: Listener): () => void {
    const watch = this.#watches.get(prefix) ?? this.#create(prefix);
    this.#watches.set(prefix, watch);
    watch.listeners.add(listener);
    if (watch.list) listener(() => watch.list!);
    return () => {
      watch.listeners.delete(listener);
      if (watch.listeners.size > 0) return;
      watch.close();
      this.#watches.delete(prefix);
    };
  }
}

class PresenceWatch {
  readonly listeners = new Set<Listener>();
  list: PresenceList | undefined;
  readonly #store: Store;
  readonly #later: Later;
  readonly #usersMax: number;
  readonly #prefix: string;
  readonly #closed = new AbortController();
  /** The user of each key. */
  #users = new Map<string, string>();
  #cancelPublish: (() => void) | undefined;
  #cancelRetry: (() => void) | undefined;

  constructor(store: Store, later: Later, usersMax: number, prefix: string) {
    this.#store = store;
    this.#later = later;
    this.#usersMax = usersMax;
    this.#prefix = prefix;
    void this.#watch();
  }

  close(): void {
    this.#closed.abort();
    this.#cancelPublish?.();
    this.#cancelRetry?.();
  }

  async #watch(): Promise<void> {
    const { signal } = this.#closed;
    const keys = { prefix: this.#prefix };
    try {
      const users = new Map<string, string>();
      let page = await this.#store.range(keys, { signal });
      const { revision } = page;
      for (;;) {
        for (const { key, value } of page.entries) users.set(key, value);
        if (page.rest === null) break;
        page = await this.#store.range(page.rest, { signal, revision });
      }
      this.#users = users;
      this.#changed();
      for await (const { key, entry } of this.#store.watch(keys, { from: revision + 1, signal })) {
        if (entry) users.set(key, entry.value);
        else users.delete(key);
        this.#changed();
      }
    } catch {
      if (!signal.aborted) this.#cancelRetry = this.#later(RETRY_MS, () => void this.#watch());
    }
  }

  #changed(): void {
    if (!this.#closed.signal.aborted) this.#cancelPublish ??= this.#later(GATHER_MS, () => this.#publish());
  }

  #publish(): void {
    this.#cancelPublish = undefined;
    const all = [...new Set(this.#users.values())].sort();
    const list = { users: all.slice(0, this.#usersMax), count: all.length };
    if (JSON.stringify(list) === JSON.stringify(this.list)) return;
    this.list = list;
    for (const listener of this.listeners) listener(() => this.list!);
  }
}
