import { doubling, Histogram } from "@coterie/service-kit/internal/node";
import { repeat } from "../repeat.ts";
import type { Backend } from "../service/backend.ts";

const sampleMs = 100;

/** Reads the log's counters ten times a second, and derives what the log does not count itself. */
export class LogSampler implements Disposable {
  readonly syncSeconds: Histogram = new Histogram(doubling(0.001, 14));
  leaderChanges = 0;
  readonly #backend: Pick<Backend, "api" | "host">;
  readonly #timer: Disposable;
  #leadership = "";
  #last = { syncs: 0, totalMs: 0, runningMs: 0 };

  constructor(backend: Pick<Backend, "api" | "host">) {
    this.#backend = backend;
    this.#timer = repeat(backend.host.clock, sampleMs, () => this.sample());
  }

  sample(): void {
    const { api } = this.#backend;
    const now = api.log.metrics();
    const { leader } = api.status();
    if (leader !== null && `${now.term} ${leader}` !== this.#leadership) {
      this.#leadership = `${now.term} ${leader}`;
      this.leaderChanges++;
    }
    const {
      disk_syncs_total: syncs = 0,
      disk_sync_ms_total: totalMs = 0,
      disk_sync_ms_now: runningMs = 0,
    } = now;
    const last = this.#last;
    this.#last = { syncs, totalMs, runningMs };
    let [count, ms] = [syncs - last.syncs, totalMs - last.totalMs];
    // A slow sync was already running at the last sample. The mean of many quick syncs would hide it.
    if (count > 1 && last.runningMs > ms / count) {
      const slowMs = Math.min(ms, last.runningMs);
      this.syncSeconds.observe(slowMs / 1_000);
      [count, ms] = [count - 1, ms - slowMs];
    }
    if (count > 0) this.syncSeconds.observe(ms / count / 1_000, count);
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]();
  }
}
