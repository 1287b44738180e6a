import { BusyError } from "@coterie/node-kit";

const waitingMax = 10_000;

/** Runs the updates of one key one after another. Otherwise, n calls of one process would need n² attempts. */
export class UpdateTurns {
  /** The functions that start the waiting updates, for each key with a running update. */
  readonly #waiting: Map<string, Set<() => void>> = new Map();

  async run<Value>(
    key: string,
    signal: AbortSignal | undefined,
    update: () => Promise<Value>,
  ): Promise<Value> {
    signal?.throwIfAborted();
    const waiting = this.#waiting.get(key) ?? new Set();
    if (this.#waiting.has(key)) await turnIn(waiting, key, signal);
    else this.#waiting.set(key, waiting);
    let starts = 1;
    try {
      return await update();
    } catch (error) {
      // While the store is unavailable, each update would otherwise add its timeout to those of the earlier ones.
      if ((error as { readonly mayCommit?: unknown } | undefined)?.mayCommit === true || isTimeout(error))
        starts = waiting.size;
      throw error;
    } finally {
      if (waiting.size === 0 && this.#waiting.get(key) === waiting) this.#waiting.delete(key);
      for (const start of waiting) {
        start();
        if (--starts === 0) break;
      }
    }
  }
}

const isTimeout = (error: unknown): boolean => (error as Error | undefined)?.name === "TimeoutError";

function turnIn(waiting: Set<() => void>, key: string, signal: AbortSignal | undefined): Promise<void> {
  if (waiting.size >= waitingMax)
    throw new BusyError(`${waitingMax} updates of ${key} are waiting. Wait for some of them, then retry.`);
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      waiting.delete(start);
      reject(signal!.reason);
    };
    const start = (): void => {
      waiting.delete(start);
      signal?.removeEventListener("abort", abort);
      resolve();
    };
    waiting.add(start);
    signal?.addEventListener("abort", abort, { once: true });
  });
}
