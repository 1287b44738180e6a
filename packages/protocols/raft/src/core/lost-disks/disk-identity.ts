import type { NodeId, Random } from "@coterie/host";
import { Configuration, type Members, type RecoveredLog } from "@coterie/log-engine";
import type { Birth } from "../../gen/leader.ts";
import { recoveredIn } from "../fingerprint.ts";
import type { LeaderOptions } from "../leader-options.ts";

// A voter that has lost its disk has forgotten its votes and acknowledgements, but the other members rely on both. So each new
// folder gets a random mark, and its member sends the mark to all voters in a greeting. The voters store the mark before they
// reply. A member with a new folder is not part of any quorum until enough voters have replied that they know no other mark of
// this member. If a voter knows a different mark, the member has to be removed and added again, like any new node.
//
// This file has the state. The messages are handled in greetings.ts. For folders that were restored from a backup, see
// restored-folder.ts.

/** What a member has stored about the identities of its own folder and of other members' folders. */
export interface KnownIdentity {
  readonly mark: number;
  /** The other members have confirmed that this member has not lost its disk. Stored as `grown`. */
  readonly isGrown: boolean;
  /** Every other voter has stored the mark. */
  readonly isIntroduced: boolean;
  /** The marks of the other members. */
  readonly met: ReadonlyMap<NodeId, number>;
  /** The index of the configuration that `met` was last compared with. */
  readonly metIndex?: number | undefined;
  /** Which restored copies of the folder the other members have confirmed. */
  readonly copies: KnownFolderCopies;
}

/** What a member stores about restored copies of its folder. */
export interface KnownFolderCopies {
  /** The number of the node's start that detected the latest confirmed copy. */
  readonly confirmed: number;
  /** All voters had restored folders when this copy was confirmed, and some of these voters may still be unconfirmed. */
  readonly isCompared: boolean;
  /** A leader has shown that the log went back, and the other members have not confirmed this member since. */
  readonly wentBack?: boolean;
}

/** The greetings that were sent to a voter, and the voter's replies. */
export interface Asked {
  at: number;
  /** The number of consecutive replies that name a different mark for this member. */
  refusals: number;
  answer: "welcome" | "stranger" | undefined;
  /** Whether the voter had seen an election when it replied. */
  hasBegun?: boolean;
  /** The index of the last configuration that the voter had applied when it refused. */
  refusedAt?: number | undefined;
  /** The entry that this member's log needs before the voter's welcome confirms it. */
  floor?: LogEnd | undefined;
  /** Whether the voter was unconfirmed when it replied, unless both it and this member are founders. */
  isUnsure?: boolean | undefined;
}

/** For this many election timeouts, the member waits for all voters, because the last voter to reply may have the data. */
export const waitsForAllTimeouts = 3;
/** After this many election timeouts, the operator is warned that a restored member is still unconfirmed. */
const warnsAfterTimeouts = 5;

export class DiskIdentity {
  readonly mark: number;
  /** Whether this member may vote, and its acknowledgements count towards quorums. */
  isConfirmed: boolean;
  isIntroduced: boolean;
  readonly met: Map<NodeId, number>;
  readonly copies?: FolderCopies;
  readonly asked: Map<NodeId, Asked> = new Map();
  /** Until this time, the member waits for replies from all other voters. */
  patientUntil: number;
  /** When to greet again. */
  deadline: number;
  /** The index of the configuration that `met` was last compared with. A restarted member applies earlier ones again. */
  compared: number;
  /** When to ask voters for the marks that this member lacks. */
  askAt = 0;
  /** Voters that may have been replaced in entries that a snapshot has skipped. Their marks count until they name their own. */
  unverified?: Set<NodeId> | undefined = undefined;
  /** Set while only missing entries keep a new folder from being confirmed. It may vote for a candidate that has them. */
  floor?: LogEnd | undefined = undefined;

  constructor(
    { mark, isGrown, isIntroduced, met, metIndex = 0, copies }: KnownIdentity,
    now: number,
    options: Pick<LeaderOptions, "heartbeatIntervalMs" | "electionTimeoutMs" | "restoredAt">,
    random?: Random,
  ) {
    const { heartbeatIntervalMs, electionTimeoutMs } = options;
    this.mark = mark;
    this.isIntroduced = isIntroduced;
    this.met = new Map(met);
    this.compared = metIndex;
    this.patientUntil = now + waitsForAllTimeouts * electionTimeoutMs;
    this.copies = new FolderCopies(copies, now, options);
    if (copies.wentBack && random) noteWentBack(this.copies, random, now, electionTimeoutMs);
    const isRestored = this.copies.restored !== null;
    this.isConfirmed = isGrown && !isRestored;
    if (isRestored) this.deadline = now;
    else this.deadline = isGrown ? Number.POSITIVE_INFINITY : now + 2 * heartbeatIntervalMs;
  }

  /**
   * Drops the marks of nodes that are no longer voters in these committed members, because such a node may return with a new
   * folder. Returns whether the identity has changed. It must then be stored, or a restart would drop later marks again.
   */
  dropRemoved(members: Members): boolean {
    if (members.index <= this.compared) return false;
    this.askAt = 0;
    this.compared = members.index;
    for (const id of this.met.keys()) if (!members.isVoter(id)) this.met.delete(id);
    return true;
  }

