import {
  type ChangeOptions,
  Configuration,
  type ConsensusErrors,
  type Entry,
  EntryKind,
  type Member,
  Members,
  type MembersChange,
} from "@coterie/log-engine";
import { weightOf } from "@coterie/log-engine/internal";
import { sleepUntil, Waiting } from "@coterie/node-kit";
import type { Cancel, Clock, NodeId, Wait } from "@coterie/ports";
import type { MessageBody } from "../../consensus-protocol.ts";
import type { LeaderCore } from "../../core/leader-core.ts";
import type { ChangeRefusal, Reach, WantedMembers } from "../../core/membership/membership-changes.ts";
import { ConsensusChecks } from "../consensus-options.ts";
import { CatchUp } from "./catch-up.ts";
import { describeLate, neededLateVoters } from "./late-voters.ts";

export interface MembershipParts {
  readonly group: string;
  readonly errors: ConsensusErrors;
  readonly clock: Clock;
  readonly core: Pick<
    LeaderCore<MessageBody, never>,
    "inspection" | "changeMembers" | "leaveJoint" | "reach" | "probe" | "lag" | "follower" | "refusedAt"
  >;
  readonly touch: () => void;
  /** Connects to a member's address. Throws if the address is invalid. */
  readonly connect: (id: NodeId, address: string) => void;
  readonly warn: (text: string) => void;
  readonly heartbeatIntervalMs: number;
  /** The election timeout, or more for a distant peer. */
  readonly timeoutFor: (peer: NodeId) => number;
  /** The default timeout of a call. */
  readonly timeoutMs: number;
}

/** A change's number, and the position of its first entry. */
interface PendingChange {
  readonly number: number;
  readonly index: number;
  readonly term: number;
}

/** Membership changes on the leader, one at a time. Each call resolves once its final configuration is committed. */
export class Membership {
  readonly #parts: MembershipParts;
  readonly #checks: ConsensusChecks;
  readonly #waiting: Waiting<void>;
  #next = 1;
  #pending: PendingChange[] = [];
  #stopped: (() => Error) | null = null;
  #cancelWarning: Cancel | undefined;

  constructor(parts: MembershipParts) {
    this.#parts = parts;
    this.#checks = new ConsensusChecks(parts.errors);
    this.#waiting = new Waiting(parts.clock);
  }

  get current(): Members {
    return this.#parts.core.inspection.members;
  }

  /** Makes these nodes the members of the group. */
  async become(wanted: MembersChange, wait: ChangeOptions): Promise<void> {
    const {
      voters,
      learners = [],
      addresses = {},
      witness,
      priorities = {},
      weights,
      expect,
      leave,
    } = wanted;
    const commitQuorum = wanted.commitQuorum === "majority" ? 0 : wanted.commitQuorum;
    this.#checks.nodeIds("voters", voters);
    this.#checks.nodeIds("learners", learners);
    this.#checks.priorities(priorities);
    if (weights) this.#checks.weights(weights);
    if (commitQuorum !== 0) this.#checks.commitQuorum(commitQuorum);
    const { configuration } = this.current;
    const known = new Map(
      [...configuration.voters, ...configuration.learners].map((member) => [member.id, member]),
    );
    const member = (id: NodeId): Member => ({
      id,
      address: addresses[id] ?? known.get(id)?.address ?? "",
      priority: priorities[id] ?? known.get(id)?.priority,
      witness: witness === undefined ? known.get(id)?.witness : id === witness,
      ...(weights ? weightOf(id, weights) : { set: known.get(id)?.set, weight: known.get(id)?.weight }),
    });
    return this.change(
      {
        voters: voters.map(member),
        learners: learners.map(member),
        commitQuorum,
        expect,
        explicitLeave: leave === "explicit",
      },
      wait,
      addresses,
    );
  }

