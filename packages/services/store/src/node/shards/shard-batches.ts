import { Deadline } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import {
  type Batch,
  type BatchResult,
  resultFor,
  sizeOfBatch,
  transactionFor,
  type WriteResult,
} from "../../core/batch.ts";
import type { Command, Result } from "../../core/commands.ts";
import { rangesOf } from "../../core/state.ts";
import type { ShardReplica } from "../replicas/shard-replica.ts";
import type { ShardMap } from "./shard-map.ts";

export interface ShardBatchParts {
  readonly clock: Clock;
  readonly map: ShardMap;
  /** The size of a command that every shard accepts. */
  readonly bytesMax: number;
  /** Proposes a transaction wherever its keys are, and waits while they migrate. */
  readonly proposeAlone: (command: Command, wait: Wait) => Promise<Result>;
}

/**
 * Gives each shard its writes of a batch in one command. Returns a promise for each write, because a shard without a leader must
 * not delay the writes of the others. The promises do not reject.
 */
export function proposeByShard(parts: ShardBatchParts, batch: Batch, wait: Wait): Promise<WriteResult>[] {
  const { writes, reserveShare } = batch;
  const deadline = new Deadline(parts.clock, wait);
  const alone = async (i: number, left: Wait): Promise<WriteResult> => {
    const write = writes[i];
    if (!write) return null;
    const command = {
      type: "transaction",
      ...transactionFor(write),
      ...(reserveShare && { reserveShare }),
    } as const;
    return resultFor(write, await parts.proposeAlone(command, left));
  };
  const ownerOf = (i: number): ShardReplica | undefined =>
    writes[i] ? parts.map.ownerOf(rangesOf(transactionFor(writes[i]))) : undefined;
  const results: Promise<WriteResult>[] = [];
  for (const [shard, places] of Map.groupBy(writes.keys(), ownerOf)) {
    const own: Batch = { ...batch, writes: places.map((i) => writes[i]!) };
    if (!shard || places.length === 1 || sizeOfBatch(own).bytes > parts.bytesMax) {
      for (const i of places) results[i] = alone(i, wait);
      continue;
    }
    const { revision } = parts.map;
    const command = revision > shard.revision ? { ...own, after: revision } : own;
    const proposed = shard.propose(command as unknown as Command, wait) as Promise<BatchResult>;
    for (const [k, i] of places.entries())
      results[i] = proposed.then(({ results: { [k]: result } }) =>
        (result as Result).refused === "elsewhere" ? alone(i, { ...wait, ...deadline.left }) : result!,
      );
  }
  return results.map((result) => result.catch((error: unknown) => ({ error })));
}
