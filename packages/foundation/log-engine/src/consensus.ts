import type { NodeId, Wait } from "@coterie/ports";
import type { Log } from "./core/log.ts";
import type { Folder, Members } from "./core/members.ts";
import type { ReadOptions } from "./options.ts";
import type { LogEvents, LogStatus, ReplicatedLog } from "./replicated-log.ts";

export type Role = "follower" | "pre-candidate" | "candidate" | "leader";

/** The internal state of a member, for status pages, invariant checks and tests. */
export interface LeaderInspection {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: number;
  readonly vote: NodeId | null;
  readonly leader: NodeId | null;
  readonly commitIndex: number;
  readonly members: Members;
  readonly log: Pick<
    Log,
    | "base"
    | "last"
    | "lastIndex"
    | "term"
    | "entry"
    | "residentFrom"
    | "residentBytes"
    | "bytesBetween"
    | "reachBack"
  >;
  /** The highest index of this member's log that is durable. */
  readonly stableIndex: number;
  /** Whether this member's current term and vote are durable. */
  readonly hardStateIsDurable: boolean;
  /** Whether the member neither sends heartbeats nor expects any. */
  readonly isQuiet: boolean;
  /** When the election timer expires, on the host's monotonic clock. A leader then checks its quorum. Infinity: never. */
  readonly electionDeadline?: number;
  /** The folder that this member runs on. */
  readonly folder: Folder;
  /** The id of the history that the log belongs to, once an entry is known to be committed. */
  readonly historyId: number | undefined;
  /** The id in the charter that this folder holds. */
  readonly charterId: number | undefined;
  /** As in `ConsensusStatus`, but empty instead of absent. */
  readonly lostDiskSeenBy: readonly NodeId[];
  readonly isRestoring?: boolean;
  /** Without a leader: whose folders this member waits for, and the way out. Undefined if an ordinary election will do. */
  readonly obstacle?: string | undefined;
  /** The term in which `recoverQuorum` has last replaced the group's members, or 0. */
  readonly recoveredIn?: number;
  /**
   * Whether this member has found, since it was opened, that the whole group continues from a copy, which may lack acknowledged
   * writes: the folders were adopted, or this is the first start after `beginFrom` or `recoverQuorum`.
   */
  readonly continuesFromCopy?: boolean;
  /** True while this node is a voter whose folder has no vote yet, also before the group has begun. */
  readonly isUnconfirmed?: boolean;
  /**
   * On a leader: the index up to which a member's log is known to be durable and equal to the leader's log (matchIndex). On
   * other members: 0.
   */
  matchIndex(member: NodeId): number;
  /** On a leader: whether a voter has answered from a folder that has no vote yet. */
  isUncounted?(member: NodeId): boolean;
  /** On a leader: whether a voter would soon hand the leadership back, for example because of its links or its disk. */
  readonly isPoorLeader?: ((voter: NodeId) => boolean) | undefined;
}

/** Options for deleting a member's data. */
export interface DestroyOptions {
  /** The group goes on, and its leader fills this member again when it is opened, as after the loss of its disk. Default: false. */
  readonly rejoins?: boolean | undefined;
}

/** Options for a membership change. */
export interface ChangeOptions extends Wait {
  /**
   * Makes the change even if no majority of the new members responds. The group then waits until a majority is up. New voters that
   * this majority needs must still answer once. Default: false, which refuses such a change.
   */
  readonly force?: boolean | undefined;
  /**
   * With this, `remove`, `replace` and `transferLeadership` throw `NotLeaderError` instead of asking the leader. Set it for a
   * decision that this member has made as the leader, which may be outdated under the next one. Default: false.
   */
  readonly leaderOnly?: boolean | undefined;
}

