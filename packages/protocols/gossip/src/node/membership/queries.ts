import type { Clock, NodeId, Wait } from "@coterie/ports";
import { AsyncQueue } from "./async-queue.ts";

/** `timeoutMs` is how long to collect answers. By default it grows with the size of the cluster and with its round trips. */
export interface QueryOptions extends Wait {
  /** Ends the query after this many answers. */
  readonly answersMax?: number | undefined;
}

/** The answer of one member to a query. */
export interface Answer {
  readonly from: NodeId;
  readonly payload: Uint8Array;
}

/** Collects the answers to one query. */
export class Query {
  readonly answers: AsyncQueue<Answer>;
  readonly #answersMax: number;
  readonly #answered = new Set<NodeId>();

  constructor(clock: Clock, timeoutMs: number, options: QueryOptions, ended: () => void) {
    const { signal, answersMax = Number.POSITIVE_INFINITY } = options;
    this.#answersMax = answersMax;
    const abort = (): void => this.answers.end(signal?.reason);
    const cancelTimeout = clock.wake(clock.now() + timeoutMs, () => this.answers.end());
    signal?.addEventListener("abort", abort, { once: true });
    this.answers = new AsyncQueue(Number.POSITIVE_INFINITY, () => {
      cancelTimeout();
      signal?.removeEventListener("abort", abort);
      ended();
    });
  }

  /** Adds the answer of a member, unless it has already answered. */
  answered(from: NodeId, payload: Uint8Array): void {
    if (this.#answered.has(from)) return;
    this.#answered.add(from);
    this.answers.push({ from, payload });
    if (this.#answered.size >= this.#answersMax) this.answers.end();
  }
}
