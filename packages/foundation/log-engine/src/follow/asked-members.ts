import { allowingForLinks, endsWithin, type Host, Patience, sleepUntil } from "@coterie/node-kit";
import {
  type CallOptions,
  CallTimeoutError,
  type Method,
  RemoteError,
  type Rpc,
  UnreachableError,
} from "@coterie/node-kit/rpc";
import type { NodeId, Wait } from "@coterie/ports";
import { ResultNotKeptError } from "@coterie/state-machine";
import { BusyError, MemberRefusedError, MembersBehindError, StoppedError, TimeoutError } from "../errors.ts";
import type { CurrentMembers, ForwardResponse } from "../gen/follow.ts";
import { refusalIn } from "../outsiders.ts";
import { commandTooNew, silenceMs } from "./channels.ts";
import { KnownMembers } from "./known-members.ts";
import { PatientCommands } from "./patient-commands.ts";
import { isTooLarge, type Place, QueuedCalls } from "./queued-calls.ts";

/** A member without a leader for this long counts as partitioned. If it is the only member, it may be silent for this long. */
const leaderlessMs = 5_000;
/** The longest timeout of a read-only request that is repeated. */
const patienceMsMax = 16 * silenceMs;
/** How long to pause once all members have refused a request. */
const pauseMs = 100;
/** With fewer bytes in its queues, a link does not explain why commands are late. */
const backlogBytes = 16_384;

/** A request to a member. */
export interface Errand<Request> extends Pick<Place, "bytes" | "hasReserve"> {
  /** The name of the request in errors, such as `A proposal`. */
  readonly what: string;
  readonly method: Method<Request, ForwardResponse>;
  readonly request: Request;
  /** Adds the fields that may change between two attempts. */
  stamp?(request: Request): Request;
  /** Whether the request is read-only, so that it can be repeated if it is lost. */
  readonly isQuestion: boolean;
  /** Whether a command fails once this node leaves a silent member. Otherwise it waits, because the member may only pause. */
  readonly endsAtSilence?: boolean | undefined;
  /** Whether a command may overtake others, as a renewal may. */
  readonly isUrgent?: boolean | undefined;
}

/** Sends the requests of a node without a vote to one member, and to the next member if there is no response. */
export class AskedMembers implements Disposable {
  readonly #host: Host;
  readonly #given: readonly NodeId[];
  readonly #known: KnownMembers | undefined;
  /** The members in the order in which they are asked. */
  #members: readonly NodeId[];
  readonly calls: QueuedCalls;
  readonly #question: Errand<unknown>;
  readonly #closed = new AbortController();
  #asked: number;
  /** The member at `#asked`. This node stays with it if the caller modifies the given list. */
  #current: NodeId | undefined;
  /** Aborted when this node switches to another member, and on disposal. */
  #left = new AbortController();
  /** The commands since this node last left a silent member, if they wait for such a member. */
  #patient: PatientCommands | undefined;
  /** The current member, once it has responded. Until then, the group may not be open there yet. */
  #proved: NodeId | undefined;
  /** How many requests have begun. */
  #begun = 0;
  /** The numbers of the commands that are at members and should not be overtaken. */
  readonly #open: Set<number> = new Set();
  /** Resumes each command that waits before it is sent, by the number of its request. */
  readonly #held: Map<number, () => void> = new Map();
  /** After `keepOrder`, new commands wait for the open ones. They check again when this resolves. */
  #holding: Promise<void> | undefined;
  #leader: NodeId | null = null;
  /** When the current member last reported that it knows a leader. */
  #ledAt: number;
  #silentSince: number | undefined;
  #moves = 0;
  /** How long `callCurrent` waits for a response of which the transport sees nothing. */
  readonly #patience: Patience = new Patience(silenceMs);

