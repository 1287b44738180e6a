import {
  Configuration,
  type Entry,
  type Folder,
  type Log,
  type LogEffect,
  LogReader,
  Members,
  MembersHistory,
  type Position,
  type RecoveredLog,
  type Role,
} from "@coterie/log-engine";
import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import {
  type AppendRequest,
  type AppendResponse,
  type Continuation,
  HardState,
  type Heartbeat,
  type HeartbeatResponse,
  type HeldCharter,
  type IdleTime,
  type Introduction,
  type ProposeRequest,
  type ProposeResponse,
  type ReadRequest,
  type ReadResponse,
  type Removed,
  type RollCall,
  type StoredFolder,
  type TimeoutNow,
  type TransferRefused,
} from "../gen/leader.ts";
import { groupIdIn } from "../legacy/birth.ts";
import { withoutRecovery } from "./fingerprint.ts";
import { isJustRecovered, openFolder, plainFolder, RollCalls, type StandIn } from "./folders/folder-state.ts";
import type { GroupHistory, HistoryStage, LeaderOptions } from "./leader-options.ts";
import { Proposals } from "./proposals/pending-proposals.ts";
import { Quiescence } from "./quiescence-state.ts";
import { Freshness } from "./reads/freshness.ts";
import { Reads } from "./reads/pending-reads.ts";
import { usualPromiseMs } from "./reads/promises.ts";
import { CommitNotices } from "./replication/commit-notices.ts";
import { Progress } from "./replication/progress.ts";

/** The members as a node sees them while it waits to be added. */
export const noMembers: Members = new Members(0, { voters: [], outgoing: [], learners: [] });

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
  | { $case: "rollCall"; value: RollCall }
  | { $case: "removed"; value: Removed };

/** The format of every message in a protocol with a leader. `term` is the sender's term when it sent the message. */
export interface LeaderMessage<Body> {
  term: number;
  body: Body | undefined;
  /** The sender's folder. */
  mark?: number | undefined;
  isOriginal?: boolean | undefined;
  /** In an answer: the folder that has asked. */
  toMark?: number | undefined;
  /** The id of the history that the sender's log belongs to. */
  groupId?: number | undefined;
  /** In place of `groupId`, until the sender knows of a commit. */
  charterId?: number | undefined;
  /** Only with a list of first members, or with the first entry. */
  introduction?: Introduction | undefined;
  /** In a request for votes after a transfer: the term of the leader that asked the sender to take over. */
  transferTerm?: number | undefined;
  /** Set if the sender's history continues from copies that 1.x has restored. */
  continuation?: Continuation | undefined;
  /** With `continuation`: the receiver is no voter in the sender's configuration. */
  toNonVoter?: boolean | undefined;
  /** From a member without a leader: how far log time has come since its last entry. */
  idle?: IdleTime | undefined;
}

/** What the operator should know. */
export type Notice =
  /** `peer` lists an earlier folder of this voter, whose folder is empty. */
  | "lost-disk"
  /** The log has lost entries that this folder had acknowledged to `peer`. */
  | "went-back"
  /** This member must stop, because it has committed other entries than the leader `peer` has. */
  | "diverged"
  /** `peer` does not belong: it is no member, and its log is from before the group's recovery. */
  | "before-recovery"
  /** This member does not begin a group, because the group of `peer` has added it. */
  | "joins"
  /** This member's folder is a copy of a group without other members, and goes on. */
  | "adopted-itself"
  /** This node has long been empty, because it has destroyed a history that may list it. Its inspection has the obstacle. */
  | "stays-empty"
  /** This member has called the roll for a long time. Its inspection has the obstacle. */
  | "waits";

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
  | { readonly type: "notice"; readonly what: Notice; readonly peer: NodeId }
  /** Ask the host's peers whether a history may begin, and call `peersAgreed` once all have agreed. */
  | { readonly type: "ask-peers"; readonly voters: readonly NodeId[] }
  /** Pass this to the host's register. */
  | { readonly type: "history"; readonly history: GroupHistory; readonly stage: HistoryStage }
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
  readonly stateIsDurable: boolean;
  compacted: Position | null;
  stateChanged(): void;
  stateNoted?(): void;
  truncated(index: number): void;
  reset(meta: Position): void;
}

