import {
  BusyError,
  type Host,
  type NodeId,
  StoppedError,
  syncResult,
  TimeoutError,
  type Wait,
} from "@coterie/host";
import { ResultNotKeptError, withHead } from "@coterie/state-machine";
import { atOnce, checkCallbacks } from "@coterie/state-machine/internal";
import { diskRoomOf } from "@coterie/storage";
import type { IncomingCall } from "@coterie/transport";
import type { ConsensusStatus } from "../consensus.ts";
import { compareHistories, type History } from "../core/history.ts";
import type { Members } from "../core/members.ts";
import { MembersBehindError, WitnessError } from "../errors.ts";
import {
  type AskRequest,
  type CurrentMembers,
  FollowedHistory,
  type FollowResponse,
  type ForwardRequest,
  type ForwardResponse,
  type Refusal,
  type RequestNumber,
} from "../gen/follow.ts";
import { linksOf } from "../links.ts";
import type { LogOptions } from "../options.ts";
import { OutsiderError } from "../outsiders.ts";
import type { ReplicatedLog } from "../replicated-log.ts";
import { SnapshotFailures } from "../snapshots/failures.ts";
import {
  commandTooNew,
  copyStream,
  type FollowChannels,
  heartbeatMs,
  historyCopyStream,
  indexBytes,
  lengthBytes,
  methods,
  openFollowChannels,
} from "./channels.ts";
import { Departure } from "./departure.ts";
import { Duplicates } from "./duplicates.ts";
import { type Copy, Feed, pageBytesMax } from "./feed.ts";
import { FollowerVersions } from "./follower-versions.ts";
import { renewedMsMax } from "./renewed-calls.ts";

/** Handles requests from nodes without a copy of the service's state. `from` is the sender, as verified by the transport. */
export interface ClientHandler {
  /** Handles a command that may change the state. Called once for each request. */
  order(command: Uint8Array, from: NodeId, wait: Within): Promise<Uint8Array>;
  /** Handles a query. Must return at the end of `wait`, even if there is nothing new. */
  ask(query: Uint8Array, from: NodeId, wait: Within): Promise<Uint8Array>;
}

export interface Within {
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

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
  const log = await openLog(host, { ...options, stateMachine: feed.machine });
  const settings = {
    group,
    isMember,
    isWitness: (options as { readonly witness?: NodeId }).witness === host.id,
    versions,
    unreportedVersion: stateMachine.unreportedVersion ?? stateMachine.version ?? 0,
  };
  return { log, followers: serveFollowers(host, settings, feed, log, handlerOf?.(log), channels) };
}

interface FollowersSettings extends Pick<LogOptions<never, unknown, never, unknown>, "group" | "isMember"> {
  readonly isWitness: boolean;
  readonly versions: FollowerVersions;
  readonly unreportedVersion: number;
}

