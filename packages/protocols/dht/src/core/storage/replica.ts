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
  Stamp,
  Written,
} from "../../gen/dht.ts";
import { distance, type Identifier, identifierBits } from "../identifiers.ts";
import { RangeSet } from "../placement/range-set.ts";
import { batches, bytesOf, combine, compareStamps, type Merge, memoryOf, stampOf } from "./entry.ts";
import { EntryStore, type Omitted } from "./entry-store.ts";
import { entryAt } from "./expiry.ts";

export interface ReplicaOptions {
  readonly bytesMax: number;
  readonly batchBytesMax: number;
  readonly keepDeletedMs: number;
  readonly repairIntervalMs: number;
  readonly wall: () => number;
  readonly isDiskFull?: () => boolean;
  /** Merges concurrent versions. Without it, the later write wins. */
  readonly merge?: Merge | undefined;
  /** Whether deletions are merged too. A deletion then only removes the values that its writer has seen. */
  readonly siblings?: boolean;
  /** The memory that the core needs for each entry, besides the entry itself. */
  readonly trackingBytes?: number;
}

export const defaultKeepDeletedMs: number = 10 * 24 * 3_600_000;

/** Even without room, a tombstone stays for this many rounds, so that a node that takes part in them is never stale. */
const keptRoundsMin = 4;
/** Ranges with at most this many entries are compared by a list of versions, larger ranges in parts. */
const versionsMax = 128;
const parts = 16;
/** Share of `bytesMax` for tombstones that are kept longer than necessary. With `keepsForRoom`, it is the minimum. */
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
  /** The keys that this node or a peer has just failed to merge. The core takes them out and reports them. */
  readonly unmerged: string[] = [];
  #records: DhtRecord[] = [];
  #expiredAtMs = Number.NEGATIVE_INFINITY;
  /** The last reading of the wall clock. */
  #wallMs: number;
  /** The date of the last contact before the clock was set back. */
  #formerSeenMs = 0;
  /** The two parts of each entry that this node has merged while it is stale. Its own part may have been deleted. */
  readonly #unverified: Map<string, { readonly own: Entry; readonly received: Entry }> = new Map();

  constructor(options: ReplicaOptions, found: readonly DhtRecord[]) {
    this.#options = options;
    for (const { kind } of found)
      if (kind?.$case === "entry") this.store.put(kind.value);
      else if (kind?.$case === "dropped") this.store.drop(kind.value);
      else if (kind?.$case === "state") this.state = kind.value;
    this.complete = new RangeSet(this.state.complete);
    // If the last contact is dated far in the future, this node cannot tell how long it was away.
    if (this.state.seenWallMs - options.wall() > this.#keptMs) this.#lowerContact(1);
    this.#wallMs = Math.max(this.state.seenWallMs, options.wall());
  }

  /** Whether this node was away so long that it may have missed deletions whose tombstones were dropped. */
  get isStale(): boolean {
    return this.wasAway && this.mayHaveDroppedSince(this.state.seenWallMs);
  }

  /** Whether this node was away for longer than the minimum time for which tombstones are kept. */
  get wasAway(): boolean {
    const { seenWallMs } = this.state;
    return seenWallMs > 0 && this.#options.wall() - seenWallMs > this.#keptMs;
  }

  /** Whether tombstones are dropped only for room. They then do not count against `bytesMax`. */
  get keepsForRoom(): boolean {
    return this.#options.keepDeletedMs === Number.POSITIVE_INFINITY;
  }

  /** The minimum time for which tombstones are kept. */
  get #keptMs(): number {
    const { keepDeletedMs, repairIntervalMs } = this.#options;
    return this.keepsForRoom ? keptRoundsMin * repairIntervalMs : keepDeletedMs;
  }

  /** How often a node records that it is in contact with others. */
  get contactIntervalMs(): number {
    return this.keepsForRoom ? this.#options.repairIntervalMs / 2 : this.#keptMs / 100;
  }

  /** Whether the table may have dropped a tombstone that a round at this time has not seen. */
  mayHaveDroppedSince(seenWallMs: number): boolean {
    const { wall, repairIntervalMs } = this.#options;
    const { discardedMs } = this.state;
    if (wall() - seenWallMs <= this.#keptMs) return false;
    // The margin allows for deletions during that round.
    return discardedMs === undefined || (discardedMs > 0 && discardedMs > seenWallMs - repairIntervalMs);
  }

  /** Starts or stops recording `discardedMs` if `keepDeletedMs` has changed. Not for Kademlia, which has `forgottenMs`. */
  trackDiscarded(): void {
    const { discardedMs, seenWallMs } = this.state;
    if (this.keepsForRoom === (discardedMs !== undefined)) return;
    // Until now, this node has dropped tombstones by age.
    const byAge = Math.max(0, Math.floor(seenWallMs - defaultKeepDeletedMs));
    this.updateState({ discardedMs: this.keepsForRoom ? byAge : undefined });
  }

  /** The field that tells peers which tombstones may be dropped. Empty if this node drops them by age. */
  get discarded(): Pick<ReplicaState, "discardedMs"> {
    const { discardedMs } = this.state;
    return discardedMs === undefined ? {} : { discardedMs };
  }

  /** Nodes that keep tombstones for room drop the same ones, because they would otherwise send them to each other in each round. */
  learnDiscarded(discardedMs = 0): void {
    if (discardedMs > (this.state.discardedMs ?? Number.POSITIVE_INFINITY)) this.updateState({ discardedMs });
  }

  /** Whether the journal waits for room. The node then accepts no entries, because their records would pile up in memory. */
  get isDiskFull(): boolean {
    return this.#options.isDiskFull?.() === true;
  }

  updateState(change: Partial<Omit<ReplicaState, "complete">>, complete: RangeSet = this.complete): void {
    this.complete = complete;
    this.state = { ...this.state, ...change, complete: [...complete.spans] };
    this.#records.push({ kind: { $case: "state", value: this.state } });
    if (this.#unverified.size > 0 && !this.isStale) this.#unverified.clear();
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

  /** If the clock was set back, the last contact moves with it. A date in the future would hide a long absence. */
  #followClock(wallMs: number): void {
    const { seenWallMs } = this.state;
    const isReached = (dateMs: number): boolean => dateMs - wallMs <= this.contactIntervalMs;
    if (!isReached(seenWallMs))
      this.#lowerContact(Math.max(1, wallMs - Math.max(0, this.#wallMs - seenWallMs)));
    // A clock that was far behind has been corrected, so the former date was right.
    else if (wallMs - this.#wallMs > this.#keptMs && isReached(this.#formerSeenMs))
      this.updateState({ seenWallMs: Math.max(seenWallMs, this.#formerSeenMs) });
    this.#wallMs = wallMs;
  }

  #lowerContact(seenWallMs: number): void {
    this.#formerSeenMs = this.state.seenWallMs;
    this.updateState({ seenWallMs });
  }

  /** Replaces expired values by tombstones, which makes room and tells the other holders. */
  expire(): void {
    const wallMs = this.#options.wall();
    this.#followClock(wallMs);
    if (this.store.expiries.size === 0) return;
    // The wall clock may have been set back.
    if (Math.abs(wallMs - this.#expiredAtMs) < expiryIntervalMs) return;
    this.#expiredAtMs = wallMs;
    for (const [key, expiry] of this.store.expiries) if (expiry <= wallMs) this.get(key);
  }

  isDroppable(entry: Entry): boolean {
    return entry.deleted && this.#isDroppableDate(stampOf(entry).wallMs);
  }

  get hasDroppable(): boolean {
    return this.#isDroppableDate(this.store.oldestTombstoneMs);
  }

  /** Whether a deletion that followed the entry may have lost its tombstone, by now or before a version was written. */
  mayBeDeleted({ stamp }: Entry, before?: Stamp): boolean {
    const { wallMs } = stamp!;
    return this.#isDroppableDate(wallMs) && (before === undefined || before.wallMs - wallMs > this.#keptMs);
  }

  #isDroppableDate(wallMs: number): boolean {
    const { discardedMs, forgottenMs = discardedMs ?? Number.POSITIVE_INFINITY } = this.state;
    return wallMs <= forgottenMs && this.#options.wall() - wallMs > this.#keptMs;
  }

  #isOldTombstone({ deleted, stamp }: Entry): boolean {
    return deleted && this.#options.wall() - stamp!.wallMs > this.#keptMs;
  }

  /**
   * Whether the old tombstones are within their share of `bytesMax`, or with `keepsForRoom`, their memory fits into the room that
   * values leave.
   */
  get hasRoomForTombstones(): boolean {
    const { store } = this;
    const { bytesMax, trackingBytes = 0 } = this.#options;
    const freeBytes = this.keepsForRoom ? bytesMax - (store.bytes - store.tombstoneBytes) : 0;
    const fit = (bytes: number, memory: number): boolean =>
      bytes <= bytesMax * oldTombstonesShare || memory <= freeBytes;
    if (fit(store.tombstoneBytes, store.tombstoneMemory + store.tombstones * trackingBytes)) return true;
    let [bytes, memory] = [0, 0];
    for (const { entry } of store.values()) {
      if (!this.#isOldTombstone(entry)) continue;
      bytes += bytesOf(entry);
      memory += memoryOf(entry) + trackingBytes;
    }
    return fit(bytes, memory);
  }

  /** If the old tombstones lack room, the older half may be dropped. Returns whether more may be dropped than before. */
  limitTombstones(): boolean {
    if (this.hasRoomForTombstones) return false;
    const before = this.state;
    const old = [...this.store.values()].flatMap(({ entry }) => (this.#isOldTombstone(entry) ? entry : []));
    const dates = old.map(({ stamp }) => stamp!.wallMs).sort((a, b) => a - b);
    const middle = dates[Math.floor(dates.length / 2)]!;
    if (this.state.discardedMs !== undefined) this.learnDiscarded(middle);
    else if (middle > (this.state.forgottenMs ?? 0)) this.updateState({ forgottenMs: middle });
    return this.state !== before;
  }

  /**
   * Stores entries that are newer than the stored ones, or merges both. Returns undefined if there is no room. Deletions are
   * stored nevertheless, because they make room. A tombstone that may be dropped is skipped, unless `keepsAll` is set.
   */
  write(received: readonly Entry[], keepsAll = false): Pick<Written, "newer"> | undefined {
    const { newer, full } = this.accept(received, keepsAll);
    return full ? undefined : { newer };
  }

  /** Like `write`, with the reply for the sender. */
  accept(received: readonly Entry[], keepsAll = false): Omit<Written, "status"> {
    this.expire();
    const wallMs = this.#options.wall();
    const entries = received.map((entry) => entryAt(entry, wallMs));
    if (this.#fits(entries)) return this.#write(entries, keepsAll);
    this.#write(
      entries.filter(({ deleted }) => deleted),
      keepsAll,
    );
    return { newer: [], full: true };
  }

  #fits(entries: readonly Entry[]): boolean {
    const { store, keepsForRoom } = this;
    const counted = (entry: Entry | undefined): number =>
      entry === undefined || (keepsForRoom && entry.deleted) ? 0 : bytesOf(entry);
    const bytes = entries.reduce((sum, entry) => sum + counted(entry) - counted(store.get(entry.key)), 0);
    const used = keepsForRoom ? store.bytes - store.tombstoneBytes : store.bytes;
    return bytes <= 0 || used + bytes <= this.#options.bytesMax || entries.every(({ deleted }) => deleted);
  }

  #write(entries: readonly Entry[], keepsAll: boolean): Omit<Written, "status"> {
    const newer = [];
    const keys = [];
    const { merge, siblings } = this.#options;
    for (const entry of entries) {
      const before = this.store.get(entry.key);
      if (before === undefined && !keepsAll && this.isDroppable(entry)) continue;
      const kept = before ? combine(before, entry, merge) : entry;
      if (kept === undefined) keys.push(entry.key);
      if (kept === undefined) continue;
      if (before && merge && this.isStale) this.#keepApart(before, entry);
      const isMerged = merge !== undefined && (siblings || (!before?.deleted && !entry.deleted));
      if (this.store.put(kept)) this.#records.push({ kind: { $case: "entry", value: kept } });
      if (before && !isMerged && compareStamps(stampOf(before), stampOf(entry)) > 0)
        newer.push(stampOf(before));
    }
    this.unmerged.push(...keys);
    return keys.length > 0 ? { newer: [], full: true, unmerged: { keys } } : { newer, full: false };
  }

  #keepApart(before: Entry, entry: Entry): void {
    if (compareStamps(stampOf(before), stampOf(entry)) === 0) return;
    const parts = this.#unverified.get(entry.key);
    const received = parts ? combine(parts.received, entry, this.#options.merge) : entry;
    if (received) this.#unverified.set(entry.key, { own: parts?.own ?? before, received });
    else this.#unverified.delete(entry.key);
  }

  /** The stored entry, without the versions that this node has merged into it while it is stale. */
  ownPart(key: string): Entry | undefined {
    return this.#unverified.get(key)?.own ?? this.store.get(key);
  }

  /** Drops a stale node's own part of an entry, and keeps the versions that it has received since. */
  discard(own: Entry): void {
    if (this.ownPart(own.key) !== own) return;
    const received = this.#unverified.get(own.key)?.received;
    this.drop(own.key);
    if (received) this.#write([received], false);
  }

  drop(key: string): void {
    this.#unverified.delete(key);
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

  range(after: Identifier, upTo: Identifier, omitted?: Omitted): Range {
    return { after, upTo, sum: this.store.sum(after, upTo, omitted).sum };
  }

  /** The differences between this node's entries and those of the sender, as far as they fit into one message. */
  compare({ ranges }: Compare, omitted?: Omitted): Compared {
    const differences: Difference[] = [];
    let versions = 0;
    for (const range of ranges) {
      if (versions >= answerVersionsMax) break;
      const difference = this.#difference(range, omitted);
      versions += difference.versions.length;
      differences.push(difference);
    }
    return { differences };
  }

  #difference({ after, upTo, sum: theirs }: Range, omitted: Omitted | undefined): Difference {
    const status = this.status(this.complete.covers(after, upTo));
    const { count, sum } = this.store.sum(after, upTo, omitted);
    if (sum === theirs) return { status, same: true, parts: [], versions: [] };
    // A single identifier cannot be split, however many keys share it.
    if (count > versionsMax && distance(after, upTo) !== 1)
      return { status, same: false, parts: this.#parts(after, upTo, omitted), versions: [] };
    const versions = [...this.store.within(after, upTo)]
      .filter(({ entry }) => !omitted?.has(entry))
      .map(({ entry: { key, stamp } }) => ({ key, stamp }));
    return { status, same: false, parts: [], versions };
  }

  #parts(after: Identifier, upTo: Identifier, omitted: Omitted | undefined): Range[] {
    const whole = distance(after, upTo) || 2 ** identifierBits;
    const width = Math.ceil(whole / parts);
    const ranges: Range[] = [];
    for (let from = after, left = whole; left > 0; left -= width) {
      const to = left > width ? (from + width) % 2 ** identifierBits : upTo;
      ranges.push(this.range(from, to, omitted));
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
