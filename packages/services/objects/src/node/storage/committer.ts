import { asRunningWork, BusyError, sleep } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { Admission, Batcher, type BatchSize, insist, takeFitting } from "@coterie/service-kit/internal";
import { asRepeatable, withoutResults } from "@coterie/store/internal/without-results";
import type { Commit } from "../../core/storage/draft.ts";
import type { Parts } from "../parts.ts";

type Txn = Commit["txn"];

interface Waiting extends BatchSize {
  readonly txn: Txn;
  readonly share: number;
  readonly resolve: (revision: number | undefined | Promise<number | undefined>) => void;
  readonly reject: (error: unknown) => void;
}

/** Steps, and UTF-16 code units of keys and values, which take up to three bytes each. */
const mergedMax: BatchSize = { count: 512, bytes: 128 * 1024 };
/** The commits of new calls that may be ahead of a completion: the batches in flight, and the next one. */
const admitted = { countMax: 3 * mergedMax.count, bytesMax: 3 * mergedMax.bytes };

/** Sends the transactions of this node's objects to the store. Under load, several objects share one transaction. */
export class Committer {
  readonly #parts: Parts;
  /** Undefined for a store with shards, which would migrate all keys of a shared transaction to one shard. */
  readonly #batcher: Batcher<Waiting> | undefined;
  readonly #admission: Admission;
  #latest: Promise<void> | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#admission = new Admission(parts.host.clock, {
      ...admitted,
      // Each active object has at most one commit.
      waitingMax: Number.POSITIVE_INFINITY,
      timeoutMs: Number.POSITIVE_INFINITY,
      timedOut: () => new BusyError("The store has had no time for this call. It had no effect."),
      refusesEarly: true,
    });
    if (parts.isSharded) return;
    const take = (waiting: Waiting[]): Waiting[] => takeFitting(waiting, mergedMax);
    this.#batcher = new Batcher({ send: (batch) => this.#dispatch(batch), take });
  }

  /**
   * Resolves with the revision, or with undefined if the condition did not hold. Throws the store's errors. A commit with a
   * `deadline` is new work, and gets `BusyError` under lasting overload. Other commits go first. `share` is one of `shares`, or 0.
   */
  commit(txn: Txn, share: number, deadline?: number): Promise<number | undefined> {
    const batcher = this.#batcher;
    if (batcher === undefined || txn.do.length === 0) return this.#send(txn, share, deadline !== undefined);
    let bytes = 0;
    for (const step of txn.do) bytes += "put" in step ? step.put.length + step.value.length : 1_024;
    const add = (): Promise<number | undefined> =>
      new Promise((resolve, reject) =>
        batcher.add({ txn, share, resolve, reject, count: txn.do.length, bytes }),
      );
    if (deadline === undefined) return add();
    // A large commit fills only one batch.
    const size = Math.min(bytes, mergedMax.bytes);
    return this.#admission.run(add, size, { timeoutMs: deadline - this.#parts.host.clock.now() });
  }

  async #send(given: Txn, share: number, mayRefuse = false): Promise<number | undefined> {
    const { store, counters, stopped } = this.#parts;
    stopped.throwIfAborted();
    const txn = asRepeatable(withoutResults(given));
    const write = (wait: Wait): Promise<{ readonly succeeded: boolean; readonly revision: number }> =>
      asRunningWork(() => store.txn(txn, wait), share);
    const { succeeded, revision } = await (mayRefuse ? write({}) : insist(write));
    if (succeeded && txn.do.length > 0) counters.commits++;
    return succeeded ? revision : undefined;
  }

  /**
   * Resolves when the next batch may follow. A lone commit or a full batch lets a second one be in flight. Otherwise the next batch
   * waits, also for the next steps of these objects, because each batch costs every member a write and a sync.
   */
  async #dispatch(batch: readonly Waiting[]): Promise<void> {
    const earlier = this.#latest;
    const isFull = this.#batcher!.size > 0;
    this.#latest = this.#sendAll(batch);
    await earlier;
    if (batch.length === 1 || isFull) return;
    await this.#latest;
    await sleep(this.#parts.host.clock, 0);
  }

  /** If the shared transaction has no effect, each object tries alone, so one object's failure does not affect the others. */
  async #sendAll(batch: readonly Waiting[]): Promise<void> {
    let revision: number | undefined;
    try {
      const shared = { if: batch.flatMap(({ txn }) => txn.if), do: batch.flatMap(({ txn }) => txn.do) };
      revision = await this.#send(shared, Math.min(...batch.map(({ share }) => share)));
    } catch (error) {
      const hadNoEffect = (error as { mayCommit?: boolean }).mayCommit === false;
      if (batch.length === 1 || !hadNoEffect) {
        for (const { reject } of batch) reject(error);
        return;
      }
    }
    for (const { txn, share, resolve } of batch)
      resolve(revision ?? (batch.length > 1 ? this.#send(txn, share) : undefined));
  }
}
