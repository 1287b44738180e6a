import { type Entry, EntryKind, type Folder, type LeaderInspection, type Member } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { lists } from "./quorums.ts";

/** The part of a member that invariants need, independent of its state machine. */
export interface Inspectable {
  inspect(): LeaderInspection;
}

/** For worlds that replace folders: an object that stands for a member's folder, and a name for the history that it is in now. */
export type Identify = (member: Inspectable) => { readonly folder: object; readonly history: string };

/** The state of a member after one of its events. */
export interface Sight {
  /** The member. A restart creates a new object. */
  readonly of: Inspectable;
  readonly id: NodeId;
  readonly folder: Folder & { readonly isCopy?: boolean };
  readonly history: string;
  readonly role: LeaderInspection["role"];
  readonly isQuiet: boolean;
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
  readonly trail: Trail;
  /** Undefined if the folder was never seen. After a restart, its state before the crash. */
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

/** What was seen of one folder. */
export class Trail {
  /** The last known state. For a member that has crashed or a folder that is lost, its state before that. */
  last: Sight;
  /** The terms of the entries in the log, by index. Terms of compacted entries may be missing. */
  readonly terms: number[] = [];

  constructor(first: Sight) {
    this.last = first;
  }

  /** Whether the log holds the entry with this index and term, or a snapshot that covers it. */
  holds(index: number, term: number): boolean {
    return index <= this.last.baseIndex || this.terms[index] === term;
  }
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
  readonly #identify: Identify | undefined;
  readonly #byFolder = new Map<object | NodeId, Trail>();
  readonly #byId = new Map<NodeId, Trail[]>();
  /** All entries that were ever in a log, by history, index and term. */
  readonly #entries = new Map<string, Known>();

  constructor(identify?: Identify) {
    this.#identify = identify;
  }

  /** The latest folder of each node. */
  get latest(): Trail[] {
    return [...this.#byId.values()].map((trails) => trails.at(-1)!);
  }

  /** All folders that a node has had, in order. */
  foldersOf(id: NodeId): readonly Trail[] {
    return this.#byId.get(id) ?? [];
  }

  /** The folders that have this voter's vote, even if they are lost. */
  listed(voter: Member): Trail[] {
    return this.foldersOf(voter.id).filter(({ last }) => lists(voter, last.folder));
  }

  look(node: Inspectable, id: NodeId): View {
    const is = node.inspect();
    const { log, matchIndex } = is;
    const { folder = id, history = "" } = this.#identify?.(node) ?? {};
    const now: Sight = {
      of: node,
      id,
      folder: { ...is.folder },
      history,
      role: is.role,
      isQuiet: is.isQuiet === true,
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
    let trail = this.#byFolder.get(folder);
    const before = trail?.last;
    if (trail === undefined) {
      trail = new Trail(now);
      this.#byFolder.set(folder, trail);
      this.#byId.set(id, [...this.foldersOf(id), trail]);
    }
    trail.last = now;
    const isNewProcess = before?.of !== node;
    return { id, now, trail, before, isNewProcess, log, matchIndex, ...this.#follow(trail, log) };
  }

  /** Walks back over the new entries to the first entry that was already seen in this log. */
  #follow({ terms, last }: Trail, log: LeaderInspection["log"]): Pick<View, "firstNew" | "mismatch"> {
    let mismatch: number | undefined;
    let index = log.lastIndex;
    for (; index > log.base.index && terms[index] !== log.term(index); index--) {
      // Entries that are only on disk were seen when they were appended, unless that was before the member's first event.
      const entry = log.entry(index);
      const term = log.term(index)!;
      const prevTerm = log.term(index - 1)!;
      const key = `${last.history}/${index}/${term}`;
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
