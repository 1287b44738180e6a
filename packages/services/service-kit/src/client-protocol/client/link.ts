import { CommandTooLargeError } from "@coterie/log-engine";
import {
  errorText,
  Patience,
  type Random,
  StoppedError,
  type WaitFailures,
  Waiting,
  withoutContext,
} from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Cancel, Clock } from "@coterie/ports";
import { encodePooled } from "@coterie/state-machine";
import { AccessDeniedError, ClusterChangedError, receivedError } from "../errors.ts";
import { type Feature, MissingFeatures } from "../features.ts";
import {
  clientsWhileBehind,
  decode,
  encode,
  type Hello,
  kinds,
  type Message,
  protocolVersion,
  remoteLimits,
  type Welcome,
} from "../frames.ts";
import { isRefusalOf1x } from "../versions.ts";
import { shortBytes } from "../wire.ts";
import { DivergedNodes, isDivergence } from "./diverged-nodes.ts";
import { Line, type LineOwner } from "./line.ts";
import type { LinkOptions } from "./link-options.ts";
import { Move, unrepeatableDrainMs } from "./move.ts";
import { NodesOf1x } from "./nodes-of-1x.ts";
import { type CallOptions, isCommand, type OpenCall, OpenCalls, refusal } from "./open-calls.ts";
import { demandSameCluster, errorIn, unsupported } from "./refusals.ts";
import { Search } from "./search.ts";

export type { CallOptions, LinkOptions };

const defaultTimeoutMs = 10_000;
const answerBytesMax = 2 ** 30;
/** The first guess of how long one megabyte takes on a slow link. */
const megabyteMs = 4_000;
/** A link without a connection warns after this time, and then repeats the warning. */
const outageMs = { first: 5_000, again: 60_000 };
/** One node may have other tokens, a wrong clock or another cluster. So only this many refusals stop a link. */
const refusalsMax = 5;

/**
 * A client's one connection to a cluster. If the connection ends or falls silent, the link connects again, and sends all open
 * calls again in order. So every method must be safe to repeat. `RemoteLog` makes commands safe with a session.
 */
export class Link implements Disposable {
  readonly clock: Clock;
  readonly random: Random;
  readonly #options: LinkOptions;
  readonly #hello: Hello;
  readonly #calls: OpenCalls = new OpenCalls((call, error) => this.#refuse(call, error));
  readonly #lineOwner: LineOwner;
  readonly #search: Search;
  readonly #move: Move;
  readonly #diverged: DivergedNodes;
  readonly #nodesOf1x: NodesOf1x;
  readonly #waiting: Waiting<unknown>;
  readonly #stop: AbortController = new AbortController();
  /** Aborted when the link is closed, or when a gateway has refused it for good. */
  readonly stopped: AbortSignal = this.#stop.signal;
  /** Whether the link has stopped because it was disposed of. */
  isClosed = false;
  /** Gets a warning while the link cannot connect again, and a message once it has. */
  report: (level: "warn" | "info", text: string) => void = (level, text) => {
    if (level === "warn") this.#options.warn?.(text);
  };
  readonly #counts = { calls: 0, resent: 0, connections: 0, failures: 0 };
  /** Set from the first attempt to connect again until an attempt succeeds. */
  #outage: { readonly since: number; warnedAt?: number } | undefined;
  #line: Line | undefined;
  #welcome: Welcome | undefined;
  #missing: MissingFeatures | undefined;
  #tripMs: number | undefined;
  #problem = "";
  #refusals = 0;
  #holds = 0;