/** The new members of a group. Nodes in neither list are removed. */
export interface MembersChange {
  readonly voters: readonly NodeId[];
  /** Members that receive the log and do not vote. Default: none. */
  readonly learners?: readonly NodeId[];
  /** The voter that holds no state. Default: the current witness, if it remains a voter. */
  readonly witness?: NodeId;
  /** The voters' priorities: the highest number should lead. Default: unchanged. */
  readonly priorities?: Readonly<Record<NodeId, number>>;
  /** How many voters make an entry committed. Default: unchanged. */
  readonly commitQuorum?: number | "majority";
  /** The weights of the voters, by set. An empty list means a plain majority. Default: unchanged. */
  readonly weights?: readonly Readonly<Record<NodeId, number>>[];
  /** The addresses of new members, unless the other members find them by other means. */
  readonly addresses?: Readonly<Record<NodeId, string>>;
  /**
   * `automatic` (default): the old voters are dropped once both the old and the new voters have agreed. `explicit`: until
   * `leaveJoint`, every decision needs the agreement of both the old and the new voters.
   */
  readonly leave?: "automatic" | "explicit";
  /** Refuses the change if `status().membersIndex` differs from this value. */
  readonly expect?: number;
}

/** What a leader knows about another member. */
export interface FollowerSummary {
  /** How many committed entries the member has not confirmed to this leader. Until its first answer, that is all of them. */
  readonly lag: number;
  /** As in `ConsensusStatus.answering`. */
  readonly answers: boolean;
  /** False for a learner, and for a voter whose folder has lost its vote or has none yet. */
  readonly votes: boolean;
}

/** What `whileLeader` passes to its work. */
export interface Leadership {
  /** The term, as a fencing token: later leaders of this group have higher ones. It can exceed 32 bits. */
  readonly token: number;
  /** Aborts when this member stops leading or closes, when the work is disposed of, and after this run has failed. */
  readonly signal: AbortSignal;
}

/** What `whileLeader` returns. */
export interface LeaderWork extends AsyncDisposable {
  /** Aborts the current run and starts no other. Resolves once the run has ended, so the work itself must not await it. */
  close(): Promise<void>;
}

/** The state of a member. */
export interface ConsensusStatus extends LogStatus {
  readonly role: Role;
  readonly term: number;
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  /** The voter that holds no state, if there is one. */
  readonly witness: NodeId | null;
  /** How many voters make an entry committed. */
  readonly commitQuorum: number;
  /**
   * Members that list another folder for this voter, which was emptied or restored. It stays set until the leader has committed
   * this folder's vote, so a node is not ready before.
   */
  readonly lostDiskSeenBy?: readonly NodeId[];
  /** True while this member runs on a copy of its folder, and has not caught up or has no vote yet. */
  readonly isRestoring?: boolean;
  /**
   * True once a leader has reported that this node is not a member, or this node has removed itself as the leader. It ends when a
   * leader treats the node as a member again. A removed follower learns of its removal only in this way.
   */
  readonly isRemoved?: boolean;
  /** On the leader: whether each other member has answered in this term, and has not fallen silent since. */
  readonly answering?: Readonly<Record<NodeId, boolean>>;
  /** On the leader: each other member. */
  readonly followers?: Readonly<Record<NodeId, FollowerSummary>>;
  /** The log index of the current configuration. Every membership change has a new index. */
  readonly membersIndex: number;
}

export interface ConsensusEvents extends LogEvents {
  /**
   * This voter has started with an empty folder, and `member` lists an earlier one. The leader gives it the vote back once it has
   * caught up. Without a listener, the error becomes a warning.
   */
  "lost-disk": { readonly member: NodeId; readonly error: Error };
  /** On the leader: a member has fallen silent, or answers again. A new leader reports each member that answers. */
  contact: { readonly member: NodeId; readonly answers: boolean };
  /** The role, term or leader of this member has changed. A member that fails, or closes while it leads, becomes a follower without a leader. */
  role: { readonly role: Role; readonly term: number; readonly leader: NodeId | null };
  /** The members have changed, or are about to (`isJoint`), according to this member's log. */
  members: {
    readonly voters: readonly NodeId[];
    readonly learners: readonly NodeId[];
    readonly isJoint: boolean;
  };
  /** This host cannot connect to a member's address. */
  unreachable: { readonly id: NodeId; readonly address: string; readonly error: Error };
  /**
   * Another member was started with different initial members. This member stops with `FirstMembersError` (`stops`), or
   * continues, because enough voters may agree with it.
   */
  disagreement: {
    readonly member: NodeId;
    readonly here: string;
    readonly there: string;
    readonly stops: boolean;
  };
}

