import type { NodeId } from "@coterie/ports";
import { digestsAgree } from "@coterie/state-machine/internal";
import type { AnyOrderingCore } from "../../core/ordering-core.ts";
import { type Digest, type DigestReport, type Entry, EntryKind, FirstEntry } from "../../gen/log.ts";
import { warnOfMachine } from "../../warn.ts";
import type { Applier } from "../applying/applier.ts";
import type { OpenedLog } from "../open.ts";
import { Comparison, isComplete, type Verdict } from "./comparison.ts";
import { causes, Doubt } from "./doubt.ts";
import { Hashing } from "./hashing.ts";
import { ReplayCheck } from "./replay-check.ts";
import { StoredDigests } from "./stored-digests.ts";

export interface DigestsParts {
  readonly core: AnyOrderingCore;
  readonly applier: Applier;
  /** All other members that have a state. */
  readonly others: () => readonly NodeId[];
  readonly send: (to: NodeId, report: DigestReport) => void;
  readonly differs: (index: number, members: readonly NodeId[]) => void;
  /** Replaces the state with that of one of these members. */
  readonly repair: (error: Error, from: readonly NodeId[]) => void;
  /** Gives the leadership to another member, if this member leads. */
  readonly handOver: () => void;
  readonly fail: (error: Error) => void;
}

const hourMs = 3_600_000;
/** A member that diverges more often in an hour waits, because a further repair would hardly last. */
const repairsMax = 3;
/** Until differences are enforced, this many queries are checked for changes to the state, at most this often. */
const [watchesMax, watchEveryMs] = [20, 100];

/**
 * Compares a member's state with the other members' states, and with its own from before a restart. A member that differs from
 * most voters takes their state. Members that do not trust each other only compare every `digestEntries` entries, and stop.
 */
export class Digests {
  readonly replay: ReplayCheck;
  readonly doubt: Doubt;
  readonly #opened: OpenedLog;
  readonly #parts: DigestsParts;
  readonly #hashing: Hashing;
  readonly #stored: StoredDigests;
  readonly #comparison: Comparison;
  readonly #isTrusting: boolean;
  readonly #hasOwnDigest: boolean;
  #lastCommand = 0;
  /** Verdicts before this index are outdated, because the state was right there. */
  #rightAt = 0;
  #repairedAt: readonly number[] = [];
  #warnedAt = Number.NEGATIVE_INFINITY;
  #watched = { count: 0, index: 0, at: Number.NEGATIVE_INFINITY };
  #queriesChangeState = false;
  #isStopped = false;