  constructor(options: LinkOptions) {
    this.clock = options.clock;
    this.random = options.random;
    this.#options = options;
    this.#waiting = new Waiting(options.clock);
    const name = options.name ?? [0, 0, 0].map(() => options.random.uint32().toString(36)).join("");
    const { clock, random, isLocal = false, silenceMs = 3_000 } = options;
    const onChange = (): void => this.#sendCalls();
    this.#nodesOf1x = new NodesOf1x(isLocal ? 1 : refusalsMax + (options.addresses ?? 1));
    this.#diverged = new DivergedNodes(clock);
    this.#hello = { version: protocolVersion, name, isLocal };
    this.#lineOwner = {
      clock,
      // A local client has no other node to find, so it waits for the whole time.
      silenceMs: isLocal ? 1.5 * silenceMs : silenceMs,
      bytesMax: answerBytesMax,
      uploadPatience: new Patience(megabyteMs),
      isWaiting: () => (isLocal ? this.#calls.awaitsAnswer : this.#waiting.size > 0),
      sentBytes: () => this.#calls.sentBytes,
      sending: (call, now) => this.#onSending(call, now),
      onMessage: (message) => this.#onMessage(message),
      onChange,
      onEnded: (error) => (this.#isFinal(error) ? this.stop(error) : this.#drop(errorText(error))),
    };
    this.#search = new Search({
      clock,
      random,
      hasChoice: !isLocal,
      isWanted: () => this.#waiting.size > 0,
      isHeld: () => this.#holds > 0,
      open: (signal) => this.#open(signal, { lost: this.node }),
      onFound: (line) => this.#use(line),
      onFailed: (error) => this.#onFailedAttempt(error),
    });
    this.#move = new Move({
      clock,
      random,
      open: (signal) => this.#open(signal, { isVisit: true }),
      onChange,
    });
  }

  /** Whether the node of the current or the last connection has a feature. False before the first connection. */
  static supports(link: Link, feature: Feature): boolean {
    return link.#missing?.names.includes(feature) === false;
  }

  /** Greets a node through a `dial` with another token. Throws unless the client could continue there. */
  static async tryDial(link: Link, dial: LinkOptions["dial"], signal: AbortSignal): Promise<Welcome> {
    const line = await link.#open(signal, { isVisit: true }, dial);
    line.close();
    return line.welcome;
  }

  /** Replaces the connection between two calls, unless the client would lose something. */
  static reconnect(link: Link): void {
    if (link.#isConnected && link.#mayLeave(link.#line!))
      void link.#move.start(({ welcome }) => !link.#diverged.avoids(welcome));
  }

  /** Whether the current node has lately refused a call with `DivergedError`. */
  static isOnDivergedNode(link: Link): boolean {
    return link.#welcome !== undefined && link.#diverged.avoids(link.#welcome);
  }

  static async commandsEnded(link: Link): Promise<void> {
    if (link.#isConnected) await link.#calls.commandsEnded();
  }

  /** Whether the same node would refuse later attempts too. */
  #isFinal(error: unknown): error is Error {
    if (error instanceof AccessDeniedError) return !(this.#welcome && this.#options.token?.mayChange);
    return error instanceof OptionError || error instanceof ClusterChangedError;
  }

  get #isConnected(): boolean {
    return this.#line?.isSilent === false;
  }

  /** The client's name in sessions. It is known once a call has succeeded. */
  get id(): string {
    return this.#welcome?.id ?? "";
  }

  /** The node of the current or the last connection. */
  get node(): string | undefined {
    return this.#welcome?.node;
  }

  /** Why the last connection has ended, or could not be made. */
  get problem(): string {
    return this.#problem;
  }

  /** The public marks of the cluster's founders, as the last gateway has told them. */
  get marks(): readonly string[] {
    return this.#welcome?.cluster ?? [];
  }

  metrics(): Readonly<Record<string, number>> {
    const { calls, resent, connections, failures } = this.#counts;
    const now = { connected: Number(this.#isConnected), calls_open: this.#waiting.size };
    const outage = {
      disconnected_seconds: this.#outageSeconds,
      connection_failures_total: failures,
    };
    return {
      ...now,
      ...outage,
      ...this.#options.token?.metrics(),
      calls_total: calls,
      calls_resent_total: resent,
      connections_total: connections,
    };
  }

  /** Keeps the process running until the returned function is called. A call that waits does this by itself. */
  hold(): Cancel {
    let isHeld = !this.stopped.aborted;
    if (isHeld && this.#holds++ === 0) this.#options.keepAlive?.(true);
    return () => {
      if (isHeld && --this.#holds === 0) this.#options.keepAlive?.(false);
      isHeld = false;
    };
  }

  /**
   * Calls a method of the gateway, such as `store.read`. The time limit is 10 s by default. Throws the method's errors,
   * `TimeoutError`, `BusyError`, `StoppedError`, `AccessDeniedError`, `CommandTooLargeError`, `NotKeptError`, or the signal's reason.
   */
  async call<Result>(method: string, argument: unknown, options: CallOptions = {}): Promise<Result> {
    const { timeoutMs = options.isPoll ? Number.POSITIVE_INFINITY : defaultTimeoutMs } = options;
    if (typeof timeoutMs !== "number" || !(timeoutMs >= 0))
      throw new OptionError(`timeoutMs must be a number of milliseconds, not ${String(timeoutMs)}.`);
    options.signal?.throwIfAborted();
    if (this.stopped.aborted) throw withMayCommit(this.stopped.reason, false);
    const now = this.clock.now();
    const { ms = timeoutMs, isRenewed = false } = options.timeLimit ?? {};
    const value = options.isPoll
      ? encode([method, argument])
      : encodePooled([method, argument, Math.ceil(ms), isRenewed]);
    if (value.length > remoteLimits.callBytesMax)
      throw new CommandTooLargeError(value.length, remoteLimits.callBytesMax);
    const call = this.#calls.add(method, value, now, timeoutMs, options);
    const release = options.isBackground ? undefined : this.hold();
    const answer = this.#waiting.wait(call.number, options, timeoutMs, this.#failures);
    this.#counts.calls++;
    this.#calls.enqueue(call, now);
    this.#sendCalls(now);
    try {
      return (await answer) as Result;
    } finally {
      release?.();
    }
  }

  readonly #failures: WaitFailures = {
    renewedUntil: (number) => this.#calls.deadlineOf(this.#calls.get(number)!),
    timedOut: (number, timeoutMs) => {
      const [call, now] = [this.#calls.get(number)!, this.clock.now()];
      const isShed = this.#calls.missed(call, now) && call.sendings === 0 && this.#isConnected;
      const divergence = this.#diverged.take(call);
      const mayCommit = this.#giveUp(number);
      if (divergence) return divergence;
      return isShed ? refusal(now - call.since) : this.timedOut(timeoutMs, mayCommit);
    },
    aborted: (number) => {
      this.#giveUp(number);
    },
  };

  /** The log's `TimeoutError`, with what this link knows about the cause. */
  timedOut(timeoutMs: number, mayCommit: boolean): Error {
    const why = this.#isConnected
      ? `Node ${this.node} is connected: is a majority of the voters up?`
      : `No node is connected: ${this.#problem || "the client is still connecting"}.`;
    const outcome = mayCommit ? "It may still take effect." : "It has no effect: retry it.";
    const message = `A call was not answered within ${Math.round(timeoutMs)} ms. ${why} ${outcome}`;
    const { timeoutCode: code = "LOG_TIMEOUT" } = this.#options;
    const fields = { name: "TimeoutError", code, message, mayCommit, leader: null };
    return receivedError({ classes: [fields.name], fields });
  }

  /** Returns whether the call may take effect. */
  #giveUp(number: number): boolean {
    const call = this.#calls.get(number)!;
    if (call.isSent && !this.#withdraw(call)) this.#line?.wire.tell({ kind: kinds.cancel, number });
    this.#calls.delete(call);
    this.#diverged.take(call);
    // After the timer has dealt with the other calls that are due.
    queueMicrotask(() => this.#sendCalls());
    return mayCommit(call);
  }

  /** Takes a call back if it has not left completely. Returns true if so. */
  #withdraw(call: OpenCall): boolean {
    const isWithdrawn = this.#line?.wire.withdraw(call.number) === true;
    if (isWithdrawn) call.sendings--;
    return isWithdrawn;
  }

  #refuse(call: OpenCall, error: Error): void {
    this.#calls.delete(call);
    this.#waiting.refuse(call.number, error);
  }

  #sendCalls(now: number = this.clock.now()): void {
    const line = this.#line;
    if (this.stopped.aborted) return;
    if (line === undefined || line.isSilent) return this.#connect(now);
    if (this.#outage) this.#onConnected();
    const { target, isUrgent, isOverdue } = this.#move;
    if (target && (isOverdue || !this.#calls.awaitsAnswer)) {
      if (!target.isClosed && this.#mayLeave(line, isUrgent)) {
        line.wire.tell({ kind: kinds.move, number: 0 });
        target.wire.probe(now);
        return this.#use(this.#move.take());
      }
      // An urgent move goes on waiting for the calls that cannot be repeated.
      if (!isUrgent || target.isClosed || !this.#mayLeaveSoon(line)) this.#move.stop();
    }
    if (this.#diverged.hasCalls && !this.#move.isEscape)
      for (const [call, error] of this.#diverged.takeAll()) this.#refuse(call, error);
    const isMoving = this.#move.target !== undefined;
    for (;;) {
      // Calls wait here and not in the wire, so that the client has one queue.
      const call = this.#calls.nextToSend(now, isMoving || line.wire.queuedBytes > line.wire.queuedSideBytes);
      if (call === undefined) break;
      const path = this.#missing!.usedBy(call.method, call.value);
      if (path !== undefined) {
        call.sendings--;
        this.#refuse(call, withMayCommit(unsupported(line.welcome.node, path), mayCommit(call)));
        continue;
      }
      if (call.sendings > 1) this.#counts.resent++;
      if (call.options.isPinned) line.isPinned = true;
      line.wire.send(call, now);
    }
    line.watch(now);
  }

  /** Returns the time limit for the gateway. */
  #onSending(call: OpenCall, now: number): number {
    const { isPoll, isUrgent, isPatient = isUrgent } = call.options;
    if (isPatient && call.value.length > shortBytes && call.sendings === 1)
      call.deadline = now + call.timeoutMs;
    call.sentAt = now;
    if (call.options.timeLimit?.isRenewed) return remoteLimits.callMsMax;
    return Math.min(Math.max(0, call.deadline - now), isPoll ? Infinity : remoteLimits.callMsMax);
  }

  /**
   * Looks for a node for as long as calls wait. An idle client connects at its next call, so a restart causes no rush. A silent
   * connection stays open in the meantime, and continues if it answers first.
   */
  #connect(now: number): void {
    if (this.#waiting.size === 0) return;
    if (this.#line && !this.#outage) {
      this.#problem = `node ${this.node} did not answer`;
      this.#search.endBackoff();
    }
    if (this.#welcome) this.#outage ??= { since: now };
    this.#move.stop();
    this.#search.start(this.#line?.tripMs ?? this.#tripMs);
  }

  get #outageSeconds(): number {
    return this.#outage ? Math.round((this.clock.now() - this.#outage.since) / 1_000) : 0;
  }

  #onFailedAttempt(error: unknown): void {
    this.#nodesOf1x.failed(error);
    if (isRefusalOf1x(error)) {
      if (this.#nodesOf1x.areAll && !this.#search.isTrying) return this.stop(error);
    } else if (this.#isFinal(error)) {
      const isLast = this.#options.isLocal || error instanceof OptionError;
      if (isLast || ++this.#refusals >= refusalsMax) return this.stop(error);
    }
    this.#problem = this.#nodesOf1x.explain(errorText(error).replace(/\.$/, ""));
    this.#counts.failures++;
    const outage = this.#outage;
    if (outage === undefined) return;
    const { since, warnedAt } = outage;
    const now = this.clock.now();
    if (now < (warnedAt === undefined ? since + outageMs.first : warnedAt + outageMs.again)) return;
    outage.warnedAt = now;
    const advice = this.#options.isLocal
      ? "If the process that runs the node blocks its event loop, open the cluster with thread: true."
      : "Check the nodes and the network.";
    this.report(
      "warn",
      `The client has had no connection to the cluster for ${this.#outageSeconds} s: ${this.#problem}. Its workers, watches and calls wait while it keeps trying. ${advice}`,
    );
  }

  async #open(
    signal: AbortSignal,
    reason: Pick<Hello, "lost" | "isVisit">,
    dial: LinkOptions["dial"] = this.#options.dial,
  ): Promise<Line> {
    const { token } = this.#options;
    const line = new Line(this.#lineOwner, await dial(signal));
    if (signal.aborted) line.close();
    signal.throwIfAborted();
    signal.addEventListener("abort", () => line.close());
    await line.greet({
      ...this.#hello,
      ...reason,
      ...(token?.mayChange && { pass: this.#welcome?.pass ?? null }),
    });
    try {
      if (this.#welcome) {
        demandSameCluster(this.#welcome, line.welcome);
        token?.demandSameClient(this.#welcome, line.welcome);
      }
    } catch (error) {
      line.close();
      throw error;
    }
    return line;
  }

  #use(line: Line): void {
    const { welcome } = line;
    if (line.isClosed) return this.#sendCalls();
    this.#leave();
    this.#line = line;
    this.#welcome = welcome;
    this.#missing = new MissingFeatures(welcome.features);
    this.#options.token?.onConnected(welcome);
    this.#counts.connections++;
    this.#refusals = 0;
    for (const text of this.#nodesOf1x.connected()) this.report("warn", text);
    line.use();
    this.#sendCalls();
  }

  #onConnected(): void {
    if (this.#outage?.warnedAt !== undefined)
      this.report(
        "info",
        `The client is connected again after ${this.#outageSeconds} s, to node ${this.node}.`,
      );
    this.#outage = undefined;
    this.#refusals = 0;
    this.#search.stop();
  }

  /** Whether an urgent move can succeed. The client holds its new calls back until then. */
  #mayLeaveSoon({ isPinned }: Line): boolean {
    const limit = this.clock.now() + unrepeatableDrainMs;
    const outlasts = ({ isSent, options, deadline }: OpenCall): boolean =>
      isSent && options.isOnce === true && deadline > limit;
    return !isPinned && !this.#calls.all().some(outlasts);
  }

  /** Whether the client would lose nothing with this connection, once its calls have their answers. */
  #mayLeave({ isPinned, wire }: Line, isUrgent = false): boolean {
    // As after a lost connection, the next node gets the calls that can be repeated.
    if (isUrgent)
      return !isPinned && !this.#calls.all().some(({ isSent, options }) => isSent && options.isOnce);
    if (isPinned || wire.isReceiving || wire.queuedBytes > 0) return false;
    return !this.#calls.all().some(({ isSent, options }) => isSent && options.isPoll && options.isChange);
  }

  #onMessage(message: Required<Message>): void {
    const { kind, number, value } = message;
    const call = this.#calls.get(number);
    if (call?.isSent && kind !== kinds.cancel) this.#onAnswer(call, message);
    else if (kind === kinds.move) {
      const clients = decode(value) as number;
      const isUrgent = clients === clientsWhileBehind;
      if (!(isUrgent ? this.#mayLeaveSoon(this.#line!) : this.#mayLeave(this.#line!))) return;
      void this.#move.start(({ welcome }) => this.#mayMoveTo(welcome) && welcome.clients < clients, isUrgent);
    }
  }

  #mayMoveTo(welcome: Welcome): boolean {
    if (welcome.node === this.node || this.#diverged.avoids(welcome)) return false;
    return !new MissingFeatures(welcome.features).names.some((name) => Link.supports(this, name));
  }

  /**
   * Lets a call that a diverged node has refused wait for a move. A call that cannot be repeated waits too, so that its caller's
   * next call goes to the other node. Returns false if the client stays.
   */
  #escape(call: OpenCall, error: Error): boolean {
    const line = this.#line!;
    this.#diverged.add(line.welcome.node);
    if (!this.#move.isEscape) {
      if (this.#options.isLocal || line.isPinned || !this.#diverged.admitsSearch()) return false;
      void this.#move.escape(({ welcome }) => this.#mayMoveTo(welcome), line.tripMs);
    }
    if (hadNoEffect(error)) call.sendings--;
    this.#calls.setAside(call);
    this.#diverged.keep(call, error);
    return true;
  }

  #onAnswer(call: OpenCall, message: Required<Message>): void {
    const { number, options, sendings, deadline } = call;
    this.#search.endBackoff();
    const error = errorIn(message, options.errors);
    const value = error ? undefined : decode(message.value);
    const now = this.clock.now();
    const wasCutShort = !options.isPoll && now - call.sentAt > 0.9 * remoteLimits.callMsMax && now < deadline;
    if (error?.name === "TimeoutError" && wasCutShort && mayRepeat(call, error))
      return this.#calls.enqueue(call, now);
    // This attempt may have had no effect, but an earlier one may have had.
    const failure = error && options.isChange && sendings > 1 ? withMayCommit(error, true) : error;
    if (isDivergence(failure) && this.#escape(call, failure)) return;
    this.#calls.delete(call);
    if (error === undefined) this.#calls.succeeded(call, now);
    else if (error.name === "TimeoutError" || error.name === "BusyError") this.#calls.missed(call, now);
    if (failure) return this.#waiting.refuse(number, failure);
    if (this.#diverged.hasCalls && isCommand(call)) this.#refuseOvertaken(call);
    this.#waiting.answer(number, value);
  }

  /** If a node has recovered, the earlier commands that it has refused must not take effect after this one. */
  #refuseOvertaken({ method, number }: OpenCall): void {
    const isOvertaken = (one: OpenCall): boolean => one.method === method && one.number < number;
    for (const [call, error] of this.#diverged.takeAll(isOvertaken)) this.#refuse(call, error);
  }

  #drop(problem: string): void {
    this.#problem = problem.replace(/\.$/, "");
    this.#leave();
    this.#sendCalls();
  }

  /** Closes the connection, and prepares its calls for the next one. */
  #leave(): void {
    const line = this.#line;
    if (line === undefined) return;
    this.#diverged.left();
    for (const [call, error] of this.#diverged.takeAll())
      if (!mayRepeat(call, error)) this.#refuse(call, error);
    for (const call of this.#calls.all()) {
      if (!call.isSent || this.#withdraw(call) || !call.options.isOnce) continue;
      const message = `The connection has ended before the answer: ${this.#problem}. The call may have taken effect.`;
      this.#calls.delete(call);
      this.#waiting.refuse(call.number, new StoppedError(message, { mayCommit: true }));
    }
    this.#line = undefined;
    this.#tripMs = line.tripMs;
    this.#calls.enqueueAll(this.clock.now());
    this.#move.stop();
    line.close();
  }

  /** Ends the link for good. Open and later calls fail with this error. */
  stop(error: Error): void {
    if (this.stopped.aborted) return;
    this.#diverged.takeAll();
    for (const call of this.#calls.all()) {
      this.#withdraw(call);
      this.#calls.delete(call);
      this.#waiting.refuse(call.number, withMayCommit(error, mayCommit(call)));
    }
    this.#waiting.refuseAll(() => error);
    this.#search.stop();
    withoutContext(() => this.#stop.abort(error));
    this.#leave();
    if (this.#holds > 0) this.#options.keepAlive?.(false);
    this.#holds = -1;
  }

  [Symbol.dispose](): void {
    this.isClosed ||= !this.stopped.aborted;
    this.stop(new StoppedError("The client was closed."));
  }
}

const mayCommit = ({ options, sendings }: OpenCall): boolean => options.isChange === true && sendings > 0;

const hadNoEffect = (error: Error): boolean =>
  (error as { readonly mayCommit?: boolean }).mayCommit === false;

const mayRepeat = ({ options }: OpenCall, error: Error): boolean => !options.isOnce || hadNoEffect(error);

/** Returns a copy of an error, because several calls may fail with it. */
function withMayCommit(error: Error, mayCommit: boolean): Error {
  return Object.assign(Reflect.construct(Error, [error.message], error.constructor), error, { mayCommit });
}
