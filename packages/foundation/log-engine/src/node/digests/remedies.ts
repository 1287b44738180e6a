import type { NodeId } from "@coterie/ports";
import { type DigestPart, differingParts, namesOf } from "@coterie/state-machine/internal";
import type { Digest } from "../../gen/log.ts";
import type { QueryWatch } from "../applying/query-watch.ts";
import type { OpenedLog } from "../open.ts";
import type { RepairSource } from "../repair/repair.ts";
import type { Comparison, Verdict } from "./comparison.ts";
import { causes, type Doubt, type Hindrance } from "./doubt.ts";
import type { StoredDigests } from "./stored-digests.ts";

export interface RemediesParts {
  readonly comparison: Comparison;
  readonly doubt: Doubt;
  readonly stored: StoredDigests;
  readonly queries: QueryWatch<never, unknown> | undefined;
  readonly appliedIndex: () => number;
  /** Whether a query may have changed the state unnoticed. */
  readonly suspectsQueries: () => boolean;
  /** Whether a release could have added a command without raising its version. */
  readonly mayMeetNewCommands: () => boolean;
  /** Sends a digest of this member again, and judges it. */
  readonly report: (own: Digest) => void;
  readonly repair: (error: Error, source: RepairSource) => void;
  /** Gives the leadership to another member, if this member leads. */
  readonly handOver: () => void;
}

const hourMs = 3_600_000;
/** A member that diverges more often in an hour waits, because a further repair would hardly last. */
const repairsMax = 3;

/** Decides what becomes of a state that differs: the member rebuilds it from its log, takes another's, or keeps it and refuses calls. */
export class Remedies {
  readonly #opened: OpenedLog;
  readonly #parts: RemediesParts;
  /** The last command whose result this member has computed for a caller, unless the state has been right since. */
  #lastOwnCommand: number;
  /** The last index at which this member knew of no difference, although a sample may have missed one. */
  #unsuspectedAt: number;
  /** Whether this process has joined a group with commands, which it may have done with a new release. */
  #hasJoinedLate: boolean;
  /** Why the state was last made again from this member's own log, unless it has been right or was replaced since. */
  #rebuiltFor: "query" | "difference" | undefined;
  #repairedAt: readonly number[] = [];

  constructor(opened: OpenedLog, parts: RemediesParts) {
    const { doubtedAt, hasOwnResults } = parts.stored;
    const { snapshot, log } = opened.durable.recovered;
    this.#opened = opened;
    this.#parts = parts;
    this.#lastOwnCommand = hasOwnResults ? doubtedAt : 0;
    this.#unsuspectedAt = doubtedAt > 0 ? doubtedAt - 1 : snapshot.index;
    this.#hasJoinedLate = log.lastIndex > 0;
  }

  /** Called when this member has applied a command of its own. */
  answered(index: number): void {
    this.#lastOwnCommand = index;
  }