  /** `addresses`: the addresses from the caller. For all other members, this host knows newer addresses than the log. */
  async change(
    wanted: WantedMembers,
    wait: ChangeOptions,
    addresses: Readonly<Record<NodeId, string>> = {},
  ): Promise<void> {
    if (this.#stopped) throw this.#stopped();
    this.#checks.wait(wait);
    wait.signal?.throwIfAborted();
    const { core, clock, connect } = this.#parts;
    const { id: self } = core.inspection;
    // An invalid address must not get into the log, because every member would fail on it.
    for (const { id } of [...wanted.voters, ...wanted.learners])
      if (addresses[id] && id !== self) connect(id, addresses[id]);
    const deadline = this.#deadline(wait);
    if (!wait.force || !this.#isReached(this.#reach(wanted), true, 0)) await this.#demandReach(wanted, wait);
    // The caller cannot foresee the leader's own changes, so they delay this one instead of refusing it.
    while (this.#isRenewing && clock.now() < deadline) await this.#pause(wait.signal);
    const result = core.changeMembers(wanted, clock.now());
    if (typeof result === "number" && !wait.force) this.#warnOfLateVoters();
    return this.#committed(result, this.#until(deadline, wait));
  }

  #reach({ voters, commitQuorum = this.current.commitQuorum }: WantedMembers): Reach {
    const { core, clock } = this.#parts;
    return core.reach({ voters, ...(commitQuorum ? { commitQuorum } : {}) }, clock.now());
  }

  /** A new voter that has not answered would have no vote, which matters if another voter has just died. So it gets some time. */
  #isReached({ isEnough, isPossible, never }: Reach, force: boolean | undefined, waitedMs: number): boolean {
    const unheard = never.filter((id) => !this.current.isVoter(id));
    return (force ? isPossible : isEnough) && unheard.every((id) => waitedMs >= this.#parts.timeoutFor(id));
  }

  get #isRenewing(): boolean {
    const { role, members, commitIndex } = this.#parts.core.inspection;
    const isPending = members.isJoint || members.index > commitIndex;
    return role === "leader" && members.changedAt < members.index && isPending;
  }

  async #pause(signal: AbortSignal | undefined): Promise<void> {
    const { clock, heartbeatIntervalMs } = this.#parts;
    await sleepUntil(clock, clock.now() + heartbeatIntervalMs, signal);
    if (this.#stopped) throw this.#stopped();
  }

  /** In a busy group, a voter is often late for a moment. So the warning comes only if the new voters stay late for a timeout. */
  #warnOfLateVoters(): void {
    const { core, clock, group, timeoutFor, warn } = this.#parts;
    const { id, term, commitIndex: index, members } = core.inspection;
    const late = (): NodeId[] =>
      neededLateVoters(core.inspection, members.configuration.voters, members.commitQuorum, index);
    this.#cancelWarning?.();
    if (late().length === 0) return;
    this.#cancelWarning = clock.wake(clock.now() + timeoutFor(id), () => {
      const { inspection } = core;
      if (inspection.role !== "leader" || inspection.term !== term || late().length === 0) return;
      warn(
        `Group "${group}" takes no writes after its change of members. ${describeLate(inspection, late(), index)} Writes continue once it has them. To avoid this, remove voters with removeVoter, which waits first.`,
      );
    });
  }

  /**
   * Refuses a change after which no majority would respond. The group could not commit anything any more, not even a change
   * that undoes this one. Silent members and new nodes get some time to respond. With `force`, it is enough that their folders
   * are known.
   */
  async #demandReach(
    wanted: WantedMembers,
    { signal, force, timeoutMs = this.#parts.timeoutMs }: ChangeOptions,
  ): Promise<void> {
    const { clock, core, touch, timeoutFor } = this.#parts;
    const began = clock.now();
    while (core.inspection.role === "leader") {
      const now = clock.now();
      const reach = this.#reach(wanted);
      const { silent, never, unconfirmed } = reach;
      const patienceMs =
        never.length > 0 || unconfirmed
          ? timeoutMs / 2
          : Math.min(timeoutMs / 2, 2 * Math.max(...[core.inspection.id, ...silent].map(timeoutFor)));
      const isOver = now - began >= patienceMs;
      if (this.#isReached(reach, force, isOver ? Number.POSITIVE_INFINITY : now - began)) return;
      if (isOver) throw this.#refusal("unreachable", undefined, describeReach(reach));
      // Also probe nodes that only responded during an earlier change: they are not members, so nothing else contacts them.
      core.probe([...silent, ...never], now);
      touch();
      await this.#pause(signal);
    }
  }

  /** Leaves a joint configuration that was requested with an explicit leave. */
  async leave(wait: Wait): Promise<void> {
    if (this.#stopped) throw this.#stopped();
    this.#checks.wait(wait);
    wait.signal?.throwIfAborted();
    return this.#committed(this.#parts.core.leaveJoint(this.#parts.clock.now()), wait);
  }

  /** Resolves once the change with this index is committed. */
  async #committed(index: number | ChangeRefusal, wait: Wait): Promise<void> {
    const { errors, core, touch } = this.#parts;
    const { leader, term } = core.inspection;
    // Even an unchanged group has been woken, and its heartbeats must be sent.
    touch();
    if (index === "unchanged") return;
    if (index === "not-leader") throw new errors.NotLeaderError("change members", leader);
    if (typeof index === "string") throw this.#refusal(index);
    const number = this.#next++;
    this.#pending.push({ number, index, term });
    const { timeoutMs = this.#parts.timeoutMs } = wait;
    const timedOut = (): Error =>
      new errors.TimeoutError(`A change of members in group "${this.#parts.group}"`, timeoutMs, leader, true);
    await this.#waiting.wait(number, wait, timeoutMs, { timedOut, aborted: () => {} });
  }

  /** Adds a member that receives the log and does not vote. */
  async addLearner(id: NodeId, address: string, wait: ChangeOptions): Promise<void> {
    this.#checks.name("A member's id", id);
    const { configuration, index } = this.current;
    if (this.current.voters.includes(id)) throw this.#refusal("is-voter", id);
    const learners = [...without(configuration.learners, id), { id, address }];
    return this.change({ voters: configuration.voters, learners, expect: index }, wait, { [id]: address });
  }

  /** A witness only needs to know where the log ends, so the new witness becomes a voter at once. */
  async addWitness(id: NodeId, address: string, wait: ChangeOptions): Promise<void> {
    this.#checks.name("A member's id", id);
    const { configuration, index } = this.current;
    if (this.current.isVoter(id)) throw this.#refusal("is-voter", id);
    const voters = [...configuration.voters, { id, address, witness: true }];
    return this.change({ voters, learners: configuration.learners, expect: index }, wait, { [id]: address });
  }

  /** Makes a learner a voter once it has caught up. */
  async promote(id: NodeId, wait: ChangeOptions): Promise<void> {
    this.#checks.name("A member's id", id);
    this.#checks.wait(wait);
    await this.#promote(id, undefined, wait, this.#deadline(wait));
  }

  /** Makes a learner a voter once it has caught up. The learner replaces `leaving`. */
  async #promote(
    id: NodeId,
    leaving: NodeId | undefined,
    wait: ChangeOptions,
    firstDeadline: number,
  ): Promise<void> {
    const deadline = await this.#caughtUp(id, wait, firstDeadline);
    const { configuration, index } = this.current;
    const learner = configuration.learners.find((member) => member.id === id);
    if (learner === undefined) throw this.#refusal("no-learner", id);
    const voters = [...without(configuration.voters, leaving), learner];
    const learners = without(configuration.learners, id);
    await this.change({ voters, learners, expect: index }, this.#until(deadline, wait));
  }

  remove(id: NodeId, wait: ChangeOptions): Promise<void> {
    const { configuration, index } = this.current;
    const voters = without(configuration.voters, id);
    return this.change({ voters, learners: without(configuration.learners, id), expect: index }, wait);
  }

  /** Replaces a member. The new member first catches up as a learner, then the two are exchanged in one joint step. */
  async replace(leaving: NodeId, joining: NodeId, address: string, wait: ChangeOptions): Promise<void> {
    this.#checks.name("A member's id", joining);
    this.#checks.wait(wait);
    const deadline = this.#deadline(wait);
    if (!this.current.voters.includes(leaving)) throw this.#refusal("no-voter", leaving);
    if (leaving === joining) await this.#demote(joining, address, this.#until(deadline, wait));
    else await this.addLearner(joining, address, this.#until(deadline, wait));
    await this.#promote(joining, leaving, wait, deadline);
  }

  /** A voter that replaces itself starts again as a learner. */
  async #demote(id: NodeId, address: string, wait: ChangeOptions): Promise<void> {
    const { id: self, role } = this.#parts.core.inspection;
    // A leader that became a learner would step down, and could not promote itself.
    if (id === self && role === "leader")
      throw this.#refusal(
        "is-voter",
        id,
        "It leads, so its vote counts. To replace it anyway, transfer the leadership first.",
      );
    const { configuration, index } = this.current;
    const member = configuration.voters.find((one) => one.id === id)!;
    const learners = [...configuration.learners, address === "" ? member : { ...member, address }];
    const voters = without(configuration.voters, id);
    await this.change({ voters, learners, expect: index }, wait, { [id]: address });
  }

  #deadline({ timeoutMs = this.#parts.timeoutMs }: Wait): number {
    return this.#parts.clock.now() + timeoutMs;
  }

  /** The same options with the remaining time as the timeout. */
  #until(deadline: number, wait: ChangeOptions): ChangeOptions {
    return { ...wait, timeoutMs: Math.max(0, deadline - this.#parts.clock.now()) };
  }

  #refusal(...parts: ConstructorParameters<ConsensusErrors["MembersChangeError"]>): Error {
    return new this.#parts.errors.MembersChangeError(...parts);
  }

  /** Resolves with the deadline for the rest of the call. Without a timeout from the caller, progress moves the deadline. */
  async #caughtUp(id: NodeId, wait: Wait, firstDeadline: number): Promise<number> {
    const { clock, core, heartbeatIntervalMs, timeoutFor } = this.#parts;
    const catchUp = new CatchUp(core, id);
    for (let deadline = firstDeadline; ;) {
      wait.signal?.throwIfAborted();
      if (this.#stopped) throw this.#stopped();
      const { role, leader } = core.inspection;
      if (role !== "leader") throw new this.#parts.errors.NotLeaderError("change members", leader);
      if (core.lag(id) === undefined) throw this.#refusal("no-learner", id);
      if (wait.timeoutMs === undefined && catchUp.hasAdvanced(clock.now())) deadline = this.#deadline(wait);
      if (catchUp.isDone(clock.now(), timeoutFor(id))) return deadline;
      if (clock.now() >= deadline) throw this.#refusal("behind", id);
      await sleepUntil(clock, Math.min(deadline, clock.now() + heartbeatIntervalMs), wait.signal);
    }
  }

  /** Called when a configuration was applied. */
  applied(entry: Entry): void {
    if (entry.kind !== EntryKind.CONFIGURATION || this.#pending.length === 0) return;
    const configuration = Configuration.decode(entry.data);
    // If the leader leaves a joint configuration by itself, the change is not complete yet. If the caller has to leave the
    // joint configuration, the change is complete.
    if (new Members(entry.index, configuration).isJoint && !configuration.explicitLeave) return;
    for (const change of this.#pending) if (change.index <= entry.index) this.#end(change, true);
    this.#pending = this.#pending.filter(({ index }) => index > entry.index);
  }

  /** Called when this member no longer leads. Its successor decides what happens to pending changes. */
  leadershipLost(): void {
    // A leader that has removed itself steps down once the change is committed.
    const { commitIndex } = this.#parts.core.inspection;
    const done = this.current.index <= commitIndex && !this.current.isJoint;
    for (const change of this.#pending) this.#end(change, done);
    this.#pending = [];
  }

  /** The next leader may have overwritten the change, so a committed configuration alone does not prove its success. */
  #end({ number, index, term }: PendingChange, isCommitted: boolean): void {
    const { log } = this.#parts.core.inspection;
    // If the entry was compacted, a later entry of the same term shows that it was kept.
    const isKept = log.term(Math.max(index, log.base.index)) === term;
    if (isCommitted && isKept) this.#waiting.answer(number, undefined);
    else this.#waiting.refuse(number, this.#refusal("leadership-lost"));
  }

  refuseAll(error: () => Error): void {
    this.#stopped = error;
    this.#cancelWarning?.();
    this.#waiting.refuseAll(error);
  }
}

export function describeReach({ isPossible, answer, silent, never, unconfirmed = [] }: Reach): string {
  const parts = [
    `Voters that answer: ${answer.join(", ") || "none"}.`,
    silent.length > 0 ? `${silent.join(", ")} answered before, but not lately.` : "",
    never.length > 0 ? `${never.join(", ")} never answered: is it running, and is its address right?` : "",
    ...unconfirmed.map(
      (id) => `${id} does not count until it has caught up, because its folder is new or a copy.`,
    ),
    isPossible ? "Fix that first, or pass `force: true`." : "Fix that first.",
  ];
  return parts.filter(Boolean).join(" ");
}

export function without(members: readonly Member[], id: NodeId | undefined): Member[] {
  return members.filter((member) => member.id !== id);
}
