import type { DhtRecord, Entry, ReplicaState, Stamp } from "../../gen/dht.ts";
import { combine, compareStamps, stampOf } from "../storage/entry.ts";
import { Replica, type ReplicaOptions } from "../storage/replica.ts";

/** After all nodes have stopped for long, they have at most this much time to return before more tombstones are dropped. */
const heldMsMax = 3_600_000;

/**
 * The replica of a Kademlia node. It cannot know whether it has all values of a range, so it has no horizons. Instead, it notes
 * when it was last in contact with others, and `DeletionCheck` verifies its values after a long absence.
 */
export class KademliaReplica extends Replica {
  /** The last reading of the wall clock. */
  #wallMs: number;
  /** The date of the last contact before the clock was set back. */
  #formerSeenMs = 0;
  /** The monotonic time at which this node was last stale. */
  #staleAt = Number.NEGATIVE_INFINITY;
  /** During and shortly after a long absence, tombstones stay unless they were already old when it began. */
  heldAfterMs: number = Number.POSITIVE_INFINITY;
  /** The two parts of each entry that this node has merged while it is stale. Its own part may have been deleted. */
  readonly #unverified: Map<string, { readonly own: Entry; readonly received: Entry }> = new Map();

  constructor(options: ReplicaOptions, found: readonly DhtRecord[]) {
    super(options, found);
    // If the last contact is dated far in the future, this node cannot tell how long it was away.
    if (this.state.seenWallMs - options.wall() > this.keptMs) this.#lowerContact(1);
    this.#wallMs = Math.max(this.state.seenWallMs, options.wall());
  }

  /** At least two rounds, because a node notes its contact only once in each, and would be stale in between. */
  override get keptMs(): number {
    return Math.max(super.keptMs, 2 * this.options.repairIntervalMs);
  }

  /** Whether this node was away so long that it may have missed deletions whose tombstones were dropped. */
  get isStale(): boolean {
    const { seenWallMs } = this.state;
    return seenWallMs > 0 && seenWallMs <= this.oldMs;
  }

  override updateState(change: Partial<ReplicaState>): void {
    super.updateState(change);
    if (this.#unverified.size > 0 && !this.isStale) this.#unverified.clear();
  }

  /** If the clock was set back, the last contact moves with it. A date in the future would hide a long absence. */
  override advance(now: number): void {
    super.advance(now);
    const { seenWallMs } = this.state;
    const wallMs = this.options.wall();
    const marginMs = this.keepsForRoom ? this.options.repairIntervalMs / 2 : this.keptMs / 100;
    const isReached = (dateMs: number): boolean => dateMs - wallMs <= marginMs;
    if (!isReached(seenWallMs))
      this.#lowerContact(Math.max(1, wallMs - Math.max(0, this.#wallMs - seenWallMs)));
    // A clock that was far behind has been corrected, so the former date was right.
    else if (wallMs - this.#wallMs > this.keptMs && isReached(this.#formerSeenMs))
      this.updateState({ seenWallMs: Math.max(seenWallMs, this.#formerSeenMs) });
    this.#wallMs = wallMs;
    if (this.isStale) {
      this.#staleAt = now;
      this.heldAfterMs = Math.floor(this.state.seenWallMs - this.keptMs);
    } else if (now - this.#staleAt >= Math.min(this.keptMs, heldMsMax))
      this.heldAfterMs = Number.POSITIVE_INFINITY;
  }

  #lowerContact(seenWallMs: number): void {
    this.#formerSeenMs = this.state.seenWallMs;
    this.updateState({ seenWallMs });
  }

  isDroppable(entry: Entry): boolean {
    return entry.deleted && this.mayBeDeleted(entry);
  }

  /** Whether a deletion that followed the entry may have lost its tombstone, by now or before a version was written. */
  mayBeDeleted(entry: Entry, before?: Stamp): boolean {
    const { wallMs } = stampOf(entry);
    const isForgotten = wallMs <= (this.state.forgottenMs ?? 0) && wallMs <= this.oldMs;
    return isForgotten && (before === undefined || before.wallMs - wallMs > this.keptMs);
  }

  /** If the old tombstones lack room, the older half may be dropped. Returns whether more may be dropped than before. */
  limitTombstones(): boolean {
    // The others may have been away too. To drop a later one would put all their values in doubt.
    const forgottenMs = Math.min(this.excessUntilMs() ?? 0, this.heldAfterMs);
    const rises = forgottenMs > (this.state.forgottenMs ?? 0);
    if (rises) this.updateState({ forgottenMs });
    return rises;
  }

  protected override keep(entry: Entry, before: Entry | undefined): boolean {
    if (before === undefined && this.isDroppable(entry)) return true;
    if (!super.keep(entry, before)) return false;
    if (before && this.options.merge && this.isStale) this.#keepApart(before, entry);
    return true;
  }

  #keepApart(before: Entry, entry: Entry): void {
    if (compareStamps(stampOf(before), stampOf(entry)) === 0) return;
    const parts = this.#unverified.get(entry.key);
    const received = parts ? combine(parts.received, entry, this.options.merge) : entry;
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
    if (received) this.keep(received, undefined);
  }

  override drop(key: string): void {
    this.#unverified.delete(key);
    super.drop(key);
  }
}
