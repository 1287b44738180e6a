import assert from "node:assert/strict";

/** Items that are written without an idempotency key. So an attempt without an answer may or may not have counted. */
export class Written {
  readonly #acknowledged = new Set<string>();
  readonly #attempted = new Set<string>();
  readonly #prefix: string;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  get size(): number {
    return this.#acknowledged.size;
  }

  /** Makes one attempt with a new item. */
  async add(write: (item: string) => Promise<unknown>): Promise<void> {
    const item = `${this.#prefix} ${this.#attempted.size}`;
    this.#attempted.add(item);
    await write(item);
    this.#acknowledged.add(item);
  }

  /** The copies must be equal, and have each acknowledged item once. */
  assertKept(copies: readonly (readonly string[])[]): void {
    const [items = []] = copies;
    const found = new Set(items);
    assert.deepEqual(
      {
        lost: [...this.#acknowledged.difference(found)],
        repeated: items.filter((item, at) => items.indexOf(item) < at),
        neverWritten: [...found.difference(this.#attempted)],
      },
      { lost: [], repeated: [], neverWritten: [] },
    );
    for (const copy of copies) assert.deepEqual(copy, items);
  }
}
