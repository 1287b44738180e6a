import { type Clock, sleep } from "@coterie/host";
import type { HeldGroup } from "@coterie/store/face";
import type { HistoryLimit } from "../../core/quota.ts";

const retryMs = 200;
/** While space is short, watches still get this long to read a change. */
const shortMs = 5_000;

/** Compacts the history of one shard, or of a store without shards, so that it stays within its share. */
export class HistoryBound {
  /** Undefined while another node is responsible. */
  limit: HistoryLimit | undefined;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #onCompacted: (limit: HistoryLimit) => void;
  #isCompacting = false;
  #seen: { readonly revision: number; readonly at: number } | undefined;

  constructor(clock: Clock, signal: AbortSignal, onCompacted: (limit: HistoryLimit) => void) {
    this.#clock = clock;
    this.#signal = signal;
    this.#onCompacted = onCompacted;
  }

  /** Call this regularly and after each change, because a timer could come too late. */
  check(group: HeldGroup): void {
    const { limit } = this;
    if (limit === undefined || this.#isCompacting || this.#signal.aborted) return;
    const { historyBytes, compacted, revision } = group.state.keyspace;
    const bySize = historyBytes > limit.bytesMax ? Math.ceil((compacted + revision) / 2) : 0;
    const target = Math.max(bySize, limit.isShort ? this.#aged(revision) : 0);
    // It throws only when this node stops.
    if (target > compacted) this.#compact(group, target, limit).catch(() => {});
  }

  /** A small history can hold much space: a delete counts only with its key, but keeps the deleted value. So age decides. */
  #aged(revision: number): number {
    const [seen, at] = [this.#seen, this.#clock.now()];
    if (seen && at < seen.at + shortMs) return 0;
    this.#seen = { revision, at };
    return seen?.revision ?? 0;
  }

  async #compact(group: HeldGroup, revision: number, limit: HistoryLimit): Promise<void> {
    const signal = this.#signal;
    this.#isCompacting = true;
    // The group may have no leader, or another node may have compacted first.
    const result = await group.propose({ type: "compact", revision }, { signal }).catch(() => undefined);
    if (result && result.refused === undefined) this.#onCompacted(limit);
    else await sleep(this.#clock, retryMs, signal);
    this.#isCompacting = false;
  }
}
