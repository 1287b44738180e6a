import { type Closable, closable, Deadline, errorText, type Host, sleep, Waiting } from "@coterie/node-kit";
import { CallTimeoutError, RemoteError, StreamFailedError } from "@coterie/node-kit/rpc";
import { chooseOptions, type OptionTable } from "@coterie/options";
import { concatBytes, isNodeId, type NodeId, type Wait } from "@coterie/ports";
import type { StateMachine } from "@coterie/state-machine";
import {
  atOnce,
  checkedVersion,
  commandBytes,
  inOnePiece,
  isResultFailure,
  isThenable,
} from "@coterie/state-machine/internal";
import { compareHistories, type History, hasRecovery } from "../core/history.ts";
import { OptionError, StoppedError, TimeoutError } from "../errors.ts";
import {
  type FollowedCommand,
  FollowedHistory,
  type FollowResponse,
  type ForwardRequest,
  type ForwardResponse,
} from "../gen/follow.ts";
import { reserveInstance } from "../instances.ts";
import { inTurns } from "../long-tasks.ts";
import { QueryWatch } from "../node/applying/query-watch.ts";
import { StateGate } from "../node/applying/state-gate.ts";
import type { ProposeOptions, ReadOptions } from "../options.ts";
import { Checks } from "../options.ts";
import { refusalIn } from "../outsiders.ts";
import { inGroup } from "../protocol.ts";
import type { LogStatus, ReplicatedLog } from "../replicated-log.ts";
import { reportFailure, warnOfFields, warnOfMachine } from "../warn.ts";
import { AskedMembers, type Errand } from "./asked-members.ts";
import {
  copyStream,
  type FollowChannels,
  indexBytes,
  lengthBytes,
  methods,
  openFollowChannels,
  silenceMs,
} from "./channels.ts";
import { LeaderFinder } from "./leader-finder.ts";
import { RenewedCalls } from "./renewed-calls.ts";

/** Options of `followLog`. */
export interface FollowOptions<Command, Result, Query, Answer> {
  readonly group: string;
  /** Some of the group's members. Any member serves followers. */
  readonly members: readonly NodeId[];
  /** Whether this node learns of new voters, and stores their ids. `false`: it asks only `members`. Default: true. */
  readonly learnsMembers?: boolean;
  /** The members' state machine. */
  readonly stateMachine: StateMachine<Command, Result, Query, Answer>;
  /** The default timeout of a call. Default: 10,000. */
  readonly timeoutMs?: number;
}

const table: OptionTable<FollowOptions<never, never, never, never>> = {
  group: { is: [(value) => typeof value === "string", "be the group's name"] },
  members: {
    is: [
      (value) => Array.isArray(value) && value.length > 0 && value.every(isNodeId),
      "be a list of node ids",
    ],
  },
  learnsMembers: { default: true },
  stateMachine: {},
  timeoutMs: { default: 10_000 },
};

/** A log on a node without a vote. Only members have sessions. */
export type FollowedLog<Command, Result, Query, Answer> = Omit<
  ReplicatedLog<Command, Result, Query, Answer>,
  "openSession"
>;

/** An index, and the history that it belongs to, if that is known. */
type Position = Pick<ForwardResponse, "index" | "history">;

/** After an error of `restore`, the pause before the next copy doubles from the first value to the second value. */
const restorePauseMs = [100, 5_000] as const;

/** Requests the log's commit index. */
const question: Errand<unknown> = { what: "A read", method: methods.forward, request: {}, isQuestion: true };

/**
 * Follows a group without being a member. The node has a copy of the state, reads it locally, and sends its commands to
 * members. It takes no part in elections and stores no state on disk. Returns without waiting for a member, but later calls wait
 * until a member is reached. `channels` that are passed in stay open.
 */
export function followLog<Command, Result, Query, Answer>(
  host: Host,
  options: FollowOptions<Command, Result, Query, Answer>,
  channels?: FollowChannels,
): FollowedLog<Command, Result, Query, Answer> & Closable {
  chooseOptions("followLog", options, table as OptionTable<typeof options>, OptionError);
  new Checks({ OptionError }).stateMachine(options.stateMachine);
  return closable(new Follower(host, options, channels));
}

