import {
  type ChangeOptions,
  CommittedLog,
  type Configuration,
  type ConsensusEvents,
  type ConsensusHandle,
  type ConsensusStatus,
  type DestroyOptions,
  type LeaderInspection,
  type Leadership,
  type LeaderWork,
  LogNode,
  type Member,
  type MembersChange,
  majority,
  type Opened,
  type Pause,
  type ProposeOptions,
  type ReadOptions,
  type Session,
  type SnapshotOrigin,
  type WriteTimes,
} from "@coterie/log-engine";
import { describeMember, type HostContact } from "@coterie/log-engine/internal";
import { Events, type Host, nextOpening } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import type { ConsensusProtocol, MessageBody } from "../consensus-protocol.ts";
import { idsIn } from "../core/fingerprint.ts";
import type { LeaderCore } from "../core/leader-core.ts";
import type { LeaderEffect, LeaderMessage } from "../core/replication-state.ts";
import { CallOptions, eventNames, noteMissingAddresses, noteObstacle, rejecting } from "./call-advice.ts";
import { ChangeReports } from "./change-reports.ts";
import type { ConsensusOptions } from "./consensus-options.ts";
import { coreOptionsOf, type Entered, type SharedParts } from "./core-options.ts";
import { destroyerOf } from "./destroy-member.ts";
import { FirstAnswers } from "./first-answers.ts";
import { LeaderPlacement, type MemberPlacement, noPlacement, type PlacedMember } from "./leader-placement.ts";
import { LeadershipTransfers } from "./leadership-transfers.ts";
import { MemberContact } from "./member-contact.ts";
import { MemberHealth } from "./member-health.ts";
import { Membership, type MembershipParts } from "./membership/member-changes.ts";
import { RemovalNotice } from "./membership/removal-notice.ts";
import { VoterCalls } from "./membership/voter-calls.ts";
import { Notices } from "./notices.ts";
import { ElectionsWarning, NoLeaderWarning, otherOptionsWarning } from "./operator-warnings.ts";
import { shownIds } from "./shown-ids.ts";
import { stepAside } from "./step-aside.ts";
import { withUrgentMessages } from "./urgent-messages.ts";
import { warnOfPriorities } from "./voter-warnings.ts";
import { WhileLeader } from "./while-leader.ts";

export interface MemberParts {
  readonly shared: SharedParts | undefined;
  /** Whether each unknown option of a call gets a warning. */
  readonly checksCallOptions: boolean;
  readonly entered: Entered;
}

/** The core ends a transfer that fails. This limit only ends the wait for news of the next leader. */
const placingMsMax = 60_000;

