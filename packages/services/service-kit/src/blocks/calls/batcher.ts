import { withoutContext } from "@coterie/node-kit";

export interface BatcherOptions<Item> {
  /** Sends a batch. `earlier` resolves once the previous batch is sent. Must not throw. */
  readonly send: (batch: Item[], earlier: Promise<void> | undefined) => Promise<void>;
  /** Removes the next batch from the waiting items, for instance with `takeFitting`. Default: all of them. */
  readonly take?: (waiting: Item[]) => Item[];
  /** The largest number of batches in flight. Default: 1. */
  readonly batchesMax?: number;
  /** Resolves when the first batch can be sent. Default: after the current task of the event loop. */
  readonly collected?: () => Promise<void>;
}

/** Sends items in batches. Items added while a batch is in flight are sent together, and can share one log entry. */
export class Batcher<Item> {
  readonly #options: BatcherOptions<Item>;
  #waiting: Item[] = [];
  #running: Promise<void> | undefined;
  readonly #inFlight: Promise<void>[] = [];
  #isClosed = false;

  constructor(options: BatcherOptions<Item>) {
    this.#options = options;
  }

  get size(): number {
    return this.#waiting.length;
  }

  add(...items: readonly Item[]): void {
    this.#waiting.push(...items);
    this.#running ??= withoutContext(() => this.#run());
  }

  clear(): void {
    this.#waiting = [];
  }

  /** Resolves once all items added so far are sent. */
  async sent(): Promise<void> {
    await this.#running;
    await this.#inFlight.at(-1);
  }

  async #run(): Promise<void> {
    const { send, take = (waiting) => waiting.splice(0), batchesMax = 1, collected } = this.#options;
    await collected?.();
    while (this.#waiting.length > 0 && !this.#isClosed) {
      this.#inFlight.push(send(take(this.#waiting), this.#inFlight.at(-1)));
      if (this.#inFlight.length >= batchesMax) await this.#inFlight.shift();
    }
    this.#running = undefined;
  }

  /** Sends no further batch. */
  close(): void {
    this.#isClosed = true;
  }
}

/** The size of an item, or the limits of a batch. */
export interface BatchSize {
  readonly count: number;
  readonly bytes: number;
}

/** Removes as many items from the front as fit into a batch, but at least one. */
export function takeFitting<Item extends BatchSize>(waiting: Item[], max: BatchSize): Item[] {
  let count = 0;
  let bytes = 0;
  const end = waiting.findIndex((item, i) => {
    count += item.count;
    bytes += item.bytes;
    return i > 0 && (count > max.count || bytes > max.bytes);
  });
  return waiting.splice(0, end < 0 ? waiting.length : end);
}
