import type { NodeId, Random } from "@coterie/host";
import {
  Configuration,
  type Entry,
  type Log,
  type LogEffect,
  LogReader,
  Members,
  MembersHistory,
  type Position,
  type RecoveredLog,
  type Role,
} from "@coterie/log-engine";
import {
  type AppendRequest,
  type AppendResponse,
  type Continuation,
  type Greeting,
  type GreetingAnswer,
  HardState,
  type Heartbeat,
  type HeartbeatResponse,
  type ProposeRequest,
  type ProposeResponse,
  type ReadRequest,
  type ReadResponse,
  type TimeoutNow,
  type TransferRefused,
} from "../gen/leader.ts";
import type { LeaderOptions } from "./leader-options.ts";
import { beginsFromCopy, DiskIdentity, type KnownIdentity, newIdentity } from "./lost-disks/disk-identity.ts";
import { GroupIdentity, noMembers } from "./membership/group-identity.ts";
import { Proposals } from "./proposals/pending-proposals.ts";
import { Quiescence } from "./quiescence-state.ts";
import { Freshness } from "./reads/freshness.ts";
import { Reads } from "./reads/pending-reads.ts";
import { CommitNotices } from "./replication/commit-notices.ts";
import { Progress } from "./replication/progress.ts";

/** Priorities that differ between this member and `leader`. */
export interface OtherPriorities {
  readonly leader: NodeId;
  readonly here: string;
  readonly there: string;
}

/** The messages between a leader and its followers. Fields that only the core itself uses are not part of this public type. */
export type LeaderBody =
  | { $case: "appendRequest"; value: AppendRequest }
  | { $case: "appendResponse"; value: AppendResponse }
  | { $case: "heartbeat"; value: Heartbeat }
  | { $case: "heartbeatResponse"; value: Omit<HeartbeatResponse, "suspects" | "applied"> }
  | { $case: "proposeRequest"; value: ProposeRequest }
  | { $case: "proposeResponse"; value: ProposeResponse }
  | { $case: "readRequest"; value: Omit<ReadRequest, "admission"> }
  | { $case: "readResponse"; value: Omit<ReadResponse, "admission"> }
  | { $case: "timeoutNow"; value: Omit<TimeoutNow, "priorities"> }
  | { $case: "transferRefused"; value: TransferRefused }
  | { $case: "greeting"; value: Pick<Greeting, "mark" | "firstMembers"> }
  | {
      $case: "greetingAnswer";
      value: Pick<GreetingAnswer, "mark" | "stranger" | "firstMembers" | "own">;
    };

/** The format of every message in a protocol with a leader. `term` is the sender's term when it sent the message. */
export interface LeaderMessage<Body> {
  term: number;
  body: Body | undefined;
  /** Set if the sender's folder is new or restored and not confirmed yet. The sender is then not part of any quorum. */
  newborn?: boolean | undefined;
  /** The id of the history that the sender's log belongs to. */
  groupId?: number | undefined;
  /** With a list of first members: the members have changed since then, and the receiver is one of them. */
  added?: boolean | undefined;
  /** In a request for votes after a transfer: the term of the leader that asked the sender to take over. */
  transferTerm?: number | undefined;
  /** Set if the sender's history continues from restored copies. */
  continuation?: Continuation | undefined;
  /** With `continuation`: the receiver is no voter in the sender's configuration. */
  toNonVoter?: boolean | undefined;
}

export type StrangerReason =
  /** `to` knows an earlier folder of this member. This member has lost its disk, and is in no quorum. */
  | "lost-disk"
  /** `to` is this member. Its folder was restored, and too few other members have confirmed it. */
  | "unconfirmed"
  /** This member must stop, because it has committed other entries than the leader `to` has. */
  | "diverged"
  /** `to` knows this folder, but the log has lost entries that this member had acknowledged to it. */
  | "went-back"
  /** `to` does not belong: it is no member, and its log is from before the group's recovery. */
  | "before-recovery"
  /** This member does not begin a group, because the group of `to` counts it as a member. */
  | "joins";

