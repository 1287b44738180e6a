import type { DhtRecord, Entry, Horizon } from "../../gen/dht.ts";
import { type Identifier, identifierOf } from "../identifiers.ts";
import { RangeSet } from "../placement/range-set.ts";
import { deletionOf, isNewer, isSameStamp, stampOf } from "./entry.ts";
import type { StoredEntry } from "./entry-store.ts";
import { hasExpired } from "./expiry.ts";
import { Horizons } from "./horizons.ts";
import { precedes } from "./merged-values.ts";
import { type Outcome, Replica, type ReplicaOptions } from "./replica.ts";
import { unknownSince } from "./unknown-writes.ts";

interface Ranges {
  /** The ranges for which this node has all values. */
  readonly complete: RangeSet;
  /** The ranges for which it has the values of a complete copy, but does not answer. */
  readonly inherited: RangeSet;
  /** Incomplete ranges in which it may have acknowledged writes, for example as a stand-in or in a younger table. */
  readonly served: RangeSet;
  readonly horizons: Horizons;
}

const lagMsMax = 1_000;

/** The replica of a node that owns ranges of keys. It knows in which of them it has all values, and up to which date. */
export class RangeReplica extends Replica implements Ranges {
  complete: RangeSet;
  inherited: RangeSet;
  served: RangeSet;
  horizons: Horizons;
  /** The `oldMs` of a majority of owners in the last round, which bounds the writes that a slow clock takes. */
  #agreedOldMs: number;
  /** Whether this node's clock was behind that majority in this run, so that it may have dated expiries too early. */
  #hasLagged = false;
  /** The ranges in which this node was complete when it last ceased to be a member in this run. */
  resigned: RangeSet = new RangeSet();
  /** Counts the ranges that this node has given up since its start. */
  releases = 0;
  /** The values that were never acknowledged, because most owners had no room. */
  readonly #unacknowledged: WeakSet<Entry> = new WeakSet();
  /** The keys of values that were copied since their last round with all owners. Their source still has them. */
  readonly freshCopies: Set<string> = new Set();
  /** The tombstones that a round has brought to a replica with the value. Further nodes may still have that value. */
  readonly lateTombstones: WeakSet<Entry> = new WeakSet();
  /** The date of the earliest write that a copy has added. Each round resets it. */
  earliestCopyMs: number = Number.POSITIVE_INFINITY;

  constructor(options: ReplicaOptions, found: readonly DhtRecord[]) {
    super(options, found);
    const { complete, inherited, served, horizons } = this.state;
    this.complete = new RangeSet(complete);
    this.inherited = new RangeSet(inherited?.spans);
    this.served = new RangeSet(served?.spans);
    this.horizons = new Horizons(horizons?.spans);
    // Until the first round, only a horizon can show that the clock is far behind.
    this.#agreedOldMs = options.wall() <= this.horizons.latestMs ? this.horizons.latestMs : 0;
    const keys = new Set<string>();
    for (const { kind } of found)
      if (kind?.$case === "unacknowledged") keys.add(kind.value);
      else if (kind?.$case === "entry") keys.delete(kind.value.key);
    for (const key of keys) if (this.store.get(key)) this.#unacknowledged.add(this.store.get(key)!);
  }

  /** The complete and the inherited ranges. */
  get held(): RangeSet {
    return this.complete.union(this.inherited.spans);
  }

  /** Tombstones go in rounds, so they stay for at least two. */
  override get keptMs(): number {
    return Math.max(super.keptMs, 2 * this.options.repairIntervalMs);
  }

  agreeOn(oldMs: number): void {
    this.#agreedOldMs = oldMs;
    this.#compareClock();
  }

  /** Returns the later one of this node's `oldMs` and the majority's. */
  #compareClock(): number {
    const { oldMs } = this;
    this.#hasLagged ||= this.#agreedOldMs > oldMs + lagMsMax;
    return Math.max(oldMs, this.#agreedOldMs);
  }

