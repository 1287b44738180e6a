import type { NodeId } from "@coterie/ports";
import type { Span, TableStatus } from "../../gen/dht.ts";
import { type Identifier, isUpTo } from "../identifiers.ts";
import { type Arc, majority } from "../placement/member-placement.ts";
import { RangeSet } from "../placement/range-set.ts";
import type { RangeReplica } from "../storage/range-replica.ts";
import { type Copies, countCopies, type Source } from "./copies.ts";
import type { Roster } from "./roster.ts";
import { type ArcComparison, oldest, type Round } from "./round.ts";

/** Decides when a new owner has all values of an arc, and for which other arcs it stands in. */
export class Completeness {
  readonly #replica: RangeReplica;
  readonly #roster: Roster;
  readonly #copies: number;
  /**
   * Incomplete ranges in which this node cannot have lost a confirmed write with an earlier disk: it has seen them without a
   * table, or was complete in a younger table.
   */
  intact: RangeSet = new RangeSet();
  /** The arcs of which the last round has found too few copies. */
  lacking: readonly Arc[] = [];
  /** Those of them whose other copies have failed together. The table has replaced these nodes nevertheless. */
  few: readonly Arc[] = [];
  /** The arcs in which this node takes writes without being complete. */
  #standsIn: readonly Arc[] = [];
  /** The keys that it has acknowledged as a stand-in. */
  readonly #written: Set<string> = new Set();
  /** The inherited ranges by the node that was complete in them and has left. Each such node counts as a copy. */
  readonly #handoffs: Map<NodeId, RangeSet> = new Map();
  /** Whether an arc needs only another round. */
  isPostponed = false;

  constructor(replica: RangeReplica, roster: Roster, copies: number) {
    this.#replica = replica;
    this.#roster = roster;
    this.#copies = copies;
  }

  /** Whether this node takes writes for an identifier whose earlier holders are lost. It cannot say that a key is missing. */
  standsIn(id: Identifier): boolean {
    return this.#standsIn.some(({ after, upTo }) => isUpTo(id, after, upTo));
  }

  noteHandoff(leaver: NodeId, spans: readonly Span[]): void {
    this.#handoffs.set(leaver, (this.#handoffs.get(leaver) ?? new RangeSet()).union(spans));
  }

  /** Call when a stand-in has acknowledged a write. */
  noteWrite(key: string): void {
    if (this.#copies > 1) this.#written.add(key);
  }

  /** Whether a stand-in's entry is later than any that the lost holders have. With one copy, it has copied none. */
  hasLatest(key: string): boolean {
    return this.#copies > 1 ? this.#written.has(key) : this.#replica.hasSinceHandover(key);
  }

  /** The comparisons whose arcs have become complete in this round. `own` is this node's status. */
  judge(round: Round, own: TableStatus): readonly ArcComparison[] {
    const { complete, inherited, served, options } = this.#replica;
    for (const [leaver, ranges] of this.#handoffs) {
      const left = ranges.intersection(inherited.spans);
      if (left.spans.length > 0) this.#handoffs.set(leaver, left);
      else this.#handoffs.delete(leaver);
    }
    const open = round.comparisons.filter(
      ({ arc, isOwned }) => isOwned && !complete.covers(arc.after, arc.upTo),
    );
    const candidates = open.filter((of) => this.#isCopied(round, of));
    const { enough, few } = this.#byCopies(round, candidates, own);
    this.lacking = candidates.filter((of) => !enough.includes(of)).map(({ arc }) => arc);
    this.few = few.map(({ arc }) => arc);
    // With `merge` or `siblings`, a stand-in would return only a part of the value.
    this.#standsIn = options.merge ? [] : this.#copies === 1 ? this.lacking : this.few;
    for (const key of this.#written) if (!this.#holdsAsStandIn(key)) this.#written.delete(key);
    const begun = this.#standsIn.filter(({ after, upTo }) => !served.covers(after, upTo));
    if (begun.length > 0)
      this.#replica.updateRanges({
        served: begun.reduce((all, { after, upTo }) => all.with(after, upTo), served),
      });
    const done = enough.filter((of) => this.#isChecked(of));
    this.isPostponed = done.length < enough.length;
    for (const of of open) {
      const { after, upTo } = of.arc;
      if (done.includes(of)) this.intact = this.intact.without(after, upTo);
      else if (isUnfounded(round, of)) this.intact = this.intact.with(after, upTo);
    }
    return done;
  }

  #holdsAsStandIn(key: string): boolean {
    const stored = this.#replica.store.find(key);
    return stored !== undefined && this.standsIn(stored.id);
  }

  /** A copy that one peer has sent may be one that another refuses. Only the next round shows that. */
  #isChecked({ horizons, isCutShort }: ArcComparison): boolean {
    const { earliestCopyMs } = this.#replica;
    return !isCutShort && [...horizons.values()].flat().every(({ wallMs }) => wallMs < earliestCopyMs);
  }

