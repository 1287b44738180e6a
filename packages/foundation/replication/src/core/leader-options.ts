import type { LogErrors } from "@coterie/log-engine";
import type { Links } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";

/** Options that a group may set. Durations are in milliseconds, sizes in bytes. */
export interface TuningOptions {
  /**
   * A follower starts an election after 1 to 1.5 times this long without a message from a leader. A leader steps down after
   * this long without responses from a majority. Both wait longer on slow links. Default: 1,000.
   */
  readonly electionTimeoutMs?: number;
  /** How often the leader sends heartbeats. Must be at most half of `electionTimeoutMs`. Default: 100. */
  readonly heartbeatIntervalMs?: number;
  /** How much the clock rates of two members may differ, as a fraction. Lease reads rely on it. Default: 0.1. */
  readonly clockDriftMax?: number;
  /**
   * Whether a leader may serve reads based on its lease. Without leases, `lease` reads take a round trip, and `forgetLeader`
   * takes effect at once. Must be the same on all members. Default: true.
   */
  readonly leaseReads?: boolean;
  /** Maximum total size of the entries in one append request. A single entry may be larger. Default: 256 KiB. */
  readonly messageBytesMax?: number;
  /** Maximum number of outstanding append requests to one follower. Default: 128. */
  readonly inFlightMessagesMax?: number;
  /**
   * Maximum total size of the outstanding append requests to one follower. Default: 4 MiB, which is half of what the
   * transport queues for a peer.
   */
  readonly inFlightBytesMax?: number;
  /** Maximum total size of a leader's uncommitted entries. Further proposals wait. Default: 64 MiB. */
  readonly uncommittedBytesMax?: number;
  /**
   * The size of the additional entries that are kept on disk for a responsive follower that lags behind. Default: 256 MiB, or the
   * size of the last snapshot if that is more.
   */
  readonly catchUpBytesMax?: number;
  /**
   * The memory for the latest entries. Older entries are read from disk. Entries that wait to be applied take about 300 bytes each
   * beyond what they count. Default: 8 MiB.
   */
  readonly logCacheBytes?: number;
}

/** All options of a core with a leader. */
export interface LeaderOptions extends Required<TuningOptions> {
  readonly id: NodeId;
  /** A number that is higher in each new process of this node (`Host.epoch`). */
  readonly epoch: number;
  /** Whether voters are folders with marks. Otherwise any node with a voter's id counts, as in the papers. */
  readonly marksFolder: boolean;
  /** As in `Host`. */
  readonly restoredAt?: number | undefined;
  readonly isAdopted?: boolean | undefined;
  /** By how much an election raises the term. Default: 1. */
  readonly termStep?: number | undefined;
  /** With false, a majority of the first voters begins the group. Default: true. */
  readonly needsAllFounders?: boolean | undefined;
  /** Without this, a founder asks no peers, and the first entry has no state. */
  readonly founding?: FoundingOptions | undefined;
  /** Whether the size of the state replaces a smaller `catchUpBytesMax`. */
  readonly scalesCatchUp?: boolean;
  /** Whether a leader takes a lease only while it gets lease reads. Without a lease, followers can act on hints at once. */
  readonly leasesOnDemand?: boolean;
  /** The measurements of the network. Without them, all timeouts and windows are fixed. */
  readonly links?: Links | undefined;
  readonly successors?: SuccessorHints | undefined;
  /** This node votes and acknowledges, but holds no commands. */
  readonly isWitness: boolean;
  /**
   * Whether the group stops sending heartbeats when it is idle. Only for hosts that report whether a peer's process is alive.
   */
  readonly quiescence: QuiescenceOptions | null;
}

