import type { NodeId } from "@coterie/ports";
import { differingParts, digestsAgree } from "@coterie/state-machine/internal";
import type { AnyOrderingCore } from "../../core/ordering-core.ts";
import { type Digest, type DigestReport, type Entry, EntryKind, FirstEntry } from "../../gen/log.ts";
import { warnOfMachine } from "../../warn.ts";
import type { Applier } from "../applying/applier.ts";
import { QueryWatch } from "../applying/query-watch.ts";
import type { OpenedLog } from "../open.ts";
import { Comparison, isComplete, type Verdict } from "./comparison.ts";
import { causes, Doubt } from "./doubt.ts";
import { Hashing } from "./hashing.ts";
import { QuerySuspicion } from "./query-suspicion.ts";
import { Remedies, type RemediesParts } from "./remedies.ts";
import { ReplayCheck } from "./replay-check.ts";
import { StoredDigests } from "./stored-digests.ts";

export interface DigestsParts extends Pick<RemediesParts, "repair" | "mayMeetNewCommands" | "handOver"> {
  readonly core: AnyOrderingCore;
  readonly applier: Applier;
  /** All other members that have a state. */
  readonly others: () => readonly NodeId[];
  readonly send: (to: NodeId, report: DigestReport) => void;
  readonly differs: (index: number, members: readonly NodeId[]) => void;
  readonly fail: (error: Error) => void;
}

const warnEveryMs = 3_600_000;

/**
 * Compares a member's state with the other members' states, and with its own from before a restart. "Checking the state" in
 * INTERNALS.md has the rules. Members that do not trust each other only compare every `digestEntries` entries, and stop.
 */
export class Digests {
  readonly replay: ReplayCheck;
  readonly doubt: Doubt;
  /** Undefined for a state on disk. */
  readonly queries: QueryWatch<never, unknown> | undefined;
  readonly #opened: OpenedLog;
  readonly #parts: DigestsParts;
  readonly #hashing: Hashing;
  readonly #stored: StoredDigests;
  readonly #comparison: Comparison;
  readonly #suspicion: QuerySuspicion;
  readonly #remedies: Remedies;
  readonly #isTrusting: boolean;
  readonly #hasOwnDigest: boolean;
  #lastCommand = 0;
  /** Verdicts before this index are outdated, because the state was right there. */
  #rightAt = 0;
  #warnedAt = Number.NEGATIVE_INFINITY;
  /** Whether a query has run unchecked since the last hash of the whole state. */
  #hasUncheckedQuery = false;
  #isStopped = false;

