import { BusyError, type Host, Patience, TimeoutError } from "@coterie/node-kit";
import { LeaderDuty } from "@coterie/service-kit/internal";
import type { Command, Result } from "../../core/commands.ts";
import type { Bytes } from "../../core/key-range.ts";
import { pieceOf } from "../../core/shards/pieces.ts";
import type { ShardReplica } from "../replicas/shard-replica.ts";

const patienceMs = 1_000;
const retryMs = 200;
/** The first time limit for the write of one piece. */
const pieceMs = 10_000;
/** The delay before the next attempt if the target shard is still migrating some of the same keys away. */
const soonMs = 5;

/**
 * Copies migrating keys from one shard to another. The source shard's state describes the migration, and the target shard
 * ignores duplicate pieces. So any node can run or continue a migration, even while another node runs the same one.
 */
export class Migrator extends LeaderDuty {
  constructor(host: Host, shards: readonly ShardReplica[], from: number) {
    const source = shards[from]!;
    const copier = new PieceCopier(host, shards, from);
    super(host, source, {
      task: () => {
        const migration = source.state?.migration;
        return migration && { id: migration.until, inMs: 0 };
      },
      perform: () => copier.copy(),
      patienceMs,
      retryMs,
    });
  }
}

/** Sends the pieces of a shard's migration. After a failure, it continues with the piece that has failed. */
class PieceCopier {
  readonly #host: Host;
  readonly #shards: readonly ShardReplica[];
  readonly #from: number;
  readonly #patience = new Patience(pieceMs);
  /** Where the next piece of a migration begins; null after the last piece. */
  #next: { readonly until: number; start: Bytes | null } | undefined;

  constructor(host: Host, shards: readonly ShardReplica[], from: number) {
    this.#host = host;
    this.#shards = shards;
    this.#from = from;
  }

  async copy(): Promise<number | undefined> {
    const from = this.#from;
    const source = this.#shards[from]!;
    const { state } = source;
    const migration = state?.migration;
    if (!migration) return undefined;
    const { keys, to, until, pieceBytes } = migration;
    if (this.#next?.until !== until) this.#next = { until, start: keys.from };
    for (const next = this.#next; next.start !== null;) {
      const { entries, end } = pieceOf(state.keyspace.in({ from: next.start, to: keys.to }), pieceBytes);
      const piece = { from: next.start, to: end ?? keys.to };
      const { refused } = await this.#write(to, { type: "take", keys: piece, from, until, entries });
      // Another node has already completed the migration.
      if (source.state?.migration?.until !== until) return undefined;
      if (refused !== undefined) return soonMs;
      next.start = end;
    }
    await source.propose({ type: "forget", until });
    return undefined;
  }

  async #write(to: number, piece: Command): Promise<Result> {
    const { clock } = this.#host;
    const [began, timeoutMs] = [clock.now(), this.#patience.ms];
    try {
      const result = await this.#shards[to]!.propose(piece, { timeoutMs });
      this.#patience.succeeded(clock.now() - began);
      return result;
    } catch (error) {
      const isTooSlow = error instanceof TimeoutError || error instanceof BusyError;
      if (isTooSlow && this.#patience.expired(timeoutMs))
        this.#host.warn(
          `Keys cannot move from shard ${this.#from} to shard ${to} in time, and this node keeps trying. Check the links and the load. ${error.message}`,
        );
      throw error;
    }
  }
}
