import type { NodeId } from "@coterie/host";
import { type Identifier, isUpTo } from "../identifiers.ts";
import { type Arc, majority, type Placement } from "../placement/member-placement.ts";
import { RangeSet } from "../placement/range-set.ts";
import type { Requests } from "../requests.ts";
import type { Replica } from "../storage/replica.ts";
import {
  type Answer,
  type ArcComparison,
  type Question,
  RangeSync,
  type RangeSyncOptions,
} from "./range-sync.ts";
import { SyncedArcs } from "./synced-arcs.ts";

export interface RebalancerOptions extends RangeSyncOptions {
  readonly repairIntervalMs: number;
  /** Pause after a round that did not reach all nodes or that changed the complete ranges. */
  readonly retryIntervalMs: number;
  readonly keepDeletedMs: number;
  readonly wall: () => number;
}

export interface RebalancerCallbacks {
  /** All owners have received the values that they lacked. */
  readonly settled: () => void;
  /** This node has values whose owners are unknown. Look up the owners and pass them to `learn`. */
  readonly seek: (id: Identifier) => void;
}

/**
 * Moves values when nodes join, leave or return. In each round a node compares every arc that it owns with the other owners,
 * and copies missing values in both directions. It sends values of arcs that it does not own to their owners, and drops them
 * once all owners have them. An interrupted round keeps what it has copied, and the next round continues. Arcs with new owners
 * are compared at once, and all arcs every `repairIntervalMs`.
 */
export class Rebalancer {
  readonly #options: RebalancerOptions;
  readonly #replica: Replica;
  readonly #sync: RangeSync;
  readonly #callbacks: RebalancerCallbacks;
  #placement: Placement;
  /** Arcs whose owners were looked up on the ring, for the next round. */
  #learned: readonly Arc[] = [];
  #isSeeking = false;
  #comparisons: readonly ArcComparison[] = [];
  readonly #synced: SyncedArcs = new SyncedArcs();
  /**
   * Incomplete ranges in which this node cannot have lost a confirmed write with an earlier disk: it has seen them without a
   * table, or was complete in a younger table.
   */
  #intact: RangeSet = new RangeSet();
  #isRunning = false;
  #at = Number.NEGATIVE_INFINITY;
  /** When all arcs are compared again. */
  #allAt = Number.NEGATIVE_INFINITY;
  #isOfAll = false;
  /** The order of the last entry when the round began. Later entries are not part of it. */
  #order = 0;
  #rounds = 0;
  /** Number of consecutive rounds that had to be repeated soon. The pause doubles each time. */
  #retries = 0;

  constructor(
    options: RebalancerOptions,
    replica: Replica,
    placement: Placement,
    requests: Requests<Question, Answer>,
    callbacks: RebalancerCallbacks,
  ) {
    this.#options = options;
    this.#replica = replica;
    this.#placement = placement;
    this.#sync = new RangeSync(options, replica, requests);
    this.#callbacks = callbacks;
  }

  get deadline(): number {
    return this.#isRunning && !this.#sync.isOver ? this.#sync.deadline : this.#at;
  }

