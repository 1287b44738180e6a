import { oldestKey } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";

/** A caller gives up when no document was closed for this long. */
const PATIENCE_MS = 10_000;

/** Callers that wait until a document is closed, because `openMax` documents are open. Clients go first. */
export class Vacancies {
  readonly #clock: Clock;
  readonly #clients = new Set<(isFree: boolean) => void>();
  readonly #others = new Set<(isFree: boolean) => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get waiting(): number {
    return this.#clients.size + this.#others.size;
  }

  /** Resolves with false if the caller should give up. */
  wait(isClient: boolean): Promise<boolean> {
    const queue = isClient ? this.#clients : this.#others;
    return new Promise((resolve) => {
      const end = (isFree: boolean): void => {
        cancel();
        queue.delete(end);
        resolve(isFree);
      };
      const cancel = this.#clock.wake(this.#clock.now() + PATIENCE_MS, () => end(false));
      queue.add(end);
    });
  }

  /** Called when a document was closed. */
  freed(): void {
    oldestKey(this.#clients.size > 0 ? this.#clients : this.#others)?.(true);
  }

  close(): void {
    for (const end of [...this.#clients, ...this.#others]) end(false);
  }
}
