import type { NodeId } from "@coterie/host";
import type { Cluster } from "./cluster.ts";
import { allKeys } from "./keys.ts";
import type { Ledger } from "./ledger.ts";

/** Applies the limits that docs/outages.md states for writes while other nodes stand in for a key's lost owners. */
export class StandIns {
  readonly #cluster: Cluster;
  readonly #ledger: Ledger;
  /** The keys with stand-ins, and how many writes each had before. */
  readonly #keys: Map<string, number> = new Map();

  constructor(cluster: Cluster, ledger: Ledger) {
    this.#cluster = cluster;
    this.#ledger = ledger;
  }

  /** Call before the members omit these nodes, while a member runs. */
  async begin(lost: readonly NodeId[]): Promise<void> {
    const cluster = this.#cluster;
    if (cluster.settings.kind !== "plain" || lost.length < cluster.majority) return;
    for (const key of allKeys)
      if ((await cluster.owners(key)).filter((id) => lost.includes(id)).length >= cluster.majority)
        this.#keys.set(key, this.#ledger.of(key).length);
  }

  /** Call after each write. */
  noteWrite(key: string): void {
    const ledger = this.#ledger;
    if (this.#keys.has(key) && ledger.hasWrongDates) ledger.excuse("clock-order", ledger.of(key).slice(-1));
  }

  /** Call when tombstones exceed their room. */
  noteOverflow(): void {
    if (this.#cluster.settings.copies > 1) return;
    for (const [key, count] of this.#keys) {
      const writes = this.#ledger.of(key).slice(count);
      if (writes.some(({ deletes, expiry }) => deletes || expiry))
        this.#ledger.excuse("stand-in-room", writes);
    }
  }

  /** The stand-ins become complete owners, so their horizons replace the tombstones that lack room. */
  acceptLoss(): void {
    for (const key of this.#keys.keys()) this.#keys.set(key, Number.POSITIVE_INFINITY);
  }

  end(): void {
    this.#keys.clear();
  }
}