  metrics(): Readonly<Record<string, number>> {
    return { repair_rounds: this.#rounds, repair_bytes: this.#sync.bytes };
  }

  /** The owners have changed, so a new round begins at once. */
  change(placement: Placement, now: number): void {
    this.#placement = placement;
    this.#synced.keepMembers(placement.members);
    this.#learned = [];
    this.#isRunning = false;
    this.#retries = 0;
    this.#at = now;
  }

  /** Handles the result of `seek`. `arc` is undefined if the owners could not be found. */
  learn(arc: Arc | undefined, now: number): void {
    this.#isSeeking = false;
    if (arc === undefined) return;
    this.#learned = [...this.#learned, arc];
    if (!this.#isRunning) this.#at = now;
  }

  advance(now: number): void {
    if (now < this.deadline) return;
    if (!this.#isRunning && this.#replica.isDiskFull) {
      this.#at = now + this.#options.retryIntervalMs;
      return;
    }
    if (!this.#isRunning) this.#begin(now);
    this.#sync.advance(now);
    if (this.#sync.isOver) this.#end(now);
  }

  #begin(now: number): void {
    this.#isRunning = true;
    this.#isOfAll = now >= this.#allAt;
    if (this.#isOfAll) this.#synced.replace([]);
    this.#rounds++;
    this.#order = this.#replica.store.order;
    this.#comparisons = [
      ...this.#placement.arcs
        .filter((arc) => !this.#hasAll(arc) || !this.#synced.has(arc))
        .map((arc) => ({ arc, isOwned: true, compared: new Map<NodeId, number>() })),
      ...this.#lost().map((arc) => ({ arc, isOwned: false, compared: new Map<NodeId, number>() })),
    ];
    const byPeer = new Map<NodeId, ArcComparison[]>();
    for (const comparison of this.#comparisons)
      for (const peer of this.#peersOf(comparison)) {
        const all = byPeer.get(peer) ?? [];
        byPeer.set(peer, all);
        all.push(comparison);
      }
    this.#sync.start(byPeer);
  }

  /** A complete arc is compared with its owners. For an incomplete arc, all nodes that may have its values are asked. */
  #peersOf({ arc, isOwned }: ArcComparison): readonly NodeId[] {
    if (!isOwned || this.#hasAll(arc)) return arc.owners.filter((node) => node !== this.#placement.self);
    const wasSilent = arc.others.some((node) => this.#sync.silent.has(node));
    const needsMore = wasSilent || this.#intact.covers(arc.after, arc.upTo);
    return needsMore ? [...arc.others, ...this.#beyond(arc)] : arc.others;
  }

  /** If one of the usual nodes is silent, or none is complete, the next round asks these too. */
  #beyond(arc: Arc): readonly NodeId[] {
    return this.#replica.isStale ? [] : (this.#placement.beyond?.(arc) ?? []);
  }

  #hasAll({ after, upTo }: Arc): boolean {
    return !this.#replica.isStale && this.#replica.complete.covers(after, upTo);
  }

  /** The arcs that other nodes own now, but for which this node is still authoritative or has values. */
  #lost(): readonly Arc[] {
    const arcs = new Map<Identifier, Arc>();
    const learned = this.#learned;
    this.#learned = [];
    if (this.#placement.members.length === 0) return [];
    const add = (id: Identifier): Arc | undefined => {
      const arc = this.#placement.arcOf(id) ?? learned.find(({ after, upTo }) => isUpTo(id, after, upTo));
      if (arc) arcs.set(arc.upTo, arc);
      else this.#findRoute(id);
      return arc;
    };
    const { ownedRanges, arcs: owned } = this.#placement;
    const lost = owned.reduce((left, { after, upTo }) => left.without(after, upTo), this.#replica.complete);
    for (const { from, to } of lost.spans)
      for (let id = from; id < to; ) {
        const upTo = add(id)?.upTo ?? to;
        id = upTo < id ? to : upTo + 1;
      }
    let last: Arc | undefined;
    for (const span of ownedRanges.gaps())
      for (const { id } of this.#replica.store.in(span))
        if (last === undefined || !isUpTo(id, last.after, last.upTo)) last = add(id);
    return [...arcs.values()];
  }

  /** Looks up one identifier at a time, because each result covers a whole range. */
  #findRoute(id: Identifier): void {
    if (this.#isSeeking) return;
    this.#isSeeking = true;
    this.#callbacks.seek(id);
  }

  #end(now: number): void {
    this.#isRunning = false;
    const { state } = this.#replica;
    const intact = this.#intact;
    const { wall, repairIntervalMs, retryIntervalMs } = this.#options;
    const foundedAt = oldest(this.#comparisons.flatMap(({ compared }) => [...compared.values()]));
    // This table was founded separately from an older table, which may have values that are missing here.
    if (foundedAt > 0 && state.foundedAt > foundedAt) {
      for (const arc of this.#placement.arcs)
        if (this.#hasAll(arc)) this.#intact = this.#intact.with(arc.after, arc.upTo);
      this.#replica.updateState({ foundedAt }, new RangeSet());
    }
    // A node that lacks a value must not tell readers that the key has none.
    if (!this.#sync.isShortOfRoom) this.#markComplete(foundedAt);
    for (const comparison of this.#comparisons) this.#dropHandedOver(comparison);
    this.#recordContact(wall());
    if (this.#isOfAll) this.#allAt = now + repairIntervalMs;
    this.#synced.replace(this.#placement.arcs.filter((arc) => this.#isSynced(arc)));
    const isSame = this.#replica.state === state && this.#intact === intact;
    const isCalm = this.#sync.silent.size === 0 && !this.#sync.isShortOfRoom && isSame;
    this.#retries = isCalm ? 0 : this.#retries + 1;
    this.#at = isCalm ? this.#allAt : Math.min(this.#allAt, now + retryIntervalMs * 2 ** (this.#retries - 1));
    if (this.#learned.length > 0) this.#at = now;
    if (this.#sync.silent.size === 0 && !this.#isSeeking) this.#callbacks.settled();
  }

  /** Whether this node and all other owners have all values of the arc. */
  #isSynced(arc: Arc): boolean {
    if (!this.#hasAll(arc) || this.#synced.has(arc)) return this.#hasAll(arc);
    const { silent } = this.#sync;
    const { foundedAt } = this.#replica.state;
    const compared = this.#comparisons.find((one) => one.arc === arc)?.compared;
    const others = arc.owners.filter((node) => node !== this.#placement.self);
    return others.every((node) => compared?.get(node) === foundedAt && !silent.has(node));
  }

  #markComplete(foundedAt: number): void {
    const open = this.#comparisons.filter((of) => of.isOwned && !this.#hasAll(of.arc));
    const copied = open.filter((of) => this.#isCopied(of));
    for (const of of open) {
      const { after, upTo } = of.arc;
      if (copied.includes(of)) this.#intact = this.#intact.without(after, upTo);
      else if (!this.#replica.isStale && this.#isUnfounded(of)) this.#intact = this.#intact.with(after, upTo);
    }
    if (copied.length === 0) return;
    const complete = copied.reduce((all, { arc }) => all.with(arc.after, arc.upTo), this.#replica.complete);
    const founded = this.#replica.state.foundedAt || foundedAt || Math.max(1, this.#options.wall());
    this.#replica.updateState({ foundedAt: founded }, complete);
  }

  /**
   * A confirmed write is on a majority of the owners. So an arc is complete once it was compared with a majority of complete
   * nodes, or with all nodes that may have values. If the node's own copy is intact, it is enough that the silent nodes are no
   * majority. If no node is complete, a majority founds the table.
   */
  #isCopied(of: ArcComparison): boolean {
    const { after, upTo, owners, others } = of.arc;
    const said = this.#said(of, others);
    const foundedAt = oldest(said);
    const needed = majority(this.#replica.state.members);
    const isIntact = this.#intact.covers(after, upTo);
    if (foundedAt === 0 && !isIntact && this.#beyond(of.arc).length > 0) return false;
    if (said.length === others.length) return true;
    // An owner that founded an arc alone could not serve it, and a later owner could not tell this from the loss of its own disk.
    if (foundedAt === 0)
      return this.#isUnfounded(of) && this.#said(of, owners).length + 1 >= majority(owners.length);
    if (isIntact && others.length - said.length < needed) return true;
    const all = [...said, ...this.#said(of, this.#beyond(of.arc))];
    return all.filter((one) => one === foundedAt).length >= needed;
  }

  /** Whether a majority of the nodes that may have values has replied, and none of them is complete. */
  #isUnfounded(of: ArcComparison): boolean {
    const said = this.#said(of, of.arc.others);
    return oldest(said) === 0 && said.length + 1 >= majority(of.arc.others.length + 1);
  }

  /** The founding dates from those of the nodes that have replied throughout the round. */
  #said({ compared }: ArcComparison, nodes: readonly NodeId[]): readonly number[] {
    return nodes.filter((node) => !this.#sync.silent.has(node)).flatMap((node) => compared.get(node) ?? []);
  }

  /** Drops values that were handed over, and old tombstones, once all owners have them. */
  #dropHandedOver({ arc, isOwned, compared }: ArcComparison): void {
    const others = arc.owners.filter((node) => node !== this.#placement.self);
    if (!others.every((node) => !this.#sync.silent.has(node) && compared.get(node))) return;
    const { store, state, complete } = this.#replica;
    if (arc.owners.length < state.members) return;
    const { after, upTo } = arc;
    if (!isOwned && complete.covers(after, upTo))
      this.#replica.updateState({}, complete.without(after, upTo));
    for (const { entry, order } of [...store.within(after, upTo)])
      if (order <= this.#order && (!isOwned || this.#replica.isDroppable(entry)))
        this.#replica.drop(entry.key);
  }

  /** Periodically records that this node was in contact with others. */
  #recordContact(wallMs: number): void {
    const { members, seenWallMs } = this.#replica.state;
    const isAlone = members > 1 && !this.#comparisons.some(({ compared }) => compared.size > 0);
    if (isAlone || !this.#comparisons.every((of) => this.#knowsDeletions(of))) return;
    // Values whose owners are still being looked up have not been compared yet, and may have been deleted.
    if (this.#replica.isStale && (this.#isSeeking || this.#learned.length > 0)) return;
    if (wallMs - seenWallMs > this.#options.keepDeletedMs / 100)
      this.#replica.updateState({ seenWallMs: wallMs });
  }

  /** A confirmed deletion is on a majority of the owners, so a minority may stay silent if a complete owner has replied. */
  #knowsDeletions({ arc, compared }: ArcComparison): boolean {
    const { silent } = this.#sync;
    if (this.#replica.isStale) return silent.size === 0;
    const missing = arc.owners.filter((node) => silent.has(node)).length;
    if (missing === 0) return true;
    const hasWitness = arc.owners.some((node) => !silent.has(node) && compared.get(node));
    return hasWitness && missing < majority(arc.owners.length);
  }
}

/** The earliest founding date, or 0 if there is none. */
function oldest(foundedAt: readonly number[]): number {
  const known = foundedAt.filter((one) => one > 0);
  return known.length === 0 ? 0 : Math.min(...known);
}