  constructor(opened: OpenedLog, parts: DigestsParts) {
    const { host, options, replica, durable, protocol, machineFields } = opened;
    const { applier, core, fail } = parts;
    this.#opened = opened;
    this.#parts = parts;
    this.#isTrusting = protocol.trustsMembers === true;
    this.#hasOwnDigest = replica.defaultDigest === undefined;
    this.#comparison = new Comparison(host.id);
    const stored = new StoredDigests(durable.journal, host.clock);
    this.#stored = stored;
    // `beginFrom` has begun this group.
    if (durable.recovered.state === null && durable.recovered.snapshot.index > 0) stored.enforce();
    this.#hashing = new Hashing({
      host,
      applier,
      replica,
      initialFields: machineFields?.fieldHashes?.().initialFields,
      followsQuery: () => this.#suspectsQueries && !this.#suspicion.isCleared,
      isWanted: () => this.#isWanted(),
      made: (digest) => this.#made(digest),
    });
    this.queries =
      machineFields &&
      new QueryWatch(machineFields, {
        host,
        group: options.group,
        isLenient: () => this.#isLenient,
        began: () => this.changed(),
        unchecked: () => this.#noteUnchecked(),
        changed: () => this.#hashing.restart(),
        spoiled: () => this.#remedies.rebuild("query", "A query has changed the state."),
      });
    this.#suspicion = new QuerySuspicion(opened, {
      confirmed: (changed) => this.#remedies.blameQueries(changed),
      cleared: () => this.#reportAgain(),
    });
    this.replay = new ReplayCheck(opened, { applier, hashing: this.#hashing, stored, fail });
    this.doubt = new Doubt(opened, {
      stored,
      ask: () => this.#ask(),
      leader: () => core.inspection.leader,
      refuses: ({ message }) => this.#warn(message),
    });
    this.#remedies = new Remedies(opened, {
      ...parts,
      comparison: this.#comparison,
      doubt: this.doubt,
      stored,
      queries: this.queries,
      appliedIndex: () => applier.position.index,
      suspectsQueries: () => this.#suspectsQueries,
      report: (own) => this.#report(own),
    });
    this.changed();
  }

  /** Called after each entry, except during a repair. */
  applied(entry: Entry): void {
    const { index, kind, data, origin } = entry;
    if (kind === EntryKind.COMMAND) {
      this.#lastCommand = index;
      if (origin === this.#opened.host.id) this.#remedies.answered(index);
    } else if (index === 1 && kind === EntryKind.NOOP && FirstEntry.decode(data).enforcesDigests)
      this.#stored.enforce();
    if (this.#isStopped || this.replay.isPending) return;
    if (this.#hasOwnDigest && index % this.#opened.limits.digestEntries === 0) this.#hashing.due();
    else if (kind === EntryKind.COMMAND && this.#isSampled) this.#hashing.applied(entry);
  }

  get #isSampled(): boolean {
    return this.#isTrusting || !this.#hasOwnDigest;
  }

  /** Called after each slice and each restore. */
  changed(): void {
    if (this.#isSampled) this.#hashing.soon();
  }

  /** Called when the state is about to be replaced, so that its digests no longer count. `isRebuild`: from this member's own log. */
  forgetOwn(isRebuild = false): void {
    this.#comparison.keepOnly(this.#parts.others());
    this.queries?.replaced();
    this.#suspicion.end();
    this.#hashing.restart();
    this.doubt.replaced();
    if (!isRebuild) this.#remedies.replaced();
    if (this.#stored.digests.length > 0) this.#stored.replace([]);
  }

  /** Called when the leader's snapshot replaces the state. */
  installed(index: number): void {
    this.#remedies.installed(index, this.#lastCommand === 0);
    this.replay.end();
    this.forgetOwn();
  }

  /** Whether a new snapshot could keep a mistake for good, which the log can still undo. */
  get mayHoldMistake(): boolean {
    return this.#suspicion.isTesting || this.doubt.difference?.hindrance === "code";
  }

  // Queries that change the state.

  /** Whether the program has chosen to be only warned, or its group is from before 2.0 and may rely on such queries. */
  get #isLenient(): boolean {
    return this.#isTrusting && (this.#opened.options.divergence === "warn" || !this.#stored.isEnforced);
  }

  /** A program's own digest has no second state to test the suspicion, because its `apply` may have effects outside the state. */
  get #suspectsQueries(): boolean {
    return this.queries?.isClean === false && this.#isTrusting && !this.#hasOwnDigest && !this.#isLenient;
  }

  #noteUnchecked(): void {
    if (this.#hasUncheckedQuery || !this.#suspectsQueries) return;
    this.#hasUncheckedQuery = true;
    this.#hashing.again();
  }

  /** Lets the digests count that queries were suspected to have changed. */
  #reportAgain(): void {
    for (const own of this.#comparison.allOf(this.#opened.host.id).toReversed())
      if (own.followsQuery && !this.#parts.applier.isSuspended) this.#report({ ...own, followsQuery: false });
  }

  // Making and exchanging digests.

  #isWanted(): boolean {
    const isCompared = this.#parts.others().length > 0 || this.doubt.isRefusing || this.#hasUncheckedQuery;
    return isCompared || this.#isUnstored || (this.#isTrusting && !this.#stored.isEnforced);
  }

  /** Whether a restart would apply commands again that no stored digest of the whole state covers. */
  get #isUnstored(): boolean {
    if (!this.#isTrusting || this.#opened.replica.isOnDisk || this.#remedies.mayGoBack) return false;
    return this.#lastCommand > this.#stored.coveredIndex;
  }

  #made(made: Digest): void {
    const own = this.#remedies.marked(made);
    const before = this.#comparison.find(this.#opened.host.id, own);
    if (own.isWhole) this.#hasUncheckedQuery = false;
    // No command lies between these two digests.
    const changed = before && this.#suspectsQueries ? differingParts(own, before) : [];
    if (changed.length > 0 && !this.#isStopped) return this.#remedies.blameQueries(changed);
    const followsQuery = own.followsQuery || (this.#isLenient && this.queries?.hasAnswered === true);
    if (this.#isUnstored) this.#stored.add({ ...own, followsQuery }, !this.#parts.applier.isIdle);
    if (this.#isStopped) return;
    if (this.#parts.others().length === 0) this.#noteAgreement();
    // The same hash again shows that the queries since the first one were harmless.
    this.#report(before?.followsQuery === false ? { ...own, followsQuery: false } : own);
  }

  #report(own: Digest): void {
    const isNews = this.#comparison.add(this.#opened.host.id, own);
    if (isNews) for (const to of this.#parts.others()) this.#send(to, own);
    this.#judge(own, isNews);
  }

  /** Before 2.0, a query could sort or cache in the state without harm. So only an agreement after harmless queries counts. */
  #noteAgreement(): void {
    const { hasAnswered = true, changes = 0 } = this.queries ?? {};
    if (this.#isTrusting && hasAnswered && changes === 0) this.#stored.enforce();
  }

  #send(to: NodeId, digest: Digest, more?: Partial<DigestReport>): void {
    const [{ isEnforced }, { isChosen, difference }] = [this.#stored, this.doubt];
    const overrules = isChosen && difference?.majority !== undefined;
    this.#parts.send(to, { digest, asks: false, isReply: false, isEnforced, isChosen, overrules, ...more });
  }

  reported(from: NodeId, { digest, asks, isReply, isEnforced, isChosen, overrules }: DigestReport): void {
    const { id } = this.#opened.host;
    const others = this.#parts.others();
    if (this.#isStopped || digest === undefined || !others.includes(from)) return;
    if (isEnforced && this.#isTrusting) this.#stored.enforce();
    this.#comparison.keepOnly([id, ...others]);
    const isNews = this.#comparison.add(from, digest);
    const own = this.#comparison.find(id, digest);
    if (own === undefined) return;
    const differs = !digestsAgree(own, digest);
    // The sender may have been down when this member sent its digest. Another release may see a difference that this one cannot.
    const mayDiffer = differs || (isNews && own.release !== digest.release);
    if (asks || (mayDiffer && !isReply)) this.#send(from, own, { isReply: true });
    const verdict = this.#judge(own, isNews && differs);
    // Of two choices at the same time, the lower id prevails.
    if (!isChosen || (this.doubt.isChosen && id < from) || this.#parts.applier.isSuspended) return;
    const isInDoubt = verdict !== "right" && this.doubt.difference?.own !== undefined;
    if (differs && (isInDoubt || (overrules && this.#isTrusting))) this.#remedies.take(own, [from]);
  }

  #ask(): void {
    const { difference } = this.doubt;
    const [latest] = this.#comparison.allOf(this.#opened.host.id);
    if (this.#remedies.resume()) return;
    for (const own of new Set([difference?.own, latest])) {
      if (own === undefined) continue;
      for (const to of this.#parts.others()) this.#send(to, own, { asks: true });
      this.#judge(own, false);
    }
  }

  // Judging a difference.

  /** Undefined if the digest is outdated. */
  #judge(own: Digest, isNews: boolean): Verdict["type"] | undefined {
    const { host, options, protocol } = this.#opened;
    const { core, applier, differs, fail } = this.#parts;
    if (own.index < this.#rightAt || applier.isSuspended) return undefined;
    const { voters } = core.membersAt(core.inspection.log.lastIndex).configuration;
    const full = voters.filter(({ witness }) => !witness).map(({ id }) => id);
    const verdict = this.#comparison.judge(own, full);
    const { type, equal, differing, unsure, majority } = verdict;
    const others = [...differing, ...unsure];
    this.#suspicion.agreed(own.index, equal);
    // A state that no query has touched vouches for all that equal it.
    const isUntouched = (id: NodeId): boolean => !this.#comparison.find(id, own)!.followsQuery;
    if (others.length > 0 && own.followsQuery && !equal.some(isUntouched)) {
      this.#suspicion.raise(own, others);
      return "open";
    }
    if (others.length > 0 && own.yields && this.#remedies.yieldTo(own, verdict, full)) return type;
    if (others.length === 0 && equal.length > 0) this.#noteAgreement();
    if (type === "right") {
      const isUnanimous = full.every((id) => id === host.id || equal.includes(id));
      this.#remedies.wasRight(own.index, isComplete(own), isUnanimous);
      if (isComplete(own)) this.#rightAt = own.index;
    }
    // The reports that have raised the doubt may be of states that no longer exist.
    if (type === "right" && this.doubt.settle(own)) this.#rightAt = own.index + 1;
    if (differing.length === 0) return type;
    if (isNews || majority) differs(own.index, majority ?? differing);
    // A program's own digest has always led to a repair.
    const acts =
      options.divergence !== "warn" && (this.#stored.isEnforced || (this.#hasOwnDigest && !!majority));
    if (type === "right" || !acts) {
      const outcome = type === "right" ? `${host.id} has the state of most voters` : "Both keep running";
      if (host.clock.now() - this.#warnedAt >= warnEveryMs)
        this.#warn(
          `The replicas of group ${options.group} have diverged: after entry ${own.index}, the state of ${host.id} differs from that of ${differing.join(", ")}. ${outcome}. ${causes}`,
        );
    } else if (!this.#isTrusting)
      fail(new protocol.errors.DivergedError(options.group, own.index, majority!));
    else if (differing.some((id) => full.includes(id))) this.#remedies.resolve(own, verdict);
    return type;
  }

  #warn(text: string): void {
    const { host } = this.#opened;
    this.#warnedAt = host.clock.now();
    if (host.health) host.health.damaged(text);
    else warnOfMachine(host, text);
  }

  /** Called when the member closes between two entries. */
  close(): void {
    if (this.#isUnstored) this.#hashing.last();
  }

  stop(error: () => Error): void {
    this.#isStopped = true;
    this.#hashing.stop();
    this.#suspicion.end();
    this.replay.stop();
    this.doubt.stop(error);
  }
}