  constructor(opened: OpenedLog, parts: DigestsParts) {
    const { host, replica, durable, protocol, machineFields } = opened;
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
      clock: host.clock,
      applier,
      replica,
      initialFields: machineFields?.fieldHashes?.().initialFields,
      isWanted: () => this.#isWanted(),
      made: (digest) => this.#made(digest),
    });
    this.replay = new ReplayCheck(opened, { applier, hashing: this.#hashing, stored, fail });
    this.doubt = new Doubt(opened, {
      stored,
      ask: () => this.#ask(),
      leader: () => core.inspection.leader,
      refuses: ({ message }) => this.#warn(message),
    });
    this.changed();
  }

  get hasAppliedCommands(): boolean {
    return this.#lastCommand > 0;
  }

  /** Called after each entry, except during a repair. */
  applied(entry: Entry): void {
    const { index, kind, data } = entry;
    if (kind === EntryKind.COMMAND) this.#lastCommand = index;
    else if (index === 1 && kind === EntryKind.NOOP && FirstEntry.decode(data).enforcesDigests)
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

  /** Runs a query. Until differences are enforced, it sometimes checks that the query leaves the state alone. */
  query<Answer>(run: () => Answer): Answer {
    const isFirst = !this.#hashing.hasAnswered;
    this.#hashing.hasAnswered = true;
    if (this.#stored.isEnforced || this.#queriesChangeState || !this.#isTrusting) return run();
    if (isFirst) this.changed();
    const { index } = this.#parts.applier.position;
    const now = this.#opened.host.clock.now();
    const { count, index: last, at } = this.#watched;
    if (count === watchesMax || index === last || now < at + watchEveryMs) return run();
    this.#watched = { count: count + 1, index, at: now };
    const [before, answer, after] = [this.#hashing.quick(), run(), this.#hashing.quick()];
    this.#queriesChangeState = before !== undefined && after !== undefined && !digestsAgree(before, after);
    return answer;
  }

  /** Called when the state is about to be replaced, so that its digests no longer count. */
  forgetOwn(): void {
    this.#comparison.keepOnly(this.#parts.others());
    this.#hashing.hasAnswered = false;
    this.doubt.replaced();
    if (this.#stored.digests.length > 0) this.#stored.replace([]);
  }

  #isWanted(): boolean {
    const isCompared = this.#parts.others().length > 0 || this.doubt.isRefusing;
    return isCompared || this.#isUnstored || (this.#isTrusting && !this.#stored.isEnforced);
  }

  /** Whether a restart would apply commands again that no stored digest of the whole state covers. */
  get #isUnstored(): boolean {
    return (
      this.#isTrusting && !this.#opened.replica.isOnDisk && this.#lastCommand > this.#stored.coveredIndex
    );
  }

  #made(own: Digest): void {
    const { id } = this.#opened.host;
    if (this.#isUnstored) this.#stored.add(own, !this.#parts.applier.isIdle);
    if (this.#isStopped) return;
    const before = this.#comparison.find(id, own);
    if (before?.followsQuery === false) this.#noteAgreement(own, before);
    this.#comparison.add(id, own);
    for (const to of this.#parts.others()) this.#send(to, own);
    this.#judge(own, true);
  }

  /** Before 2.0, a query could sort or cache in the state without harm. So only an agreement after harmless queries counts. */
  #noteAgreement(own: Digest, other: Digest | undefined): void {
    const hasAgreed = other !== undefined && own.followsQuery && digestsAgree(own, other);
    if (hasAgreed && this.#isTrusting && !this.#queriesChangeState) this.#stored.enforce();
  }

  #send(to: NodeId, digest: Digest, more?: Partial<DigestReport>): void {
    const [{ isEnforced }, { isChosen }] = [this.#stored, this.doubt];
    this.#parts.send(to, { digest, asks: false, isReply: false, isEnforced, isChosen, ...more });
  }

  reported(from: NodeId, { digest, asks, isReply, isEnforced, isChosen }: DigestReport): void {
    const { id } = this.#opened.host;
    const others = this.#parts.others();
    if (this.#isStopped || digest === undefined || !others.includes(from)) return;
    if (isEnforced && this.#isTrusting) this.#stored.enforce();
    this.#comparison.keepOnly([id, ...others]);
    const isNews = this.#comparison.add(from, digest);
    const own = this.#comparison.find(id, digest);
    if (own === undefined) return;
    const differs = !digestsAgree(own, digest);
    // The sender may have been down when this member sent its digest.
    if (asks || (differs && !isReply)) this.#send(from, own, { isReply: true });
    const verdict = this.#judge(own, isNews && differs);
    // Of two choices at the same time, the lower id prevails.
    const yields = isChosen && differs && !(this.doubt.isChosen && id < from);
    if (yields && verdict !== "right" && this.doubt.difference?.own) this.#repair(own, [from]);
  }

  #ask(): void {
    const { difference } = this.doubt;
    const latest = this.#comparison.latestOf(this.#opened.host.id);
    if (difference?.majority) this.#parts.handOver();
    if (difference?.majority && this.#admitsRepair())
      return this.#takeMajority(difference.own!, difference.majority);
    for (const own of new Set([difference?.own, latest])) {
      if (own === undefined) continue;
      for (const to of this.#parts.others()) this.#send(to, own, { asks: true });
      this.#judge(own, false);
    }
  }

  /** Undefined if the digest is outdated. */
  #judge(own: Digest, isNews: boolean): Verdict["type"] | undefined {
    const { host, options, protocol } = this.#opened;
    const { core, applier, differs, fail } = this.#parts;
    if (own.index < this.#rightAt || applier.isSuspended) return undefined;
    const { voters } = core.membersAt(core.inspection.log.lastIndex).configuration;
    const full = voters.filter(({ witness }) => !witness).map(({ id }) => id);
    const verdict = this.#comparison.judge(own, full);
    const { type, equal, differing, majority } = verdict;
    if (differing.length === 0)
      for (const id of equal) this.#noteAgreement(own, this.#comparison.find(id, own));
    if (type === "right" && isComplete(own)) this.#rightAt = own.index;
    // The reports that have raised the doubt may be of states that no longer exist.
    if (type === "right" && this.doubt.settle(own)) this.#rightAt = own.index + 1;
    if (differing.length === 0) return type;
    if (isNews || majority) differs(own.index, majority ?? differing);
    // A program's own digest has always led to a repair.
    const acts =
      options.divergence !== "warn" && (this.#stored.isEnforced || (this.#hasOwnDigest && !!majority));
    if (type === "right" || !acts) {
      const outcome = type === "right" ? `${host.id} has the state of most voters` : "Both keep running";
      if (host.clock.now() - this.#warnedAt >= hourMs)
        this.#warn(
          `The replicas of group ${options.group} have diverged: after entry ${own.index}, the state of ${host.id} differs from that of ${differing.join(", ")}. ${outcome}. ${causes}`,
        );
    } else if (!this.#isTrusting)
      fail(new protocol.errors.DivergedError(options.group, own.index, majority!));
    else if (majority && this.#admitsRepair()) this.#takeMajority(own, majority);
    else if (differing.some((id) => full.includes(id))) this.doubt.raise(own, verdict);
    return type;
  }

  #admitsRepair(): boolean {
    const now = this.#opened.host.clock.now();
    return this.#repairedAt.filter((at) => now - at < hourMs).length < repairsMax;
  }

  #takeMajority(own: Digest, majority: readonly NodeId[]): void {
    this.#repairedAt = [...this.#repairedAt, this.#opened.host.clock.now()].slice(-repairsMax);
    this.#repair(own, majority);
    this.doubt.end();
  }

  #repair({ index }: Digest, from: readonly NodeId[]): void {
    const text = `After entry ${index}, the state differs from that of ${from.join(", ")}. ${causes}`;
    this.#parts.repair(new Error(text), from);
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
    this.replay.stop();
    this.doubt.stop(error);
  }
}