class Follower<Command, Result, Query, Answer> implements FollowedLog<Command, Result, Query, Answer> {
  readonly #host: Host;
  readonly #group: string;
  readonly #members: AskedMembers;
  readonly #machine: StateMachine<Command, Result, Query, Answer>;
  readonly #release: () => void;
  readonly #timeoutMs: number;
  readonly #channels: FollowChannels;
  readonly #ownsChannels: boolean;
  readonly #counts = { proposals: 0, reads: 0, copies: 0 };
  /** The position of the state; undefined without a state. */
  #applied: number | undefined;
  /** The highest position that the state has ever had. */
  #reached = 0;
  /** The history that the positions belong to, once a member has named it. */
  #history: History | undefined;
  /** The member that has last confirmed the history, unless a request has failed since. */
  #confirmedBy: NodeId | undefined;
  /** The members with another recovery that this node has met since a member last confirmed its history. */
  readonly #rivals: Set<NodeId> = new Set();
  /** The warnings about other histories that this node has given. */
  readonly #warned: Set<string> = new Set();
  /** Calls that are waiting for the state to reach a position. */
  readonly #behind: Waiting<void>;
  readonly #wanted: Map<number, Position> = new Map();
  #waits = 0;
  readonly #gate: StateGate;
  readonly #queries: QueryWatch<Query, Answer>;
  /** Set once a query has changed the state, until a new copy has replaced it. */
  #isSpoiled = false;
  /** The asynchronous command that is running. */
  #applying: Promise<unknown> | undefined;
  readonly #renewed: RenewedCalls<ForwardResponse>;
  readonly #leaderFinder: LeaderFinder = new LeaderFinder((leader) => this.#canFollow(leader));

  constructor(host: Host, options: FollowOptions<Command, Result, Query, Answer>, channels?: FollowChannels) {
    const { group, members, learnsMembers = true, stateMachine, timeoutMs = 10_000 } = options;
    this.#host = host;
    this.#group = group;
    this.#machine = atOnce("fresh", stateMachine.fresh?.(), OptionError) ?? stateMachine;
    const user = `follower of group ${group} on ${host.id}`;
    this.#release = reserveInstance(this.#machine as object, user, host.failed, OptionError);
    this.#machine.watchFields?.(warnOfFields(host, group));
    this.#timeoutMs = timeoutMs;
    this.#ownsChannels = channels === undefined;
    this.#channels = channels ?? openFollowChannels(host, group);
    this.#renewed = new RenewedCalls(
      host.clock,
      (ms) => new TimeoutError(inGroup("A proposal", group), ms, this.#members.leader, true),
    );
    this.#members = new AskedMembers(
      host,
      members,
      this.#channels.calls,
      question,
      learnsMembers ? group : undefined,
    );
    this.#behind = new Waiting(host.clock);
    const timedOut = (ms: number): Error =>
      new TimeoutError(inGroup("A read", group), ms, this.#members.leader, false);
    this.#gate = new StateGate({ host, group, timeoutMs, timedOut });
    this.#queries = new QueryWatch(this.#machine, { host, group, spoiled: () => this.#spoil() });
    void this.#follow();
  }

  #spoil(): void {
    [this.#isSpoiled, this.#applied] = [true, undefined];
  }

