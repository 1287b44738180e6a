import { type Clock, TimeoutError, type Wait, Waiting } from "@coterie/host";
import type { ReplicatedLog, Session } from "@coterie/log-engine";
import { ChangeWaiter } from "@coterie/service-kit";
import { SessionExpiredError, values } from "@coterie/state-machine";
import type { Answer, Command, Put, Query, Result } from "../core/commands.ts";
import { limits } from "../core/limits.ts";
import type { Machine } from "../core/machine.ts";
import { QueueFullError, valuesOf } from "../errors.ts";
import { checkPut, type PutOptions, type QueuesLog } from "../options.ts";

const bodies = values<unknown>();

/** Throws `OptionError`, and an error if a body cannot be encoded. */
function putsOf(all: readonly unknown[], options: PutOptions): Put[] {
  checkPut(options);
  const { key, priority, delayMs, ttlMs, id } = options;
  const about = { key, priority, delayMs, ttlMs, id };
  const given = Object.fromEntries(Object.entries(about).filter(([, value]) => value !== undefined));
  return all.map((body) => ({ ...given, body: bodies.encode(body) }));
}

/** The remaining time of a put. */
type LeftWait = Wait & { readonly timeoutMs: number };

type SessionsLog = ReplicatedLog<Command, Result, Query, Answer>;

/** A put that waits for room. */
interface Waiter {
  readonly number: number;
  readonly bytes: number;
}

/**
 * Puts messages through a session of the log, so that each put takes effect once, even if leaders change or responses are lost.
 * If a queue is full, puts wait for room, first come, first served.
 */
export class Producer {
  readonly #log: QueuesLog;
  readonly #machine: Machine;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #room: Waiting<void>;
  readonly #waiters: Map<string, Waiter[]> = new Map();
  #session: Session<Command, Result> | undefined;
  #isOpening = false;
  /** Reports that an attempt to open the session has ended. */
  readonly #opened: ChangeWaiter;
  #last = 0;
  #closed: (() => Error) | undefined;

  constructor(log: QueuesLog, machine: Machine, clock: Clock, timeoutMs: number) {
    this.#log = log;
    this.#machine = machine;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#room = new Waiting(clock);
    this.#opened = new ChangeWaiter(clock);
  }

  /** Resolves with the messages' numbers once a majority has them on disk. */
  put(queue: string, all: readonly unknown[], options: PutOptions): Promise<readonly number[]> {
    const messages = putsOf(all, options);
    return this.#whenThereIsRoom(
      { type: "put", queue, messages, at: this.#wall() },
      messages,
      queue,
      options,
    );
  }

  /** Puts one message into all queues that subscribe to its subject. */
  publish(subject: string, body: unknown, options: PutOptions): Promise<readonly number[]> {
    const [put] = putsOf([body], options);
    const message = { ...put!, subject };
    return this.#whenThereIsRoom({ type: "publish", message, at: this.#wall() }, [message], subject, options);
  }

  #wall(): number {
    return Math.round(this.#clock.wall());
  }

  async #whenThereIsRoom(
    command: Command,
    messages: readonly Put[],
    name: string,
    { signal, timeoutMs = this.#timeoutMs, whenFull }: PutOptions,
  ): Promise<readonly number[]> {
    const deadline = this.#clock.now() + timeoutMs;
    const left = (): LeftWait => ({ signal, timeoutMs: Math.max(0, deadline - this.#clock.now()) });
    const bytes = messages.reduce((sum, { body }) => sum + body.length + limits.messageBytes, 0);
    for (;;) {
      const result = await this.#propose(command, left).catch((error) => {
        // The next put may use the room that this one has waited for.
        this.onChange();
        return advise(error, timeoutMs);
      });
      const isFull = result.refused === "full" && result.what === "queue" && bytes <= result.limit;
      if (!isFull || whenFull === "refuse") return valuesOf(result, name);
      await this.#waitForRoom(result.queue ?? name, bytes, result.limit, left());
    }
  }

  async #propose(command: Command, left: () => LeftWait): Promise<Result> {
    const log = this.#log;
    // A node without a vote has no log sessions. If a response is lost, the put may have taken effect, and the error says so.
    if (!hasSessions(log)) return log.propose(command, left());
    for (;;) {
      const session = this.#session ?? (await this.#openSession(log, left));
      try {
        return await session.propose(command, left());
      } catch (error) {
        // The session had expired before it got this command, because it was idle for too long.
        if (!(error instanceof SessionExpiredError)) throw error;
        if (this.#session === session) this.#session = undefined;
      }
    }
  }

  /** Opens one session for all puts. If the put that is opening it gives up, the next put tries again. */
  async #openSession(log: SessionsLog, left: () => LeftWait): Promise<Session<Command, Result>> {
    while (this.#isOpening) {
      const { signal, timeoutMs } = left();
      if (timeoutMs === 0)
        throw new TimeoutError("The log has opened no session in time. Nothing was added.");
      await this.#opened.next([signal], this.#clock.now() + timeoutMs);
      signal?.throwIfAborted();
    }
    if (this.#session) return this.#session;
    this.#isOpening = true;
    try {
      this.#session = await log.openSession(left());
      return this.#session;
    } finally {
      this.#isOpening = false;
      this.#opened.onChange();
    }
  }

  async #waitForRoom(queue: string, bytes: number, limit: number, wait: LeftWait): Promise<void> {
    if (this.#closed) throw this.#closed();
    const number = ++this.#last;
    const waiters = this.#waiters.get(queue) ?? [];
    this.#waiters.set(queue, waiters);
    const waiter = { number, bytes };
    waiters.push(waiter);
    const timedOut = (): Error => new QueueFullError(queue, "queue", limit);
    try {
      const room = this.#room.wait(number, wait, wait.timeoutMs, { timedOut });
      // There may already be room again.
      this.onChange();
      await room;
    } finally {
      const at = waiters.indexOf(waiter);
      if (at >= 0) waiters.splice(at, 1);
      if (waiters.length === 0) this.#waiters.delete(queue);
      // The next put may need less room.
      else if (at >= 0) this.onChange();
    }
  }

  /** Must be called whenever the state has changed. */
  onChange(): void {
    for (const [name, waiters] of this.#waiters) {
      const queue = this.#machine.state.queues.get(name);
      let room = queue === undefined ? Number.POSITIVE_INFINITY : queue.settings.bytesMax - queue.bytes;
      while (waiters.length > 0 && waiters[0]!.bytes <= room) {
        const { number, bytes } = waiters.shift()!;
        room -= bytes;
        this.#room.answer(number, undefined);
      }
    }
  }

  close(error: () => Error): void {
    this.#closed = error;
    this.#room.refuseAll(error);
  }
}

/** Replaces the advice in a log error, which is about commands, not messages. The error keeps its class and its code. */
function advise(error: Error & { readonly mayCommit?: boolean }, timeoutMs: number): never {
  if (error.name !== "TimeoutError" || !error.mayCommit) throw error;
  const { message, stack } = error;
  error.message = `The put was not confirmed within ${Math.round(timeoutMs)} ms: is a majority of the voters up? The message may have been added. If you put messages with an \`id\`, you can safely put them again.`;
  if (stack !== undefined) error.stack = stack.replace(message, () => error.message);
  throw error;
}

function hasSessions(log: QueuesLog): log is SessionsLog {
  return "openSession" in log;
}
