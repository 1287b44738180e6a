import { OptionError } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import { getOrCreate } from "../core/maps.ts";
import { startOf, type TransactionId } from "../core/transaction-id.ts";
import { overtakeMs } from "../participants/connection-queue.ts";
import type { Participant } from "../participants/participant.ts";
import { reporterOf } from "../participants/waits.ts";

interface Pool {
  readonly size: number;
  participants: number;
  /** The connections that a transaction is expected to need: at most two, until one has needed more. */
  need: number;
  /** Whether any transaction that began here has used a second connection. Undefined until one has done so or ended. */
  leadsOn?: boolean;
  /** Connections that admitted transactions have or wait for. */
  used: number;
  changedAt: number;
  /** New transactions, from the oldest. */
  readonly queue: Entry[];
  /** A transaction at another pool that the transactions of this pool have overtaken. */
  yieldsTo?: Entry;
}

interface Entry {
  readonly startedAt: number;
  /** The participants that the transaction uses. */
  readonly names: Set<string>;
  spans?: boolean;
  waiting?: (PromiseWithResolvers<void> & { readonly pool: Pool }) | undefined;
}

/** A full pool that has not changed for this time no longer delays the other pools. Its server may be down. */
const stalledMs = 1_000;
/** How long a pool's last connection is left to the application, for whose queries work functions may wait. */
const spareMs = 250;

/**
 * Delays new transactions so that running ones can get their next connection. If new transactions filled two pools, each could
 * wait for the other pool, and some would have to give way.
 */
export class Admission {
  readonly #clock: Clock;
  readonly #poolOf: Map<string, Pool> = new Map();
  readonly #pools: readonly Pool[];
  readonly #entries: Map<TransactionId, Entry> = new Map();
  #cancel: (() => void) | undefined;

  constructor(clock: Clock, participants: Iterable<Participant>) {
    this.#clock = clock;
    const pools = new Map<object, Pool>();
    for (const participant of participants) {
      const connections = reporterOf(participant)?.connections;
      if (connections === undefined) continue;
      const { size } = connections;
      const pool = getOrCreate(pools, connections, () => ({
        size,
        participants: 0,
        need: 0,
        used: 0,
        changedAt: 0,
        queue: [],
      }));
      pool.need = Math.min(2, ++pool.participants);
      this.#poolOf.set(participant.name, pool);
    }
    this.#pools = [...pools.values()];
  }

  /** Called before each operation. Returns a promise if the operation must wait; it also resolves if the transaction ends. */
  enter(id: TransactionId, name: string, spans: boolean): Promise<void> | undefined {
    const pool = this.#poolOf.get(name);
    if (pool === undefined) return undefined;
    const entry = getOrCreate(this.#entries, id, (): Entry => ({ startedAt: startOf(id), names: new Set() }));
    const { names } = entry;
    entry.spans ||= spans;
    if (names.has(name)) return entry.waiting?.promise;
    const held = [...names].filter((other) => this.#poolOf.get(other) === pool).length;
    if (held >= pool.size)
      throw new OptionError(
        `The transaction needs a connection for ${name}, but its other participants hold the whole pool of ${pool.size}. Use a larger pool, or one for each participant.`,
      );
    if (held >= 2) pool.need = pool.participants;
    for (const earlier of names) this.#poolOf.get(earlier)!.leadsOn = true;
    names.add(name);
    if (names.size === 1 && !spans) {
      entry.waiting = { ...Promise.withResolvers<void>(), pool };
      pool.queue.splice(
        pool.queue.findLastIndex(({ startedAt }) => startedAt <= entry.startedAt) + 1,
        0,
        entry,
      );
      this.#admitNext();
    } else if (entry.waiting === undefined) {
      this.#count(name, 1);
      this.#overtake(entry, pool);
    }
    return entry.waiting?.promise;
  }

  /** Keeps transactions that begin elsewhere from occupying a pool for ever. */
  #overtake({ startedAt, names }: Entry, pool: Pool): void {
    const [oldest] = pool.queue;
    if (oldest === undefined || oldest.startedAt + overtakeMs / 4 > startedAt) return;
    for (const name of names) this.#poolOf.get(name)!.yieldsTo = oldest;
    // This node cannot delay transactions that begin on other nodes.
    if (names.size === 1 && oldest.startedAt + overtakeMs <= startedAt) this.#admit(oldest);
  }

  /** Called when the transaction has ended at the participant. */
  leave(id: TransactionId, name: string): void {
    const entry = this.#entries.get(id);
    if (!entry?.names.has(name)) return;
    this.#admit(entry);
    if (!entry.spans) this.#poolOf.get(name)!.leadsOn ??= false;
    entry.names.delete(name);
    if (entry.names.size === 0) this.#entries.delete(id);
    this.#count(name, -1);
    this.#admitNext();
  }

  #count(name: string, change: number): void {
    const pool = this.#poolOf.get(name)!;
    pool.used += change;
    pool.changedAt = this.#clock.now();
  }

  #admit(entry: Entry): void {
    if (entry.waiting === undefined) return;
    const { pool, resolve } = entry.waiting;
    entry.waiting = undefined;
    pool.queue.splice(pool.queue.indexOf(entry), 1);
    for (const name of entry.names) this.#count(name, 1);
    resolve();
  }

  /** The time from which a new transaction may use the pool, if nothing changes. */
  #opensAt(pool: Pool): number {
    const free = pool.size - pool.used;
    if (free <= 0) return Number.POSITIVE_INFINITY;
    const { yieldsTo, queue } = pool;
    if (yieldsTo?.waiting && yieldsTo.startedAt < queue[0]!.startedAt) {
      const until = yieldsTo.waiting.pool.changedAt + stalledMs;
      if (until > this.#clock.now()) return until;
    }
    if (free > pool.need) return Number.NEGATIVE_INFINITY;
    const tight = this.#pools.filter(
      ({ size, used, need, leadsOn }) =>
        used > 0 && size - used < need && (leadsOn !== false || pool.leadsOn === true),
    );
    const spareUntil = pool.size > 2 && pool.used > 0 ? pool.changedAt + spareMs : Number.NEGATIVE_INFINITY;
    return Math.max(spareUntil, ...tight.map(({ changedAt }) => changedAt + stalledMs));
  }

  #admitNext(): void {
    this.#cancel?.();
    const now = this.#clock.now();
    const wanted = (): Pool[] => this.#pools.filter(({ queue }) => queue.length > 0);
    for (;;) {
      const [oldest] = wanted()
        .filter((pool) => this.#opensAt(pool) <= now)
        .map(({ queue }) => queue[0]!)
        .sort((a, b) => a.startedAt - b.startedAt);
      if (oldest === undefined) break;
      this.#admit(oldest);
      for (const name of oldest.names) this.#overtake(oldest, this.#poolOf.get(name)!);
    }
    const at = Math.min(...wanted().map((pool) => this.#opensAt(pool)));
    this.#cancel = Number.isFinite(at) ? this.#clock.wake(at, () => this.#admitNext()) : undefined;
  }

  stop(): void {
    this.#cancel?.();
    for (const entry of this.#entries.values()) this.#admit(entry);
  }
}
