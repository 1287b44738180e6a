import { type LogStatus, TimeoutError } from "@coterie/log-engine";
import { Deadline, Waiting } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import { ChangeWaiter } from "./calls/change-waiter.ts";

export interface VersionFloorOptions<Command> {
  readonly log: {
    barrier(wait: Wait): Promise<unknown>;
    propose(command: Command, wait: Wait): Promise<unknown>;
    status(): Pick<LogStatus, "leader">;
    inspect?(): { readonly obstacle?: string | undefined };
  };
  /** The commands that this node's copy of the state still lacks. Repeating them must do no harm. */
  readonly missing: () => readonly Command[];
  /** The time limit of a call that has none. */
  readonly timeoutMs: number;
}

const retryMs = 100;
const isPassing = ({ name, mayCommit }: Error & { readonly mayCommit?: boolean }): boolean =>
  mayCommit === true || name === "TimeoutError" || name === "BusyError";

/**
 * Raises a group to the lowest version with which its service works, and holds back the service's commands until then. A node
 * whose state already has that version holds back nothing, and proposes nothing. Reads need not wait.
 */
export class VersionFloor<Command> {
  readonly #clock: Clock;
  readonly #options: VersionFloorOptions<Command>;
  readonly #ended: AbortController = new AbortController();
  readonly #callers: Waiting<undefined>;
  /** Starts each call that waits, by its number. */
  readonly #held: Map<number, () => void> = new Map();
  #last = 0;
  #isOpen: boolean;

  constructor(clock: Clock, options: VersionFloorOptions<Command>) {
    this.#clock = clock;
    this.#options = options;
    this.#callers = new Waiting(clock, true);
    this.#isOpen = options.missing().length === 0;
    if (!this.#isOpen) void this.#raise();
  }

  /** Calls `send` with the remaining time, once the group has the version. Calls keep their order. Throws the log's errors. */
  after<Options extends Wait, Result>(
    options: Options,
    send: (options: Options) => Promise<Result>,
  ): Promise<Result> {
    return this.#isOpen ? send(options) : this.#hold(options, send);
  }

  async #hold<Options extends Wait, Result>(
    options: Options,
    send: (options: Options) => Promise<Result>,
  ): Promise<Result> {
    const { log, timeoutMs } = this.#options;
    const time = new Deadline(this.#clock, options, timeoutMs);
    const number = ++this.#last;
    let sent: Promise<Result> | undefined;
    this.#held.set(number, () => {
      sent = (async () => send({ ...options, ...time.left }))();
    });
    const aborted = (): void => void this.#held.delete(number);
    const timedOut = (): Error => {
      aborted();
      const error = new TimeoutError("A proposal", time.timeoutMs, log.status().leader, false);
      // The first write of a new group waits here, also for the group's founders.
      const obstacle = log.inspect?.().obstacle;
      if (obstacle !== undefined) error.message += ` ${obstacle}`;
      return error;
    };
    await this.#callers.wait(number, options, time.timeoutMs, { timedOut, aborted });
    return sent!;
  }

  /** Must be called whenever the state has changed. After a restart, the replay usually shows the version first. */
  onChange(): void {
    // A command is being applied.
    if (!this.#isOpen && this.#options.missing().length === 0) queueMicrotask(() => this.#open());
  }

  async #raise(): Promise<void> {
    const { log, missing, timeoutMs } = this.#options;
    const { signal } = this.#ended;
    while (!signal.aborted)
      try {
        await log.barrier({ signal, timeoutMs });
        await Promise.all(missing().map((command) => log.propose(command, { signal, timeoutMs })));
        return this.#open();
      } catch (error) {
        if (signal.aborted) return;
        // The log has stopped or refuses this node, and would answer the calls in the same way.
        if (!isPassing(error as Error)) this.#refuseAll(() => error as Error);
        await new ChangeWaiter(this.#clock).next([signal], this.#clock.now() + retryMs);
      }
  }

  /** Starts all calls in one go, so that no new call overtakes them. */
  #open(): void {
    if (this.#ended.signal.aborted) return;
    this.#ended.abort();
    for (const [number, start] of this.#held) {
      start();
      this.#callers.answer(number, undefined);
    }
    this.#held.clear();
    this.#isOpen = true;
  }

  #refuseAll(error: () => Error): void {
    this.#held.clear();
    this.#callers.refuseAll(error);
  }

  /** Must be called just before the log is disposed of, which then refuses later calls itself. */
  close(error: () => Error): void {
    this.#ended.abort();
    this.#refuseAll(error);
    this.#isOpen = true;
  }
}