/** Serves nodes without a vote, until the result is disposed of. */
function serveFollowers<Command, Result, Query, Answer>(
  host: Host,
  { group, isMember = () => true, isWitness, versions, unreportedVersion }: FollowersSettings,
  feed: Feed<Command, Result, Query, Answer>,
  // A stand-in for a log may take queries as commands.
  log: ReplicatedLog<Command, Result, Query, Answer> & {
    isQuery?(command: Command): boolean;
    readonly history?: History;
  },
  clientHandler: ClientHandler | undefined,
  channels: FollowChannels | undefined,
): Followers {
  const { clock } = host;
  const own = channels ? undefined : openFollowChannels(host, group, copyPatienceMs);
  const { calls, copies } = channels ?? own!;
  const links = linksOf(host.transport);
  const departure = new Departure(host);
  feed.open(log);

  const leader = (): string => log.status().leader ?? "";
  const demandMember = (node: NodeId): void => {
    if (!syncResult("isMember", isMember(node))) throw new OutsiderError(node, group);
  };

  /** A witness's log advances, but its state machine stays empty. */
  const demandState = (): void => {
    if (isWitness) throw new WitnessError("serve its state", log.status().leader);
  };
  /** A member that has applied nothing only knows the voters of its own options. */
  const history = (): History | undefined => (log.status().appliedIndex > 0 ? log.history : undefined);

  /** Resolves with true when the log may have advanced, and with false at the deadline. */
  const advances = (deadline: number): Promise<boolean> =>
    new Promise((resolve) => {
      // Resolve in the next turn, so that the response includes everything applied in this turn.
      const ignore = feed.whenMore(() => {
        cancel();
        clock.wake(clock.now(), () => resolve(true));
      });
      const cancel = clock.wake(deadline, () => {
        ignore();
        resolve(false);
      });
    });

  const follow = async (from: NodeId, after: number): Promise<FollowResponse> => {
    const deadline = clock.now() + heartbeatMs;
    do {
      departure.admit(from);
      const news = feed.after(after, links.windowBytes(from, pageBytesMax, clock.now()));
      if (news !== undefined) return { ...news, leader: leader() };
    } while (await advances(deadline));
    return { commands: [], upTo: after, forgotten: false, leader: leader() };
  };

  const duplicates = new Duplicates();
  const demandNew = (from: NodeId, number: RequestNumber | undefined): void => {
    if (number && duplicates.has(from, number))
      throw new TimeoutError("This command has arrived before, and its result is no longer stored.", {
        mayCommit: true,
      });
  };

  /** Returns the result of a request, or the reason for its failure. */
  const answer = async (
    call: IncomingCall,
    number: RequestNumber | undefined,
    work: (wait: Within) => Promise<Uint8Array>,
  ): Promise<ForwardResponse> => {
    try {
      // This comes first: a refused command may go to another member, and a duplicate must not be sent there.
      demandNew(call.from, number);
      departure.admit(call.from);
      // A removed member would never learn the result.
      if (followers.isDraining || (log.status() as Partial<ConsensusStatus>).isRemoved)
        throw new BusyError("This node has left the group, or is about to.");
      const timeoutMs = Math.max(0, call.deadline - clock.now());
      // The signal and its timer are only created on first use.
      const wait: Within = {
        timeoutMs,
        get signal() {
          return call.signal;
        },
      };
      const result = await work(wait);
      return { result, index: log.status().appliedIndex, leader: leader() };
    } catch (error) {
      const refusal = refusalOf(error as Error);
      return { result: nothing, index: 0, refusal, leader: leader() };
    }
  };

  const barrier = async (wait: Wait): Promise<Uint8Array> => {
    await log.barrier(wait);
    return nothing;
  };

  const encoded = (result: Result): Uint8Array => {
    try {
      return feed.machine.results.encode(result);
    } catch (cause) {
      throw new ResultNotKeptError({ cause });
    }
  };

  const failures = new SnapshotFailures(host, group);
  let copiesAt = Number.NEGATIVE_INFINITY;
  async function* send(take: () => Promise<Copy | undefined>, headOf: HeadOf): AsyncIterable<Uint8Array> {
    try {
      yield* failures.watch(withCopyHead(feed, take, headOf));
    } catch (error) {
      if (!(error instanceof BusyError))
        copiesAt = clock.now() + (failures.report(error, "it serves no new follower") ?? 0);
      throw error;
    }
  }

  /** A follower with a full disk forwards no commands, so their sender must try another member. */
  const demandRoom = (): void => {
    if (diskRoomOf(host)?.isFull && leader() !== host.id)
      throw new BusyError("The disk of this member is full.");
  };

  /** The nodes with open commands. They take turns in the log's queue. */
  const senders = new Map<NodeId, { open: number }>();
  const propose = async (
    command: Command,
    call: IncomingCall,
    timeoutMs: number,
    hasSignal = false,
  ): Promise<Result> => {
    if (!log.isQuery?.(command)) demandRoom();
    const sender = senders.get(call.from) ?? { open: 0 };
    if (sender.open++ === 0) senders.set(call.from, sender);
    // Listening to the signal costs more than most commands, so only a call that may be cancelled does.
    const signal = hasSignal || timeoutMs > renewedMsMax / 2 ? call.signal : undefined;
    departure.open++;
    try {
      return await log.propose(command, { timeoutMs, signal, caller: { caller: sender } });
    } finally {
      departure.open--;
      if (--sender.open === 0) senders.delete(call.from);
    }
  };

  const forward = (
    { command, commandVersion = 0, signalMs, history: followed, number }: ForwardRequest,
    call: IncomingCall,
  ): Promise<ForwardResponse> =>
    answer(call, number, async ({ timeoutMs }) => {
      demandMember(call.from);
      const relation = followed && compareHistories(followed, log.history);
      if (relation === "earlier" || relation === "rival")
        throw new BusyError("This member lacks the recovery that the caller follows.");
      // This member's own `versionOf` cannot recognize a command of a later version.
      if (commandVersion > (feed.machine.readsVersion ?? 0))
        throw Object.assign(new MembersBehindError(commandVersion, [host.id]), { code: commandTooNew });
      const result =
        command === undefined
          ? await barrier({ timeoutMs })
          : encoded(
              await propose(feed.machine.commands.decode(command), call, timeoutMs, signalMs !== undefined),
            );
      // The caller waits until its copy has reached this index. Wake the feed, in case no command follows.
      feed.wake();
      return result;
    });

  /** Ensures that a response is never older than what the caller has seen on another member. */
  const caughtUp = async (since: number, deadline: number): Promise<void> => {
    while (log.status().appliedIndex < since) {
      if (clock.now() >= deadline)
        throw new TimeoutError("This member is behind the state that you have seen on another member.", {
          mayCommit: false,
        });
      await advances(Math.min(deadline, clock.now() + heartbeatMs));
    }
  };

  const offerCopies = (stream: string, headOf: HeadOf): Disposable =>
    copies.offer(stream, (offset, { from }) => {
      demandMember(from);
      demandState();
      // The state has changed since, so a new copy cannot continue an interrupted transfer.
      if (offset > 0 || clock.now() < copiesAt) throw changed();
      if (feed.machine.isOnDisk) return send(() => feed.storedCopy(), headOf);
      const copy = feed.storedCopy();
      // The stream reports the error.
      copy.catch(() => {});
      return send(() => copy, headOf);
    });

  const served = [
    calls.serve(methods.follow, async ({ after, membersVersion, machineVersion }, { from }) => {
      demandMember(from);
      demandState();
      const news = await follow(from, after);
      // Followers of a summary without versions do not apply the log's own commands.
      if (feed.machine.version !== undefined)
        versions.admit(from, machineVersion ?? unreportedVersion, log.status().requiredVersion ?? 0);
      return { ...news, members: changedMembers(log, membersVersion), history: history() };
    }),
    // A command that arrives twice is proposed only once.
    calls.serve(
      methods.forward,
      (request, call) => {
        const response = forward(request, call);
        return request.command === undefined
          ? response.then((one) => ({ ...one, history: history() }))
          : response;
      },
      { once: true },
    ),
    offerCopies(copyStream, indexHead),
    offerCopies(historyCopyStream, (index) => historyHead(index, history())),
  ];
  if (clientHandler !== undefined) {
    const order = calls.serve(
      methods.order,
      ({ question = nothing, number }: AskRequest, call) =>
        answer(call, number, async (wait) => {
          demandRoom();
          departure.open++;
          try {
            return await clientHandler.order(question, call.from, wait);
          } finally {
            departure.open--;
          }
        }),
      { once: true },
    );
    const ask = calls.serve(methods.ask, async ({ question, since, membersVersion }: AskRequest, call) => {
      const response = await answer(call, undefined, async (wait) => {
        if (question === undefined) return barrier(wait);
        demandState();
        await caughtUp(since, call.deadline);
        return clientHandler.ask(question, call.from, wait);
      });
      return { ...response, members: changedMembers(log, membersVersion) };
    });
    served.push(order, ask);
  }
  const followers: Followers = {
    drain: () => {
      feed.wake();
      return departure.drain();
    },
    [Symbol.dispose]: () => {
      for (const one of served) one[Symbol.dispose]();
      own?.[Symbol.dispose]();
    },
  };
  return followers;
}

