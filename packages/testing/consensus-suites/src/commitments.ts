import type { Member } from "@coterie/log-engine";
import { lists, mayCommit, mayElect } from "./quorums.ts";
import { differ, type Sight, type View, type Watch, whatOf } from "./watch.ts";

/** A committed entry, and the term of the member that was first seen to have committed it. */
interface Committed {
  readonly term: number;
  /** The entry's content. Undefined while only witnesses, which do not store it, are known to have committed the entry. */
  readonly what: string | undefined;
  readonly in: number;
}

/** Tracks the committed entries of one history, and checks that they were committed correctly. */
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
    const { id, now, log, matchIndex } = view;
    const holds = (voter: Member): boolean => {
      if (voter.id === id && lists(voter, now.folder)) return now.stableIndex >= index;
      // `matchIndex` is about one folder of a node only.
      if (this.#watch.foldersOf(voter.id).length === 1 && matchIndex(voter.id) < index) return false;
      return this.#watch.listed(voter).some((trail) => trail.holds(index, log.term(index)!));
    };
    const { configuration } = now.members;
    if (mayCommit(configuration, holds)) return undefined;
    const holders = [...configuration.voters, ...configuration.outgoing]
      .filter(holds)
      .map((voter) => voter.id);
    return `${id} commits entry ${index}, which only the listed folders of ${holders.join(", ")} hold durably`;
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
    for (const trail of this.#watch.latest) {
      const rival = trail.last;
      const holds = matchIndex(rival.id) >= index || trail.holds(index, term);
      if (holds || rival.history !== now.history) continue;
      const grants = (voter: Member): boolean => {
        const seen = this.#watch.foldersOf(voter.id).at(-1)?.last;
        if (seen === undefined || !lists(voter, seen.folder)) return false;
        return seen === rival || mayLead(rival, this.#end(seen, view));
      };
      if (mayElect(now.members.configuration, grants) || mayElect(rival.members.configuration, grants))
        return `${id} commits entry ${index} of term ${term}, but ${rival.id} lacks it and could be elected: its log ends in ${rival.lastIndex} of term ${rival.lastTerm}`;
    }
    return undefined;
  }

  /** The position that a voter's log has certainly reached: its last seen end, or the leader's `matchIndex` if later. */
  #end(seen: Sight, { matchIndex, log }: View): Pick<Sight, "lastIndex" | "lastTerm"> {
    const index = matchIndex(seen.id);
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
