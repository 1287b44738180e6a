import type { Clock } from "@coterie/node-kit";

/** A caller gives up when no document was closed for this long. */
const PATIENCE_MS = 10_000;

/** Callers that wait until a document is closed, because `openMax` documents are open. Pages go first. */
export class Vacancies {
  readonly #clock: Clock;
  readonly #pages = new Set<(isFree: boolean) => void>();
  readonly #others = new Set<(isFree: boolean) => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get waiting(): number {
    return this.#pages.size + this.#others.size;
  }

  /** Resolves with false if the caller should give up. */
  wait(isPage: boolean): Promise<boolean> {
    const queue = isPage ? this.#pages : this.#others;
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
    const [next] = this.#pages.size > 0 ? this.#pages : this.#others;
    next?.(true);
  }

  close(): void {
    for (const end of [...this.#pages, ...this.#others]) end(false);
  }
}