/** Effects of a core with a leader, in addition to those of every log. */
export type LeaderEffect =
  /** The members have changed. */
  | { readonly type: "configuration"; readonly configuration: Configuration }
  /** The leadership was not transferred. This node continues to lead. */
  | { readonly type: "handover-failed"; readonly to: NodeId; readonly reason: HandoverFailure }
  /** Another member has other first members, or the same ones and another history. `stops`: this node must stop. */
  | {
      readonly type: "disagreement";
      readonly with: NodeId;
      readonly here: string;
      readonly there: string;
      readonly stops: boolean;
    }
  /** The folder or the log of this member does not fit what `to` knows. */
  | {
      readonly type: "stranger";
      readonly to: NodeId;
      /** Without this, the field below that is set gives the reason. */
      readonly reason?: StrangerReason;
      /**
       * `ignored`: the history of `to` continues from a copy that is older than this member's promotion. `stopped`: this member
       * has continued from such a copy, and `to` leads the later voters.
       */
      readonly oldCopy?: "ignored" | "stopped";
      /** With `unconfirmed`: the voters that have not confirmed the folder. */
      readonly waits?: {
        readonly silent: readonly NodeId[];
        readonly unsure: readonly NodeId[];
        /** Nodes outside this member's own voters that have reported later members. */
        readonly knowLater?: readonly NodeId[];
        /** Set if the witness's log is ahead of the other voters' logs. `isAheadOfAll`: also of this member's. */
        readonly witness?: { readonly id: NodeId; readonly isAheadOfAll: boolean };
      };
      /** With `diverged` and `stopped`: the index up to which this member has committed. */
      readonly divergedAt?: number;
      /** Set with `went-back`. */
      readonly wentBack?: true;
      /** Set with `before-recovery`. */
      readonly isFromBeforeRecovery?: true;
      /** Set with `joins`. */
      readonly joins?: true;
    }
  /** Role, term or leader has changed. */
  | { readonly type: "role"; readonly role: Role; readonly term: number; readonly leader: NodeId | null };

/**
 * Why a leader continues to lead. The successor does not respond, cannot campaign, is no longer a voter or has not won in time,
 * or the caller has named another successor.
 */
export type HandoverFailure = "unreachable" | "refused" | "no-voter" | "superseded" | "timeout";

type HeldRequest = readonly [term: number, from: NodeId, request: ProposeRequest];

/** A leadership transfer in progress. New proposals wait until it ends. */
interface Handover {
  readonly to: NodeId;
  readonly since: number;
  /** When the leader gives up and continues to lead. */
  readonly deadline: number;
  /**
   * When to ask the successor to campaign, provided that it holds the whole log. The request is repeated, because it may get
   * lost.
   */
  askAt: number;
}

/** A follower's state after a hint that its leader has failed. See suspicion.ts. */
interface Suspicion {
  readonly leader: NodeId;
  readonly term: number;
  /** The order in which the other voters campaign. */
  readonly order: readonly NodeId[];
  campaignAt: number;
  /** The pause after the next attempt. */
  pauseMs: number;
}

/** How much of the log is durable, as far as these functions need it. */
interface Stored {
  /** Highest index that is durable and still part of the log. */
  readonly stable: number;
  compacted: Position | null;
  stateChanged(): void;
  stateNoted?(): void;
  truncated(index: number): void;
  reset(meta: Position): void;
}

/** The term, the vote and the folder's identity, as read from a member's disk. */
export interface StoredVote {
  readonly term: number;
  readonly vote: NodeId | null;
  /** Undefined for a new folder and for a hard state without `birth`. */
  readonly born: KnownIdentity | undefined;
}

/** Reads the stored term and vote. A member that holds entries of a later term has entered that term without voting. */
export function storedVoteIn({ state, log }: RecoveredLog): StoredVote {
  const { term, vote, birth } = HardState.decode(state ?? new Uint8Array());
  const entered = Math.max(term, log.last.term);
  const born = birth && {
    mark: birth.mark,
    isGrown: birth.grown,
    isIntroduced: birth.introduced,
    met: new Map(birth.met.map(({ id, mark }) => [id, mark])),
    metIndex: birth.metIndex,
    copies: {
      confirmed: birth.restored ?? 0,
      isCompared: birth.compared === true,
      wentBack: birth.wentBack === true,
    },
  };
  return { term: entered, vote: entered === term ? vote || null : null, born };
}

/**
 * The state of a member of a log with one leader at a time: figure 2 of the Raft paper, with the thesis's additions. Raft,
 * Multi-Paxos and Zab differ in how they elect a leader. After the election, leaders and followers behave the same.
 *
 * This is plain data, which the functions in this folder read and change, one input at a time. The abstract methods cover the
 * differences between the protocols.
 */
export abstract class ReplicationState {
  readonly options: LeaderOptions;
  readonly random: Random;
  readonly log: Log;
  readonly history: MembersHistory;

  /** Raft's term (`currentTerm`), Paxos' ballot or Zab's epoch. Never decreases. */
  term: number;
  /** The candidate that this node has voted for in this term (`votedFor`). */
  vote: NodeId | null;
  role: Role = "follower";
  leader: NodeId | null = null;
  /** Highest index known to be committed (`commitIndex`). */
  commit: number;
  /** The last entry that was passed to the state machine. */
  lastApplied: Position;
  /** Whether a command was ever applied. */
  isInUse?: boolean;
  /** Whether the state machine is still applying the last slice. */
  applying = false;
  /** While a slice is being applied: the index before it. */
  appliedBefore?: number | undefined = undefined;
  /** On a voter with a priority: the index that it is applying up to, and since when. See backlog.ts. */
  applyGoal?: { readonly index: number; readonly since: number } | undefined = undefined;
  /** Reads the entries to apply. */
  readonly reader: LogReader;