  /** Called when another member's state replaces this one. */
  replaced(): void {
    [this.#lastOwnCommand, this.#rebuiltFor] = [0, undefined];
  }

  /** Called when the leader's snapshot replaces the state. `isFirst`: this process has applied no command. */
  installed(index: number, isFirst: boolean): void {
    this.#hasJoinedLate ||= isFirst;
    this.#unsuspectedAt = index;
  }

  /** Called when most voters have this member's state. `isCertain`: the digest would show any difference. */
  wasRight(index: number, isCertain: boolean, isUnanimous: boolean): void {
    this.#unsuspectedAt = Math.max(this.#unsuspectedAt, index);
    if (!isCertain) return;
    if (this.#lastOwnCommand <= index) this.#lastOwnCommand = 0;
    // Two states may share a query's change.
    if (isUnanimous || this.#rebuiltFor !== "query") this.#rebuiltFor = undefined;
  }

  /** Adds what this member knows of queries to its digest. */
  marked(own: Digest): Digest {
    const parts = own.parts.map((part) =>
      this.#isChangedByQuery(part) ? { ...part, isChangedByQuery: true } : part,
    );
    return { ...own, parts, yields: this.#rebuiltFor === "query" };
  }

  /** Whether a restart with the others' release may replay to their state. No caller has seen a result that it would change. */
  get mayGoBack(): boolean {
    const { majority, hindrance, hasOwnResults } = this.#parts.doubt.difference ?? {};
    return majority !== undefined && hindrance === "code" && !hasOwnResults;
  }

  blameQueries(changed: readonly DigestPart[]): void {
    this.#parts.queries!.found(changed.map(fieldOf));
  }

  #isChangedByQuery(part: DigestPart): boolean {
    return this.#parts.queries?.hasChanged(fieldOf(part)) === true;
  }

  /** Returns false if the state cannot be made again from this member's own snapshot and log. */
  rebuild(reason: "query" | "difference", text: string): boolean {
    const { replica, durable, protocol } = this.#opened;
    const hasStart = durable.snapshots.latest !== null || this.#parts.appliedIndex() > 0;
    if (!protocol.trustsMembers || replica.isOnDisk || !hasStart) return false;
    this.#rebuiltFor = reason;
    this.#parts.repair(new Error(text), "own");
    return true;
  }

  /**
   * This member's snapshot may contain a query's change. So if another voter's state differs only in fields that queries have
   * changed, it is at least as good. If the others say the same of theirs, the lowest id prevails. Returns whether that settles
   * the verdict.
   */
  yieldTo(own: Digest, { type, differing, unsure, majority }: Verdict, voters: readonly NodeId[]): boolean {
    const { comparison, doubt, report } = this.#parts;
    const reportOf = (id: NodeId): Digest => comparison.find(id, own)!;
    const isByQuery = (id: NodeId): boolean =>
      reportOf(id).release === own.release &&
      differingParts(own, reportOf(id)).every((part) => this.#isChangedByQuery(part));
    const rivals = [...differing, ...unsure].filter(
      (id) => voters.includes(id) && !reportOf(id).followsQuery,
    );
    if (type === "right" || !rivals.every(isByQuery) || !this.#admitsRepair()) {
      if (type !== "right") this.#rebuiltFor = "difference";
      report({ ...own, yields: false });
      return true;
    }
    // A missing report may give this state the majority.
    const mayGainMajority = voters.some((id) => !comparison.find(id, own)) && !doubt.isRefusing;
    const earlier = unsure.filter((id) => id < this.#opened.host.id).sort();
    const sources = [...(majority ?? (mayGainMajority ? [] : differing)), ...earlier];
    const source = sources.find((id) => rivals.includes(id));
    if (source !== undefined) this.#takeInTurn(own, [source]);
    return source !== undefined;
  }

  /** Called if a voter has another state, and this member's has no majority. */
  resolve(own: Digest, verdict: Verdict): void {
    const { comparison, doubt, stored, handOver, mayMeetNewCommands } = this.#parts;
    const { majority, differing } = verdict;
    const theirs = comparison.find((majority ?? differing)[0]!, own)!;
    const changed = differingParts(own, theirs);
    if (this.#isKnownQuery(theirs, changed)) return this.blameQueries(changed);
    const hasOwnResults = mayMeetNewCommands() && this.#lastOwnCommand > 0;
    const isOtherRelease = theirs.release !== own.release;
    let hindrance: Hindrance | undefined;
    if (hasOwnResults || isOtherRelease || this.#mayHaveNewCode) hindrance = "code";
    else if (!this.#admitsRepair()) hindrance = "repairs";
    if (majority && !hindrance) return this.#takeInTurn(own, majority);
    if (majority) handOver();
    // If the log gives the state of the others, this one was damaged, and is not worth keeping.
    const mayBeDamaged = majority && hindrance === "code" && !isOtherRelease && !this.#rebuiltFor;
    if (mayBeDamaged && this.rebuild("difference", differenceText(own, majority))) {
      if (!doubt.isRefusing) doubt.end();
      return;
    }
    doubt.raise(own, verdict, { fields: namesOf(changed), hasOwnResults, hindrance });
    if (this.mayGoBack && stored.digests.length > 0) stored.replace([]);
  }

  /** A replay cannot show a query's change that this member's snapshot has stored. But the other member may have seen that query. */
  #isKnownQuery(theirs: Digest, differing: readonly DigestPart[]): boolean {
    const isNews = (part: DigestPart): boolean =>
      !this.#isChangedByQuery(part) &&
      theirs.parts.some((one) => one.path === part.path && one.isChangedByQuery);
    return this.#parts.suspectsQueries() && differing.every(isNews);
  }

  /** Only counts if a rebuild can tell other code from damage. For that, the snapshot must be from before the difference. */
  get #mayHaveNewCode(): boolean {
    const { replica, durable } = this.#opened;
    if (!this.#hasJoinedLate || !this.#parts.mayMeetNewCommands() || replica.isOnDisk) return false;
    return (durable.snapshots.latest?.meta.index ?? 0) <= this.#unsuspectedAt;
  }

  /** Called regularly during a doubt. Returns true if it begins a repair that had to wait. */
  resume(): boolean {
    const { own, majority, hindrance } = this.#parts.doubt.difference ?? {};
    if (!majority) return false;
    this.#parts.handOver();
    if (hindrance !== "repairs" || !this.#admitsRepair()) return false;
    this.#takeInTurn(own!, majority);
    return true;
  }

  #admitsRepair(): boolean {
    const now = this.#opened.host.clock.now();
    return this.#repairedAt.filter((at) => now - at < hourMs).length < repairsMax;
  }

  /** Like `take`, but counts towards the repairs of this hour. */
  #takeInTurn(own: Digest, from: readonly NodeId[]): void {
    this.#repairedAt = [...this.#repairedAt, this.#opened.host.clock.now()].slice(-repairsMax);
    this.take(own, from);
    this.#parts.doubt.end();
  }

  /** Replaces the state with that of one of these members. */
  take(own: Digest, from: readonly NodeId[]): void {
    this.#parts.repair(new Error(differenceText(own, from)), from);
  }
}

const differenceText = ({ index }: Digest, from: readonly NodeId[]): string =>
  `After entry ${index}, the state differs from that of ${from.join(", ")}. ${causes}`;

/** The field of the user's state that contains this part. `undefined` stands for the whole state. */
const fieldOf = ({ origin }: DigestPart): string | undefined =>
  typeof origin?.name === "object" ? origin.name[0] : undefined;
