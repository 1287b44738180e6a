import {
  type Cancel,
  type Clock,
  errorText,
  OptionError,
  type Random,
  StoppedError,
  sleep,
  type Wait,
  type WaitFailures,
  Waiting,
  within,
  withoutContext,
} from "@coterie/host";
import { CommandTooLargeError } from "@coterie/log-engine";
import { encodePooled } from "@coterie/state-machine";
import type { Carrier } from "./carrier.ts";
import {
  AccessDeniedError,
  ClusterChangedError,
  type ErrorClasses,
  receivedError,
  type SentError,
} from "./errors.ts";
import {
  decode,
  encode,
  FrameWriter,
  kinds,
  messagesIn,
  protocolVersion,
  remoteLimits,
  type Welcome,
} from "./frames.ts";
import { type OpenCall, OpenCalls } from "./open-calls.ts";

export interface LinkOptions {
  /** Its wake-ups must not keep the process running. */
  readonly clock: Clock;
  readonly random: Random;
  /** The second part of the client's id: at most 32 small letters and digits, which no other client uses. Default: random. */
  readonly name?: string | undefined;
  /** Connects to a gateway, and to the next one on each call. An `AccessDeniedError` or an `OptionError` stops the link. */
  readonly dial: (signal: AbortSignal) => Promise<Carrier>;
  /** Called when the link begins or ceases to need the process. */
  readonly keepAlive?: (isNeeded: boolean) => void;
  /** Gets the reports about a lost connection, until `Link.report` is replaced. */
  readonly warn?: (text: string) => void;
  /** How long a gateway may be silent while a call waits. Default: 3,000. */
  readonly silenceMs?: number;
}

export interface CallOptions extends Wait {
  /** Whether the call changes something. Its errors then have `mayCommit` if a gateway may have run it. */
  readonly isChange?: boolean;
  /** Lets the call fail if its connection ends, because sending it again could apply it twice. */
  readonly isOnce?: boolean;
  /** Sends the call before those that wait for room. For renewals. */
  readonly isUrgent?: boolean;
  /** Whether the gateway answers only when it has news. A poll has no default time limit. */
  readonly isPoll?: boolean;
  /** Lets the process exit while the call waits. */
  readonly isBackground?: boolean;
  /** The classes of the errors that the method throws, in addition to those of a log. */
  readonly errors?: ErrorClasses;
}

const defaultTimeoutMs = 10_000;
const dialMs = 5_000;
const backoffMs = { first: 20, max: 1_000 };
/** The slowest network that a client waits for: 1 MB/s. */
const slowBytesPerMs = 1_000;
/** A link without a connection warns after this time, and then repeats the warning. */
const outageMs = { first: 5_000, again: 60_000 };
/** The number of `hello` and of pings. */
const ownCall = 0xffff_ffff;
const ping: Uint8Array = encode(["ping", null]);

interface Connection {
  readonly carrier: Carrier;
  readonly writer: FrameWriter;
  readonly welcomed: PromiseWithResolvers<Welcome>;
  isReady: boolean;
  heardAt: number;
  /** When the oldest unanswered ping was sent. */
  pingedAt: number | undefined;
}

/**
 * A client's one connection to a cluster. If the connection ends or falls silent, the link connects again, and sends all open
 * calls again in order. So every method must be safe to repeat. `RemoteLog` makes commands safe with a session.
 */
export class Link implements Disposable {
  readonly clock: Clock;
  readonly random: Random;
  readonly #options: LinkOptions;
  readonly #hello: Uint8Array;
  readonly #calls: OpenCalls<CallOptions> = new OpenCalls();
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
  #connection: Connection | undefined;
  #welcome: Welcome | undefined;
  #isConnecting = false;
  /** The attempts to connect since a gateway last answered a call. */
  #attempts = 0;
  #problem = "";
  #holds = 0;
  #checkAt: number = Number.POSITIVE_INFINITY;
  #cancelCheck: Cancel = () => {};