  /**
   * The members may omit the nodes that have the values, so their replies alone prove nothing. If the missing nodes may be in
   * use elsewhere, only a majority of the copies is `enough`. Otherwise one copy is, unless they may have acknowledged a write
   * by themselves. Arcs that fail only for this reason have `few` copies.
   */
  #byCopies(
    round: Round,
    candidates: readonly ArcComparison[],
    own: TableStatus,
  ): Record<"enough" | "few", readonly ArcComparison[]> {
    if (own.foundedAt === 0) return { enough: candidates, few: [] };
    const roster = this.#roster;
    const { members } = this.#replica.state;
    const all = [own, ...round.tables.values()].filter((one) => one.foundedAt === own.foundedAt);
    const isInDoubt =
      all.some((one) => one.inDoubt) || (roster.absent.length > 0 && !roster.tolerates(round.silent.size));
    const missesQuorum = all.some((one) => one.missesQuorum);
    if (!isInDoubt && !missesQuorum && all.every((one) => one.founding))
      return { enough: candidates, few: [] };
    const copiesOf = ({ arc, compared }: ArcComparison, more: readonly Source[] = []): Copies => {
      const replied = [...compared].filter(([node]) => !round.unreachable.has(node));
      const sources = replied.map(([node, foundedAt]) => ({ foundedAt, table: round.tables.get(node) }));
      return countCopies(arc, [{ foundedAt: 0, table: own }, ...sources, ...more], own.foundedAt);
    };
    const copies = candidates.map((of) => copiesOf(of));
    // An arc without a copy shows that too many nodes are missing, also to a node that never knew them.
    if (isInDoubt || copies.some((one) => one.all === 0))
      return { enough: candidates.filter((_, i) => copies[i]!.complete >= majority(members)), few: [] };
    if (!missesQuorum) return { enough: candidates, few: [] };
    const leftOf = ({ compared }: ArcComparison): Source[] =>
      [...this.#handoffs].flatMap(([leaver, { spans }]) =>
        compared.get(leaver) ? [] : { foundedAt: 0, table: { ...own, complete: [...spans] } },
      );
    const enough = candidates.filter(
      (of) => Math.max(1, copiesOf(of, leftOf(of)).complete) > members - majority(members),
    );
    return { enough, few: candidates.filter((of) => !enough.includes(of)) };
  }

  /**
   * A confirmed write is on a majority of the owners. So an arc is complete once it was compared with a majority of complete
   * nodes, or with all nodes that may have values. If the node's own copy is intact, it is enough that the silent nodes are no
   * majority. If no node is complete, a majority founds the table.
   */
  #isCopied(round: Round, of: ArcComparison): boolean {
    const { after, upTo, owners, others } = of.arc;
    const said = round.said(of, others);
    const foundedAt = oldest(said);
    const needed = majority(this.#replica.state.members);
    const isIntact = this.intact.covers(after, upTo);
    const beyond = round.placement.beyond?.(of.arc) ?? [];
    if (foundedAt === 0 && !isIntact && beyond.length > 0) return false;
    if (said.length === others.length) return true;
    // An owner that founded an arc alone could not serve it, and a later owner could not tell this from the loss of its own disk.
    if (foundedAt === 0)
      return isUnfounded(round, of) && round.said(of, owners).length + 1 >= majority(owners.length);
    if (isIntact && others.length - said.length < needed) return true;
    return [...said, ...round.said(of, beyond)].filter((one) => one === foundedAt).length >= needed;
  }
}

/** Whether a majority of the nodes that may have values has replied, and none of them is complete. */
function isUnfounded(round: Round, of: ArcComparison): boolean {
  const said = round.said(of, of.arc.others);
  return oldest(said) === 0 && said.length + 1 >= majority(of.arc.others.length + 1);
}