/** One member of a group: the log, which runs the protocol's core, and the features of protocols with a leader. */
export class ConsensusNode<Body extends MessageBody, Command, Result, Query, Answer>
  implements ConsensusHandle<Command, Result, Query, Answer>
{
  readonly committedLog: CommittedLog;
  readonly #host: Omit<Host, "epoch">;
  readonly #protocol: ConsensusProtocol<Body>;
  readonly #group: string;
  readonly #calls: CallOptions;
  readonly #timeoutMs: number;
  readonly #registration: Entered["registration"];
  readonly #keepsRecord: boolean;
  readonly #electionTimeoutMs: number;
  readonly #core: LeaderCore<Body, never>;
  readonly #log: LogNode<LeaderMessage<Body>, LeaderEffect, Command, Result, Query, Answer>;
  readonly #events: Events<ConsensusEvents> = new Events(eventNames);
  readonly #membership: Membership;
  readonly #voterCalls: VoterCalls;
  readonly #transfers: LeadershipTransfers;
  readonly #noLeaderWarning: NoLeaderWarning | undefined;
  readonly #electionsWarning: ElectionsWarning;
  readonly #changes: ChangeReports;
  readonly #placement: MemberPlacement;
  readonly #placed: PlacedMember;
  readonly #health: MemberHealth;
  readonly #removal: RemovalNotice;
  readonly #contact: MemberContact;
  readonly #firstAnswers: FirstAnswers;
  readonly #notices: Notices;
  readonly #whileLeader: WhileLeader;
  readonly #removeMetrics: (() => void) | undefined;
  readonly #destroy: (options?: DestroyOptions) => Promise<void>;
  #elections = 0;
  #lastMembers = "";
  #hasReportedLeading = false;
  #allowsEmptyReads: boolean;
  /** The core of a member that has failed or is closed keeps its last role. */
  #end: "failed" | "closed" | undefined;

  constructor(
    protocol: ConsensusProtocol<Body>,
    opened: Opened<LeaderMessage<Body>, Command, Result, Query, Answer>,
    options: ConsensusOptions<Command, Result, Query, Answer>,
    { shared, checksCallOptions, entered }: MemberParts,
  ) {
    const { errors, name } = protocol;
    const { host, epoch, durable, limits } = opened;
    const { clock } = host;
    const { group } = options;
    this.#placement =
      options.leaderPlacement === false
        ? noPlacement
        : (shared?.placement ?? new LeaderPlacement(host, name, group));
    this.#placed = {
      group,
      inspect: () => this.inspect(),
      follows: (member) => Number.isFinite(this.#core.lag(member)),
      transfer: async (to) => this.#transfer(to, {}, placingMsMax),
      journal: () => durable.journal.metrics(),
    };
    const coreOptions = coreOptionsOf(opened, options, this.#placement.hintsFor(this.#placed), entered);
    const { electionTimeoutMs, heartbeatIntervalMs } = coreOptions;
    this.#host = host;
    this.#protocol = protocol;
    this.#group = group;
    this.#calls = new CallOptions(checksCallOptions, errors);
    this.#allowsEmptyReads = shared?.isOfCluster === true;
    this.#timeoutMs = limits.timeoutMs;
    this.#registration = entered.registration;
    this.#keepsRecord = options.needsAllFounders !== false;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#destroy = destroyerOf(opened, `${name}/${group}`, () => this.close(), shared?.destroy);
    // The epoch begins again if this process has discarded the folder, or has called `beginFrom` after `destroy`.
    const random = nextOpening(host, `${name}/${group}`).random.fork(`${name}/${group}`);
    this.#core = protocol.createCore(coreOptions, random, durable.recovered, clock.now());
    const warning = otherOptionsWarning(
      host.id,
      options,
      durable.first,
      this.inspect().members.configuration,
    );
    if (warning !== undefined) host.warn(warning);
    this.#noteGoingOnAlone();
    this.committedLog = new CommittedLog(opened as never, () => this.#core.inspection);
    this.#transfers = new LeadershipTransfers(clock, this.#core, errors, group);
    const membership: MembershipParts = {
      group,
      errors,
      clock,
      core: this.#core,
      touch: () => this.#log.touch(),
      connect: (peer, address) => host.transport.connect(peer, address, { isDiscovered: true }),
      warn: (text) => host.warn(text),
      heartbeatIntervalMs,
      timeoutFor: (peer) => coreOptions.links.timeoutMs(peer, electionTimeoutMs, clock.now()),
      timeoutMs: limits.timeoutMs,
    };
    this.#membership = new Membership(membership);
    this.#voterCalls = new VoterCalls(membership, random.fork(`add-voter/${epoch}`), (to) =>
      this.transferLeadership(to, { leaderOnly: true, timeoutMs: placingMsMax }),
    );
    this.#health = new MemberHealth({
      host,
      group,
      electionTimeoutMs,
      inspect: () => this.inspect(),
      stepAside: () => this.#stepAside(),
    });
    const lacksVote = (): boolean | undefined => {
      const { leader, isUnconfirmed = false } = this.inspect();
      return this.#end === undefined && (leader === null ? undefined : isUnconfirmed);
    };
    this.#firstAnswers = new FirstAnswers({
      clock,
      electionTimeoutMs,
      timeoutMs: limits.timeoutMs,
      lacksVote,
    });
    this.#electionsWarning = new ElectionsWarning(host, group);
    this.#changes = new ChangeReports(host, group, this.inspect().members.voters);
    this.#removal = new RemovalNotice({ group, clock, electionTimeoutMs, inspect: () => this.inspect() });
    this.#contact = new MemberContact({
      host,
      group,
      electionTimeoutMs,
      core: this.#core,
      changed: (event) => this.#events.emit("contact", event),
    });
    this.#whileLeader = new WhileLeader({
      host,
      group,
      confirm: (term, signal) => this.verifyLeader({ signal }).then(() => this.inspect().term === term),
      keepAwake: (isKept) => {
        this.#core.keepAwake(isKept, clock.now());
        this.#log.touch();
      },
    });
    // A host with many groups would repeat the warning for each group.
    if (coreOptions.quiescence === null)
      this.#noLeaderWarning = new NoLeaderWarning(
        host,
        group,
        electionTimeoutMs,
        () => this.inspect().members.voters,
        () => this.#removal.text,
        () => this.#obstacle(),
      );
    this.#notices = new Notices({
      host,
      group,
      errors,
      events: this.#events,
      health: this.#health,
      isOneOfMany: this.#noLeaderWarning === undefined,
      commitIndex: () => this.inspect().commitIndex,
      obstacle: () => this.#obstacle(),
      fail: (error) => this.#log.fail(error),
    });
    const channel = this.#removal.overhear(this.#noLeaderWarning?.overhear(opened.channel) ?? opened.channel);
    const stopHints = host.transport.onUnreachable?.((peer) => {
      if (this.#core.suspect(peer, clock.now())) this.#log.touch();
    });
    this.#log = new LogNode(
      { ...opened, channel: this.#contact.overhear(withUrgentMessages(this.#voterCalls.overhear(channel))) },
      {
        core: this.#core,
        events: this.#events,
        perform: (effect) => this.#perform(effect),
        applied: (entry) => {
          this.#membership.applied(entry);
          this.#changes.voters(this.inspect());
          this.#removal.update();
        },
        handOver: () => void this.#stepAside(),
        stopped: (error) => {
          this.#noLeaderWarning?.stop();
          this.#registration?.[Symbol.dispose]();
          this.#health.stop();
          this.#removal.stop();
          this.#contact.stop();
          this.#whileLeader.stop();
          this.#placement.remove(this.#placed);
          stopHints?.();
          this.#transfers.refuseAll(() => error(false));
          this.#membership.refuseAll(() => error(true));
          this.#voterCalls.refuseAll(() => error(true));
          // The log is undefined if the host had failed before.
          if (host.failed.aborted || this.#log.failure !== null) this.#onEnd("failed");
        },
      },
    );
    const description = describeMember(this, {
      protocol: name,
      group,
      members: () => this.inspect().members.all,
      leadership: {
        hasStopped: () => this.#end === "failed",
        lagOf: (member) => Math.max(0, this.inspect().commitIndex - this.inspect().matchIndex(member)),
      },
    });
    this.#removeMetrics = host.measure(`${name}_${group}`, () => this.metrics(), description);
  }

  #obstacle(): string | undefined {
    const { log, obstacle } = this.inspect();
    const ofHost = log.lastIndex === 0 ? this.#host.foundingObstacle?.() : undefined;
    return ofHost ?? obstacle;
  }

  readonly #explain = (error: unknown): never => {
    noteMissingAddresses(error, this.#host, this.inspect().members.voters);
    noteObstacle(error, this.#obstacle());
    return this.#removal.explain(error);
  };

  #answer<Value>(call: () => Promise<Value>, wait: Wait | undefined): Promise<Value> {
    return this.#firstAnswers.hold(rejecting(call).catch(this.#explain), wait);
  }

  propose(command: Command, options?: ProposeOptions): Promise<Result> {
    return this.#answer(() => this.#log.propose(command, this.#calls.checked("propose", options)), options);
  }

  read(query?: Query, options?: ReadOptions): Promise<Answer> {
    const call = (): Promise<Answer> => this.#log.read(query as Query, this.#calls.checked("read", options));
    // A stale read answers at once, so it is no sign of readiness.
    if (options?.consistency !== "stale") return this.#answer(call, options);
    return rejecting(() => {
      // A read with a bound waits for a leader instead.
      if (!Number.isFinite(options.maxStalenessMs)) this.#demandMembership();
      return call();
    }).catch(this.#explain);
  }

  /** A node that has never been a member has only the initial state, which looks like a group without data. */
  #demandMembership(): void {
    const { id, leader, log, members } = this.#core.inspection;
    if (this.#allowsEmptyReads || log.lastIndex > 0 || members.all.includes(id)) return;
    this.#log.demandOpen();
    const error = new this.#protocol.errors.StaleError(Number.POSITIVE_INFINITY, 0, leader);
    error.message = `${id} has no state of group "${this.#group}", because it has not joined it. Read on a member, or call addVoter("${id}") there.`;
    throw error;
  }

  /**
   * Lets stale reads answer from the initial state. Services read their state while they start, before the node has joined.
   * @internal
   */
  allowEmptyReads(): void {
    this.#allowsEmptyReads = true;
  }

  barrier(wait?: Wait): Promise<void> {
    return this.#answer(() => this.#log.barrier(this.#calls.checked("barrier", wait)), wait);
  }

  /**
   * The history that this member's log belongs to, for nodes that follow it.
   * @internal
   */
  get history(): SnapshotOrigin {
    return this.#core.history;
  }

  openSession(options?: ProposeOptions): Promise<Session<Command, Result>> {
    return this.#answer(() => this.#log.openSession(this.#calls.checked("openSession", options)), options);
  }

  async takeSnapshot(wait: Wait = {}): Promise<{ readonly index: number }> {
    return this.#log.snapshotRequests().take(this.#calls.checked("takeSnapshot", wait));
  }

  async *exportSnapshot(wait: Wait = {}): AsyncIterable<Uint8Array> {
    yield* this.#log.snapshotRequests().export(this.#calls.checked("exportSnapshot", wait));
  }

  async chooseState(wait: Wait = {}): Promise<void> {
    await this.#log.chooseState(this.#calls.checked("chooseState", wait));
  }

  whileLeader(work: (leadership: Leadership) => unknown): LeaderWork {
    this.#log.demandOpen();
    if (typeof work !== "function")
      throw new this.#protocol.errors.OptionError(`whileLeader takes a function, not ${typeof work}.`);
    return this.#whileLeader.add(work);
  }

  async verifyLeader(wait: Wait = {}): Promise<void> {
    // A leader that has stopped throws `StoppedError`.
    const { role, term } = this.#core.inspection;
    if (role === "leader") await this.barrier(wait);
    const now = this.inspect();
    if (now.role !== "leader" || now.term !== term)
      throw new this.#protocol.errors.NotLeaderError("verify its leadership", now.leader);
  }

  changeMembers(wanted: MembersChange, wait: ChangeOptions = {}): Promise<void> {
    return rejecting(() => this.#membership.become(wanted, this.#calls.checked("changeMembers", wait)));
  }

  leaveJoint(wait: Wait = {}): Promise<void> {
    return rejecting(() => this.#membership.leave(this.#calls.checked("leaveJoint", wait)));
  }

  async addVoter(id: NodeId, address = "", wait: ChangeOptions = {}): Promise<void> {
    this.#log.demandOpen();
    this.#calls.refuseLeaderOnly("addVoter", wait);
    await this.#voterCalls
      .call("addVoter", id, address, this.#calls.checked("addVoter", wait))
      .catch(this.#removal.explain);
  }

  addLearner(id: NodeId, address = "", wait: ChangeOptions = {}): Promise<void> {
    return rejecting(() => this.#membership.addLearner(id, address, this.#calls.checked("addLearner", wait)));
  }

  addWitness(id: NodeId, address = "", wait: ChangeOptions = {}): Promise<void> {
    return rejecting(() => this.#membership.addWitness(id, address, this.#calls.checked("addWitness", wait)));
  }

  promote(id: NodeId, wait: ChangeOptions = {}): Promise<void> {
    return rejecting(() => this.#membership.promote(id, this.#calls.checked("promote", wait)));
  }

  remove(id: NodeId, wait: ChangeOptions = {}): Promise<void> {
    if (this.#forwards(wait)) return this.#removing(id, () => this.#forward("remove", id, "", wait));
    return this.#removing(id, () => this.#membership.remove(id, this.#calls.checked("remove", wait)));
  }

  /** A call that begins on the leader stays there, and fails if the leadership is lost. */
  #forwards(wait: ChangeOptions): boolean {
    return !wait?.leaderOnly && this.inspect().role !== "leader";
  }

  async #forward(...[kind, id, address, wait, leaving]: Parameters<VoterCalls["call"]>): Promise<void> {
    this.#log.demandOpen();
    const checked = this.#calls.checked(kind, wait);
    await this.#voterCalls.call(kind, id, address, checked, leaving).catch(this.#removal.explain);
  }

  async removeVoter(id: NodeId, wait: ChangeOptions = {}): Promise<void> {
    this.#log.demandOpen();
    this.#calls.refuseLeaderOnly("removeVoter", wait);
    const call = (): Promise<void> =>
      this.#voterCalls.call("removeVoter", id, "", this.#calls.checked("removeVoter", wait));
    await this.#removing(id, call).catch(this.#removal.explain);
  }

  async #removing(id: NodeId, remove: () => Promise<void>): Promise<void> {
    const before = this.inspect().members;
    await remove();
    // It is no error, because programs repeat a removal whose outcome they do not know.
    if (!before.all.includes(id) && this.inspect().members.changedAt === before.changedAt)
      this.#host.warn(
        `Nothing was removed from group "${this.#group}": "${id}" is not a member. The members are ${before.all.join(", ")}.`,
      );
  }

  replace(leaving: NodeId, joining: NodeId, address = "", wait: ChangeOptions = {}): Promise<void> {
    if (this.#forwards(wait)) return this.#forward("replace", joining, address, wait, leaving);
    return rejecting(() =>
      this.#membership.replace(leaving, joining, address, this.#calls.checked("replace", wait)),
    );
  }

  async transferLeadership(to?: NodeId, wait: Omit<ChangeOptions, "force"> = {}): Promise<void> {
    if (this.#forwards(wait)) return this.#forward("transferLeadership", to ?? "", "", wait);
    this.#log.demandOpen();
    wait.signal?.throwIfAborted();
    await this.#transfer(
      to,
      this.#calls.checked("transferLeadership", wait),
      wait.timeoutMs ?? this.#timeoutMs,
    );
    this.#placement.drained();
  }

  #transfer(to: NodeId | undefined, wait: Wait, timeoutMs: number): Promise<void> {
    const done = this.#transfers.begin(to, wait, timeoutMs);
    this.#log.touch();
    return done;
  }

  forgetLeader(): void {
    this.#core.forgetLeader(this.#host.clock.now());
    this.#log.touch();
  }

  campaign(): void {
    this.#core.campaign(this.#host.clock.now());
    this.#log.touch();
  }

  status(): ConsensusStatus {
    const inspection = this.inspect();
    const { role, term, leader, members, lostDiskSeenBy = [], isRestoring } = inspection;
    return {
      ...this.#log.status(),
      leader,
      role,
      term,
      voters: shownIds(members.voters),
      learners: shownIds(members.learners),
      witness: members.witness,
      commitQuorum: members.commitQuorum ?? majority(members.voters.length),
      ...(lostDiskSeenBy.length > 0 ? { lostDiskSeenBy } : {}),
      ...(isRestoring ? { isRestoring } : {}),
      ...(this.#removal.isRemoved ? { isRemoved: true } : {}),
      ...this.#contact.status(inspection),
      membersIndex: members.changedAt,
    };
  }

  metrics(): Readonly<Record<string, number>> {
    const { role, term } = this.inspect();
    return {
      is_leader: role === "leader" ? 1 : 0,
      term,
      ...this.#log.metrics(),
      elections_total: this.#elections,
    };
  }

  writeTimes(): WriteTimes {
    return this.#log.writeTimes();
  }

  on<Name extends keyof ConsensusEvents>(
    name: Name,
    listener: (event: ConsensusEvents[Name]) => void,
  ): () => void {
    const off = this.#events.on(name, listener);
    const { failure } = this.#log;
    if (name === "failed" && failure !== null) this.#events.emit("failed", { error: failure });
    return off;
  }

  inspect(): LeaderInspection {
    let { inspection } = this.#core;
    if (inspection.obstacle !== undefined && this.#host.inOperatorWords)
      inspection = { ...inspection, obstacle: this.#host.inOperatorWords(inspection.obstacle) };
    const isOutdated = this.#end === "failed" || (this.#end === "closed" && inspection.role === "leader");
    return isOutdated ? { ...inspection, role: "follower", leader: null } : inspection;
  }

  #onEnd(end: "failed" | "closed"): void {
    if (this.#end !== undefined) return;
    this.#end = end;
    if (end === "failed" || this.#hasReportedLeading)
      this.#events.emit("role", { role: "follower", term: this.inspect().term, leader: null });
  }

  pause(): Pause {
    return this.#log.pause();
  }

  holdProposals(): () => void {
    this.#core.holdProposals();
    return () => {
      this.#core.releaseProposals(this.#host.clock.now());
      this.#log.touch();
    };
  }

  refuseForwarded(): void {
    this.#core.refuseForwarded();
  }

  /** Calls `listener` with all members, now and after each change. */
  onPeers(listener: (peers: readonly NodeId[]) => void): void {
    this.on("members", ({ voters, learners }) => listener([...voters, ...learners]));
    const { voters, learners } = this.status();
    listener([...voters, ...learners]);
  }

  /** Called when the host has lost or regained contact with a peer's process. */
  peerChanged(id: NodeId, isAlive: boolean): void {
    this.#core.peerChanged(id, isAlive, this.#host.clock.now());
    this.#contact.checkSoon();
    this.#log.touch();
  }

  useContacts(contactWith: (id: NodeId) => HostContact | undefined): void {
    this.#core.useContacts(contactWith);
  }

  /** Carries out the effects that only a core with a leader has. */
  #perform(effect: LeaderEffect): void {
    switch (effect.type) {
      case "configuration":
        return this.#onMembers(effect.configuration);
      case "handover-failed":
        return this.#transfers.failed(effect.to, effect.reason);
      case "disagreement":
        return this.#notices.disagreement(effect);
      case "notice":
        return this.#notices.notice(effect.what, effect.peer);
      case "ask-peers":
        return this.#askPeers(effect.voters);
      case "history":
        return this.#registration?.noteHistory?.(effect.history, effect.stage);
      case "role":
        return this.#onRole(effect);
    }
  }

  #askPeers(voters: readonly NodeId[]): void {
    const done = (): void => {
      this.#core.peersAgreed(this.#host.clock.now());
      this.#log.touch();
    };
    if (this.#registration) this.#registration.askPeers(voters, done);
    else done();
  }

  #onRole({ role, term, leader }: Extract<LeaderEffect, { type: "role" }>): void {
    this.#noLeaderWarning?.hasLeader(leader !== null);
    this.#placement.update(this.#placed);
    if (role === "candidate") this.#elections++;
    this.#electionsWarning.entered(term, this.inspect().commitIndex);
    if (role !== "leader") {
      this.#log.stopSending();
      this.#membership.leadershipLost();
    }
    if (leader !== null) {
      this.#transfers.leaderFound(this.#host.id, leader, term);
      this.#noteVoters();
    }
    this.#changes.leader(leader, term);
    const { otherPriorities } = this.#core;
    if (otherPriorities && role === "leader") warnOfPriorities(this.#host, this.#group, otherPriorities);
    this.#removal.update();
    this.#contact.leads(role === "leader" ? term : undefined);
    this.#hasReportedLeading = role === "leader";
    this.#whileLeader.leads(role === "leader" ? term : undefined);
    this.#events.emit("role", { role, term, leader });
  }

  /** Called while there is a leader, so the voters belong together. */
  #noteVoters(): void {
    const { members, folder, leader } = this.inspect();
    this.#noteGoingOnAlone();
    this.#host.settle?.(members.voters, leader ?? undefined);
    this.#registration?.noteMembers(idsIn(members.configuration));
    if (this.#keepsRecord && members.isVoter(this.#host.id))
      this.#registration?.keepRecord(members.voters, { asksPeers: !folder.isOriginal });
    this.#registration?.stopAsking?.();
  }

  #noteGoingOnAlone(): void {
    const how = this.#core.goesOnAlone;
    if (how !== undefined) this.#host.goOnAlone?.(how);
  }

  #onMembers(configuration: Configuration): void {
    const { voters, outgoing, learners, renews } = configuration;
    for (const { id, address } of [...voters, ...outgoing, ...learners])
      if (id !== this.#host.id && address !== "") this.#connect(id, address);
    const ids = (members: readonly Member[]): NodeId[] => members.map(({ id }) => id);
    if (this.inspect().log.lastIndex > 0) this.#registration?.noteMembers(idsIn(configuration));
    this.#placement.update(this.#placed);
    // A cluster that has grown from one voter may not have another election for a long time.
    if (this.inspect().leader !== null) this.#noteVoters();
    this.#changes.voters(this.inspect());
    const event = {
      voters: ids(voters),
      learners: ids(learners),
      isJoint: outgoing.length > 0 && renews === undefined,
    };
    // A charter or a renewal changes only marks.
    const isOfMarks = renews !== undefined || this.inspect().members.index === 0;
    const text = JSON.stringify(event);
    if (!isOfMarks || text !== this.#lastMembers) this.#events.emit("members", event);
    this.#lastMembers = text;
  }

  /**
   * An address in the log may be outdated, so addresses that this host was given or has learned take precedence. An invalid
   * address does not undo the membership change.
   */
  #connect(id: NodeId, address: string): void {
    const { transport } = this.#host;
    try {
      if (transport.suggest) transport.suggest(id, address);
      else transport.connect(id, address);
    } catch (error) {
      this.#events.emit("unreachable", { id, address, error: error as Error });
    }
  }

  destroy(options?: DestroyOptions): Promise<void> {
    return this.#destroy(options);
  }

  async #stepAside(): Promise<void> {
    if (this.inspect().role !== "leader") return;
    await stepAside(this.#host, this.#core, this.#electionTimeoutMs, (to, ms) => this.#transfer(to, {}, ms));
  }

  close(): Promise<void> {
    return this[Symbol.asyncDispose]();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#log.close(async () => {
      await this.#stepAside();
      this.#core.storeIdleTime(this.#host.clock.now());
      this.#log.touch();
      this.#onEnd("closed");
    });
    // The last transfer began after the member had stopped, and its timer is still set.
    this.#transfers.refuseAll(() => new this.#protocol.errors.StoppedError(false));
    this.#removeMetrics?.();
  }
}
