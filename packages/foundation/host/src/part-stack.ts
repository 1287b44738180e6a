/**
 * The parts of a node, in the order in which they were opened. The stack closes them in reverse order, both when the node stops
 * and when its start fails. Unlike `AsyncDisposableStack`, it lets no other code run between parts that close
 * synchronously.
 */
export class PartStack implements AsyncDisposable {
  readonly #closers: (() => unknown)[] = [];

  /** Adds a part, and returns it. */
  use<Part extends AsyncDisposable | Disposable>(part: Part): Part {
    this.defer(() => (Symbol.asyncDispose in part ? part[Symbol.asyncDispose]() : part[Symbol.dispose]()));
    return part;
  }

  /** Adds a step of the shutdown. */
  defer(close: () => unknown): void {
    this.#closers.push(close);
  }

  /** Closes every part even if some of them throw, and then throws the last error. Calls must not overlap. */
  async [Symbol.asyncDispose](): Promise<void> {
    const errors: unknown[] = [];
    for (let close = this.#closers.pop(); close; close = this.#closers.pop())
      try {
        const closing = close();
        if (closing !== undefined) await closing;
      } catch (error) {
        errors.push(error);
      }
    if (errors.length > 0) throw errors.at(-1);
  }
}
