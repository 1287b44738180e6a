import type { Entry, ReplicaRecord } from "../../gen/replica.ts";
import { compareEntries, type Stamped } from "./entry.ts";

export interface TombstoneOptions {
  /** How long a tombstone is active: gossiped, and part of the digests. */
  readonly certificateMs: number;
  /** How long a tombstone is kept after `certificateMs`. It is only gossiped again if an older value of its key returns. */
  readonly dormantMs: number;
  /** Whether this node keeps the dormant tombstone of a key. */
  readonly keepsDormant: (key: string) => boolean;
}

export interface ReplicaSink {
  /** Called with each record to be written to disk, in order. */
  record(record: ReplicaRecord): void;
  /** Called when the value that readers see for a key has changed. */
  changed(entry: Entry): void;
}

/** An entry as a replica stores it. */
export interface Slot {
  entry: Entry;
  /** For a tombstone: when it was last activated, by the monotonic clock. */
  activatedAt: number;
  /** For a dormant tombstone: other nodes keep it for `dormantMs`, and this one only until its next sweep. */
  isSurplus?: boolean;
}

/** The replica that the tombstones belong to. Its entries include the active tombstones. */
interface Owner {
  put(entry: Entry, now: number): Slot;
  remove(slot: Slot): void;
  /** Called for an expired tombstone. */
  drop(entry: Entry): void;
}

/**
 * The tombstones of one replica, which keep deleted keys deleted (the "death certificates" of Demers et al. 1987, section 2).
 * An expired tombstone simply goes, because the context still has the writes that it has deleted.
 */
export class Tombstones {
  readonly #options: TombstoneOptions;
  readonly #sink: ReplicaSink;
  readonly #owner: Owner;
  readonly active: Set<Slot> = new Set();
  readonly dormant: Map<string, Slot> = new Map();
  readonly #counts = { woken_total: 0, forgotten_total: 0 };

  constructor(options: TombstoneOptions, sink: ReplicaSink, owner: Owner) {
    this.#options = options;
    this.#sink = sink;
    this.#owner = owner;
  }

  dormantOf(key: string): Slot | undefined {
    return this.dormant.get(key);
  }

  /** Activates the dormant tombstone of a key if this version is older than the deletion (section 2.2). */
  reactivateFor(version: Stamped & { readonly key: string }, now: number): Slot | undefined {
    const slot = this.dormantOf(version.key);
    if (slot === undefined || compareEntries(version, slot.entry) >= 0) return undefined;
    this.dormant.delete(version.key);
    this.#counts.woken_total++;
    return this.#owner.put({ ...slot.entry, ageMs: 0 }, now);
  }

  /**
   * Called when another node sends the same tombstone. If its copy is younger by at least half of `certificateMs`, the
   * tombstone was reactivated there because an older value reappeared. This node then adopts the younger age. Smaller
   * differences are only caused by slow messages.
   */
  adoptAge(slot: Slot, { key, deleted, ageMs }: Entry, now: number): void {
    const { certificateMs } = this.#options;
    if (!deleted || now - ageMs - slot.activatedAt < certificateMs / 2) return;
    slot.activatedAt = now - ageMs;
    if (ageMs < certificateMs && this.dormant.delete(key)) this.#owner.put({ ...slot.entry, ageMs }, now);
  }

  /** Activates a dormant tombstone again if a peer's copy is too young to retire, so that both retire it at the same time. */
  waitForPeer(entry: Entry, now: number): void {
    const slot = this.dormantOf(entry.key);
    if (slot === undefined || compareEntries(entry, slot.entry) !== 0) return;
    if (entry.ageMs >= this.#options.certificateMs) return;
    this.dormant.delete(entry.key);
    this.#owner.put({ ...slot.entry, ageMs: entry.ageMs }, now);
  }

  /** Makes an active tombstone dormant if it is old enough. Returns whether it did. */
  retire(slot: Slot, now: number): boolean {
    if (!slot.entry.deleted || now - slot.activatedAt < this.#options.certificateMs) return false;
    this.#owner.remove(slot);
    this.#makeDormant(slot, now);
    return true;
  }

  /** Makes old active tombstones dormant, and drops the dormant ones that have expired. O(tombstones). */
  sweep(now: number): void {
    for (const slot of this.active) this.retire(slot, now);
    for (const slot of this.dormant.values()) {
      if (!this.#hasExpired(slot, now)) continue;
      this.#counts.forgotten_total++;
      this.#owner.drop(slot.entry);
    }
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#counts, certificates: this.active.size, dormant: this.dormant.size };
  }

  #makeDormant(slot: Slot, now: number): void {
    this.dormant.set(slot.entry.key, slot);
    const value = { entry: withAge(slot, now), dormant: true };
    this.#sink.record({ record: { $case: "stored", value } });
  }

  #hasExpired(slot: Slot, now: number): boolean {
    const { certificateMs, dormantMs, keepsDormant } = this.#options;
    // Decided here, because the journal does not store it.
    slot.isSurplus ??= !keepsDormant(slot.entry.key);
    return now - slot.activatedAt >= certificateMs + (slot.isSurplus ? 0 : dormantMs);
  }
}

/** The entry as it is sent or stored: a tombstone with its current age. */
export function withAge({ entry, activatedAt }: Slot, now: number): Entry {
  return entry.deleted ? { ...entry, ageMs: Math.max(0, Math.floor(now - activatedAt)) } : entry;
}
