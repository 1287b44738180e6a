import { Fifo } from "@coterie/node-kit";

/** Items for a reader that uses `for await`. If more than `itemsMax` are queued, the oldest are dropped. */
export class AsyncQueue<Item> implements AsyncIterableIterator<Item> {
  readonly #itemsMax: number;
  readonly #ended: () => void;
  #items: Fifo<Item> = new Fifo();
  #waiting: (() => void)[] = [];
  #isOver = false;
  #error: unknown;

  /** `ended` is called once, when the queue ends or the reader leaves its loop. */
  constructor(itemsMax: number, ended: () => void) {
    this.#itemsMax = itemsMax;
    this.#ended = ended;
  }

  push(item: Item): void {
    if (this.#isOver) return;
    this.#items.push(item);
    if (this.#items.length > this.#itemsMax) this.#items.shift();
    this.#wake();
  }

  /** Ends the queue. Queued items can still be read. After them the reader gets the error, if there is one. */
  end(error?: unknown): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#error = error;
    this.#ended();
    this.#wake();
  }

  #wake(): void {
    for (const wake of this.#waiting.splice(0)) wake();
  }

  async next(): Promise<IteratorResult<Item>> {
    for (;;) {
      const value = this.#items.shift();
      if (value !== undefined) return { value, done: false };
      if (this.#error !== undefined) throw this.#error;
      if (this.#isOver) return { value: undefined, done: true };
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
  }

  async return(): Promise<IteratorResult<Item>> {
    this.end();
    this.#items = new Fifo();
    return { value: undefined, done: true };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}
