import {
  type ClientHandler,
  type FollowedLog,
  type FollowedMember,
  followLog,
  type LogOptions,
  openFollowed,
  type ReplicatedLog,
} from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import type { StateMachine } from "@coterie/state-machine";

/** Options of a member's log, including the initial voters. */
export interface GroupOptions<Command, Result, Query, Answer>
  extends LogOptions<Command, Result, Query, Answer> {
  readonly voters: readonly NodeId[];
  /** `false` lets a majority of `voters` begin the group. Pass it only for a first start. Default: true. */
  readonly needsAllFounders?: boolean;
}

/** Opens a member of a replicated log: `createRaft`, for instance. */
export type OpenLog<Command, Result, Query, Answer> = (
  host: Host,
  options: GroupOptions<Command, Result, Query, Answer>,
) => Promise<ReplicatedLog<Command, Result, Query, Answer>>;

/** Options of `openGroup` with a state machine in memory, which suits members and nodes without a vote. */
export interface OpenGroupOptions<Command, Result, Query, Answer>
  extends GroupOptions<Command, Result, Query, Answer> {
  readonly stateMachine: StateMachine<Command, Result, Query, Answer>;
  /** Whether this node is a member. */
  readonly votes: boolean;
}

export interface OpenedGroup<Command, Result, Query, Answer> {
  readonly log: FollowedLog<Command, Result, Query, Answer>;
  /** On a member, serves the group's followers and clients. Dispose of this object before the log. */
  readonly followers?: FollowedMember<unknown>["followers"];
}

/**
 * Opens this node's part of a group: a member if it votes, otherwise a follower without a vote. Such followers copy the state,
 * and send their commands to members, which add them to the log. With `clientRequests`, a member also serves clients that must
 * not have all of the state (`LogClient`). Only a member can keep its state on disk; otherwise this function throws `OptionError`.
 */
export async function openGroup<Command, Result, Query, Answer>(
  host: Host,
  openLog: OpenLog<Command, Result, Query, Answer>,
  {
    votes,
    needsAllFounders = true,
    ...options
  }: GroupOptions<Command, Result, Query, Answer> & { readonly votes: boolean },
  clientRequests?: (log: ReplicatedLog<Command, Result, Query, Answer>) => ClientHandler,
): Promise<OpenedGroup<Command, Result, Query, Answer>> {
  // Not every log has this option.
  const founding = !needsAllFounders && { needsAllFounders };
  if (votes) {
    const opened = await openFollowed(host, openLog, { ...options, ...founding }, clientRequests);
    // The watches and health checks of a service begin before its node has joined.
    (opened.log as { allowEmptyReads?(): void }).allowEmptyReads?.();
    return opened;
  }
  const { group, voters: members, stateMachine, timeoutMs = 10_000 } = options;
  if (stateMachine.isOnDisk)
    throw new OptionError(
      `This node has no vote in group ${group}, so it cannot keep the state on disk. Pass a state machine in memory.`,
    );
  return { log: followLog(host, { group, members, stateMachine, timeoutMs }) };
}