  constructor(options: LinkOptions) {
    this.clock = options.clock;
    this.random = options.random;
    this.#options = options;
    this.#waiting = new Waiting(options.clock);
    const name = options.name ?? [0, 0, 0].map(() => options.random.uint32().toString(36)).join("");
    this.#hello = encode(["hello", { version: protocolVersion, name }]);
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
    const now = { connected: Number(this.#connection?.isReady === true), calls_open: this.#waiting.size };
    const outage = {
      disconnected_seconds: this.#outageSeconds,
      connection_failures_total: failures,
    };
    return {
      ...now,
      ...outage,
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
   * `TimeoutError`, `StoppedError`, `AccessDeniedError`, `CommandTooLargeError`, `NotKeptError`, or the signal's reason.
   */
  async call<Result>(method: string, argument: unknown, options: CallOptions = {}): Promise<Result> {
    const { timeoutMs = options.isPoll ? Number.POSITIVE_INFINITY : defaultTimeoutMs } = options;
    if (typeof timeoutMs !== "number" || !(timeoutMs >= 0))
      throw new OptionError(`timeoutMs must be a number of milliseconds, not ${String(timeoutMs)}.`);
    options.signal?.throwIfAborted();
    if (this.stopped.aborted) throw withMayCommit(this.stopped.reason, false);
    const value = (options.isPoll ? encode : encodePooled)([method, argument]);
    if (value.length > remoteLimits.callBytesMax)
      throw new CommandTooLargeError(value.length, remoteLimits.callBytesMax);
    const call = this.#calls.add(value, this.clock.now() + timeoutMs, options);
    const release = options.isBackground ? undefined : this.hold();
    const answer = this.#waiting.wait(call.number, options, timeoutMs, this.#failures);
    this.#counts.calls++;
    this.#sendCalls();
    try {
      return (await answer) as Result;
    } finally {
      release?.();
    }
  }

  readonly #failures: WaitFailures = {
    timedOut: (number, timeoutMs) => this.timedOut(timeoutMs, this.#giveUp(number)),
    aborted: (number) => void this.#giveUp(number),
  };

  /** The log's `TimeoutError`, with what this link knows about the cause. */
  timedOut(timeoutMs: number, mayCommit: boolean): Error {
    const why = this.#connection?.isReady
      ? `Node ${this.node} is connected: is a majority of the voters up?`
      : `No node is connected: ${this.#problem || "the client is still connecting"}.`;
    const outcome = mayCommit ? "It may still take effect." : "It has no effect: retry it.";
    const message = `A call was not answered within ${Math.round(timeoutMs)} ms. ${why} ${outcome}`;
    const fields = { name: "TimeoutError", code: "LOG_TIMEOUT", message, mayCommit, leader: null };
    return receivedError({ classes: [fields.name], fields });
  }

  /** Returns whether the call may take effect. */
  #giveUp(number: number): boolean {
    const call = this.#calls.get(number)!;
    if (call.isSent) this.#connection?.writer.add({ kind: kinds.cancel, number });
    this.#calls.delete(call);
    // After the timer has dealt with the other calls that are due.
    queueMicrotask(() => this.#sendCalls());
    return call.options.isChange === true && call.sendings > 0;
  }

  #sendCalls(): void {
    const connection = this.#connection;
    if (!connection?.isReady) return void (this.#waiting.size > 0 && withoutContext(() => this.#connect()));
    const now = this.clock.now();
    for (let call = this.#calls.nextToSend(now); call; call = this.#calls.nextToSend(now)) {
      const { number, value, deadline, options } = call;
      if (call.sendings > 1) this.#counts.resent++;
      const timeoutMs = Math.min(
        Math.max(0, deadline - now),
        options.isPoll ? Infinity : remoteLimits.callMsMax,
      );
      connection.writer.add({ kind: kinds.call, number, timeoutMs, value });
    }
    if (this.#calls.awaitsAnswer) this.#checkBy(now + this.#silenceMs / 3);
  }

  /** Connects for as long as calls wait. An idle client connects at its next call, so a restart causes no rush. */
  async #connect(): Promise<void> {
    if (this.#isConnecting) return;
    this.#isConnecting = true;
    const { clock, random } = this.#options;
    while (this.#waiting.size > 0 && !this.#connection?.isReady && !this.stopped.aborted) {
      if (this.#welcome) this.#outage ??= { since: clock.now() };
      const pauseMs = Math.min(backoffMs.max, backoffMs.first * 2 ** (this.#attempts - 1));
      try {
        if (this.#attempts++ > 0) await sleep(clock, pauseMs * (0.5 + random.float() / 2), this.stopped);
        await this.#open();
      } catch (error) {
        if (error instanceof AccessDeniedError || error instanceof OptionError) this.stop(error);
        else this.#drop(errorText(error));
        if (!this.stopped.aborted) this.#onFailedAttempt();
      }
    }
    this.#isConnecting = false;
  }

  get #outageSeconds(): number {
    return this.#outage ? Math.round((this.clock.now() - this.#outage.since) / 1_000) : 0;
  }

  #onFailedAttempt(): void {
    this.#counts.failures++;
    const outage = this.#outage;
    if (outage === undefined) return;
    const { since, warnedAt } = outage;
    const now = this.clock.now();
    if (now < (warnedAt === undefined ? since + outageMs.first : warnedAt + outageMs.again)) return;
    outage.warnedAt = now;
    this.report(
      "warn",
      `The client has had no connection to the cluster for ${this.#outageSeconds} s: ${this.#problem}. Its workers, watches and calls wait while it keeps trying. Check the nodes and the network.`,
    );
  }

  async #open(): Promise<void> {
    const { clock, dial } = this.#options;
    const late = new AbortController();
    const inTime = <Value>(step: Promise<Value>, timeoutMs: number): Promise<Value> =>
      within(clock, step, { signal: this.stopped, timeoutMs }, () => new Error("a node did not answer"));
    const dialing = dial(late.signal);
    const carrier = await inTime(dialing, dialMs).catch((error: unknown) => {
      late.abort();
      dialing.then((unused) => unused.close()).catch(() => {});
      throw error;
    });
    const connection: Connection = {
      carrier,
      writer: new FrameWriter((frame) => carrier.send(frame)),
      welcomed: Promise.withResolvers(),
      isReady: false,
      heardAt: clock.now(),
      pingedAt: undefined,
    };
    this.#connection = connection;
    carrier.listen({
      frame: (frame) => this.#connection === connection && this.#onFrame(connection, frame),
      closed: (reason) => this.#connection === connection && this.#drop(reason),
    });
    connection.writer.add({ kind: kinds.call, number: ownCall, value: this.#hello });
    const welcome = await inTime(connection.welcomed.promise, this.#silenceMs);
    if (this.#connection !== connection) return;
    const earlier = this.#welcome;
    // Sessions, leases and positions mean something else in another cluster.
    if (earlier?.cluster.length && !earlier.cluster.some((mark) => welcome.cluster.includes(mark)))
      return this.stop(
        new ClusterChangedError(
          `The client was connected to node ${earlier.node}, and has now reached node ${welcome.node} of another cluster. If the cluster was restored or recovered, restart the client. Otherwise, make all nodes behind the address one cluster.`,
        ),
      );
    if (this.#outage?.warnedAt !== undefined)
      this.report(
        "info",
        `The client is connected again after ${this.#outageSeconds} s, to node ${welcome.node}.`,
      );
    this.#outage = undefined;
    this.#welcome = welcome;
    this.#counts.connections++;
    connection.isReady = true;
    this.#checkBy(clock.now() + remoteLimits.pingMs);
    this.#sendCalls();
  }

  #onFrame(connection: Connection, frame: Uint8Array): void {
    connection.heardAt = this.clock.now();
    connection.pingedAt = undefined;
    try {
      for (const { kind, number, value } of messagesIn(frame)) {
        const call = this.#calls.get(number);
        if (call?.isSent) this.#onAnswer(call, kind === kinds.error, decode(value));
        else if (kind === kinds.error && number === 0) throw receivedError(decode(value) as SentError);
        else if (number === ownCall && !connection.isReady)
          connection.welcomed.resolve(decode(value) as Welcome);
      }
    } catch (error) {
      return error instanceof AccessDeniedError || error instanceof OptionError
        ? this.stop(error)
        : this.#drop(errorText(error));
    }
    if (connection.isReady) this.#sendCalls();
  }

  #onAnswer(call: OpenCall<CallOptions>, isError: boolean, value: unknown): void {
    const { number, options, sendings, deadline } = call;
    this.#attempts = 0;
    const error = isError ? receivedError(value as SentError, options.errors) : undefined;
    const now = this.clock.now();
    const wasCutShort = !options.isPoll && now - call.sentAt > 0.9 * remoteLimits.callMsMax && now < deadline;
    const mayRepeat = !options.isOnce || (error as { readonly mayCommit?: boolean })?.mayCommit === false;
    if (error?.name === "TimeoutError" && wasCutShort && mayRepeat) return this.#calls.sendAgain(call);
    this.#calls.delete(call);
    if (error === undefined) return this.#waiting.answer(number, value);
    // This attempt may have had no effect, but an earlier one may have had.
    this.#waiting.refuse(number, options.isChange && sendings > 1 ? withMayCommit(error, true) : error);
  }

  get #silenceMs(): number {
    return this.#options.silenceMs ?? 3_000;
  }

  #checkBy(at: number): void {
    if (at >= this.#checkAt) return;
    this.#cancelCheck();
    this.#checkAt = at;
    this.#cancelCheck = this.clock.wake(at, () => this.#check());
  }

  /** Silence counts only from a ping, because this process may have been the one that was blocked. */
  #check(): void {
    this.#checkAt = Number.POSITIVE_INFINITY;
    const connection = this.#connection;
    if (!connection?.isReady) return;
    const now = this.clock.now();
    const quietMs = this.#calls.awaitsAnswer ? this.#silenceMs / 3 : remoteLimits.pingMs;
    if (now < connection.heardAt + quietMs) return this.#checkBy(connection.heardAt + quietMs);
    if (connection.pingedAt === undefined)
      connection.writer.add({ kind: kinds.call, number: ownCall, value: ping });
    connection.pingedAt ??= now;
    // A ping waits behind the large calls that are on their way.
    const patienceMs = (2 / 3) * this.#silenceMs + this.#calls.sentBytes / slowBytesPerMs;
    if (now >= connection.pingedAt + patienceMs) this.#drop(`node ${this.node} did not answer`);
    else this.#checkBy(Math.min(connection.pingedAt + patienceMs, now + this.#silenceMs));
  }

  #drop(problem: string): void {
    const connection = this.#connection;
    if (!this.stopped.aborted) this.#problem = problem.replace(/\.$/, "");
    this.#connection = undefined;
    for (const call of this.#calls.all().filter(({ isSent, options }) => isSent && options.isOnce)) {
      const message = `The connection has ended before the answer: ${this.#problem}. The call may have taken effect.`;
      this.#calls.delete(call);
      this.#waiting.refuse(call.number, new StoppedError(message, { mayCommit: true }));
    }
    this.#calls.sendAllAgain();
    connection?.carrier.close();
    connection?.welcomed.reject(new Error(problem));
    if (!this.stopped.aborted) this.#sendCalls();
  }

  /** Ends the link for good. Open and later calls fail with this error. */
  stop(error: Error): void {
    if (this.stopped.aborted) return;
    for (const call of this.#calls.all()) {
      this.#calls.delete(call);
      this.#waiting.refuse(
        call.number,
        withMayCommit(error, call.options.isChange === true && call.sendings > 0),
      );
    }
    this.#waiting.refuseAll(() => error);
    this.#cancelCheck();
    this.#connection?.writer.flush();
    withoutContext(() => this.#stop.abort(error));
    this.#drop(error.message);
    if (this.#holds > 0) this.#options.keepAlive?.(false);
    this.#holds = -1;
  }

  [Symbol.dispose](): void {
    this.isClosed ||= !this.stopped.aborted;
    this.stop(new StoppedError("The client was closed."));
  }
}

/** Returns a copy of an error, because several calls may fail with it. */
function withMayCommit(error: Error, mayCommit: boolean): Error {
  return Object.assign(Reflect.construct(Error, [error.message], error.constructor), error, { mayCommit });
}
