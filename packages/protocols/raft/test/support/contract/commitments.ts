import type { NodeId } from "@coterie/host";
import type { LeaderInspection, Weights } from "@coterie/log-engine";
import { differ, type Sight, type View, type Watch, whatOf } from "./watch.ts";

type Members = Pick<
  LeaderInspection["members"],
  "voters" | "outgoing" | "commitQuorum" | "outgoingCommitQuorum" | "weights" | "outgoingWeights"
>;

/** A committed entry, and the term of the member that was first seen to have committed it. */
interface Committed {
  readonly term: number;
  /** The entry's content. Undefined while only witnesses, which do not store it, are known to have committed the entry. */
  readonly what: string | undefined;
  readonly in: number;
}

/** Whether enough members hold an entry to commit it. During a membership change, this must be true for both sets of voters. */
function mayCommit(members: Members, holds: (voter: NodeId) => boolean): boolean {
  return ofBoth(members, (voters, commitQuorum, weights) => {
    if (weights) return isHeavy(weights, holds);
    const those = voters.filter(holds).length;
    return commitQuorum === undefined ? those * 2 > voters.length : those >= commitQuorum;
  });
}

/** Whether these members can elect a leader. They must be a majority and intersect every commit quorum. */
export function mayElect(members: Members, holds: (voter: NodeId) => boolean): boolean {
  return ofBoth(members, (voters, commitQuorum, weights) => {
    if (weights) return isHeavy(weights, holds);
    const others = voters.filter((voter) => !holds(voter)).length;
    return others * 2 < voters.length && (commitQuorum === undefined || others < commitQuorum);
  });
}

function ofBoth(
  members: Members,
  enough: (
    voters: readonly NodeId[],
    commitQuorum: number | undefined,
    weights: Weights | undefined,
  ) => boolean,
): boolean {
  const { voters, outgoing, commitQuorum, outgoingCommitQuorum, weights, outgoingWeights } = members;
  const areOutgoing = outgoing.length === 0 || enough(outgoing, outgoingCommitQuorum, outgoingWeights);
  return areOutgoing && enough(voters, commitQuorum, weights);
}

/** Whether these voters are a weighted quorum. Does not use the core's own function, so that a bug there is noticed. */
function isHeavy(weights: Weights, holds: (voter: NodeId) => boolean): boolean {
  const balance = new Map<number, number>();
  for (const [voter, { set, weight }] of weights)
    if (weight > 0) balance.set(set, (balance.get(set) ?? 0) + (holds(voter) ? weight : -weight));
  const sides = [...balance.values()].map((value) => (value > 0 ? 1 : -1));
  return sides.reduce((sum: number, side) => sum + side, 0) > 0;
}

/** Tracks committed entries and checks that they were committed correctly. */
export class Commitments {
  readonly #watch: Watch;
  readonly #committed: Committed[] = [];

  constructor(watch: Watch) {
    this.#watch = watch;
  }

  complete({ id, now, before, isNewProcess, log }: View): string | undefined {
    const { role, term } = now;
    const ledBefore = !isNewProcess && before?.role === "leader" && before.term === term;
    if (role !== "leader" || ledBefore) return undefined;
    for (let index = log.base.index; index < this.#committed.length; index++) {
      const entry = this.#committed[index];
      if (entry === undefined || entry.in >= term || log.term(index) === entry.term) continue;
      return `${id} leads term ${term} without entry ${index} of term ${entry.term}, which is committed`;
    }
    return undefined;
  }

  /**
   * The new commit index if a leader has committed entries in this event that no member was seen to have committed before.
   * Otherwise undefined. Also undefined if the leader's configuration has changed in this event.
   */
  #commits({ now, before, isNewProcess }: View): number | undefined {
    const { role, commitIndex } = now;
    if (role !== "leader" || isNewProcess || before === undefined || before.commitIndex >= commitIndex)
      return undefined;
    if (before.members.index !== now.members.index) return undefined;
    return this.#committed[commitIndex] === undefined ? commitIndex : undefined;
  }

  /** A leader may only commit entries that a quorum holds durably. `owed` checks that the leader's `matchIndex` is correct. */
  byQuorum(view: View): string | undefined {
    const index = this.#commits(view);
    if (index === undefined) return undefined;
    const { id, now, matchIndex } = view;
    const holds = (voter: NodeId): boolean => (voter === id ? now.stableIndex : matchIndex(voter)) >= index;
    if (mayCommit(now.members, holds)) return undefined;
    return `${id} commits entry ${index}, which only ${now.members.all.filter(holds).join(", ")} hold durably`;
  }

  /**
   * An entry can be lost even if a quorum has stored it (§5.4.2). So a leader may only commit the entry if no member that lacks
   * it could win an election, neither by the leader's configuration nor by the candidate's.
   */
  forGood(view: View): string | undefined {
    const index = this.#commits(view);
    if (index === undefined) return undefined;
    const { id, log, now, matchIndex } = view;
    const term = log.term(index)!;
    for (const rival of this.#watch.ids) {
      const holds = matchIndex(rival) >= index || this.#watch.holds(rival, index, term);
      if (rival === id || holds) continue;
      const ends = this.#watch.last(rival)!;
      const grants = (voter: NodeId): boolean => voter === rival || mayLead(ends, this.#end(voter, view));
      if (mayElect(now.members, grants) || mayElect(ends.members, grants))
        return `${id} commits entry ${index} of term ${term}, but ${rival} lacks it and could be elected: its log ends in ${ends.lastIndex} of term ${ends.lastTerm}`;
    }
    return undefined;
  }

  /** The position that a voter's log has certainly reached: its last seen end, or the leader's `matchIndex` if later. */
  #end(voter: NodeId, { matchIndex, log }: View): Pick<Sight, "lastIndex" | "lastTerm"> {
    const seen = this.#watch.last(voter) ?? { lastIndex: 0, lastTerm: 0 };
    const index = matchIndex(voter);
    const known = { lastIndex: index, lastTerm: log.term(index) ?? 0 };
    return mayLead(seen, known) ? seen : known;
  }

  agree({ id, now, before, isNewProcess, log }: View): string | undefined {
    // After a restart, a node only knows that the entries up to its snapshot are committed.
    const known = isNewProcess ? log.base.index : Math.max(before?.commitIndex ?? 0, log.base.index);
    for (let index = known + 1; index <= now.commitIndex; index++) {
      const entry = log.entry(index);
      const term = log.term(index)!;
      const what = entry && whatOf(entry);
      const other = this.#committed[index];
      if (other === undefined) this.#committed[index] = { term, what, in: now.term };
      else if (other.term !== term || differ(other.what, what))
        return `${id} commits entry ${index} of term ${term}, another commits one of term ${other.term}`;
      else if (other.what === undefined) this.#committed[index] = { ...other, what };
    }
    return undefined;
  }
}

/** Whether the candidate's log is at least as up-to-date as the voter's: compares last terms, then lengths (§5.4.1). */
function mayLead(
  candidate: Pick<Sight, "lastIndex" | "lastTerm">,
  voter: Pick<Sight, "lastIndex" | "lastTerm">,
): boolean {
  return candidate.lastTerm === voter.lastTerm
    ? candidate.lastIndex >= voter.lastIndex
    : candidate.lastTerm > voter.lastTerm;
}
