import type { Commit } from "../core/draft.ts";
import type { Parts } from "./parts.ts";

/** Sends the transactions of this node's objects to the store. */
export class Committer {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Resolves with the revision, or with undefined if the condition did not hold. Throws the store's errors. */
  async commit(txn: Commit["txn"]): Promise<number | undefined> {
    const { store, counters, stopped } = this.#parts;
    stopped.throwIfAborted();
    const { succeeded, revision } = await store.txn(txn);
    if (succeeded && txn.do.length > 0) counters.commits++;
    return succeeded ? revision : undefined;
  }
}