/** What a member needs from its host to begin a group. */
export interface FoundingOptions {
  /** The group's name in the host's register. */
  readonly name: string;
  /** The data of the first entry, in case this member becomes the first leader. */
  readonly firstEntry: (groupId: number) => Uint8Array | undefined;
  /** Whether the option `voters` of this start names this member. */
  readonly isListed: boolean;
  /** As in `Registration`. */
  readonly mark?: number | undefined;
  readonly recorded?: ReadonlyMap<NodeId, number> | undefined;
  readonly isReplaced?: Registration["isReplaced"] | undefined;
  readonly awaitedPeers?: (() => Registration["awaited"] | undefined) | undefined;
  readonly destroyed?: GroupHistory | undefined;
  readonly inherited?: (() => GroupHistory | undefined) | undefined;
  /** Whether the host forbids new groups now (`Host.foundingObstacle`). */
  readonly hasObstacle?: (() => boolean) | undefined;
}

/** What a node has measured about the voters to which it could hand over. */
export interface SuccessorHints {
  /** Whether the voter would soon hand the leadership back. */
  readonly isPoorLeader: (voter: NodeId) => boolean;
  /** Whether a caller has lately moved a leadership away from the voter. */
  readonly wasDrained?: (voter: NodeId) => boolean;
  /** 0 if it is unknown. */
  readonly roundTripMs: (voter: NodeId) => number;
}

export interface QuiescenceOptions {
  /** How long a leader must be idle before its group goes quiet. Infinity: the group never goes quiet. */
  readonly afterMs: number;
  /** The group's name, from which members compute who campaigns first when there is no leader. */
  readonly group: string;
  /** Whether all followers learn of each commit at once. */
  readonly announcesCommits?: boolean;
  /** Returns when the group may begin a transfer to a higher priority. Default: at once. */
  readonly turns?: { take(now: number): number };
}

export const defaultTuning: Required<TuningOptions> = {
  electionTimeoutMs: 1_000,
  heartbeatIntervalMs: 100,
  clockDriftMax: 0.1,
  leaseReads: true,
  messageBytesMax: 262_144,
  inFlightMessagesMax: 128,
  inFlightBytesMax: 4_194_304,
  uncommittedBytesMax: 67_108_864,
  logCacheBytes: 8_388_608,
  catchUpBytesMax: 268_435_456,
};

export const defaultLeaderOptions: Omit<LeaderOptions, "id" | "epoch"> = {
  ...defaultTuning,
  marksFolder: false,
  isWitness: false,
  quiescence: null,
};

/** Throws `OptionError` for invalid options. */
export function checkLeaderOptions(
  options: LeaderOptions,
  { OptionError }: Pick<LogErrors, "OptionError">,
): void {
  for (const [name, value] of Object.entries(options)) {
    const isNumber = typeof defaultLeaderOptions[name as keyof typeof defaultLeaderOptions] === "number";
    if (isNumber && !(typeof value === "number" && value > 0 && Number.isFinite(value)))
      throw new OptionError(
        `${name} must be a positive number, not ${typeof value === "string" ? `"${value}"` : value}.`,
      );
  }
  if (options.clockDriftMax >= 1)
    throw new OptionError(`clockDriftMax is a fraction below 1, not ${options.clockDriftMax}.`);
  checkHeartbeats(options, OptionError);
}

/** Checks that a follower does not begin an election after a single missed heartbeat. */
export function checkHeartbeats(
  {
    electionTimeoutMs,
    heartbeatIntervalMs,
  }: Pick<LeaderOptions, "electionTimeoutMs" | "heartbeatIntervalMs">,
  OptionError: LogErrors["OptionError"],
): void {
  if (heartbeatIntervalMs * 2 > electionTimeoutMs)
    throw new OptionError(
      `electionTimeoutMs (${electionTimeoutMs}) must be at least twice heartbeatIntervalMs (${heartbeatIntervalMs}); ten times is usual.`,
    );
}

/** The group's entry in the host's register. */
export type Registration = Awaited<ReturnType<NonNullable<Host["register"]>["enter"]>>;
export type GroupHistory = NonNullable<Registration["destroyed"]>;
export type HistoryStage = Parameters<NonNullable<Registration["noteHistory"]>>[1];
