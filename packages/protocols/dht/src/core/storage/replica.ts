import type { Effect, Persist } from "@coterie/node-kit";
import type { DhtRecord, Entry, ReplicaState, Stamp, Written } from "../../gen/dht.ts";
import { batches, bytesOf, combine, deletionOf, isNewer, memoryOf, stampOf } from "./entry.ts";
import { EntryStore } from "./entry-store.ts";
import { addsExpiry, expiryOf, hasExpired, tombstoneOf, withoutExpiry } from "./expiry.ts";
import type { TableKind } from "./unknown-writes.ts";

export interface ReplicaOptions extends TableKind {
  readonly bytesMax: number;
  readonly batchBytesMax: number;
  readonly keepDeletedMs: number;
  readonly repairIntervalMs: number;
  readonly wall: () => number;
  readonly isDiskFull?: () => boolean;
  /** The memory that the core needs for each entry, besides the entry itself. */
  readonly trackingBytes?: number;
}

/** The reply to a write. */
export type Outcome = Omit<Written, "status">;

export const defaultKeepDeletedMs: number = 10 * 24 * 3_600_000;

/** Even without room, a tombstone stays for this many rounds, so that a node that takes part in them misses none. */
const keptRoundsMin = 4;
/** Share of `bytesMax` for tombstones that are kept longer than necessary. With `keepsForRoom`, it is the minimum. */
const oldTombstonesShare = 1 / 32;
/** Size of the parts in which a journal is compacted. A concurrent write waits for at most one part. */
const journalPartBytes = 2 ** 20;
/** Minimum time between two searches for expired values. A read does not depend on these searches. */
const expiryIntervalMs = 1_000;

/** The entries that one node stores. `persist` writes the changes to disk, before any acknowledgement is sent. */
export class Replica {
  readonly options: ReplicaOptions;
  readonly store: EntryStore = new EntryStore();
  state: ReplicaState = { foundedAt: 0, complete: [], members: 0, seenWallMs: 0 };
  /** The keys that this node or a peer has just failed to merge. The core takes them out and reports them. */
  readonly unmerged: string[] = [];
  #records: DhtRecord[] = [];
  /** The monotonic time of the last `advance`. */
  #now = Number.NEGATIVE_INFINITY;
  #expiredAt = Number.NEGATIVE_INFINITY;

  constructor(options: ReplicaOptions, found: readonly DhtRecord[]) {
    this.options = options;
    for (const { kind } of found)
      if (kind?.$case === "entry") this.store.put(kind.value);
      else if (kind?.$case === "dropped") this.store.drop(kind.value);
      else if (kind?.$case === "state") this.state = kind.value;
  }

  /** Whether tombstones are dropped only for room. They then do not count against `bytesMax`. */
  get keepsForRoom(): boolean {
    return this.options.keepDeletedMs === Number.POSITIVE_INFINITY;
  }

  /** The minimum time for which tombstones are kept. */
  get keptMs(): number {
    const { keepDeletedMs, repairIntervalMs } = this.options;
    return this.keepsForRoom ? keptRoundsMin * repairIntervalMs : keepDeletedMs;
  }

  /** By this node's clock, tombstones up to this date are old enough to be dropped. */
  get oldMs(): number {
    return Math.max(0, Math.ceil(this.options.wall() - this.keptMs) - 1);
  }

  /** Whether the journal waits for room. The node then accepts no entries, because their records would pile up in memory. */
  get isDiskFull(): boolean {
    return this.options.isDiskFull?.() === true;
  }

  updateState(change: Partial<ReplicaState>): void {
    this.state = { ...this.state, ...change };
    this.record({ $case: "state", value: this.state });
  }

  protected record(kind: DhtRecord["kind"]): void {
    this.#records.push({ kind });
  }