  /**
   * Keeps the copy up to date. If the member does not respond, this node switches to the next member and resumes after the last
   * command that it has applied.
   */
  async #follow(): Promise<void> {
    const { closed } = this.#members;
    let failedRestores = 0;
    for (let refusals = 0; !closed.aborted;) {
      const member = this.#members.current;
      try {
        if (this.#applied === undefined) await this.#copyFrom(member);
        else await this.#resumeAt(member, this.#applied);
        refusals = 0;
        failedRestores = 0;
      } catch (error) {
        if (closed.aborted) return;
        this.#confirmedBy = undefined;
        if (error instanceof StateError) {
          reportFailure(this.#host, this.#group, error);
          return this.#host.fail(error.cause as Error);
        }
        const refusal = refusalIn(error, member);
        if (refusal) this.#behind.refuseAll(() => refusal);
        const lacksCopy = [StreamFailedError, BehindError, RestoreError].some(
          (kind) => error instanceof kind,
        );
        // Such a member still completes the commands that it has.
        if (lacksCopy && member === this.#members.current) this.#members.keepOrder(member);
        this.#members.moveOn(member, !lacksCopy && !(error instanceof RemoteError));
        if (error instanceof RestoreError) {
          await this.#afterFailedRestore(error, failedRestores++);
          continue;
        }
        this.#members.missed(++refusals);
        await this.#members.pause(refusals);
      }
    }
  }

  /** Warns of the first error in a row, and then ever more rarely. Pauses, because each attempt costs a member a copy. */
  async #afterFailedRestore({ cause }: RestoreError, earlier: number): Promise<void> {
    if (Number.isInteger(Math.log2(earlier + 1) / 4))
      warnOfMachine(
        this.#host,
        `The state machine of group ${this.#group} threw in restore on the follower ${this.#host.id}. Reads wait while the follower tries again. Check that it has the members' state machine. ${errorText(cause, "stack")}`,
      );
    if (earlier === 0) return;
    const ms = Math.min(restorePauseMs[0] * 2 ** (earlier - 1), restorePauseMs[1]);
    await sleep(this.#host.clock, ms, this.#members.closed).catch(() => {});
  }

  /** Replaces the state with a copy of the member's state. */
  async #copyFrom(member: NodeId): Promise<void> {
    // A member whose history is rejected should not make a copy in vain.
    if (this.#history && this.#confirmedBy !== member) await this.#checkedNewsOf(member, 0);
    const pieces = this.#channels.copies.fetch(member, copyStream, { signal: this.#members.closed });
    try {
      await this.#restoreFrom(member, pieces);
    } finally {
      // The stream of a copy that was refused, or not read to its end, would otherwise stay open.
      await pieces.return();
    }
  }

  async #restoreFrom(member: NodeId, pieces: AsyncGenerator<Uint8Array, void>): Promise<void> {
    let rest: Uint8Array = new Uint8Array();
    const take = async (bytes: number): Promise<Uint8Array> => {
      while (rest.length < bytes) {
        const { value, done } = await pieces.next();
        if (done) throw new Error(`${member} sent no state`);
        rest = concatBytes([rest, value]);
      }
      const taken = rest.subarray(0, bytes);
      rest = rest.subarray(bytes);
      return taken;
    };
    const head = await take(indexBytes + lengthBytes);
    const view = new DataView(head.buffer, head.byteOffset);
    const index = Number(view.getBigUint64(0, true));
    const length = view.getUint32(indexBytes, true);
    if (length > 0) this.#checkHistory(member, FollowedHistory.decode(await take(length)));
    // This member may lag behind the previous one. Its snapshot must not undo changes that callers have already read here.
    if (index < this.#reached) throw new BehindError(`${member} is behind`);
    if (index > 0) await this.#checkVersion(member, index);
    let transferError: unknown;
    const received = async function* (): AsyncIterable<Uint8Array> {
      try {
        if (rest.length > 0) yield rest;
        yield* pieces;
      } catch (error) {
        transferError = error;
        throw error;
      }
    };
    const chunks = inTurns(this.#host.clock, received());
    await this.#gate.lock();
    try {
      await this.#machine.restore(this.#machine.restoresInPieces ? chunks : inOnePiece(chunks));
    } catch (cause) {
      throw transferError ?? new RestoreError("restore threw", { cause });
    }
    // The state machine may have caught the error.
    if (transferError) throw transferError;
    this.#counts.copies++;
    this.#isSpoiled = false;
    this.#queries.replaced();
    this.#gate.unlock();
    this.#reach(index);
  }

  /** The member refuses news if its state needs a later version. Its answer may wait behind the copy, so this asks again. */
  async #checkVersion(member: NodeId, index: number): Promise<void> {
    for (let asks = 1; ; asks++)
      try {
        return void (await this.#newsOf(member, index - 1));
      } catch (error) {
        const { silentMs = 0 } = this.#host.transport.link?.(member) ?? {};
        const mayAnswer = error instanceof CallTimeoutError && silentMs < versionSilenceMs;
        if (!mayAnswer || asks === versionAsksMax) throw error;
      }
  }

  /** A `versionOf` may rely on the defaults of decoding. The member then checks the command alone. */
  #versionOf(command: Command): number | undefined {
    let version: number | undefined;
    try {
      version = this.#machine.versionOf?.(command);
    } catch {
      return undefined;
    }
    return Number(checkedVersion(version, OptionError)) || undefined;
  }

  /** Applies the commands after this index. If the member no longer has them, requests a copy of the state instead. */
  async #resumeAt(member: NodeId, after: number): Promise<void> {
    const news = await this.#checkedNewsOf(member, after);
    this.#members.heardOf(news.leader, news.members);
    // The check may have dropped the state.
    if (news.forgotten || this.#applied === undefined) this.#applied = undefined;
    else {
      for (const command of news.commands) {
        const queries = this.#gate.lock();
        if (queries) await queries;
        if (this.#members.closed.aborted) return;
        this.#applying = this.#apply(command);
        if (!this.#applying) continue;
        this.#gate.watch(this.#applying, command.index);
        await this.#applying;
        this.#applying = undefined;
        this.#reach(command.index);
        this.#gate.share();
      }
      this.#gate.unlock();
      this.#reach(Math.max(after, news.upTo));
    }
    // Moves between two requests, so that no command waits for news from the previous member.
    const leader = this.#leaderFinder.take();
    if (leader === news.leader) this.#members.moveTo(leader);
  }

  async #checkedNewsOf(member: NodeId, after: number): Promise<FollowResponse> {
    const news = await this.#newsOf(member, after);
    if (news.history) this.#checkHistory(member, news.history);
    this.#confirmedBy = member;
    return news;
  }

  /**
   * Drops the state if the group was recovered or begun again, because it may have commands that the member lacks. Throws if
   * this node must not follow the member.
   */
  #checkHistory(member: NodeId, history: History): void {
    const relation = compareHistories(this.#history, history);
    const { id } = this.#host;
    // Two recoveries have no known order, so the other members first get a turn to confirm this node's history.
    const isNewRival = relation === "rival" && !this.#rivals.has(member);
    if (isNewRival) this.#rivals.add(member);
    if (isNewRival || relation === "earlier") {
      const why = isNewRival
        ? "has another recovery, as long as a member with the known recovery responds"
        : "is from before a recovery";
      this.#warnOnce(
        `${id} does not follow ${member} in group "${this.#group}", which ${why}. Stop the nodes that no longer belong to the group, and keep their folders. If ${member} does belong to it, restart ${id}.`,
      );
      throw new BehindError(`${member} lacks a recovery`);
    }
    if (relation === "other" || relation === "rival")
      this.#warnOnce(
        `${id} drops its state of group "${this.#group}" and copies that of ${member}, which has another history. If the group was not begun or recovered again on purpose, check the folders of its members.`,
      );
    if (relation !== "same") [this.#applied, this.#reached] = [undefined, 0];
    const { groupId = this.#history?.groupId, firstMembers = this.#history?.firstMembers } = history;
    this.#history = { groupId, firstMembers };
    if (this.#rivals.size > 0) this.#rivals.clear();
  }

  #warnOnce(text: string): void {
    if (this.#warned.has(text)) return;
    this.#warned.add(text);
    this.#host.warn(text);
  }

  async #newsOf(member: NodeId, after: number): Promise<FollowResponse> {
    const news = await this.#members.calls.call(
      member,
      methods.follow,
      { after, membersVersion: this.#members.membersVersion, machineVersion: this.#machine.version ?? 0 },
      { silenceMs, signal: this.#members.closed },
    );
    this.#members.noteStart(member, news);
    return news;
  }

  /** Whether a member responds, and has the commands that this node needs next. */
  async #canFollow(member: NodeId): Promise<boolean> {
    if (!this.#applied || !this.#members.has(member)) return false;
    // One entry earlier, because a member without news does not say which commands it keeps.
    const after = this.#applied - 1;
    try {
      const { forgotten, upTo } = await this.#newsOf(member, after);
      return !forgotten && upTo > after;
    } catch {
      return false;
    }
  }

  #apply({ command, index, time, term }: FollowedCommand): Promise<unknown> | undefined {
    try {
      const at = { index, time, ...(term !== undefined && { term }) };
      const result: unknown = this.#machine.apply(
        atOnce("commands.decode", this.#machine.commands.decode(command)),
        at,
      );
      if (isThenable(result)) return Promise.resolve(result).catch((cause) => this.#threw(index, cause));
    } catch (cause) {
      this.#threw(index, cause);
    }
    return undefined;
  }

  #threw(index: number, cause: unknown): void {
    if (isResultFailure(cause)) return;
    this.#gate.stop(() => new StoppedError(false, { cause }));
    throw new StateError(`The state machine of group ${this.#group} threw at entry ${index}`, { cause });
  }

  #reach(index: number): void {
    this.#reached = index;
    if (this.#isSpoiled) return;
    this.#applied = index;
    for (const [number, wanted] of this.#wanted)
      if (this.#has(wanted)) {
        this.#wanted.delete(number);
        this.#behind.answer(number, undefined);
      }
  }

  #has({ index, history }: Position): boolean {
    return (this.#applied ?? -1) >= index && compareHistories(this.#history, history) === "same";
  }

  /** Resolves once the state has reached this position. */
  async #applies(position: Position, wait: Wait, timeoutMs: number): Promise<void> {
    if (this.#has(position)) return;
    const number = ++this.#waits;
    this.#wanted.set(number, position);
    const timedOut = (): Error =>
      new TimeoutError(inGroup("A read", this.#group), timeoutMs, this.#members.leader, false);
    try {
      await this.#behind.wait(number, wait, timeoutMs, { timedOut });
    } finally {
      this.#wanted.delete(number);
    }
  }

  async propose(command: Command, options: ProposeOptions = {}): Promise<Result> {
    const { timeoutMs = this.#timeoutMs, signal } = options;
    if (options.once)
      throw new OptionError("A follower has no sessions, so it cannot honor once. Propose on a member.");
    const deadline = new Deadline(this.#host.clock, { timeoutMs }).at;
    this.#counts.proposals++;
    // The codec may return the caller's own bytes, which can change while the command waits for a member.
    const bytes = new Uint8Array(commandBytes(this.#machine.commands, command, OptionError));
    const commandVersion = this.#versionOf(command);
    const { isRenewed } = options.timeLimit ?? {};
    const wait = { signal, timeoutMs };
    // A renewal must reach another member before its lease ends.
    const urgency = this.#machine.urgencyOf?.(command);
    const isUrgent = urgency === "first";
    const endsAtSilence = options.endsAtSilence || isUrgent;
    const traits = { isUrgent, endsAtSilence, hasReserve: urgency !== undefined, bytes: bytes.length };
    const send = (within: Wait & { readonly timeoutMs: number }): Promise<ForwardResponse> =>
      this.#forward(
        "A proposal",
        { command: bytes, hasSignal: signal && true, commandVersion },
        within,
        traits,
      );
    const answer = isRenewed ? this.#renewed.run(send, bytes.length, wait) : send(wait);
    const { result, index, leader } = await answer;
    this.#leaderFinder.answered(this.#members.current, leader);
    // The next read here must see this command, so wait for it. The command has taken effect, even if the wait is interrupted.
    const left = isRenewed ? timeoutMs : Math.max(0, deadline - this.#host.clock.now());
    await this.#applies({ index }, { signal }, left).catch(() => {});
    return this.#machine.results.decode(result);
  }

  async read(query: Query, options: ReadOptions = {}): Promise<Answer> {
    const { consistency = "linearizable", maxStalenessMs, ...wait } = options;
    this.#counts.reads++;
    const began = this.#host.clock.now();
    if (consistency === "stale" && maxStalenessMs === undefined)
      await this.#applies({ index: 0 }, wait, wait.timeoutMs ?? this.#timeoutMs);
    else await this.barrier(wait);
    return this.#gate.read<Answer>(() => this.#queries.query(query), wait, began);
  }

  async barrier(wait: Wait = {}): Promise<void> {
    const { timeoutMs = this.#timeoutMs, signal } = wait;
    const deadline = new Deadline(this.#host.clock, { timeoutMs }).at;
    const { index, history } = await this.#forward("A read", {}, { signal, timeoutMs });
    await this.#applies({ index, history }, { signal }, Math.max(0, deadline - this.#host.clock.now()));
  }

  readonly #withHistory = (request: ForwardRequest): ForwardRequest =>
    hasRecovery(this.#history) ? { ...request, history: this.#history } : request;

  /** Sends a member a command, or a request for the commit index. */
  #forward(
    what: string,
    request: ForwardRequest,
    wait: Wait & { readonly timeoutMs: number },
    traits?: Pick<Errand<unknown>, "endsAtSilence" | "isUrgent" | "hasReserve" | "bytes">,
  ): Promise<ForwardResponse> {
    const isQuestion = request.command === undefined;
    return this.#members.send(
      {
        what: inGroup(what, this.#group),
        method: methods.forward,
        request,
        isQuestion,
        ...traits,
        stamp: this.#withHistory,
      },
      wait,
    );
  }

  status(): LogStatus {
    const applied = this.#applied ?? 0;
    return {
      id: this.#host.id,
      group: this.#group,
      leader: this.#members.leader,
      commitIndex: applied,
      appliedIndex: applied,
      lastIndex: applied,
      snapshotIndex: 0,
    };
  }

  metrics(): Readonly<Record<string, number>> {
    const { proposals, reads, copies } = this.#counts;
    return {
      applied_index: this.#applied ?? 0,
      proposals_total: proposals,
      reads_total: reads,
      restored_total: copies,
      moves_total: this.#members.moves,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#release();
    this.#members[Symbol.dispose]();
    this.#behind.refuseAll(() => new StoppedError(false));
    if (this.#ownsChannels) this.#channels[Symbol.dispose]();
    this.#gate.stop(() => new StoppedError(false));
    if (this.#applying) await this.#gate.finish(this.#applying);
    await this.#members.stored();
  }
}

/** A member that is sending a copy gets this many requests for the version, unless it has been silent for this long. */
const [versionAsksMax, versionSilenceMs] = [40, 5_000];

/** The member's state is older than this node's. The member still completes the requests that it has. */
class BehindError extends Error {}

/** The state machine threw an error in `restore`. The next copy may succeed. */
class RestoreError extends Error {}

/** The state machine threw an error. It will also throw on every member. */
class StateError extends Error {}
