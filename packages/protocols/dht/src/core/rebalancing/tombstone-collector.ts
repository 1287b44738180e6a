import type { NodeId } from "@coterie/ports";
import type { Horizon, Span } from "../../gen/dht.ts";
import { straight } from "../identifiers.ts";
import { type Arc, majority } from "../placement/member-placement.ts";
import { RangeSet } from "../placement/range-set.ts";
import { stampOf } from "../storage/entry.ts";
import type { RangeReplica } from "../storage/range-replica.ts";
import type { ArcComparison, Round } from "./round.ts";

/** After all nodes have stopped for long, one that had missed deletions has this much time to return. */
const heldMsMax = 3_600_000;
const joiningRounds = 10;

/** Drops old tombstones, and moves the horizons that take their place. INTERNALS.md has the rules. */
export class TombstoneCollector {
  readonly #replica: RangeReplica;
  /** The order of the last entry from an earlier run. */
  readonly #loadedOrder: number;
  #roundsSinceJoining = 0;
  #apartSinceMs: number | undefined;
  /** The store's order at several times of this run, by the wall clock. */
  #marks: { readonly order: number; readonly wallMs: number }[] = [];

  constructor(replica: RangeReplica) {
    this.#replica = replica;
    this.#loadedOrder = replica.store.order;
    this.#heldOrder();
  }

  /** Takes over the horizons of this table's nodes, as far as this node has their values. */
  adoptHorizons(round: Round): void {
    const replica = this.#replica;
    let { horizons } = replica;
    for (const of of round.comparisons)
      for (const [peer, spans] of of.isOwned ? of.horizons : []) {
        if (round.unreachable.has(peer) || round.tables.get(peer)!.foundedAt !== replica.state.foundedAt)
          continue;
        horizons = horizons.raised(spans, (of.lackedMs.get(peer) ?? Number.POSITIVE_INFINITY) - 1);
      }
    if (horizons !== replica.horizons) replica.updateRanges({ horizons });
  }