  /** Call before each input. Replaces values by tombstones once the monotonic clock shows that they have expired. */
  advance(now: number): void {
    this.#now = now;
    if (now - this.#expiredAt < expiryIntervalMs) return;
    this.#expiredAt = now;
    for (const [key, deadline] of this.store.expiries) if (deadline <= now) this.get(key);
  }

  /** Returns a key's entry. A value that has certainly expired is first replaced by its tombstone. */
  get(key: string): Entry | undefined {
    const deadline = this.store.expiries.get(key);
    if (deadline !== undefined && deadline <= this.#now) this.#put(tombstoneOf(this.store.get(key)!));
    return this.store.get(key);
  }

  /** The wall clock for a reply about a key. Undefined while the monotonic clock measures its time to live, and knows better. */
  clockFor(key?: string): number | undefined {
    const isMeasured = key !== undefined && Number.isFinite(this.store.expiries.get(key));
    return isMeasured ? undefined : Math.max(0, Math.floor(this.options.wall()));
  }

  /** The keys of values that have expired only by the wall clock, which may be wrong. */
  seeminglyExpired(): string[] {
    const { store } = this;
    const wallMs = this.options.wall();
    const keys = [];
    for (const [key, deadline] of store.expiries)
      if (deadline > this.#now + expiryIntervalMs && hasExpired(store.get(key)!, wallMs)) keys.push(key);
    return keys;
  }

  /** The tombstones that are old enough to be dropped. O(entries). */
  oldTombstones(): Entry[] {
    const { oldMs } = this;
    const old = [];
    for (const { entry } of this.store.values())
      if (entry.deleted && stampOf(entry).wallMs <= oldMs) old.push(entry);
    return old;
  }

  /**
   * If the old tombstones lack room, the date up to which the older half of them reaches. Their room is a share of `bytesMax`, or
   * with `keepsForRoom`, the memory that values leave.
   */
  excessUntilMs(): number | undefined {
    const { store } = this;
    const { bytesMax, trackingBytes = 0 } = this.options;
    const freeBytes = this.keepsForRoom ? bytesMax - (store.bytes - store.tombstoneBytes) : 0;
    const fit = (bytes: number, memory: number, count: number): boolean =>
      bytes <= bytesMax * oldTombstonesShare || memory + count * trackingBytes <= freeBytes;
    if (fit(store.tombstoneBytes, store.tombstoneMemory, store.tombstones)) return undefined;
    const old = this.oldTombstones();
    const total = (sizeOf: (entry: Entry) => number): number =>
      old.reduce((sum, entry) => sum + sizeOf(entry), 0);
    if (fit(total(bytesOf), total(memoryOf), old.length)) return undefined;
    const dates = old.map((entry) => stampOf(entry).wallMs).sort((a, b) => a - b);
    return dates[Math.floor(dates.length / 2)];
  }

  /** Stores a caller's write. Its time to live begins now, so this node can end it by the monotonic clock. */
  accept(entries: readonly Entry[]): Outcome {
    const { store } = this;
    const { order } = store;
    const outcome = this.#write(entries, 0);
    for (const entry of entries) {
      if (entry.expiresAtMs === undefined || (store.orderOf(entry) ?? 0) <= order) continue;
      store.expiries.set(entry.key, this.#now + expiryOf(entry)! - this.options.wall());
    }
    return outcome;
  }

  /** Stores another node's entries. They may exceed `bytesMax` by `extraBytes`. */
  copy(entries: readonly Entry[], extraBytes = 0): Outcome {
    const wallMs = this.options.wall();
    const copies = entries.map((entry) => (hasExpired(entry, wallMs) ? withoutExpiry(entry) : entry));
    return this.#write(copies, extraBytes);
  }

  /** Whether the entries fit into `bytesMax`. */
  fits(entries: readonly Entry[], extraBytes = 0): boolean {
    const { store, keepsForRoom } = this;
    const counted = (entry: Entry | undefined): number =>
      entry === undefined || (keepsForRoom && entry.deleted) ? 0 : bytesOf(entry);
    const bytes = entries.reduce((sum, entry) => sum + counted(entry) - counted(store.get(entry.key)), 0);
    const used = keepsForRoom ? store.bytes - store.tombstoneBytes : store.bytes;
    const isWithin = used + bytes <= this.options.bytesMax + extraBytes;
    return bytes <= 0 || isWithin || entries.every(({ deleted }) => deleted);
  }

  /** Without room, only deletions are stored, because they make room. */
  #write(entries: readonly Entry[], extraBytes: number): Outcome {
    const fits = this.fits(entries, extraBytes);
    const newer = [];
    const keys = [];
    for (const entry of entries) {
      if (!fits && !entry.deleted) continue;
      const before = this.store.get(entry.key);
      if (!this.keep(entry, before)) keys.push(entry.key);
      const stamp = before && this.#overtaking(before, entry);
      if (stamp && isNewer(stamp, stampOf(entry))) newer.push(stamp);
    }
    this.unmerged.push(...keys);
    if (!fits) return { newer: [], full: true };
    return keys.length > 0 ? { newer: [], full: true, unmerged: { keys } } : { newer, full: false };
  }

  /** Stores the later one of two versions, or merges them. Returns false if they cannot be merged. */
  protected keep(entry: Entry, before: Entry | undefined): boolean {
    const kept = before && !addsExpiry(entry, before) ? combine(before, entry, this.options.merge) : entry;
    if (kept) this.#put(kept);
    return kept !== undefined;
  }

  /** The timestamp that a write must follow to take effect. */
  #overtaking(before: Entry, { deleted, confirmed }: Entry): Stamp | undefined {
    const { merge, siblings } = this.options;
    if (merge === undefined) return stampOf(before);
    if (siblings || (deleted && confirmed)) return undefined;
    return deleted ? stampOf(before) : deletionOf(before);
  }

  #put(entry: Entry): void {
    if (this.store.put(entry)) this.record({ $case: "entry", value: entry });
  }

  drop(key: string): void {
    if (this.store.get(key) === undefined) return;
    this.store.drop(key);
    this.record({ $case: "dropped", value: key });
  }

  /** Returns as many of the keys' entries as fit into one message, but at least one. */
  read(keys: readonly string[]): Entry[] {
    const found = keys.flatMap((key) => this.get(key) ?? []);
    const [entries = []] = batches(found, this.options.batchBytesMax);
    return entries;
  }

  /** Writes the collected changes to disk before the given effects take place. */
  persist<M, Own>(whenDurable: readonly Effect<M, DhtRecord, Own>[]): readonly Persist<M, DhtRecord, Own>[] {
    const records = this.#records;
    if (records.length === 0 && whenDurable.length === 0) return [];
    this.#records = [];
    return [{ type: "persist", records, whenDurable }];
  }

  /** The complete state, in parts of about `journalPartBytes`, for a compacted journal. */
  *journalParts(): Generator<DhtRecord[]> {
    let part: DhtRecord[] = [{ kind: { $case: "state", value: this.state } }];
    let bytes = 0;
    for (const { entry } of this.store.values()) {
      part.push({ kind: { $case: "entry", value: entry } });
      bytes += bytesOf(entry);
      if (bytes < journalPartBytes) continue;
      yield part;
      part = [];
      bytes = 0;
    }
    if (part.length > 0) yield part;
  }
}