  /** `question`: a request that any member can answer. With `group`, this node also asks voters that join the group later. */
  constructor(host: Host, members: readonly NodeId[], calls: Rpc, question: Errand<unknown>, group?: string) {
    this.#host = host;
    this.#given = members;
    this.#known =
      group === undefined ? undefined : new KnownMembers(host, group, members, () => this.#reorder());
    this.#members = members;
    this.calls = new QueuedCalls(host, calls);
    this.#question = question;
    this.#ledAt = host.clock.now();
    // Begins with a random member, so that not all nodes use the first one.
    this.#asked = Math.floor(host.random.float() * members.length);
  }

  get current(): NodeId {
    const members = this.#members;
    if (members[this.#asked % members.length] !== this.#current && members.includes(this.#current!))
      this.#asked = members.indexOf(this.#current!);
    this.#current = members[this.#asked % members.length]!;
    return this.#current;
  }

  #turnTo(index: number): void {
    this.#asked = index;
    this.#current = undefined;
  }

  get leader(): NodeId | null {
    return this.#leader;
  }

  get moves(): number {
    return this.#moves;
  }

  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  /** The version of the members that this node knows, for requests. */
  get membersVersion(): number | undefined {
    return this.#known?.version;
  }

  /** Resolves when the members that this node knows are stored. */
  async stored(): Promise<void> {
    await this.#known?.idle;
  }

  /**
   * Called with the leader that the member has reported, or with an empty string, and with the members if they have changed.
   * Throws if there has been no leader for longer than an election takes.
   */
  heardOf(leader: string, members?: CurrentMembers): void {
    // A member without a leader may have an outdated list.
    const isNews = leader !== "" && members !== undefined && members.voters.length > 0;
    if (isNews && !this.closed.aborted) this.#known?.learn(members);
    if (isNews || (leader !== "" && this.#asked > 0)) this.#reorder();
    this.#silentSince = undefined;
    this.#patient?.heard();
    this.#leader = leader || null;
    const now = this.#host.clock.now();
    if (leader !== "") this.#ledAt = now;
    else if (now - this.#ledAt > leaderlessMs) throw new Error(`${this.current} knows no leader`);
  }

  /** Called with the number of members that have failed in a row. Once all have, their last report no longer counts. */
  missed(count: number): void {
    if (count < this.#members.length) return;
    this.#leader = null;
    // The caller may have added nodes since that report.
    if (this.#members !== this.#given) this.#members = [...new Set([...this.#members, ...this.#given])];
  }

  /** Puts the current members before given nodes that have left the group, and switches away from a node that has left. */
  #reorder(): void {
    const members = this.#known?.current ?? [];
    if (members.length === 0) return;
    const { current } = this;
    const at = members.indexOf(current);
    const first = at >= 0 ? at : Math.floor(this.#host.random.float() * members.length);
    if (at < 0) this.moveOn(current, false);
    const gone = this.#given.filter((id) => !members.includes(id));
    this.#members = [...members.slice(first), ...members.slice(0, first), ...gone];
    this.#turnTo(0);
  }

  /** Switches to the next member. `isSilent`: also aborts the pending requests that do not wait for a silent member. */
  moveOn(from: NodeId, isSilent: boolean = true): void {
    if (from !== this.current) return;
    this.#turnTo(this.#asked + 1);
    this.#proved = undefined;
    this.#ledAt = this.#host.clock.now();
    this.#moves++;
    if (from !== this.current) this.calls.withdraw(from);
    if (!isSilent || this.#mayBeSlow()) return;
    this.#patient?.leftAt(from);
    this.#patient = undefined;
    this.#open.clear();
    this.#left.abort();
    if (!this.closed.aborted) this.#left = new AbortController();
  }

  has(member: NodeId): boolean {
    return this.#members.includes(member);
  }

  /** Switches to a member that has just responded. New commands would overtake those at the previous member, so they wait. */
  moveTo(member: NodeId): void {
    if (member === this.current || !this.has(member)) return;
    this.keepOrder(this.current);
    this.#turnTo(this.#members.indexOf(member));
    this.#moves++;
    this.#onResponse(member);
  }

  /** Holds new commands back while the open ones at this member make progress. */
  keepOrder(member: NodeId): void {
    const { size } = this.#open;
    if (size === 0) return;
    const holding: Promise<void> = this.#sleepUntil(this.#host.clock.now() + silenceMs).then(() => {
      if (this.#holding !== holding) return;
      this.#holding = undefined;
      if (!this.closed.aborted && (this.#open.size < size || this.calls.isSendingTo(member, backlogBytes)))
        this.keepOrder(member);
      this.#resumeHeld();
    });
    this.#holding = holding;
  }

  /** Called for each response. The commands that are on their way to an earlier start will come back, so new ones wait. */
  noteStart(member: NodeId, { start }: { readonly start: number }): void {
    const { starts } = this.calls;
    const known = starts.get(member);
    if (start === known) return;
    if (known === undefined) for (const other of starts.keys()) if (!this.has(other)) starts.delete(other);
    starts.set(member, start);
    if (known !== undefined && member === this.current) this.keepOrder(member);
  }

  #onResponse(member: NodeId): void {
    if (member === this.current) this.#proved = member;
    this.#resumeHeld();
  }

  /** Resumes the held commands in the order of their calls, if they can be sent. */
  #resumeHeld(): void {
    if (this.#holding !== undefined && this.#open.size > 0) return;
    this.#holding = undefined;
    if (this.#held.size === 0 || this.#proved !== this.current) return;
    for (const [, resume] of [...this.#held].sort(([one], [other]) => one - other)) resume();
    this.#held.clear();
  }

  /** Holds a command until `own` settles, or until all held commands resume. */
  async #hold(number: number, own: Promise<unknown>): Promise<void> {
    try {
      await new Promise<void>((resolve, reject) => {
        this.#held.set(number, resolve);
        own.then(() => resolve(), reject);
      });
    } finally {
      this.#held.delete(number);
    }
  }

  /** If there is no other member, a short silence is tolerated. */
  #mayBeSlow(): boolean {
    const now = this.#host.clock.now();
    this.#silentSince ??= now;
    return this.#members.length === 1 && now - this.#silentSince < leaderlessMs;
  }

  /**
   * Waits before a request goes to the same member again. `refusals`: how many members have refused in a row. There is no pause
   * until every member has refused. The pause ends early at the deadline, when the signal is aborted, and on disposal.
   */
  async pause(
    refusals: number = 0,
    deadline: number = Number.POSITIVE_INFINITY,
    signal?: AbortSignal,
  ): Promise<void> {
    if (refusals % this.#members.length > 0) return;
    await this.#sleepUntil(Math.min(deadline, this.#host.clock.now() + pauseMs), signal);
  }

  #sleepUntil(time: number, signal?: AbortSignal): Promise<void> {
    const ended = signal ? AbortSignal.any([this.closed, signal]) : this.closed;
    return sleepUntil(this.#host.clock, time, ended).catch(() => {});
  }

  /** Sends a request to a member. If the request certainly had no effect there, it is sent to another member. */
  async send<Request>(
    errand: Errand<Request>,
    { signal, timeoutMs }: Wait & { readonly timeoutMs: number },
  ): Promise<ForwardResponse> {
    const { clock } = this.#host;
    const begun = clock.now();
    const number = ++this.#begun;
    const keepsOrder = !errand.isQuestion && !errand.isUrgent;
    const timedOut = (mayCommit: boolean): Error =>
      new TimeoutError(errand.what, Math.round(clock.now() - begun), this.#leader, mayCommit);
    let unserved: Error | undefined;
    let diverged: { readonly members: Set<NodeId>; readonly error: Error } | undefined;
    let refusals = 0;
    let patienceMs = silenceMs;
    let mayBypass = errand.isUrgent;
    let bypass: NodeId | undefined;
    for (;;) {
      signal?.throwIfAborted();
      if (this.closed.aborted) throw new StoppedError(false);
      const leftMs = begun + timeoutMs - clock.now();
      if (leftMs <= 0) throw diverged?.error ?? unserved ?? timedOut(false);
      if (keepsOrder && this.#holding !== undefined) {
        // Thousands of commands may share a signal, and each listener on it makes adding the next one slower.
        const own = signal && AbortSignal.any([signal]);
        const wait: Wait = leftMs < silenceMs ? { signal: own, timeoutMs: leftMs } : { signal: own };
        await this.#hold(number, endsWithin(clock, this.#holding, wait));
        continue;
      }
      // An urgent command cannot overtake the bytes in a full outbox, so it takes the link to another member.
      if (mayBypass && this.calls.isFull(this.current)) {
        mayBypass = false;
        bypass = await this.#otherMember(leftMs, signal);
        continue;
      }
      const member = bypass ?? this.current;
      // A lost request must not be repeated if it may have changed something. So the member first gets a read-only request.
      const isProved = errand.isQuestion || this.#proved === member || bypass !== undefined;
      bypass = undefined;
      // A read-only request is given up after a short silence, because it can be repeated.
      const sent = (isProved ? errand : this.#question) as Errand<unknown>;
      if (keepsOrder && isProved) this.#open.add(number);
      try {
        const limits = sent.isQuestion ? this.#questionLimits(leftMs, patienceMs) : { timeoutMs: leftMs };
        const sentAt = clock.now();
        const call = this.#call(member, sent, limits, signal);
        if (!isProved) {
          await this.#hold(
            number,
            call.then((response) => {
              this.noteStart(member, response);
              this.#onResponse(member);
            }),
          );
          continue;
        }
        const response = await call;
        this.noteStart(member, response);
        const { refusal } = response;
        // The member had restarted before the command left, so no earlier start has got it. The factor allows for clock drift.
        if (refusal?.startedMsAgo !== undefined && 1.1 * (clock.now() - sentAt) < refusal.startedMsAgo) {
          // After a question, the refused commands resume in their order.
          if (member === this.current) this.#proved = undefined;
          continue;
        }
        this.#onResponse(member);
        if (refusal === undefined) return response;
        if (refusal.code === "STATE_MACHINE_RESULT_NOT_KEPT")
          throw Object.assign(new ResultNotKeptError(), { message: refusal.message });
        if (refusal.code === commandTooNew) throw new MembersBehindError(0, [member], refusal.message);
        if (refusal.isUncertain) throw new MemberRefusedError(member, refusal.code, refusal.message, true);
        if (refusal.mayCommit) throw timedOut(true);
        // All members share the overloaded log. The general code means that only this member cannot serve.
        if (!errand.isQuestion && refusal.code.endsWith("_BUSY") && refusal.code !== "COTERIE_BUSY")
          throw Object.assign(new BusyError(""), { message: refusal.message });
        // The command has used up its time behind others. At another member, it and later commands would overtake them.
        if (keepsOrder && refusal.code.endsWith("_TIMEOUT") && response.leader && this.#open.size > 1)
          throw timedOut(false);
        if (!refusal.elsewhere) throw new MemberRefusedError(member, refusal.code, refusal.message);
        if (refusal.code.endsWith("_DIVERGED")) {
          const members = (diverged?.members ?? new Set<NodeId>()).add(member);
          diverged = { members, error: new MemberRefusedError(member, refusal.code, refusal.message) };
          if (this.#members.every((one) => members.has(one))) throw diverged.error;
        }
        this.moveOn(member, false);
      } catch (error) {
        signal?.throwIfAborted();
        if (
          [TimeoutError, BusyError, MemberRefusedError, MembersBehindError, ResultNotKeptError].some(
            (kind) => error instanceof kind,
          )
        )
          throw error;
        const refused = refusalIn(error, member);
        if (refused !== undefined) throw refused;
        unserved = refusalOfMethod(error, member);
        const hadNoEffect = error instanceof UnreachableError || unserved !== undefined;
        const wasUnsent = error instanceof CallTimeoutError && error.mayCommit === false;
        if (!sent.isQuestion && !hadNoEffect && !wasUnsent) {
          if (this.closed.aborted) throw new StoppedError(true);
          throw timedOut(true);
        }
        // After a lost response, do not switch: other requests may be pending there. The caller of `callCurrent` detects failures.
        if (hadNoEffect && !isTooLarge(error)) this.moveOn(member, unserved === undefined);
        // On slow links, a read through a follower may always take longer than the first timeout.
        else patienceMs = Math.min(2 * patienceMs, patienceMsMax);
      } finally {
        if (this.#open.delete(number)) this.#resumeHeld();
      }
      const paused = this.pause(member === this.current ? 0 : ++refusals, begun + timeoutMs, signal);
      // A command that was not sent keeps its turn, because a later command's question may get the first answer.
      await (isProved ? paused : this.#hold(number, paused));
    }
  }

  /** Returns the first member besides the current one that answers a question, or undefined. */
  #otherMember(leftMs: number, signal: AbortSignal | undefined): Promise<NodeId | undefined> {
    const others = this.#members.filter((member) => member !== this.current);
    const timeoutMs = Math.min(leftMs / 2, allowingForLinks(this.#host.transport, others, silenceMs, 2));
    const answers = others.map(async (member) => {
      const response = await this.#call(member, this.#question, { timeoutMs }, signal);
      this.noteStart(member, response);
      if (response.refusal) throw new Error(response.refusal.message);
      return member;
    });
    return Promise.any(answers).catch(() => undefined);
  }

  /** Returns the member's response. Throws if the member refuses or is silent, and leaves it to the caller to switch. */
  async callCurrent<Request>(
    method: Method<Request, ForwardResponse>,
    request: Request,
  ): Promise<ForwardResponse> {
    const { clock, transport } = this.#host;
    const [member, began] = [this.current, clock.now()];
    // The member's handler may choose its wait by this limit, so it is only as long as the link requires.
    const limitMs = allowingForLinks(transport, [member], this.#patience.ms, 2);
    const limits = this.#questionLimits(Number.POSITIVE_INFINITY, limitMs);
    const response = await this.calls
      .call(member, method, request, { ...limits, signal: this.closed })
      .catch((error: unknown) => {
        const { silentMs = Number.POSITIVE_INFINITY } = transport.link?.(member) ?? {};
        if (error instanceof CallTimeoutError && silentMs < limitMs / 2) this.#patience.expired();
        throw error;
      });
    this.noteStart(member, response);
    this.#patience.succeeded(Math.min(clock.now() - began, limitMs) / 2);
    if (response.refusal) throw new Error(response.refusal.message);
    return response;
  }

  /** Only a transport that measures its links can tell silence from a slow response. */
  #questionLimits(leftMs: number, patienceMs: number): CallOptions {
    if (this.#host.transport.link) return { timeoutMs: leftMs, silenceMs: patienceMs };
    return { timeoutMs: Math.min(leftMs, patienceMs) };
  }

  #call(
    member: NodeId,
    { method, request, stamp, isQuestion, endsAtSilence, isUrgent, bytes, hasReserve }: Errand<unknown>,
    limits: CallOptions,
    signal: AbortSignal | undefined,
  ): Promise<ForwardResponse> {
    const waits = !isQuestion && !endsAtSilence;
    if (waits) this.#patient ??= new PatientCommands(this.#host, this.closed);
    const ended = waits ? this.#patient!.ended : this.#left.signal;
    // Combine the signals only if necessary, because this takes longer than the rest of the call.
    const either = signal ? AbortSignal.any([ended, signal]) : ended;
    const place = { keepsOrder: !isQuestion && !isUrgent, bytes, hasReserve };
    return this.calls.call(member, method, stamp?.(request) ?? request, { ...limits, signal: either }, place);
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#left.abort();
  }
}

/** A node that has left the group no longer serves the method, but another member may. */
function refusalOfMethod(error: unknown, member: NodeId): Error | undefined {
  if (!(error instanceof RemoteError) || error.remoteCode !== "ERR_UNKNOWN_METHOD") return undefined;
  return new MemberRefusedError(
    member,
    error.remoteCode,
    "it is no member now, or serves no clients of this kind.",
  );
}
