import { type Clock, TimeoutError, type Wait } from "@coterie/host";
import type { Queue, QueueOptions, Queues } from "@coterie/queue";
import { endsWithin } from "@coterie/service-kit";

/** Calls that open the same queue within this time share one command. */
const shareMs = 100;
const opening: WeakMap<Queues, Map<string, Promise<Queue>>> = new WeakMap();

/** The remaining time of a call that consists of several steps. */
export class RemainingTime {
  readonly #clock: Clock;
  readonly #wait: Wait;
  readonly #deadline: number | undefined;

  constructor(clock: Clock, wait: Wait) {
    this.#clock = clock;
    this.#wait = wait;
    this.#deadline = wait.timeoutMs === undefined ? undefined : clock.now() + wait.timeoutMs;
  }

  /** The time that the caller gave for the whole call. */
  get timeoutMs(): number {
    return this.#wait.timeoutMs ?? Number.POSITIVE_INFINITY;
  }

  /** The options for the next step. Without a `timeoutMs`, each step has its own default. */
  get left(): Wait {
    const { signal } = this.#wait;
    if (this.#deadline === undefined) return { signal };
    return { signal, timeoutMs: Math.max(0, this.#deadline - this.#clock.now()) };
  }

  /**
   * Opens a queue. The queue's own limit ends a little later, so that the caller gets the error of `wait`. A burst of first
   * calls shares the command that creates the queue, because the log would refuse that many commands.
   */
  open<Body>(queues: Queues, name: string, options?: QueueOptions): Promise<Queue<Body>> {
    const shared = opening.get(queues) ?? new Map<string, Promise<Queue>>();
    opening.set(queues, shared);
    const { timeoutMs } = this.left;
    const ends = Math.floor((this.#deadline ?? this.#clock.now()) / shareMs);
    const key = `${timeoutMs === undefined} ${ends} ${typeof name} ${String(name)}`;
    if (!shared.has(key)) {
      const limit = timeoutMs === undefined ? undefined : timeoutMs + 2 * shareMs;
      shared.set(
        key,
        queues.open(name, { ...options, timeoutMs: limit }).finally(() => shared.delete(key)),
      );
    }
    return this.wait(shared.get(key) as Promise<Queue<Body>>);
  }

  /** Waits for work that accepts no options. If the caller gives up, the work continues. */
  async wait<Value>(work: Promise<Value>): Promise<Value> {
    const { signal } = this.#wait;
    if (signal === undefined && this.#deadline === undefined) return work;
    if (await endsWithin(this.#clock, work, this.left)) return work;
    signal?.throwIfAborted();
    throw new TimeoutError(`The queues have not responded within ${this.timeoutMs} ms. No task was added.`);
  }
}