  /** The time of the latest input. */
  now: number;
  /** When a follower or candidate starts an election, or a leader checks its quorum. */
  electionDeadline: number = Number.POSITIVE_INFINITY;
  heartbeatDeadline: number = Number.POSITIVE_INFINITY;
  /** After a restart, this node ignores candidates until this time, because it may have followed a leader before. */
  readonly loyalUntil: number;
  /** The time of the leader's last message; -Infinity without a leader. */
  leaderContact: number = Number.NEGATIVE_INFINITY;
  /** Until this time, a leader's lease may rely on this node to support no candidate, whatever hints it gets. */
  promisedUntil?: number = Number.NEGATIVE_INFINITY;
  /** The leader of this term takes no lease up to this heartbeat round. */
  leaseFree?: { readonly term: number; readonly round: number } | undefined = undefined;
  /** Set from a hint that the leader has failed until there is a leader again. */
  suspicion?: Suspicion | undefined = undefined;
  /** The highest heartbeat round that this node has responded to, and the leader's term. */
  answered: { readonly term: number; readonly round: number } = { term: 0, round: 0 };
  /** On an unconfirmed member: how far append requests have shown its log to agree with the leader of this term. */
  verified?: { readonly term: number; readonly index: number } | undefined = undefined;

  /** How many terms in a row have ended without a commit, and when the last one ended. See timeouts.ts. */
  failedTerms?: { readonly count: number; readonly at: number } | undefined = undefined;

  // Candidates.
  /** The voters' responses. */
  readonly votes: Map<NodeId, boolean> = new Map();
  /** Voters that refused this candidate because their list of first members differs. */
  readonly disagreeing: Set<NodeId> = new Set();
  /** Whether the leader asked this node to campaign. */
  transfer = false;
  /** The term of the last leader that asked this node to campaign. */
  transferTerm?: number | undefined = undefined;
  /** Set once a leader with other priorities has asked this node to campaign. */
  otherPriorities?: OtherPriorities | undefined = undefined;
  /** Whether a call of `campaign` waits for the end of this node's promise. */
  wantsToCampaign?: boolean = false;

  /** Default: the member takes all commands. */
  intake?: { readonly appends: boolean; readonly forwards: boolean } | undefined;
  /** The last request that this member has left unanswered because of `intake`. */
  deferred?: { readonly term: number; readonly from: NodeId; readonly request: AppendRequest } | undefined;

  // Leaders.
  /** For each follower, the request that this leader has refused because of `intake`. */
  turnedAway?: Map<NodeId, HeldRequest> | undefined;
  /** While a backup holds back new commands: the number of such backups, and the requests that wait, each with its term. */
  held?: { count: number; readonly requests: HeldRequest[] } | undefined;
  /** What this leader knows about each other member (`nextIndex[]`, `matchIndex[]`). */
  readonly progress: Map<NodeId, Progress> = new Map();
  /** The index of this leader's first entry. Once this entry is committed, so are all entries from earlier terms. */
  termStart = 0;
  /** Log time is `logTimeBase` plus the time that has passed on this leader's monotonic clock since `leaderSince`. */
  logTimeBase = 0;
  leaderSince = 0;
  uncommittedBytes = 0;
  handover: Handover | null = null;
  /** When nodes that are not members last responded to this leader. */
  readonly probed: Map<NodeId, number> = new Map();
  /** The earliest time for the next leadership transfer to a preferred member. */
  preferAgainAt = 0;
  /** Whether `preferAgainAt` is this group's turn among the groups of its host. */
  hasTransferTurn?: boolean = false;
  readonly commitNotices: CommitNotices = new CommitNotices();

  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly freshness: Freshness;
  readonly quiescence: Quiescence = new Quiescence();
  readonly identity: DiskIdentity | null;
  readonly group?: GroupIdentity | undefined;
  /** The last time that this member's history has continued from restored copies. See continuation.ts. */
  continuation?: Continuation | undefined;
  /** Whether the later voters' leader has stopped this member. After a restart, it first listens for that leader. */
  wasStopped?: boolean | undefined;
  /** That leader, while this member stores its stop. */
  stoppedBy?: NodeId | undefined = undefined;

