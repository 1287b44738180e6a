import type { Clock } from "@coterie/ports";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import type { Until } from "./long-poll.ts";

/** A client's requests for the first revisions of its watches. Later calls wait for them, so that no watch begins too late. */
export class WatchStarts {
  readonly #ended: ChangeWaiter;
  #count = 0;

  constructor(clock: Clock) {
    this.#ended = new ChangeWaiter(clock);
  }

  get arePending(): boolean {
    return this.#count > 0;
  }

  async add<Value>(request: Promise<Value>): Promise<Value> {
    this.#count++;
    try {
      return await request;
    } finally {
      if (--this.#count === 0) this.#ended.onChange();
    }
  }

  /** Resolves when the pending requests have ended, at the deadline, or when the signal is aborted. */
  ended({ signal, deadline }: Until): Promise<void> {
    return this.#ended.next([signal], deadline);
  }
}
