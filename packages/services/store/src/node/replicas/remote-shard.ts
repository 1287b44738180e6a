import {
  type FollowChannels,
  type FollowedLog,
  followLog,
  type LogStatus,
  TimeoutError as LogTimeoutError,
  MemberRefusedError,
  openFollowChannels,
  openFollowed,
  type ReadOptions,
  type ReplicatedLog,
} from "@coterie/log-engine";
import {
  type Changeable,
  isChangeable,
  isVoter,
  type ReportedMembers,
  settledAt,
  votersOf,
} from "@coterie/log-engine/internal";
import { BusyError, type Host, Patience, TimeoutError } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import type { ByteCodec, LogPosition, StateMachine, Urgency } from "@coterie/state-machine";
import { type Command, isListing, type Query, type Result, type Transaction } from "../../core/commands.ts";
import { compact } from "../../core/encoding/codec.ts";
import type { KeyRange } from "../../core/key-range.ts";
import { sizeOf } from "../../core/keyspace/versions.ts";
import { type Extent, extentOf } from "../../core/shards/balance.ts";
import { type OwnedRange, OwnedRanges } from "../../core/shards/owned-ranges.ts";
import { type History, historyOf, type ShardSummary, sendable } from "../../core/shards/shard-summary.ts";
import type { State } from "../../core/state.ts";
import type { Group } from "../group.ts";
import { batchBytes, type Cost, costOf, tooCostly } from "../request-costs.ts";
import { SharedHistory } from "./shared-history.ts";

// Nodes without a replica of a shard follow a summary of the shard, which each command updates. They send requests for keys to
// the shard's members. The field names of these messages are part of the protocol.

/** An update of the summary, sent to nodes without a replica in place of a command. */
interface News extends ReportedMembers {
  readonly type: "news";
  readonly revision: number;
  readonly reach: number;
  readonly bytes: number;
  /** Only members know these two. */
  readonly keys?: number;
  readonly requiredVersion?: number;
  readonly written: number;
  /** Null if the owned ranges have not changed. */
  readonly holdings: { readonly now: readonly OwnedRange[]; readonly past: readonly OwnedRange[] } | null;
}

type Question =
  | {
      readonly type: "read";
      readonly query: Query;
      readonly options: ReadOptions;
    }
  | { readonly type: "cost"; readonly transaction: Transaction }
  | { readonly type: "history"; readonly keys: KeyRange; readonly after: number }
  | {
      readonly type: "extent";
      readonly keys: KeyRange;
      readonly held: KeyRange;
      readonly pieceBytes: number;
    };

type Message = News | Command | Question;
type Reply = Result | History | Extent | Cost | null;

/** The maximum number of revisions in one response. */
const historyMax = 500;
/** Longer pages are truncated; the caller then requests the rest. */
const pageBytesMax = 2 ** 22;
/** A query without a response is first repeated after this time, because messages may be lost. */
const patienceMs = 2_000;

/** Stands in for the update after the current command. The update is created only if a follower needs it encoded. */
const latestNews: Message = { type: "tick" };

function isQuery({ type }: Message): boolean {
  return type === "read" || type === "cost" || type === "history" || type === "extent";
}

function named(group: string): string {
  return `${group}.outline`;
}

/** The links stay open while a node joins or leaves the shard. */
export function openLinks(host: Host, group: string): FollowChannels {
  return openFollowChannels(host, named(group));
}

function newsOf(state: State, members: ReportedMembers, before?: OwnedRanges): News {
  const { revision, reach, bytes, written, owned } = state;
  const holdings = owned === before ? null : { now: owned.now, past: owned.past };
  return { type: "news", revision, reach, bytes, written, ...members, holdings };
}

function membersOf(log: Group["log"]): ReportedMembers {
  const voters = votersOf(log) ?? [];
  if (!isChangeable(log)) return { voters };
  const { learners } = (log as Changeable).status();
  return { voters, settled: settledAt(log), ...(learners.length > 0 && { learners }) };
}

/** The summary as a state machine, so that nodes can follow it with `followLog`. */
class SummaryMachine implements StateMachine<Message, Reply, never, never>, ShardSummary {
  commands: ByteCodec<Message> = compact<Message>();
  readonly results: ByteCodec<Reply> = compact<Reply>();
  readonly #read: () => News;
  readonly #onChange: () => void;
  revision = 0;
  reach = 0;
  bytes = 0;
  keys = 0;
  requiredVersion = 0;
  written = 0;
  voters: readonly NodeId[] = [];
  learners: readonly NodeId[] | undefined;
  settled: number | null | undefined;
  owned: OwnedRanges = new OwnedRanges([]);

  /** On a member, `read` returns the current summary. On other nodes, `onChange` is called after each update. */
  constructor({ read, onChange = () => {} }: { read?: () => News; onChange?: () => void }) {
    this.#read = read ?? (() => newsOf(this as never, this));
    this.#onChange = onChange;
  }

