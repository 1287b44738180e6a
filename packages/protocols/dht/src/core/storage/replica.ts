import type { Effect, Persist } from "@coterie/host";
import type {
  Compare,
  Compared,
  DhtRecord,
  Difference,
  Entries,
  Entry,
  Range,
  ReplicaState,
  ReplicaStatus,
  Written,
} from "../../gen/dht.ts";
import { distance, type Identifier, identifierBits } from "../identifiers.ts";
import { RangeSet } from "../placement/range-set.ts";
import { batches, bytesOf, combine, compareStamps, type Merge, stampOf } from "./entry.ts";
import { EntryStore } from "./entry-store.ts";
import { entryAt } from "./expiry.ts";

export interface ReplicaOptions {
  readonly bytesMax: number;
  readonly batchBytesMax: number;
  readonly keepDeletedMs: number;
  readonly wall: () => number;
  readonly isDiskFull?: () => boolean;
  /** Merges concurrent versions. Without it, the later write wins. */
  readonly merge?: Merge | undefined;
  /** Whether deletions are merged too. A deletion then only removes the values that its writer has seen. */
  readonly siblings?: boolean;
}

/** Ranges with at most this many entries are compared by a list of versions, larger ranges in parts. */
const versionsMax = 128;
const parts = 16;
/** Share of `bytesMax` for tombstones that are kept longer than necessary. */
const oldTombstonesShare = 1 / 32;
/** Size of the parts in which a journal is compacted. A concurrent write waits for at most one part. */
const journalPartBytes = 2 ** 20;
/** No further ranges are added to an answer once it contains this many versions. */
const answerVersionsMax = 1_024;
/** Minimum time between two searches for expired values. A read does not depend on these searches. */
const expiryIntervalMs = 1_000;

/**
 * The values that one node stores, with the ranges for which it has all values. `persist` writes the changes to disk, before any
 * acknowledgement is sent.
 */
