import type {
  Consensus,
  ConsensusEvents,
  ConsensusHandle,
  ConsensusStatus,
  ExportedSnapshot,
  GroupsStatus,
  LogRecord,
  ReadLogOptions,
} from "@coterie/log-engine";
import { beginGroup, readStoredLog } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import type { Disk, Wait } from "@coterie/ports";
import {
  type ConsensusGroups,
  type ConsensusGroupsHandle,
  type ConsensusProtocol,
  type GroupsRecovery,
  type GroupsRecoveryReport as GroupsReport,
  openConsensus,
  openConsensusGroups,
  type QuorumRecovery,
  type QuorumRecoveryReport,
  recoverGroups as recoverGroupsOf,
  recoverQuorum as recoverQuorumOf,
} from "@coterie/replication/internal";
import type { Body } from "../core/state.ts";
import { ZabCore } from "../core/zab-core.ts";
import * as errors from "../errors.ts";
import { Message } from "../gen/zab.ts";
import type { ZabGroupsOptions, ZabOptions } from "../options.ts";

const protocol: ConsensusProtocol<Body> = {
  name: "zab",
  errors,
  messages: Message,
  createCore: (...parts) => new ZabCore(...parts),
};

/** One member of a Zab group. */
export interface Zab<Command, Result, Query, Answer> extends Consensus<Command, Result, Query, Answer> {}

/** What `createZab` resolves with. Only the library creates a handle, and a release may add members to it. */
export interface ZabHandle<Command, Result, Query, Answer>
  extends ConsensusHandle<Command, Result, Query, Answer> {}

/** The state of a member. */
export interface ZabStatus extends ConsensusStatus {}

export interface ZabEvents extends ConsensusEvents {}

/**
 * Starts this host's member of a group: reads its folder, restores the state machine and joins the group. Resolves before there
 * is a leader. Throws `OptionError`, `GroupStateError`, and the disk's errors.
 */
export function createZab<Command, Result, Query = never, Answer = never>(
  host: Host,
  options: ZabOptions<Command, Result, Query, Answer>,
): Promise<ZabHandle<Command, Result, Query, Answer>> {
  return openConsensus(host, protocol, options);
}

/** Many Zab groups on one host. */
export interface ZabGroups extends ConsensusGroups {}

/** What `createZabGroups` resolves with. Only the library creates a handle, and a release may add members to it. */
export interface ZabGroupsHandle extends ConsensusGroupsHandle {}

/** The state of the groups of a host. */
export interface ZabGroupsStatus extends GroupsStatus {}

/**
 * Runs many groups on this host. They share a journal, a timer, and one channel for each transport lane. Throws `OptionError`,
 * the disk's errors, and the transport's `ChannelInUseError` if the host has opened its groups already.
 */
export async function createZabGroups(host: Host, options: ZabGroupsOptions = {}): Promise<ZabGroupsHandle> {
  return openConsensusGroups(host, protocol, options);
}

/** What the recovery found and did in each group. */
export interface GroupsRecoveryReport extends GroupsReport {
  readonly refused: ReadonlyMap<string, errors.GroupStateError>;
}

/**
 * Recovers a group after a majority of its voters has failed for good. Acknowledged writes may be lost, and the lost nodes must
 * never start again: read the description of `recoverQuorum` in `@coterie/raft` first, which also lists the errors. Without
 * `acceptLoss`, the function changes nothing and only reports.
 */
export function recoverQuorum(disk: Disk, options: QuorumRecovery): Promise<QuorumRecoveryReport> {
  return recoverQuorumOf(protocol, disk, options);
}

/**
 * `recoverQuorum` for the groups of `createZabGroups`: recovers all groups in this host's folder that have lost their majority
 * for good. See `recoverGroups` in `@coterie/raft`.
 */
export function recoverGroups(disk: Disk, options: GroupsRecovery): Promise<GroupsRecoveryReport> {
  return recoverGroupsOf(protocol, disk, options) as Promise<GroupsRecoveryReport>;
}

/**
 * Stores the bytes of `exportSnapshot` as the first state of a new group. Then open the group with this host as its only voter,
 * and add the others. There is no default timeout. Throws `GroupStateError` if the group exists on this host,
 * `SnapshotFormatError`, `OptionError`, `TimeoutError`, the errors of the disk and the source, or the signal's reason.
 */
export function beginFrom(host: Host, group: string, snapshot: ExportedSnapshot, wait?: Wait): Promise<void> {
  return beginGroup(protocol, host, group, snapshot, wait);
}

/**
 * Yields a group's log from a node's disk or data folder, oldest entry first. It neither writes nor locks, so the node may be
 * running. The whole log is read into memory first. Throws `OptionError`, `GroupStateError` if there is no such group or parts
 * are missing, and the disk's errors.
 */
export function readLog<Command>(
  source: Disk | string,
  options: ReadLogOptions<Command>,
): AsyncIterable<LogRecord<Command>> {
  return readStoredLog(protocol, source, options);
}