const nothing = new Uint8Array();
/** A receiver may be busy restoring a large state. */
const copyPatienceMs = 5_000;

/** The members of the group, if the caller knows another version and the log reports its members. */
function changedMembers(log: object, known: number | undefined): CurrentMembers | undefined {
  if (known === undefined) return undefined;
  const members = (log as { inspect?(): { readonly members?: Members } }).inspect?.().members;
  if (members === undefined || members.index + 1 === known) return undefined;
  const { voters, outgoing } = members.configuration;
  const all = [...voters, ...outgoing.filter(({ id }) => !members.voters.includes(id))];
  return {
    version: members.index + 1,
    voters: all.flatMap(({ id, address, witness }) => (witness ? [] : [{ id, address }])),
    learners: [...members.learners],
  };
}

function refusalOf(error: Error & { readonly code?: unknown; readonly mayCommit?: unknown }): Refusal {
  const { code, message, mayCommit } = error;
  return {
    code: String(code ?? error.name),
    message,
    mayCommit: mayCommit === true,
    elsewhere: [TimeoutError, BusyError, StoppedError, WitnessError].some((kind) => error instanceof kind),
  };
}

const changed = (): Error => new BusyError("The state has changed. Start the copy again.");

/** Returns the bytes that precede the state in a copy. */
type HeadOf = (index: number) => Uint8Array;

function indexHead(index: number, bytes: number = indexBytes): Uint8Array {
  const head = new Uint8Array(bytes);
  new DataView(head.buffer).setBigUint64(0, BigInt(index), true);
  return head;
}

function historyHead(index: number, history: History = {}): Uint8Array {
  const encoded = FollowedHistory.encode(history).finish();
  const head = indexHead(index, indexBytes + lengthBytes + encoded.length);
  new DataView(head.buffer).setUint32(indexBytes, encoded.length, true);
  head.set(encoded, indexBytes + lengthBytes);
  return head;
}

async function* withCopyHead(
  feed: { copied(bytes: number): void },
  take: () => Promise<Copy | undefined>,
  headOf: HeadOf,
): AsyncIterable<Uint8Array> {
  const copy = await take();
  if (copy === undefined) throw changed();
  let bytes = 0;
  for await (const chunk of withHead(headOf(copy.index), copy.chunks)) {
    bytes += chunk.length;
    feed.copied(bytes);
    yield chunk;
  }
}