export class Replica {
  readonly #options: ReplicaOptions;
  readonly store: EntryStore = new EntryStore();
  state: ReplicaState = { foundedAt: 0, complete: [], members: 0, seenWallMs: 0 };
  /** The ranges for which this node has all values. */
  complete: RangeSet = new RangeSet();
  #records: DhtRecord[] = [];
  #expiredAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: ReplicaOptions, found: readonly DhtRecord[]) {
    this.#options = options;
    for (const { kind } of found)
      if (kind?.$case === "entry") this.store.put(kind.value);
      else if (kind?.$case === "dropped") this.store.drop(kind.value);
      else if (kind?.$case === "state") this.state = kind.value;
    this.complete = new RangeSet(this.state.complete);
  }

  /** Whether this node was away so long that it may have missed deletions whose tombstones were dropped. */
  get isStale(): boolean {
    const { seenWallMs } = this.state;
    return seenWallMs > 0 && this.#options.wall() - seenWallMs > this.#options.keepDeletedMs;
  }

  /** Whether the journal waits for room. The node then accepts no entries, because their records would pile up in memory. */
  get isDiskFull(): boolean {
    return this.#options.isDiskFull?.() === true;
  }

  updateState(change: Partial<Omit<ReplicaState, "complete">>, complete: RangeSet = this.complete): void {
    this.complete = complete;
    this.state = { ...this.state, ...change, complete: [...complete.spans] };
    this.#records.push({ kind: { $case: "state", value: this.state } });
  }

  /** The ranges for which this node has the values of a complete copy, but does not answer. */
  get inherited(): RangeSet {
    return new RangeSet(this.state.inherited?.spans);
  }

  /** The complete and the inherited ranges. */
  get held(): RangeSet {
    return this.complete.union(this.inherited.spans);
  }

  updateRanges(complete: RangeSet, inherited: RangeSet): void {
    this.updateState({ inherited: { spans: [...inherited.spans] } }, complete);
  }

  /** The status sent with replies about a range. `isComplete`: this node has all values in the range. */
  status(isComplete: boolean): ReplicaStatus {
    const stale = this.isStale;
    return { foundedAt: isComplete && !stale ? this.state.foundedAt : 0, stale };
  }

  /** Returns a key's entry. An expired value is first replaced by its tombstone. */
  get(key: string): Entry | undefined {
    const stored = this.store.get(key);
    if (stored === undefined || !this.store.expiries.has(key)) return stored;
    const entry = entryAt(stored, this.#options.wall());
    if (this.store.put(entry)) this.#records.push({ kind: { $case: "entry", value: entry } });
    return entry;
  }

  /** Replaces expired values by tombstones, which makes room and tells the other holders. */
  expire(): void {
    if (this.store.expiries.size === 0) return;
    const wallMs = this.#options.wall();
    // The wall clock may have been set back.
    if (Math.abs(wallMs - this.#expiredAtMs) < expiryIntervalMs) return;
    this.#expiredAtMs = wallMs;
    for (const [key, expiry] of this.store.expiries) if (expiry <= wallMs) this.get(key);
  }

  isDroppable(entry: Entry): boolean {
    const { forgottenMs = Number.POSITIVE_INFINITY } = this.state;
    return this.#isOldTombstone(entry) && entry.stamp!.wallMs <= forgottenMs;
  }

  #isOldTombstone({ deleted, stamp }: Entry): boolean {
    return deleted && this.#options.wall() - stamp!.wallMs > this.#options.keepDeletedMs;
  }

  /** Whether the old tombstones are within their share of `bytesMax`. */
  get hasRoomForTombstones(): boolean {
    let bytes = 0;
    for (const { entry } of this.store.values()) if (this.#isOldTombstone(entry)) bytes += bytesOf(entry);
    return bytes <= this.#options.bytesMax * oldTombstonesShare;
  }

  /** Limits the size of old tombstones. If they exceed the limit, the older half may be dropped. */
  limitTombstones(): void {
    if (this.hasRoomForTombstones) return;
    const old = [...this.store.values()].flatMap(({ entry }) => (this.#isOldTombstone(entry) ? entry : []));
    const dates = old.map(({ stamp }) => stamp!.wallMs).sort((a, b) => a - b);
    const forgottenMs = Math.max(this.state.forgottenMs ?? 0, dates[Math.floor(dates.length / 2)]!);
    this.updateState({ forgottenMs });
  }

  /**
   * Stores entries that are newer than the stored ones, or merges both. Returns undefined if there is no room. Deletions are
   * stored nevertheless, because they make room.
   */
  write(received: readonly Entry[]): Omit<Written, "status" | "full"> | undefined {
    this.expire();
    const wallMs = this.#options.wall();
    const entries = received.map((entry) => entryAt(entry, wallMs));
    if (this.#fits(entries)) return this.#write(entries);
    this.#write(entries.filter(({ deleted }) => deleted));
    return undefined;
  }

  #fits(entries: readonly Entry[]): boolean {
    const { store } = this;
    const more = ({ key }: Entry, bytes: number): number => {
      const before = store.get(key);
      return before ? bytes - bytesOf(before) : bytes;
    };
    const bytes = entries.reduce((sum, entry) => sum + more(entry, bytesOf(entry)), 0);
    return (
      bytes <= 0 || store.bytes + bytes <= this.#options.bytesMax || entries.every(({ deleted }) => deleted)
    );
  }

  #write(entries: readonly Entry[]): Omit<Written, "status" | "full"> | undefined {
    const newer = [];
    const { merge, siblings } = this.#options;
    for (const entry of entries) {
      const before = this.store.get(entry.key);
      if (before === undefined && this.isDroppable(entry)) continue;
      const kept = before ? combine(before, entry, merge) : entry;
      if (kept === undefined) return undefined;
      const isMerged = merge !== undefined && (siblings || (!before?.deleted && !entry.deleted));
      if (this.store.put(kept)) this.#records.push({ kind: { $case: "entry", value: kept } });
      else if (before && !isMerged && compareStamps(stampOf(before), stampOf(entry)) > 0)
        newer.push(stampOf(before));
    }
    return { newer };
  }

  drop(key: string): void {
    if (this.store.get(key) === undefined) return;
    this.store.drop(key);
    this.#records.push({ kind: { $case: "dropped", value: key } });
  }

  /** Returns as many of the keys' entries as fit into one message, but at least one. */
  read(keys: readonly string[]): Pick<Entries, "entries"> {
    const found = keys.flatMap((key) => this.get(key) ?? []);
    const [entries = []] = batches(found, this.#options.batchBytesMax);
    return { entries };
  }

  range(after: Identifier, upTo: Identifier): Range {
    return { after, upTo, sum: this.store.sum(after, upTo).sum };
  }

  /** The differences between this node's entries and those of the sender, as far as they fit into one message. */
  compare({ ranges }: Compare): Compared {
    const differences: Difference[] = [];
    let versions = 0;
    for (const range of ranges) {
      if (versions >= answerVersionsMax) break;
      const difference = this.#difference(range);
      versions += difference.versions.length;
      differences.push(difference);
    }
    return { differences };
  }

  #difference({ after, upTo, sum: theirs }: Range): Difference {
    const status = this.status(this.complete.covers(after, upTo));
    const { count, sum } = this.store.sum(after, upTo);
    if (sum === theirs) return { status, same: true, parts: [], versions: [] };
    // A single identifier cannot be split, however many keys share it.
    if (count > versionsMax && distance(after, upTo) !== 1)
      return { status, same: false, parts: this.#parts(after, upTo), versions: [] };
    const versions = [...this.store.within(after, upTo)].map(({ entry: { key, stamp } }) => ({ key, stamp }));
    return { status, same: false, parts: [], versions };
  }

  #parts(after: Identifier, upTo: Identifier): Range[] {
    const whole = distance(after, upTo) || 2 ** identifierBits;
    const width = Math.ceil(whole / parts);
    const ranges: Range[] = [];
    for (let from = after, left = whole; left > 0; left -= width) {
      const to = left > width ? (from + width) % 2 ** identifierBits : upTo;
      ranges.push(this.range(from, to));
      from = to;
    }
    return ranges;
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
