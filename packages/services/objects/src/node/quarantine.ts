import type { Cancel } from "@coterie/host";
import { ChangeWaiter } from "@coterie/service-kit";
import type { Parts } from "./parts.ts";

/** Work that may be lost again without being parked has the node to itself for this long. */
const headStartMs = 1_000;
const lastAttemptMsMax = 600_000;

/**
 * When a step or an alarm ends its process, all other work in that process is lost too. So work that was lost repeatedly starts
 * one piece at a time, and a last attempt runs without any other such work. Then only the cause is parked.
 */
export class Quarantine {
  readonly #parts: Parts;
  #last: Promise<void> = Promise.resolve();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Resolves when the work may start, with a function to call at its end. */
  async enter(lostAttempts: number): Promise<Cancel> {
    const { host, options, stopped } = this.#parts;
    const holdMs = lostAttempts + 1 >= options.lostAttemptsMax ? lastAttemptMsMax : headStartMs;
    const ends = new ChangeWaiter(host.clock);
    const before = this.#last;
    this.#last = before.then(() => ends.next([stopped], host.clock.now() + holdMs, 0));
    await before;
    return () => ends.onChange();
  }
}