/** One member of a group that elects a leader, as returned by `createRaft` and `createPaxos`. */
export interface Consensus<Command, Result, Query, Answer>
  extends ReplicatedLog<Command, Result, Query, Answer> {
  /**
   * Resolves if a majority has confirmed that this member was the leader when the call began and still is. Throws
   * `NotLeaderError` and what `barrier` throws.
   */
  verifyLeader(wait?: Wait): Promise<void>;
  /**
   * Transfers the leadership to another voter, by default to the most up-to-date voter. Resolves once this member has learned
   * of the new leader. Fails as soon as the transfer cannot succeed: there is no other voter, the named voter already leads, or
   * the successor does not respond, refuses, or loses the election. Call it on any member. Throws `MembersChangeError`,
   * `TransferFailedError`, `OptionError`, `TimeoutError`, `StoppedError`, or the signal's reason.
   */
  transferLeadership(to?: NodeId, wait?: Omit<ChangeOptions, "force">): Promise<void>;
  /**
   * Tells this member that the leader has failed. This member then votes for the next candidate without waiting for an election
   * timeout. With `leaseReads`, the member first waits until no lease can rely on it. Does nothing on the leader.
   */
  forgetLeader(): void;
  /**
   * Starts an election, for callers that know that there is no leader. Members that hear from a leader ignore it. With
   * `leaseReads`, the member first waits until no lease can rely on it.
   */
  campaign(): void;
  /**
   * Changes the members. Call it on the leader. Resolves once the change is committed. Adding or removing one voter takes one
   * step; any other change uses joint consensus. Throws `NotLeaderError`, `MembersChangeError`, `OptionError`, `TimeoutError`,
   * `StoppedError`, or the signal's reason.
   */
  changeMembers(wanted: MembersChange, wait?: ChangeOptions): Promise<void>;
  /** Leaves a joint configuration (`leave: "explicit"`). Call it on the leader. Throws what `changeMembers` throws. */
  leaveJoint(wait?: Wait): Promise<void>;
  /** Adds a member that receives the log but does not vote. `address` is the new member's address. */
  addLearner(id: NodeId, address?: string, wait?: ChangeOptions): Promise<void>;
  /** Adds a voter that holds no state. A group has at most one such voter. */
  addWitness(id: NodeId, address?: string, wait?: ChangeOptions): Promise<void>;
  /** Makes a learner a voter once it has caught up. Without `timeoutMs`, it waits as long as the learner makes progress. */
  promote(id: NodeId, wait?: ChangeOptions): Promise<void>;
  /**
   * Removes a voter or learner. A leader that removes itself transfers the leadership. Warns if the node is no member. On a
   * member that does not lead, it works like `removeVoter`.
   */
  remove(id: NodeId, wait?: ChangeOptions): Promise<void>;
  /** Replaces a member. The new member catches up first, then the two are exchanged in one step. Call it on any member. */
  replace(leaving: NodeId, joining: NodeId, address?: string, wait?: ChangeOptions): Promise<void>;
  status(): ConsensusStatus;
  /** Returns a function that removes the listener. */
  on<Name extends keyof ConsensusEvents>(
    name: Name,
    listener: (event: ConsensusEvents[Name]) => void,
  ): () => void;
  /**
   * Closes this member and deletes the log's data on its host. Resolves once the deletion is durable. An interrupted deletion
   * continues when the log is opened again. A member that is opened again stays empty, until the group has been destroyed on all
   * hosts or has added it again. The files of a state machine on disk are not deleted. If the group was opened again since, it rejects.
   */
  destroy(options?: DestroyOptions): Promise<void>;
  /** The internal state, for invariant checks. */
  inspect(): LeaderInspection;
}

