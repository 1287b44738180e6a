import type { LogStatus } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";

/** Work that the applied state requires. */
export interface Task {
  /** Distinguishes the task from the next task. */
  readonly id: unknown;
  /** The delay until the leader performs the task, in milliseconds. */
  readonly inMs: number;
}

export interface LeaderDutyOptions {
  /** The current task, if there is one. */
  readonly task: () => Task | undefined;
  /** Performs the task. If the task is not done yet, returns the delay until the next attempt, in milliseconds. */
  readonly perform: (signal: AbortSignal) => Promise<number | undefined>;
  /** How much later the other members perform the task. */
  readonly patienceMs: number;
  /** How long to wait after an error. */
  readonly retryMs: number;
}

/**
 * Performs work that needs to be done only once in the group. The leader performs it at once. Other members perform it a little
 * later, if it is still not done. So the work must be idempotent.
 */
export class LeaderDuty {
  readonly #host: Host;
  readonly #log: { status(): LogStatus };
  readonly #options: LeaderDutyOptions;
  readonly #closed: AbortController = new AbortController();
  #current: unknown;
  /** Counts the changes of the task, because an id may come back. */
  #changes = 0;
  #cancel: Cancel = () => {};

  constructor(host: Host, log: { status(): LogStatus }, options: LeaderDutyOptions) {
    this.#host = host;
    this.#log = log;
    this.#options = options;
  }

  /** Call this whenever the state has changed. */
  onChange(): void {
    const task = this.#options.task();
    if (task?.id === this.#current) return;
    this.#current = task?.id;
    this.#changes++;
    this.#cancel();
    if (task === undefined) return;
    const isLeader = this.#log.status().leader === this.#host.id;
    this.#performIn(task.inMs + (isLeader ? 0 : this.#options.patienceMs));
  }

  #performIn(ms: number): void {
    const { clock } = this.#host;
    if (!this.#closed.signal.aborted) this.#cancel = clock.wake(clock.now() + ms, () => void this.#perform());
  }

  async #perform(): Promise<void> {
    const changes = this.#changes;
    const againInMs = await this.#options.perform(this.#closed.signal).catch(() => this.#options.retryMs);
    // If there is another task by now, `onChange` has scheduled it.
    if (againInMs !== undefined && changes === this.#changes) this.#performIn(againInMs);
  }

  close(): void {
    this.#closed.abort();
    this.#cancel();
  }
}
