import type { ClientUpdate } from "../../core/client-updates.ts";
import type { Listener, Question } from "../../core/machine.ts";

/** Turns updates into the events that a member gets from its own state machine. Remembers what the client has been told. */
export class UpdateReader {
  readonly #listener: Listener;
  #session = 0;
  #after = 0;
  #told: readonly number[] = [];

  constructor(listener: Listener) {
    this.#listener = listener;
  }

  /** The query for the next news. */
  next(session: number): Question {
    this.#session = session;
    return { type: "news", session, after: this.#after, told: this.#told };
  }

  /** Takes the answer to the latest query. */
  take({ revision, held, isOutdated }: ClientUpdate): void {
    const { granted, changed, awaited } = this.#listener;
    const session = this.#session;
    this.#after = revision;
    this.#told = held.map(([request]) => request);
    for (const [request, token] of held) granted({ session, request, token });
    if (!isOutdated) return;
    changed(revision);
    awaited(session);
  }
}