  constructor(options: LeaderOptions, random: Random, recovered: RecoveredLog, now: number) {
    const { term, vote, born } = storedVoteIn(recovered);
    this.options = options;
    this.random = random;
    this.log = recovered.log;
    this.history = new MembersHistory(new Members(recovered.configurationIndex, recovered.configuration));
    if (options.founding) {
      const isEmpty = this.log.lastIndex === 0;
      const { listens, listensMs = options.electionTimeoutMs } = options.founding;
      this.group = new GroupIdentity(recovered.state, isEmpty && listens ? now + listensMs : now);
      this.group.hasJoined ||= isEmpty && this.members.all.length === 0;
      if (this.group.hasJoined && recovered.snapshot.index === 0) this.history.reset(noMembers);
    }
    this.term = term;
    this.vote = vote;
    // Entries are only applied once they are committed.
    this.commit = Math.max(recovered.snapshot.index, recovered.applied.index);
    this.lastApplied = recovered.applied;
    this.isInUse = this.commit > 0;
    this.reader = new LogReader(options.id);
    // The ids of proposals and reads must differ from the ids that earlier processes of this node used. The epoch distinguishes
    // the processes on one disk, and a random part distinguishes the disks.
    const first = options.epoch * 2 ** 32 + 1 + random.fork("numbers").between(0, 2 ** 31);
    this.proposals = new Proposals(first);
    this.reads = new Reads(first);
    this.freshness = new Freshness(first);
    this.now = now;
    // A snapshot alone gives a term too, but a member whose journal is gone has forgotten its votes and acknowledgements.
    const hasLived = term > 0 && recovered.state !== null;
    this.identity = options.marksFolder
      ? new DiskIdentity(born ?? newIdentity(random, hasLived, options), now, options, random)
      : null;
    if (this.identity && beginsFromCopy(options.id, recovered, term)) {
      const copies = this.identity.copies!;
      copies.continuesFromCopy = true;
      if (copies.restored) copies.restored.isForced = true;
    }
    const { continuation, wasStopped } = HardState.decode(recovered.state ?? new Uint8Array());
    this.continuation = continuation;
    this.wasStopped = wasStopped;
    this.loyalUntil =
      term > 0 || this.identity?.copies?.restored
        ? now + options.electionTimeoutMs
        : Number.NEGATIVE_INFINITY;
  }

  /** How much of the log is durable. */
  abstract readonly persistence: Stored;
  /** Sends a message that depends only on the stored term and vote. */
  abstract send(to: NodeId, body: LeaderBody): void;
  /** Sends a message that also depends on the log up to `index`, once the log is durable up to there. */
  abstract sendOnceDurable(to: NodeId, body: LeaderBody, index: number): void;
  /** Adds an effect, which the node carries out when it drains the core. */
  abstract ask(effect: LogEffect | LeaderEffect): void;
  /** Enters a term, or votes in it. */
  abstract setTerm(term: number, vote: NodeId | null): void;

  /** The configuration that is in effect. */
  get members(): Members {
    return this.history.current;
  }

  get id(): NodeId {
    return this.options.id;
  }

  /** Whether this member forwards its own commands in this term. Otherwise they wait. */
  get mayPropose(): boolean {
    return true;
  }

  /** Whether a leader may append commands. False during a leadership transfer, and while too much is uncommitted or unsaved. */
  get mayAppend(): boolean {
    if (this.intake?.appends === false) return false;
    return this.handover === null && this.uncommittedBytes < this.options.uncommittedBytesMax;
  }

  commitTo(index: number): void {
    if (index <= this.commit) return;
    if (index > this.log.lastIndex)
      this.log.demand(false, `commit index ${index} is beyond the log's end, ${this.log.lastIndex}`);
    this.commit = index;
  }

  /** A configuration takes effect as soon as its entry is in the log (§6). */
  adopt({ index, data }: Entry): void {
    this.history.add(new Members(index, Configuration.decode(data)));
    this.membersChanged();
  }

  /** Notifies the node of the new members. A leader begins to track added members and drops removed members. */
  membersChanged(): void {
    const { configuration, all } = this.members;
    this.ask({ type: "configuration", configuration });
    if (this.role !== "leader") return;
    for (const id of this.progress.keys()) if (!all.includes(id)) this.progress.delete(id);
    for (const id of all) if (!this.progress.has(id)) this.track(id);
  }

  /** On a leader: begins to replicate to a member whose log is not known yet. */
  track(id: NodeId): void {
    if (id !== this.id) this.progress.set(id, new Progress(id, this.log.lastIndex + 1, this.now));
  }

  /** Sends the leader an unsolicited response. Otherwise a quiet leader would not notice a change on this member. */
  wakeLeader(): void {
    if (this.leader !== null && this.leader !== this.id)
      this.send(this.leader, { $case: "heartbeatResponse", value: { round: 0 } });
  }

  proposalsUnknown(term: number): void {
    const repeated = Proposals.repeatUnknown(this.proposals, term);
    if (repeated.length > 0) this.ask({ type: "outcome-unknown", ids: repeated, areRepeated: true });
    const ids = this.proposals.takeUnknown(term);
    if (ids.length > 0) this.ask({ type: "outcome-unknown", ids });
  }
}
