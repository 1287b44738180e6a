import { Checks, type Consensus, type ConsensusHandle, type Protocol } from "@coterie/log-engine";
import { type GroupMember, type Groups, LogFiller, openGroups } from "@coterie/log-engine/internal";
import { guarded, type Host } from "@coterie/node-kit";
import {
  type AllowUndefined,
  type Chosen,
  chooseOptions,
  type OptionTable,
  refuseUnknown,
} from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { type ConsensusProtocol, creatorOf, type MessageBody } from "../consensus-protocol.ts";
import { TransferTurns } from "../core/election/preferred-leader.ts";
import { checkHeartbeats } from "../core/leader-options.ts";
import type { LeaderMessage } from "../core/replication-state.ts";
import { type ConsensusOptions, consensusOptionNames } from "./consensus-options.ts";
import { LeaderPlacement, type PlacementPolicy } from "./leader-placement.ts";
import { openConsensus } from "./open-member.ts";
import { weighMessage } from "./urgent-messages.ts";

/** Many groups on one host. */
export interface ConsensusGroups
  extends Pick<AnyGroups, "isOpen" | "stored" | "close" | "destroy" | "status" | "metrics">,
    AsyncDisposable {
  /**
   * Starts this host's member of a group, like `createRaft`. Calls that are made together share their disk writes. Disposing of
   * the member closes it. Throws `OptionError` (also when the group is open already), `GroupStateError`, `StoppedError`, and
   * the disk's errors.
   */
  open<Command, Result, Query = never, Answer = never>(
    group: string,
    options: GroupOptions<Command, Result, Query, Answer>,
  ): Promise<Consensus<Command, Result, Query, Answer>>;
}

/** Many groups on one host, as the library returns them. A release may add to a handle. */
export interface ConsensusGroupsHandle extends ConsensusGroups, Pick<AnyGroups, "missing"> {
  /** Closes all groups and their journal, as `using` does. */
  close(): Promise<void>;
  /** Stops this host's member of a group, and keeps its data. Does nothing if the group is not open. */
  close(group: string): Promise<void>;
  open<Command, Result, Query = never, Answer = never>(
    group: string,
    options: AllowUndefined<GroupOptions<Command, Result, Query, Answer>, "sessions">,
  ): Promise<ConsensusHandle<Command, Result, Query, Answer>>;
}

/** The calls for backups of groups. */
export interface GroupCopies extends Pick<AnyGroups, "pause" | "beginFrom"> {}

type AnyGroups = Groups<never, never, GroupMember>;

/** Passed in place of a group's options, it opens a `LogFiller` in place of a member. */
class Filling {
  durable: Parameters<typeof LogFiller.open>[4];
}

/** Opens the log of a new group, to fill it from a backup. Dispose of the result before you open the group. */
export function fillLog(
  groups: ConsensusGroups,
  group: string,
  durable?: Parameters<typeof LogFiller.open>[4],
): Promise<LogFiller> {
  const filling = Object.assign(new Filling(), { durable });
  return groups.open(group, filling as never) as unknown as Promise<LogFiller>;
}

const placements: WeakMap<object, LeaderPlacement> = new WeakMap();
const ofClusters: WeakSet<object> = new WeakSet();

/** Marks these groups as a cluster's, and adds its wishes to the choice of leaders. */
export function placeLeaders(groups: ConsensusGroups, policy: PlacementPolicy): void {
  placements.get(groups)!.follow(policy);
  ofClusters.add(groups);
}

/** Options for all groups of a host. Durations are in milliseconds, sizes in bytes. Use the same options on every host. */
export interface ConsensusGroupsOptions {
  /**
   * The election timeout of all groups. Also used between hosts: a peer counts as failed after this long without a message.
   * Default: 1,000.
   */
  readonly electionTimeoutMs?: number;
  /** The heartbeat interval of groups and between hosts. Default: 100. At most half of `electionTimeoutMs`. */
  readonly heartbeatIntervalMs?: number;
  /** How much the clock rates of two hosts may differ, as a fraction. Lease reads rely on it. Default: 0.1. */
  readonly clockDriftMax?: number;
  /**
   * A group stops sending heartbeats after being idle for this long. Use `Infinity` to keep groups awake. Default: twice
   * `heartbeatIntervalMs`.
   */
  readonly quiesceAfterMs?: number;
  /**
   * Notifies all followers of each commit immediately, rather than with the next write or heartbeat. Their watchers and
   * consumers then react sooner, but an isolated write costs one extra message per follower. Default: false.
   */
  readonly announcesCommits?: boolean;
  /** Whether leaders hand over to clearly better voters, in groups that do not set this option themselves. Default: true. */
  readonly leaderPlacement?: boolean;
  /** Maximum size of an encoded command in any group. Default: 1 MiB. */
  readonly commandBytesMax?: number;
  /** Journal segment files double from 128 KiB up to this size. Disk space is freed in whole segments. Default: 16 MiB. */
  readonly journalSegmentBytes?: number;
  /** The approximate journal size above which old records that are still needed are moved to the end. Default: 256 MiB. */
  readonly journalBytesMax?: number;
  /**
   * Called for each message to a group that is not open on this host. The message is dropped, but the sender will repeat it, so
   * the callback may open the group. The callback should be fast. For up to six seconds after `destroy`, it is called only if
   * several voters found that group again.
   */
  readonly onUnknownGroup?: (group: string, from: NodeId) => void;
}

