import type { Later } from "@coterie/node-kit/web-server";
import type { Lease, Store } from "@coterie/store";
import { asRepeatable } from "@coterie/store/internal/without-results";

const KEYS_PER_TRANSACTION = 200;
const RETRY_MS = 250;
const REVOKE_MS = 1_000;

interface Presence {
  readonly prefix: string;
  readonly user: string;
  clients: number;
  /** The lease under which the key was written. */
  lease?: Lease;
}

/**
 * Stores which users are connected to this gateway: one key for each object and user, under the gateway's lease. The store
 * deletes the keys if the gateway crashes.
 */
export class PresenceWriter {
  readonly #store: Store;
  readonly #later: Later;
  readonly #ttlMs: number;
  readonly #present = new Map<string, Presence>();
  /** The entries whose keys must be written or deleted. */
  readonly #changed = new Set<Presence>();
  readonly #closed = new AbortController();
  #lease: Lease | undefined;
  /** The previous lease. It is revoked once the keys have been written under the new one. */
  #retired: Lease | undefined;
  #isWriting = false;
  #cancelRetry: (() => void) | undefined;

  constructor(store: Store, later: Later, ttlMs: number) {
    this.#store = store;
    this.#later = later;
    this.#ttlMs = ttlMs;
  }

  /** Adds a client of a user. Returns a function that removes it. */
  add(prefix: string, user: string): () => void {
    const presence = this.#present.get(prefix + user) ?? { prefix, user, clients: 0 };
    this.#present.set(prefix + user, presence);
    if (presence.clients++ === 0) this.#change(presence);
    return () => {
      if (--presence.clients === 0) this.#change(presence);
    };
  }

  /** Removes all users of this gateway. Without a majority, the lease expires instead. */
  async close(): Promise<void> {
    this.#closed.abort();
    this.#cancelRetry?.();
    const revoked = Promise.all([this.#lease, this.#retired].map((lease) => lease?.[Symbol.asyncDispose]()));
    await new Promise<void>((resolve) => void revoked.then(this.#later(REVOKE_MS, resolve)).then(resolve));
  }

  #change(presence: Presence): void {
    if (presence.clients === 0 && presence.lease === undefined) {
      this.#present.delete(presence.prefix + presence.user);
      this.#changed.delete(presence);
    } else this.#changed.add(presence);
    if (!this.#isWriting) void this.#write();
  }

  async #write(): Promise<void> {
    this.#isWriting = true;
    try {
      while (this.#changed.size > 0 && !this.#closed.signal.aborted) await this.#writeBatch();
      void this.#retired?.[Symbol.asyncDispose]();
      this.#retired = undefined;
      this.#isWriting = false;
    } catch {
      if (this.#closed.signal.aborted) return;
      // The failed transaction may still commit, even after later ones. Its keys are named after the lease, and end with it.
      this.#retire();
      this.#cancelRetry = this.#later(RETRY_MS, () => void this.#write());
    }
  }

  async #writeBatch(): Promise<void> {
    const lease = this.#lease ?? (await this.#newLease());
    const steps = [];
    for (const presence of this.#changed) {
      if (steps.length === KEYS_PER_TRANSACTION) break;
      const { prefix, user, clients } = presence;
      const key = `${prefix}${lease.id}/${user}`;
      this.#changed.delete(presence);
      presence.lease = lease;
      if (clients === 0) this.#present.delete(prefix + user);
      steps.push(clients === 0 ? { delete: key } : { put: key, value: user, lease });
    }
    await this.#store.txn(asRepeatable({ do: steps }), { signal: this.#closed.signal });
  }

  async #newLease(): Promise<Lease> {
    const { signal } = this.#closed;
    const lease = await this.#store.lease({ ttlMs: this.#ttlMs, signal });
    if (signal.aborted) void lease[Symbol.asyncDispose]();
    this.#lease = lease;
    lease.lost.addEventListener("abort", () => {
      if (this.#lease === lease) this.#retire();
    });
    return lease;
  }

  /** Writes all keys again, under a new lease. */
  #retire(): void {
    if (this.#lease === undefined) return;
    void this.#retired?.[Symbol.asyncDispose]();
    this.#retired = this.#lease;
    this.#lease = undefined;
    for (const presence of [...this.#present.values()]) {
      delete presence.lease;
      this.#change(presence);
    }
  }
}