/** A member as `createRaft`, `createPaxos` and `createZab` return it. Only the library creates a handle, and a release may add to it. */
export interface ConsensusHandle<Command, Result, Query, Answer>
  extends Consensus<Command, Result, Query, Answer> {
  /** Disposes of the handle, as `using` does. A second call has no further effect. */
  close(): Promise<void>;
  // Without the rest parameter, a program's own wrappers and fakes of `read` would not compile, because they have a query.
  /** Reads a state machine whose `query` takes no argument. Throws as `read(query)` does. */
  read(...none: never[]): Promise<Answer>;
  // This overload must be the last, because TypeScript infers `Query` from the last.
  /**
   * Reads the state machine of this member. The query is not copied, so do not change it until the call has ended. Throws
   * `TimeoutError`, `StaleError`, `BusyError`, `WitnessError`, `OptionError`, `StoppedError`, or the signal's reason.
   */
  read(query: Query, options?: ReadOptions): Promise<Answer>;
  /**
   * Adds a running node, waits while it catches up, and makes it a voter. For a voter, it stores a new address, and waits until its
   * folder has the vote. Call it on any member. It can be repeated, several calls can run at once, and it continues under a new leader.
   * Without `timeoutMs`, it waits as long as the node makes progress. Throws `TimeoutError`, `MembersChangeError`, `OptionError`,
   * `StoppedError`, the transport's error for an invalid address, or the signal's reason.
   */
  addVoter(id: NodeId, address?: string, wait?: ChangeOptions): Promise<void>;
  /**
   * Removes a voter or learner, whether it runs or not. Call it on any member, also on the one that leaves. It can be repeated,
   * and it continues under a new leader. Unless `force` is set, it waits until a quorum of the remaining voters has caught up.
   * Without `timeoutMs`, it waits as long as they make progress. Warns if the node is no member. Throws `MembersChangeError` for
   * the last voter, `TimeoutError`, `OptionError`, `StoppedError`, or the signal's reason.
   */
  removeVoter(id: NodeId, wait?: ChangeOptions): Promise<void>;
  /**
   * Takes a snapshot on this member, with all that the group has acknowledged. A state machine on disk is synced instead. Resolves
   * once that is durable. Throws `TimeoutError`, `WitnessError`, `StoppedError`, or the signal's reason.
   */
  takeSnapshot(wait?: Wait): Promise<{ readonly index: number }>;
  /**
   * Streams the state for `beginFrom`, with all that the group has acknowledged. Commands go on in the meantime. The timeout ends
   * with the first chunk. The stream fails with the errors of `takeSnapshot` and those of the state machine.
   */
  exportSnapshot(wait?: Wait): AsyncIterable<Uint8Array>;
  /**
   * Ends a divergence: the other members replace their states with this member's. Resolves once most voters have it, or at once if
   * this member knows of no difference. Throws `TimeoutError`, `WitnessError`, `StoppedError`, or the signal's reason. Throws
   * `DivergedError` on a member that only waits to fetch the state of the majority.
   */
  chooseState(wait?: Wait): Promise<void>;
  /**
   * Runs `work` once in each term that this member leads, after `verifyLeader` and `barrier`. If it fails, the host warns, and it
   * starts again after a pause. Its runs on this member never overlap, but a paused leader's run can overlap its successor's: the
   * resource must reject lower tokens. A quiet group stays awake. Throws `OptionError` and `StoppedError`.
   */
  whileLeader(work: (leadership: Leadership) => unknown): LeaderWork;
}