  override clockFor(key: string): number | undefined {
    return super.clockFor(this.#hasLagged ? key : undefined);
  }

  updateRanges(change: Partial<Ranges>): void {
    Object.assign(this, change);
    this.updateState({
      complete: [...this.complete.spans],
      inherited: { spans: [...this.inherited.spans] },
      served: { spans: [...this.served.spans] },
      horizons: { spans: [...this.horizons.spans] },
    });
  }

  resign(): void {
    this.resigned = this.complete;
    this.updateRanges({ complete: new RangeSet(), inherited: this.held });
  }

  raiseHorizons(added: readonly Horizon[]): void {
    const horizons = this.horizons.raised(added);
    if (horizons !== this.horizons) this.updateRanges({ horizons });
  }

  /** Call before entries of a range are dropped. Unless its owners have them all, the rest may still be the last copies. */
  release(after: Identifier, upTo: Identifier, isHandedOver: boolean): void {
    const { complete, inherited, served, horizons } = this;
    this.releases++;
    this.resigned = this.resigned.without(after, upTo);
    if ([complete, inherited, served, horizons].every((ranges) => ranges.within(after, upTo).length === 0))
      return;
    this.updateRanges({
      complete: complete.without(after, upTo),
      inherited: inherited.without(after, upTo),
      served: isHandedOver ? served.without(after, upTo) : served.union(this.held.within(after, upTo)),
      horizons: horizons.without(after, upTo),
    });
  }

  /** Records that other nodes have taken over the entries that this node still has. */
  recordHandover(): void {
    let handedOverMs: number | undefined;
    for (const { entry } of this.store.values())
      handedOverMs = Math.max(handedOverMs ?? 0, entry.stamp!.wallMs);
    if (handedOverMs !== this.state.handedOverMs) this.updateState({ handedOverMs });
  }

  /** Whether this node has an entry for the key that it has not handed over. The new holder may have changed the others. */
  hasSinceHandover(key: string): boolean {
    const entry = this.store.get(key);
    return entry !== undefined && entry.stamp!.wallMs > (this.state.handedOverMs ?? Number.NEGATIVE_INFINITY);
  }

  /** Records that a value is on too few owners to have been acknowledged. Their horizons may pass it while this node is down. */
  markUnacknowledged(entry: Entry): void {
    if (this.store.get(entry.key) !== entry || this.#unacknowledged.has(entry)) return;
    this.#unacknowledged.add(entry);
    this.record({ $case: "unacknowledged", value: entry.key });
  }

  override *journalParts(): Generator<DhtRecord[]> {
    const withMark = (record: DhtRecord): DhtRecord[] =>
      record.kind?.$case === "entry" && this.#unacknowledged.has(record.kind.value)
        ? [record, { kind: { $case: "unacknowledged", value: record.kind.value.key } }]
        : [record];
    for (const part of super.journalParts()) yield part.flatMap(withMark);
  }

  /** Whether a value may be the last copy of an acknowledged write that should last. */
  mayBeLastCopy({ entry, id }: StoredEntry): boolean {
    const hasServed = this.complete.has(id) || this.inherited.has(id) || this.served.has(id);
    const isSpare = !hasServed || this.freshCopies.has(entry.key) || !this.hasSinceHandover(entry.key);
    // The tombstone of an expiry has the value's date, so it can go at once, and this node's clock may not show the expiry.
    const untilMs = this.state.hasJoinedOlder ? this.options.wall() : Number.MAX_SAFE_INTEGER;
    return !isSpare && !this.#unacknowledged.has(entry) && !hasExpired(entry, untilMs);
  }

  /** A younger table has not seen the values of an older one, so its horizons say nothing about them. */
  horizonAt(key: string, foundedAt = 0): number {
    const isOlder = foundedAt > 0 && foundedAt < this.state.foundedAt;
    return isOlder || this.horizons.latestMs === 0 ? 0 : this.horizons.at(identifierOf(key));
  }

  /**
   * Refuses a write that is dated more than half of `keptMs` ago. So each acknowledged write is on a majority long before any
   * round can raise a horizon beyond it.
   */
  override accept(entries: readonly Entry[]): Outcome {
    const oldMs = this.#compareClock();
    for (const entry of entries) {
      const { wallMs } = stampOf(entry);
      if (entry.since && this.#hasMissedDeletion(entry))
        return { newer: [], full: false, retryWallMs: wallMs };
      const horizonMs = wallMs <= this.horizons.latestMs ? this.horizonAt(entry.key) : 0;
      if (wallMs > horizonMs && (oldMs === 0 || wallMs > oldMs + this.keptMs / 2)) continue;
      return { newer: [], full: false, retryWallMs: Math.max(horizonMs + 1, Math.ceil(oldMs + this.keptMs)) };
    }
    if (this.freshCopies.size > 0) for (const { key } of entries) this.freshCopies.delete(key);
    return super.accept(entries);
  }

  /** Whether a merged put has read the key before a deletion, so that it has the deleted value's `since`. */
  #hasMissedDeletion({ key, stamp, since, after }: Entry): boolean {
    const held = this.store.get(key);
    const deletion = held && deletionOf(held);
    if (deletion === undefined || isSameStamp(since, stamp)) return false;
    return precedes(since!, isNewer(deletion, after) ? deletion : held!.confirmed);
  }

  /** Stores copies from the table with this founding date. Refuses values that may have been deleted before the horizon. */
  copyFrom(foundedAt: number, entries: readonly Entry[], extraBytes = 0): Outcome {
    const { store, freshCopies } = this;
    const taken = [];
    const keys = [];
    for (const entry of entries) {
      const [held, horizonMs] = [store.get(entry.key), this.horizonAt(entry.key, foundedAt)];
      const sinceMs = unknownSince(this.options, held, entry);
      if (horizonMs > 0 && sinceMs <= horizonMs) keys.push(entry.key);
      else if (held || !entry.deleted || stampOf(entry).wallMs > horizonMs)
        taken.push({ entry, held, sinceMs });
    }
    const outcome = this.copy(
      taken.map(({ entry }) => entry),
      extraBytes,
    );
    for (const { entry, held, sinceMs } of taken) {
      const stored = store.get(entry.key);
      if (stored?.deleted && held?.deleted === false) this.lateTombstones.add(stored);
      if (entry.deleted || stored === held) continue;
      this.earliestCopyMs = Math.min(this.earliestCopyMs, sinceMs);
      if (held?.deleted !== false || !this.options.merge) freshCopies.add(entry.key);
    }
    return keys.length > 0 ? { ...outcome, refused: { keys } } : outcome;
  }

  override drop(key: string): void {
    this.freshCopies.delete(key);
    super.drop(key);
  }
}
