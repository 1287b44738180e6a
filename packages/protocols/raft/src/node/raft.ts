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
import type { AllowUndefined } from "@coterie/options";
import type { Disk, Wait } from "@coterie/ports";
import {
  type ConsensusGroups,
  type ConsensusGroupsHandle,
  type ConsensusProtocol,
  type GroupCopies,
  type GroupsRecovery,
  type GroupsRecoveryReport as GroupsReport,
  openConsensus,
  openConsensusGroups,
  type QuorumRecovery,
  type QuorumRecoveryReport,
  recoverGroups as recoverGroupsOf,
  recoverQuorum as recoverQuorumOf,
} from "@coterie/replication/internal";
import type { Body } from "../core/election.ts";
import { RaftCore } from "../core/raft-core.ts";
import * as errors from "../errors.ts";
import { Message } from "../gen/raft.ts";
import type { RaftGroupsOptions, RaftOptions } from "../options.ts";

const protocol: ConsensusProtocol<Body> = {
  name: "raft",
  errors,
  messages: Message,
  createCore: (...parts) => new RaftCore(...parts),
};

/** One member of a Raft group. */
export interface Raft<Command, Result, Query, Answer> extends Consensus<Command, Result, Query, Answer> {}

/** What `createRaft` resolves with. Only the library creates a handle, and a release may add members to it. */
export interface RaftHandle<Command, Result, Query, Answer>
  extends ConsensusHandle<Command, Result, Query, Answer> {}

/** The state of a member. */
export interface RaftStatus extends ConsensusStatus {}

export interface RaftEvents extends ConsensusEvents {}

/**
 * Starts this host's member of a group: reads its folder, restores the state machine and joins the group. Resolves before there
 * is a leader. Throws `OptionError`, `GroupStateError`, and the disk's errors.
 */
export function createRaft<Command, Result, Query = never, Answer = never>(
  host: Host,
  options: AllowUndefined<RaftOptions<Command, Result, Query, Answer>, "sessions">,
): Promise<RaftHandle<Command, Result, Query, Answer>> {
  return openConsensus(host, protocol, options as RaftOptions<Command, Result, Query, Answer>);
}

/** Many Raft groups on one host. */
export interface RaftGroups extends ConsensusGroups {}

/** What `createRaftGroups` resolves with. Only the library creates a handle, and a release may add members to it. */
export interface RaftGroupsHandle extends ConsensusGroupsHandle, GroupCopies {}

/** The state of the groups of a host. */
export interface RaftGroupsStatus extends GroupsStatus {}

/**
 * Runs many groups on this host. They share a journal, a timer, and one channel for each transport lane. Throws `OptionError`,
 * the disk's errors, and the transport's `ChannelInUseError` if the host has opened its groups already.
 */
export async function createRaftGroups(
  host: Host,
  options: AllowUndefined<RaftGroupsOptions> = {},
): Promise<RaftGroupsHandle> {
  return openConsensusGroups(host, protocol, options as RaftGroupsOptions);
}

/** What the recovery found and did in each group. */
export interface GroupsRecoveryReport extends GroupsReport {
  readonly refused: ReadonlyMap<string, errors.GroupStateError>;
}

/**
 * Recovers a group after a majority of its voters has failed for good. From its next start on, the survivor that this folder
 * belongs to decides alone, or together with the other named voters. Writes that the lost majority acknowledged but this log
 * lacks are lost. Never start the lost nodes again, because that would create a second group with the same name. Move their
 * folders aside instead, because they may have the only copy of those writes.
 *
 * Call this on the folder of a node that is not running, and hold the folder's lock during the call (`lockFolder` in
 * `@coterie/host`). Without `acceptLoss`, the function changes nothing and only reports. Start the node with the same options
 * as before.
 *
 * Throws `OptionError`; `GroupStateError` if there is no such group, if it belongs to a witness, or if parts are missing; and
 * the disk's errors, such as `JournalCorruptError` and `SnapshotCorruptError`.
 */
export function recoverQuorum(disk: Disk, options: QuorumRecovery): Promise<QuorumRecoveryReport> {
  return recoverQuorumOf(protocol, disk, options);
}

/**
 * `recoverQuorum` for the groups of `createRaftGroups`: recovers all groups in this host's folder that have lost their majority
 * for good. Recover each group on the survivor that has lost the least: compare the reports from all hosts, and list the groups
 * to recover on each host in `groups`. The warnings for `recoverQuorum` also apply here.
 *
 * Throws `OptionError`; `GroupStateError` if there are no groups, or no group with a given name; and the disk's errors. Some
 * groups may already have been recovered when an error is thrown. Call the function again to recover the rest.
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