  /** Call at the end of each round. Returns whether it has dropped tombstones for room. */
  collect(round: Round, mayDrop: boolean): boolean {
    const replica = this.#replica;
    const { members } = replica.state;
    for (const [entry, count] of round.declinedBy)
      if (count > members - majority(members)) replica.markUnacknowledged(entry);
    this.#ageCopies(round);
    this.#endJoining(round);
    const agreed = (mayDrop ? round.comparisons : []).flatMap((of) => {
      const oldMs = this.#agreedOldMs(round, of);
      return oldMs === undefined ? [] : { of, oldMs, limitMs: Math.min(oldMs, lackedMsIn(of) - 1) };
    });
    if (round.isOfAll || !mayDrop || agreed.length > 0) this.#noteContact(agreed.length > 0);
    const heldOrder = this.#heldOrder();
    if (!mayDrop) return false;
    const agreedOldMs = Math.max(0, ...agreed.map(({ oldMs }) => oldMs));
    // A majority of one is only this node's clock, which may have been wrong.
    if (agreed.length > 0) replica.agreeOn(members > 1 ? agreedOldMs : 0);
    this.#endConversion(round, agreed, heldOrder !== undefined);
    const ownMs = replica.keepsForRoom ? (replica.excessUntilMs() ?? 0) : round.oldMs;
    const limits = agreed.map(({ of, limitMs }) => ({ arc: of.arc, limitMs: Math.min(limitMs, ownMs) }));
    const hasRisen = this.#drop(
      round,
      limits,
      heldOrder ?? 0,
      heldOrder === undefined && agreed.length > 0 ? this.#takeAgedMs(agreedOldMs) : 0,
    );
    // A majority refuses these keys' values without this node, which may not own them or may lack room.
    for (const [entry, count] of round.droppedBy)
      if (count >= majority(members) && replica.store.get(entry.key) === entry) replica.drop(entry.key);
    return hasRisen && replica.keepsForRoom;
  }

  /** With one copy, a node keeps tombstones for absent ones only while it has room, because those may never return. */
  limitKept(round: Round, arcs: readonly Arc[]): void {
    const replica = this.#replica;
    const excessMs = arcs.length > 0 ? replica.excessUntilMs() : undefined;
    if (excessMs === undefined) return;
    for (const { after, upTo } of arcs)
      for (const { entry, order } of replica.store.within(after, upTo))
        if (entry.deleted && order <= round.order && stampOf(entry).wallMs <= excessMs)
          replica.drop(entry.key);
  }

  /** Drops the tombstones up to each arc's limit or horizon. Returns whether a horizon has risen. */
  #drop(
    round: Round,
    limits: readonly { arc: Arc; limitMs: number }[],
    heldOrder: number,
    agedMs: number,
  ): boolean {
    const replica = this.#replica;
    const { store, horizons } = replica;
    const { oldestTombstoneMs } = store;
    const raised: Horizon[] = [];
    const keys = [];
    for (const { arc, limitMs } of limits) {
      if (oldestTombstoneMs > Math.max(limitMs, horizons.latestMs)) continue;
      let latestMs = 0;
      for (const { entry, id, order } of store.within(arc.after, arc.upTo)) {
        // An owner that was compared before the tombstone arrived may still have the value.
        if (!entry.deleted || order > round.order) continue;
        const { wallMs } = stampOf(entry);
        const isHeld = order <= heldOrder || (order <= this.#loadedOrder && wallMs <= agedMs);
        const isDue = wallMs <= limitMs && isHeld;
        if (isDue) latestMs = Math.max(latestMs, wallMs);
        const isPassed = wallMs <= horizons.at(id) && (isHeld || !replica.lateTombstones.has(entry));
        if (isDue || isPassed) keys.push(entry.key);
      }
      if (latestMs > 0) raised.push(...spansOf(arc, latestMs));
    }
    // The journal has the horizon first, so that a crash cannot lose both.
    replica.raiseHorizons(raised);
    for (const key of keys) replica.drop(key);
    return replica.horizons !== horizons;
  }

  /** The other owners that are complete in this table, and have exchanged deletions with this node. */
  #syncedOwners(round: Round, { arc, compared }: ArcComparison): readonly NodeId[] {
    const { foundedAt } = this.#replica.state;
    return round
      .otherOwners(arc)
      .filter((node) => compared.get(node) === foundedAt && !round.unreachable.has(node));
  }

  /** The date up to which a majority of complete owners found tombstones old, before they were compared. */
  #agreedOldMs(round: Round, of: ArcComparison): number | undefined {
    const { complete, state } = this.#replica;
    if (!of.isOwned || !complete.covers(of.arc.after, of.arc.upTo)) return undefined;
    const others = this.#syncedOwners(round, of).map((node) => round.tables.get(node)!);
    const dates = [round, ...others.filter(({ inDoubt }) => !inDoubt)].map(({ oldMs }) => oldMs);
    return dates.sort((a, b) => b - a)[majority(Math.max(1, state.members)) - 1];
  }

  /** A node that was cut off for long may have old tombstones of failed deletions, which the others must have time to learn. */
  #noteContact(hasMajority: boolean): void {
    const wallMs = this.#replica.options.wall();
    if (wallMs - (this.#apartSinceMs ?? wallMs) >= this.#heldMs) this.#marks = [];
    this.#apartSinceMs = hasMajority ? undefined : (this.#apartSinceMs ?? wallMs);
  }

  get #heldMs(): number {
    return Math.min(heldMsMax, this.#replica.keptMs / 10);
  }

  /** For a run that is too young to hold tombstones: the date up to which an earlier run has found them old, or 0. */
  #takeAgedMs(oldMs: number): number {
    const replica = this.#replica;
    const wallMs = Math.floor(replica.options.wall());
    // If the clock was set back, the wait begins again.
    const aged = (replica.state.aged?.wallMs ?? 0) <= wallMs ? replica.state.aged : undefined;
    if (aged && wallMs - aged.wallMs < this.#heldMs) return 0;
    if (replica.store.oldestTombstoneMs <= oldMs) replica.updateState({ aged: { oldMs, wallMs } });
    return aged?.oldMs ?? 0;
  }

  /** The order of the last entry that this run has had for long enough. Undefined early in the run. */
  #heldOrder(): number | undefined {
    const { store, options } = this.#replica;
    const [wallMs, heldMs] = [options.wall(), this.#heldMs];
    // The clock may have been set back.
    const marks = this.#marks.map(({ order, wallMs: then }) => ({ order, wallMs: Math.min(then, wallMs) }));
    // Besides the latest mark, about eight are enough.
    if (marks.length > 1 && wallMs - marks.at(-2)!.wallMs < heldMs / 8) marks.pop();
    marks.push({ order: store.order, wallMs });
    const held = marks.findLastIndex((mark) => wallMs - mark.wallMs >= heldMs);
    this.#marks = marks.slice(Math.max(0, held));
    return marks[held]?.order;
  }

  /** A former owner may have raised its horizon while the values of a younger table arrived, and shows that a little later. */
  #endJoining({ isOfAll, placement }: Round): void {
    const replica = this.#replica;
    // No round hands over an empty range that this node does not own, so it stays in `served`.
    const isInUse = (span: Span): boolean =>
      placement.ownedRanges.intersection([span]).spans.length > 0 || !replica.store.in(span).next().done;
    if (!replica.state.hasJoinedOlder || replica.served.spans.some(isInUse)) this.#roundsSinceJoining = 0;
    else if (isOfAll && ++this.#roundsSinceJoining > joiningRounds)
      replica.updateState({ hasJoinedOlder: undefined });
  }

  /** A copy is no longer fresh once all owners have compared it. */
  #ageCopies(round: Round): void {
    const { freshCopies, store, state } = this.#replica;
    if (freshCopies.size === 0) return;
    const shared = round.comparisons
      .filter((of) => round.hasReachedOwners(of, state.members))
      .reduce((all, { arc }) => all.with(arc.after, arc.upTo), new RangeSet());
    for (const key of freshCopies) {
      const { id, order } = store.find(key)!;
      if (order <= round.order && shared.has(id)) freshCopies.delete(key);
    }
  }

  /** The first horizon of a converted folder is like a tombstone in each arc. It need not wait once all owners have replied. */
  #endConversion(
    round: Round,
    agreed: readonly { of: ArcComparison; limitMs: number }[],
    isHeld: boolean,
  ): void {
    const replica = this.#replica;
    const { conversion } = replica.state;
    if (conversion === undefined || agreed.length === 0) return;
    const { horizonMs } = conversion;
    const due = agreed.filter(
      ({ of }) => isHeld || this.#syncedOwners(round, of).length + 1 >= replica.state.members,
    );
    replica.raiseHorizons(due.flatMap(({ of, limitMs }) => spansOf(of.arc, Math.min(limitMs, horizonMs))));
    const done = due.filter(({ of }) => lackedMsIn(of) > horizonMs);
    if (done.length === round.placement.arcs.length) replica.updateState({ conversion: undefined });
    else if (isHeld && conversion.contactMs !== undefined) replica.updateState({ conversion: { horizonMs } });
  }
}

function spansOf({ after, upTo }: Arc, wallMs: number): Horizon[] {
  return straight(after, upTo).map((span) => ({ ...span, wallMs }));
}

/** The date of the earliest write in an arc that a peer has, and this node lacks. */
function lackedMsIn({ lackedMs }: ArcComparison): number {
  return Math.min(...lackedMs.values());
}