  apply(message: Message): null {
    if (message.type !== "news") return null;
    const { revision, reach, bytes, keys = 0, written, voters, learners, settled, holdings } = message;
    Object.assign(this, { revision, reach, bytes, keys, written, voters, learners, settled });
    this.requiredVersion = message.requiredVersion ?? 0;
    if (holdings) this.owned = new OwnedRanges(holdings.now, holdings.past);
    this.#onChange();
    return null;
  }

  /** Renewals and queries wait neither for earlier writes nor for a silent member. Their senders repeat them. */
  urgencyOf(message: Message): Urgency | undefined {
    return message.type === "renew" || isQuery(message) ? "first" : undefined;
  }

  query(): never {
    throw new Error("Queries are sent to members.");
  }

  snapshot(): Iterable<Uint8Array> {
    return [this.commands.encode(this.#read())];
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const all: Uint8Array[] = [];
    for await (const chunk of chunks) all.push(new Uint8Array(chunk));
    if (all.length > 0) this.apply(this.commands.decode(Buffer.concat(all)));
  }
}

/** Serves nodes without a replica. */
export interface Service extends Disposable {
  /** Must be called after each state change: with the command's position, or without a position after a restored snapshot. */
  onChange(at: LogPosition | undefined): void;
  /** Answers the open calls before this node closes. */
  drain(): Promise<void>;
}

export async function serveRemoteShards(
  host: Host,
  group: string,
  member: Group,
  links: FollowChannels,
): Promise<Service> {
  const { log } = member;
  const isMember = (): boolean => isVoter(log, host.id);
  const demandStaying = (): void => {
    if (!isMember() || member.isDraining)
      throw new BusyError("This node has left the group, or is about to.");
  };
  let known: OwnedRanges | undefined;
  const read = (before?: OwnedRanges): News => ({
    ...newsOf(member.state, membersOf(log), before),
    keys: member.state.keyspace.size,
    requiredVersion: log.status().requiredVersion ?? 0,
  });
  const stateMachine = new SummaryMachine({ read });
  const { encode, decode } = stateMachine.commands;
  stateMachine.commands = {
    encode: (message) => encode(message === latestNews ? read(known) : message),
    decode,
  };
  let feed: StateMachine<Message, Reply, never, never> | undefined;
  const asked = {
    isQuery,
    // A node that has not joined yet, or has left, does not know the current state.
    status: () => (isMember() ? log.status() : { ...log.status(), appliedIndex: undefined }),
    inspect: () => (isChangeable(log) && log.inspect?.()) || {},
    barrier: async (wait: Wait): Promise<void> => {
      demandStaying();
      await log.barrier(wait);
    },
    propose: async (message: Message, wait: Wait): Promise<Reply> => {
      demandStaying();
      if (message.type === "news") return null;
      return answer(member, message, wait);
    },
  };
  const { followers } = await openFollowed<
    Message,
    Reply,
    never,
    never,
    { readonly group: string; readonly stateMachine: SummaryMachine },
    ReplicatedLog<Message, Reply, never, never>
  >(
    host,
    async (_, { stateMachine }) => {
      feed = stateMachine;
      return asked as unknown as ReplicatedLog<Message, Reply, never, never>;
    },
    {
      group: named(group),
      stateMachine,
    },
    undefined,
    links,
  );
  return {
    onChange: (at) => {
      if (at) feed!.apply(latestNews, at);
      else void feed!.restore((async function* () {})());
      known = member.state.owned;
    },
    drain: async () => followers.drain?.(),
    [Symbol.dispose]: () => followers[Symbol.dispose](),
  };
}

async function answer(member: Group, message: Command | Question, wait: Wait): Promise<Reply> {
  switch (message.type) {
    case "cost":
      return member.inspect(({ keyspace }) => costOf(keyspace, message.transaction), wait);
    case "read":
      return shortened(message.query, await member.read(message.query, { ...message.options, ...wait }));
    case "history":
      return member.inspect(
        ({ keyspace }) =>
          sendable(shortHistory(historyOf(keyspace, message.keys, message.after, historyMax))),
        wait,
      );
    case "extent":
      return member.inspect((state) => extentOf(state, message.keys, message.held, message.pieceBytes), wait);
    default:
      return member.propose(message, wait);
  }
}

/** Truncates a long page, and sets `more`, so that the caller requests the rest. */
function shortened(query: Query, result: Result): Result {
  const [page] = result.refused === undefined && isListing(query) ? result.answers : [];
  if (!page || !("entries" in page)) return result;
  let bytes = 0;
  const end = page.entries.findIndex((entry, i) => {
    bytes += sizeOf(entry);
    return bytes > pageBytesMax && i > 0;
  });
  if (end < 0) return result;
  return { ...result, answers: [{ entries: page.entries.slice(0, end), more: true }] } as Result;
}

/** Ends a history with the revision that makes it too large. The caller then requests the rest. */
function shortHistory(history: History): History {
  let bytes = 0;
  const last = history.done.findIndex(({ changes }) => {
    for (const change of changes) bytes += sizeOf(change) + (change.previous ? sizeOf(change.previous) : 0);
    return bytes >= batchBytes;
  });
  return last < 0 ? history : { done: history.done.slice(0, last + 1), upTo: history.done[last]!.revision };
}

/** Whether a call has run out of time, and the last node that was asked has no replica. */
function foundNoMember(error: unknown): boolean {
  return error instanceof MemberRefusedError && error.reason === "ERR_UNKNOWN_METHOD";
}

export interface RemoteShardParts {
  readonly timeoutMs: number;
  readonly links: FollowChannels;
  readonly onChange: () => void;
  /** See `followLog`. */
  readonly learnsMembers: boolean;
}

/** A shard without a replica on this node. */
export class RemoteShard implements AsyncDisposable {
  readonly #host: Host;
  readonly #patience = new Patience(patienceMs);
  readonly #timeoutMs: number;
  /** `voters` is empty until a member has responded. */
  readonly summary: ShardSummary &
    ReportedMembers & { readonly keys: number; readonly requiredVersion: number };
  readonly #log: FollowedLog<Message, Reply, never, never>;
  readonly #history: SharedHistory = new SharedHistory(
    (keys, after) => this.#ask({ type: "history", keys, after }) as Promise<History>,
  );

  /** The caller may modify the array `members` later. */
  constructor(
    host: Host,
    group: string,
    members: readonly NodeId[],
    { timeoutMs, links, onChange, learnsMembers }: RemoteShardParts,
  ) {
    this.#host = host;
    this.#timeoutMs = timeoutMs;
    const stateMachine = new SummaryMachine({ onChange });
    this.summary = stateMachine;
    const options = { group: named(group), members, learnsMembers, stateMachine, timeoutMs };
    this.#log = followLog<Message, Reply, never, never>(host, options, links);
  }

  async propose(command: Command, wait: Wait = {}): Promise<Result> {
    try {
      // The sender repeats the pieces of a migration.
      const options = command.type === "take" ? { ...wait, endsAtSilence: true } : wait;
      return (await this.#log.propose(command, options)) as Result;
    } catch (error) {
      if (!foundNoMember(error)) throw error;
      throw new LogTimeoutError(
        `A proposal in group "${this.status().group}"`,
        wait.timeoutMs ?? this.#timeoutMs,
        this.status().leader,
        false,
      );
    }
  }

  /** A transaction passes the options of its write on to its reads. Their `caller` exists only in this process. */
  read(query: Query, given: ReadOptions & { readonly caller?: unknown } = {}): Promise<Result> {
    const { signal, timeoutMs, caller: _, ...options } = given;
    return this.#ask({ type: "read", query, options }, { signal, timeoutMs }) as Promise<Result>;
  }

  history(keys: KeyRange, after: number): Promise<History> {
    return this.#history.read(keys, after);
  }

  extent(keys: KeyRange, held: KeyRange, pieceBytes: number): Promise<Extent> {
    return this.#ask({ type: "extent", keys, held, pieceBytes }) as Promise<Extent>;
  }

  async cost({ if: conditions, do: steps, else: others }: Transaction, wait: Wait): Promise<Cost> {
    const transaction = { if: conditions, do: steps, else: others };
    try {
      return (await this.#ask({ type: "cost", transaction }, wait)) as Cost;
    } catch (error) {
      throw error instanceof MemberRefusedError && error.reason === "STORE_LIMIT" ? tooCostly() : error;
    }
  }

  /** Queries change nothing, so they may be repeated. */
  async #ask(question: Question, { signal, timeoutMs = this.#timeoutMs }: Wait = {}): Promise<Reply> {
    const { clock } = this.#host;
    const deadline = clock.now() + timeoutMs;
    for (;;) {
      const [began, limitMs] = [clock.now(), this.#patience.ms];
      try {
        const reply = await this.#log.propose(question, {
          signal,
          timeoutMs: Math.min(deadline - began, limitMs),
        });
        this.#patience.succeeded(clock.now() - began);
        return reply;
      } catch (error) {
        if (clock.now() - began >= limitMs) this.#patience.expired(limitMs);
        if (!(error instanceof TimeoutError) && !foundNoMember(error)) throw error;
        if (deadline - clock.now() <= 0)
          throw new LogTimeoutError(
            `A read in group "${this.status().group}"`,
            timeoutMs,
            this.status().leader,
            false,
          );
      }
    }
  }

  status(): LogStatus {
    const { requiredVersion } = this.summary;
    return { ...this.#log.status(), ...(requiredVersion > 0 && { requiredVersion }) };
  }

  metrics(): Readonly<Record<string, number>> {
    const { revision, bytes, keys } = this.summary;
    return { ...this.#log.metrics(), store_revision: revision, store_bytes: bytes, store_keys: keys };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#log[Symbol.asyncDispose]();
  }
}
