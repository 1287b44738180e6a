import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { atOnce, checkCallbacks } from "@coterie/state-machine/internal";
import { shareKnownVersions } from "../node/repair/known-versions.ts";
import type { LogOptions } from "../options.ts";
import type { ReplicatedLog } from "../replicated-log.ts";
import { type FollowChannels, gateOf, openFollowChannels } from "./channels.ts";
import { Feed } from "./feed.ts";
import { FollowerVersions } from "./follower-versions.ts";
import { type ClientHandler, serveClients } from "./serving/clients.ts";
import { serveCommands } from "./serving/commands.ts";
import { serveCopies } from "./serving/copies.ts";
import { serveFeed } from "./serving/feed-requests.ts";
import { type FollowersSettings, type ServedLog, Serving } from "./serving/serving.ts";

export type { ClientHandler } from "./serving/clients.ts";
export type { Within } from "./serving/serving.ts";

/** A receiver may be busy restoring a large state. */
const copyPatienceMs = 5_000;

/** The service for nodes without a vote. */
export interface Followers extends Disposable {
  /** Set this before the member is removed. It then refuses new requests, so that they go to another member. */
  isDraining?: boolean;
  /** Call this before the member closes. Sends the nodes elsewhere, and answers their open commands for up to a second. */
  drain?(): Promise<void>;
}

/** A member of a group, and the service for nodes without a vote. */
export interface FollowedMember<Log> {
  readonly log: Log;
  /** Serves the followers until it is disposed of. Dispose of it before the log. */
  readonly followers: Followers;
}

/**
 * Opens a member and serves nodes that follow it with `followLog`. With `handlerOf` it also serves nodes without a copy of
 * the state (`LogClient`). `channels` that are passed in stay open.
 */
export async function openFollowed<
  Command,
  Result,
  Query,
  Answer,
  Options extends LogOptions<Command, Result, Query, Answer>,
  Log extends ReplicatedLog<Command, Result, Query, Answer>,
>(
  host: Host,
  openLog: (host: Host, options: Options) => Promise<Log>,
  options: Options,
  handlerOf?: (log: Log) => ClientHandler,
  channels?: FollowChannels,
): Promise<FollowedMember<Log>> {
  const { stateMachine, group, isMember } = options;
  const versions = new FollowerVersions(host, group);
  const machine = stateMachine.isOnDisk
    ? stateMachine
    : (atOnce("fresh", stateMachine.fresh?.()) ?? stateMachine);
  checkCallbacks(machine);
  const feed = new Feed(machine, () => versions.lowest());
  shareKnownVersions(stateMachine, feed.machine);
  const log = await openLog(host, { ...options, stateMachine: feed.machine });
  const settings = {
    group,
    isMember,
    isWitness: (options as { readonly witness?: NodeId }).witness === host.id,
    versions,
  };
  return { log, followers: serveFollowers(host, settings, feed, log, handlerOf?.(log), channels) };
}

/** Serves nodes without a vote, until the result is disposed of. */
function serveFollowers<Command, Result, Query, Answer>(
  host: Host,
  settings: FollowersSettings,
  feed: Feed<Command, Result, Query, Answer>,
  log: ServedLog<Command, Result, Query, Answer>,
  clientHandler: ClientHandler | undefined,
  channels: FollowChannels | undefined,
): Followers {
  const own = channels ? undefined : openFollowChannels(host, settings.group, copyPatienceMs);
  const { calls, copies } = channels ?? own!;
  const serving = new Serving(host, settings, feed, log, gateOf(host, calls), () => followers.isDraining);
  feed.open(log);
  const served = [
    serveFeed(serving, calls),
    serveCommands(serving),
    serveCopies(serving, copies),
    ...(clientHandler === undefined ? [] : serveClients(serving, calls, clientHandler)),
  ];
  const followers: Followers = {
    drain: () => {
      feed.wake();
      return serving.departure.drain();
    },
    [Symbol.dispose]: () => {
      for (const one of served) one[Symbol.dispose]();
      own?.[Symbol.dispose]();
    },
  };
  return followers;
}