/** Reads the hard state. A member that holds entries of a later term has entered that term without voting. */
export function storedVoteIn({ state, log }: RecoveredLog): { term: number; vote: NodeId | null } {
  const { term, vote } = HardState.decode(state ?? new Uint8Array());
  return term >= log.last.term ? { term, vote: vote || null } : { term: log.last.term, vote: null };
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
  /** That candidate's mark. */
  voteMark: number | undefined;
  role: Role = "follower";
  leader: NodeId | null = null;
  /** Highest index known to be committed (`commitIndex`). */
  commit: number;
  /** The last entry that was passed to the state machine. */
  lastApplied: Position;
  /** The last command among those entries, or the position of a later snapshot. Stays 0 without the option `founding`. */
  lastCommand: number;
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
  /** The longest promise that an earlier process may have given. */
  readonly earlierPromiseMs: number;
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

  /** How far log time has come after an entry, and the same from a member with another last entry. See log-time.ts. */
  idle?: IdleTime | undefined = undefined;
  offeredIdle?: IdleTime | undefined = undefined;

  /** How many terms in a row have ended without a commit, and when the last one ended. See timeouts.ts. */
  failedTerms?: { readonly count: number; readonly at: number } | undefined = undefined;

  // Candidates.
  /** The voters' responses. */
  readonly votes: Map<NodeId, boolean> = new Map();
  /** The nodes that have refused this member because they have another group, and when they last did. */
  readonly disagreeing: Map<NodeId, { readonly at: number; readonly mark: number | undefined }> = new Map();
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
  /** Set before the last upload of a backup. The member then appends no command of another member. */
  refusesForwarded?: true;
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

  // Folders. See the files in folders/.
  folder: StoredFolder;
  /** The folder from which each other member has last sent a message. A leader also has those of probed nodes. */
  readonly heard: Map<NodeId, Folder> = new Map();
  /** The sender of the message that is being handled, and its mark. */
  asker: NodeId | undefined = undefined;
  askerMark: number | undefined = undefined;
  /** The id of the history, as far as it is known. It counts only once the log has entries. */
  groupId: number | undefined;
  charter: HeldCharter | undefined;
  rollCalls: RollCalls = new RollCalls();
  /** The history that this folder has destroyed, until the folder has entries, or that history has added it again. */
  destroyed: GroupHistory | undefined;
  /** What the host's register was last told. */
  noted:
    | (Pick<GroupHistory, "id" | "hasBegun"> & { readonly members: Members; readonly stage: HistoryStage })
    | undefined;
  standIn: StandIn | undefined;
  /** Whether this member has joined a group that existed already. Its own list of first voters then means nothing. */
  hasJoined: boolean;
  /** The members that an empty log has without a charter. */
  givenMembers: Members;
  /** Whether this member has started on a copy whose entries name no history, and has not met a leader since. */
  hasNamelessLog = false;
  /** The commit index in the leader's latest request to append. */
  leaderCommit = 0;
  /** As in `LeaderInspection`. */
  lostDiskSeenBy: readonly NodeId[] = [];
  continuesFromCopy: boolean;
  /** The index of a committed configuration in which this member is the only voter. */
  aloneAt: number | undefined;
  continuation: Continuation | undefined;

  constructor(options: LeaderOptions, random: Random, recovered: RecoveredLog, now: number) {
    const stored = HardState.decode(recovered.state ?? new Uint8Array());
    const { term, vote } = storedVoteIn(recovered);
    this.options = options;
    this.random = random;
    this.log = recovered.log;
    this.history = new MembersHistory(new Members(recovered.configurationIndex, recovered.configuration));
    this.folder = options.marksFolder ? openFolder(options, random, recovered, stored) : plainFolder;
    // A node that was added has the list only in its log.
    const latest = recovered.configurations.at(-1);
    const { firstMembers } = latest ? Configuration.decode(latest.data) : recovered.configuration;
    const listedId = groupIdIn(withoutRecovery(firstMembers));
    this.groupId =
      (stored.term > 0 && !stored.folder && options.marksFolder ? listedId : undefined) ?? stored.groupId;
    this.charter = stored.charter;
    this.destroyed = options.founding?.destroyed;
    this.hasJoined = stored.joined === true;
    if (this.hasJoined && recovered.snapshot.index === 0) this.history.reset(noMembers);
    this.givenMembers = this.hasJoined ? noMembers : new Members(0, recovered.configuration);
    this.continuesFromCopy = isJustRecovered(recovered, term);
    this.aloneAt = stored.aloneAt;
    this.continuation = stored.continuation;
    this.voteMark = stored.voteMark;
    this.idle = stored.idle;
    this.term = term;
    this.vote = vote;
    // Entries are only applied once they are committed.
    this.commit = Math.max(recovered.snapshot.index, recovered.applied.index);
    this.lastApplied = recovered.applied;
    this.lastCommand = options.founding ? recovered.applied.index : 0;
    this.reader = new LogReader(options.id);
    // The ids of proposals and reads must differ from the ids that earlier processes of this node used. The epoch distinguishes
    // the processes on one disk, and a random part distinguishes the disks.
    const first = options.epoch * 2 ** 32 + 1 + random.fork("numbers").between(0, 2 ** 31);
    this.proposals = new Proposals(first);
    this.reads = new Reads(first);
    this.freshness = new Freshness(first);
    this.now = now;
    // A node of 1.x has no lease any more, because the upgrade stops all nodes.
    this.earlierPromiseMs = stored.folder ? (stored.promiseMs ?? usualPromiseMs) : 0;
    const loyaltyMs = Math.max(options.electionTimeoutMs, this.earlierPromiseMs);
    this.loyalUntil = term > 0 ? now + loyaltyMs : Number.NEGATIVE_INFINITY;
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
    const since = { commit: this.commit, round: this.reads.round };
    if (id !== this.id) this.progress.set(id, new Progress(id, this.log.lastIndex + 1, this.now, since));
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