const groupsTable: OptionTable<ConsensusGroupsOptions> = {
  electionTimeoutMs: { default: 1_000 },
  heartbeatIntervalMs: { default: 100 },
  clockDriftMax: { default: 0.1 },
  quiesceAfterMs: { default: 200, max: Number.POSITIVE_INFINITY },
  announcesCommits: { default: false },
  leaderPlacement: { default: true },
  commandBytesMax: { default: 1_048_576 },
  journalSegmentBytes: { default: 16_777_216 },
  journalBytesMax: { default: 268_435_456 },
  onUnknownGroup: { default: () => {} },
};

/** The options of one group, except for those that all groups on a host share. */
export type GroupOptions<Command, Result, Query, Answer> = Omit<
  ConsensusOptions<Command, Result, Query, Answer>,
  | "group"
  | "electionTimeoutMs"
  | "heartbeatIntervalMs"
  | "clockDriftMax"
  | "commandBytesMax"
  | "journalSegmentBytes"
  | "journalWritesMax"
>;

/** Fills in the defaults. Each group checks its own options. */
function groupsSettings(options: ConsensusGroupsOptions, protocol: Protocol): Chosen<ConsensusGroupsOptions> {
  const { OptionError } = protocol.errors;
  const { heartbeatIntervalMs = 100, quiesceAfterMs = 2 * heartbeatIntervalMs } = options;
  const given = { ...options, quiesceAfterMs };
  const settings = chooseOptions(`${creatorOf(protocol)}Groups`, given, groupsTable, OptionError);
  checkHeartbeats(settings, OptionError);
  return settings;
}

/**
 * Runs many groups on this host. They share a journal, a timer, and one channel for each transport lane. Throws `OptionError`,
 * the disk's errors, and the transport's `ChannelInUseError` if the host has opened its groups already.
 */
export async function openConsensusGroups<Body extends MessageBody>(
  host: Host,
  protocol: ConsensusProtocol<Body>,
  options: ConsensusGroupsOptions = {},
): Promise<ConsensusGroupsHandle & GroupCopies> {
  new Checks(protocol.errors).host(`${creatorOf(protocol)}Groups`, host);
  const settings = groupsSettings(options, protocol);
  const { electionTimeoutMs, heartbeatIntervalMs, clockDriftMax, commandBytesMax, quiesceAfterMs } = settings;
  // Settings that all groups of a host share.
  const common = { electionTimeoutMs, heartbeatIntervalMs, clockDriftMax, commandBytesMax };
  const placement = new LeaderPlacement(host, protocol.name);
  const turns = new TransferTurns(heartbeatIntervalMs / 2);
  const groups: Groups<LeaderMessage<Body>, AnyOptions, GroupMember> = await openGroups(host, {
    ...settings,
    protocol,
    messages: protocol.messages,
    weigh: weighMessage,
    onUnknownGroup: (group, from, message, wasJustDestroyed) => {
      // The other members of a destroyed group would bring it back while they close. A founder begins a new group.
      const isFromFounder = message?.body?.$case === "rollCall" && message.term === 0;
      if (wasJustDestroyed && !isFromFounder) return;
      guarded("The function given as onUnknownGroup", () => settings.onUnknownGroup(group, from));
    },
    start: async (groupHost, group, groupOptions, open) => {
      if (groupOptions instanceof Filling) {
        const segmentBytes = settings.journalSegmentBytes;
        return LogFiller.open(
          groupHost,
          { ...protocol, termStep: protocol.termStep ?? 1, trustsMembers: true },
          { group, segmentBytes, commandBytesMax },
          open,
          groupOptions.durable,
        );
      }
      refuseUnknown("groups.open", groupOptions, consensusOptionNames, protocol.errors.OptionError);
      if (!groups.hasData(group)) await refuseOwnFolder(host, groupHost, protocol, group);
      const quiescence = {
        afterMs: quiesceAfterMs,
        group,
        announcesCommits: settings.announcesCommits,
        turns,
      };
      const shared = {
        open,
        placement,
        isOfCluster: ofClusters.has(groups),
        destroy: groups.destroyerOf(group),
      };
      const { leaderPlacement = settings.leaderPlacement } = groupOptions;
      return openConsensus(
        groupHost,
        protocol,
        { ...groupOptions, ...common, leaderPlacement, quiescence, group },
        shared,
      );
    },
  });
  placements.set(groups, placement);
  // Each group has its own command type, which its caller knows.
  return groups as unknown as ConsensusGroupsHandle & GroupCopies;
}

/** Throws `GroupStateError` if the group has its own journal or copy here: with the shared journal, it would start without data. */
async function refuseOwnFolder(
  { disk }: Host,
  { disk: shared }: Host,
  { name, errors }: Pick<Protocol, "name" | "errors">,
  group: string,
): Promise<void> {
  const has = async (on: Host["disk"], path: string): Promise<boolean> =>
    (await on.list(`${name}/${group}${path}`)).length > 0;
  if (!(await has(disk, ""))) return;
  const create = creatorOf({ name });
  if (!(await has(disk, "/journal"))) {
    if (!(await has(disk, "/snapshots")) || (await has(shared, "/snapshots"))) return;
    throw new errors.GroupStateError(
      `Group ${group} would start without the copy that the function beginFrom has stored for ${create}. With ${create}Groups, call the method groups.beginFrom instead.`,
    );
  }
  throw new errors.GroupStateError(
    `Group ${group} on this node's disk has its own journal, which ${create}Groups does not read. Open it with ${create} on the same host, or give the new group another name.`,
  );
}

type AnyOptions = ConsensusOptions<never, unknown, never, unknown>;
