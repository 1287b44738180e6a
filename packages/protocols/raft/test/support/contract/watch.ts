import type { NodeId } from "@coterie/host";
import { type Entry, EntryKind, type LeaderInspection } from "@coterie/log-engine";

/** The part of a member that invariants need, independent of its state machine. */
export interface Inspectable {
  inspect(): LeaderInspection;
}

/** The state of a member after one of its events. */
export interface Sight {
  /** The member. A restart creates a new object. */
  readonly of: Inspectable;
  readonly role: LeaderInspection["role"];
  readonly term: number;
  readonly vote: NodeId | null;
  readonly hardStateIsDurable: boolean;
  readonly members: LeaderInspection["members"];
  readonly commitIndex: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly baseIndex: number;
  readonly stableIndex: number;
  /** The term of the entry at `stableIndex`. */
  readonly stableTerm: number;
}

/** A member's state before and after an event. */
export interface View {
  readonly id: NodeId;
  readonly now: Sight;
  /** Undefined if the member was never seen. After a restart, its state before the crash. */
  readonly before: Sight | undefined;
  /** Whether this is the first event since the member has started. */
  readonly isNewProcess: boolean;
  readonly log: LeaderInspection["log"];
  readonly matchIndex: LeaderInspection["matchIndex"];
  /** The lowest index with an entry that is new in this log; `lastIndex + 1` if no entry is new. */
  readonly firstNew: number;
  /** The index of an entry in this log that differs from another log's entry with the same index and term, if there is one. */
  readonly mismatch: number | undefined;
}

interface Known {
  readonly prevTerm: number;
  /** Undefined while only witnesses had the entry, because witnesses store only its index and term. */
  readonly what: string | undefined;
}

/** Identifies an entry's content, in addition to its index and term. Undefined for an entry stored without content. */
export function whatOf({ kind, origin, id }: Entry): string | undefined {
  return kind === EntryKind.WITHHELD ? undefined : `${origin}/${id}`;
}

/** Whether two entries' contents differ. Unknown content is considered equal to any content. */
export function differ(one: string | undefined, other: string | undefined): boolean {
  return one !== undefined && other !== undefined && one !== other;
}

/** Follows all members of a world, event by event, and looks only at what has changed. */
export class Watch {
  readonly #sights = new Map<NodeId, Sight>();
  /** The terms of the entries in each member's log, by index. Terms of compacted entries may be missing. */
  readonly #terms = new Map<NodeId, number[]>();
  /** All entries that were ever in a log, by index and term. */
  readonly #entries = new Map<string, Known>();

  get ids(): Iterable<NodeId> {
    return this.#sights.keys();
  }

  /** The last known state of a member. For a crashed member, its state before the crash. */
  last(id: NodeId): Sight | undefined {
    return this.#sights.get(id);
  }

  /** Whether a member's log, as last seen, holds the entry with this index and term, or a snapshot that covers it. */
  holds(id: NodeId, index: number, term: number): boolean {
    const base = this.#sights.get(id)?.baseIndex ?? 0;
    return index <= base || this.#terms.get(id)?.[index] === term;
  }

  look(node: Inspectable, id: NodeId): View {
    const { log, matchIndex, ...is } = node.inspect();
    const before = this.#sights.get(id);
    const now: Sight = {
      of: node,
      role: is.role,
      term: is.term,
      vote: is.vote,
      hardStateIsDurable: is.hardStateIsDurable,
      members: is.members,
      commitIndex: is.commitIndex,
      lastIndex: log.lastIndex,
      lastTerm: log.last.term,
      baseIndex: log.base.index,
      stableIndex: is.stableIndex,
      stableTerm: log.term(is.stableIndex) ?? 0,
    };
    this.#sights.set(id, now);
    const isNewProcess = before?.of !== node;
    return { id, now, before, isNewProcess, log, matchIndex, ...this.#follow(id, log) };
  }

  /** Walks back over the new entries to the first entry that was already seen in this log. */
  #follow(id: NodeId, log: LeaderInspection["log"]): Pick<View, "firstNew" | "mismatch"> {
    let terms = this.#terms.get(id);
    if (terms === undefined) {
      terms = [];
      this.#terms.set(id, terms);
    }
    let mismatch: number | undefined;
    let index = log.lastIndex;
    for (; index > log.base.index && terms[index] !== log.term(index); index--) {
      // Entries that are only on disk were seen when they were appended, unless that was before the member's first event.
      const entry = log.entry(index);
      const term = log.term(index)!;
      const prevTerm = log.term(index - 1)!;
      const key = `${index}/${term}`;
      const what = entry && whatOf(entry);
      const other = this.#entries.get(key);
      if (other === undefined) this.#entries.set(key, { prevTerm, what });
      else if (other.prevTerm !== prevTerm || differ(other.what, what)) mismatch = index;
      else if (other.what === undefined && what !== undefined) this.#entries.set(key, { prevTerm, what });
      terms[index] = term;
    }
    terms.length = log.lastIndex + 1;
    terms[log.base.index] = log.base.term;
    return { firstNew: index + 1, mismatch };
  }
}
