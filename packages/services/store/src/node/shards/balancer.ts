import type { Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { type Move, moveOffHotShard, nextMove } from "../../core/shards/balance.ts";
import type { State } from "../../core/state.ts";
import type { ShardReplica } from "../replicas/shard-replica.ts";
import type { NewShards } from "./new-shards.ts";

const lookEveryMs = 1_000;
/** The period over which the load of a shard is measured. */
const heatSeconds = 10;
/** The pause between two migrations, which leaves disk time for clients. */
const pauseMs = 10;

/** Migrates keys from the shards that this node leads to shards with fewer keys or less load. */
export class Balancer {
  readonly #host: Host;
  readonly #shards: readonly ShardReplica[];
  readonly #pieceBytes: number;
  readonly #newShards: NewShards;
  #cancel: Cancel = () => {};
  #isClosed = false;
  #written: readonly number[] | undefined;
  #countedAt = 0;

  /** `pieceBytes` is the maximum size of the migrating keys in one command. */
  constructor(host: Host, shards: readonly ShardReplica[], pieceBytes: number, newShards: NewShards) {
    this.#newShards = newShards;
    this.#host = host;
    this.#shards = shards;
    this.#pieceBytes = pieceBytes;
    this.#lookIn(lookEveryMs);
  }

  #lookIn(ms: number): void {
    const { clock } = this.#host;
    if (!this.#isClosed) this.#cancel = clock.wake(clock.now() + ms, () => void this.#look());
  }

  async #look(): Promise<void> {
    const writes = this.#writes();
    const moved: boolean[] = await Promise.all(
      this.#shards.map(async (shard) => {
        const { state } = shard;
        if (!state || shard.status().leader !== this.#host.id) return false;
        // A migration of this shard is still running. Returning true makes the balancer check again soon.
        if (state.migration) return true;
        const move = this.#moveOf(state, writes);
        if (!move) return false;
        const { keys, to } = move;
        if (!(await this.#newShards.prepare(shard, to))) return false;
        const { refused } = await shard.propose({ type: "give", keys, to, pieceBytes: this.#pieceBytes });
        return refused === undefined;
      }),
    ).catch(() => []);
    this.#lookIn(moved.includes(true) ? pauseMs : lookEveryMs);
  }

  #moveOf(state: State, writes: readonly number[] | undefined): Move | undefined {
    const all = this.#shards.map(({ summary }) => summary);
    const cooling = writes && moveOffHotShard(writes, state, this.#pieceBytes);
    return cooling ?? nextMove(all, state, this.#pieceBytes);
  }

  /** Changes per second of each shard; undefined until there are two measurements. */
  #writes(): number[] | undefined {
    const now = this.#host.clock.now();
    const seconds = (now - this.#countedAt) / 1_000;
    if (seconds < heatSeconds) return undefined;
    const written = this.#shards.map(({ summary }) => summary.written);
    const before = this.#written;
    this.#written = written;
    this.#countedAt = now;
    // After a snapshot was restored, the count starts at 0 again, and the difference may be negative.
    return before && written.map((count, i) => Math.max(0, count - before[i]!) / seconds);
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }
}