  /** The identity as stored in the hard state. */
  get written(): Birth {
    const { mark, isConfirmed: grown, isIntroduced: introduced, copies } = this;
    return {
      mark,
      grown,
      introduced,
      met: [...this.met].map(([id, one]) => ({ id, mark: one })),
      ...(this.compared > 0 && { metIndex: this.compared }),
      ...(copies && copies.confirmed > 0 && { restored: copies.confirmed }),
      ...(copies?.isCompared && { compared: true }),
      ...(copies?.wentBack && { wentBack: true }),
    };
  }
}

/** The identity for a folder that has no stored identity. A folder whose hard state has no `birth` counts as confirmed. */
export function newIdentity(
  random: Random,
  hasLived: boolean,
  { epoch, restoredAt = 0 }: Pick<LeaderOptions, "epoch" | "restoredAt">,
): KnownIdentity {
  // A member that is destroyed and created again by one process gets the same `random`, but it needs another mark.
  const draws = random.fork(`birth/${epoch}`);
  const mark = 1 + draws.uint32() + 2 ** 32 * draws.between(0, 2 ** 20 - 1);
  // If the folder has no data for this group, the restore cannot have removed any.
  const copies = { confirmed: hasLived ? 0 : restoredAt, isCompared: false };
  return { mark, isGrown: hasLived, isIntroduced: false, met: new Map(), copies };
}

/** Whether a member starts with what `beginFrom` or `recoverQuorum` has stored, and has not held an election since. */
export function beginsFromCopy(id: NodeId, recovered: RecoveredLog, term: number): boolean {
  const { state, snapshot, configuration, configurationIndex, configurations } = recovered;
  if (state === null && snapshot.index > 0 && configurationIndex === 0)
    return configuration.voters.length === 1 && configuration.voters[0]!.id === id;
  const last = configurations.at(-1);
  return last?.term === term && recoveredIn(Configuration.decode(last.data).firstMembers) === term;
}

/** Whether this member must not be part of any quorum, because it may have forgotten its votes and acknowledgements. */
export function isUnconfirmed({ identity }: { readonly identity: DiskIdentity | null }): boolean {
  return identity !== null && !identity.isConfirmed;
}

/** Where a log ends. */
export interface LogEnd {
  readonly index: number;
  readonly term: number;
}

/** What another member has reported about itself to a member with a restored folder. */
interface Report {
  readonly term: number;
  readonly end: LogEnd;
  readonly members: Members;
  /** The reporting member may itself have forgotten acknowledged entries. */
  readonly isUnsure: boolean;
  readonly skipTo?: number | undefined;
}

/** What a member with a restored folder has learned from the other members. */
export class Restored {
  /** The number of the node's start that found the folder restored, or a random number if the log went back. */
  readonly at: number;
  readonly reports: Map<NodeId, Report> = new Map();
  /** The members that nodes have named while they refused this folder, because they know a later one. */
  readonly refusals?: Map<NodeId, Pick<Report, "members">> = new Map();
  /** Any log that reaches this position contains every entry that may be committed. Null while the position is unknown. */
  floor: LogEnd | null = null;
  /** The term that this member proposes, in case the voters must skip some. */
  skipTo?: number | undefined = undefined;
  /** Whether another voter has sent a message while it was unconfirmed too. */
  hasMetUnconfirmed?: boolean;
  /** Whether the operator has chosen this copy, with `recoverQuorum` or `beginFrom`. */
  isForced?: boolean;
  /** Until this time, the member waits for the reports of nodes that are not its voters. */
  readonly asksUntil?: number;
  /** When to warn the operator that this member is still waiting. */
  warnAt: number;

  constructor(at: number, now: number, electionTimeoutMs: number) {
    this.at = at;
    this.asksUntil = now + waitsForAllTimeouts * electionTimeoutMs;
    this.warnAt = now + warnsAfterTimeouts * electionTimeoutMs;
  }
}

/** What a member knows about restored folders: its own folder, and the folders of other members. */
export class FolderCopies {
  confirmed: number;
  isCompared: boolean;
  /** Whether a leader, and not the host, has found that the folder is restored. */
  wentBack?: boolean;
  /** Set while this member's folder is restored and the other members have not confirmed it yet. */
  restored: Restored | null = null;
  /** Whether this member has found that the whole group continues from a copy. It is not stored, so a restart resets it. */
  continuesFromCopy?: boolean;
  /** While `isCompared` is true: the voters that have since reported that they take part in quorums again. */
  readonly counting: Set<NodeId> = new Set();
  /** On a leader: members with restored folders, each with the entry that it must hold before it may vote again. */
  readonly returning: Map<NodeId, { readonly at: number; readonly index: number }> = new Map();

  constructor(
    { confirmed, isCompared }: KnownFolderCopies,
    now: number,
    { restoredAt = 0, electionTimeoutMs }: Pick<LeaderOptions, "restoredAt" | "electionTimeoutMs">,
  ) {
    this.confirmed = confirmed;
    this.isCompared = isCompared;
    if (restoredAt > confirmed) this.restored = new Restored(restoredAt, now, electionTimeoutMs);
  }
}

/** A folder that went back repeats the numbers of its starts, so a random number tells this restore from earlier ones. */
export function noteWentBack(
  copies: FolderCopies,
  random: Random,
  now: number,
  electionTimeoutMs: number,
): void {
  copies.wentBack = true;
  copies.restored = new Restored(2 ** 32 + random.uint32(), now, electionTimeoutMs);
}

/** Members that know a different mark for this member. */
export function lostDiskSeenBy({ asked }: DiskIdentity): NodeId[] {
  return [...asked].filter(([, { answer }]) => answer === "stranger").map(([id]) => id);
}
