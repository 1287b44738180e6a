import type { Put, Refusal } from "../commands.ts";
import type { State } from "../state.ts";
import { add, fieldsOf, refusalOf } from "./puts.ts";

export type BatchedPut = Put & { readonly queue: string; readonly usesReserve?: boolean };

/** The puts of several callers. Null stands for a put that the proposing node has left out. */
export interface PutBatch {
  readonly type: "put-batch";
  readonly version: 10;
  readonly puts: readonly (BatchedPut | null)[];
  readonly at: number;
}

export interface BatchResult {
  /** The number of each message; 0 if its put was refused or left out. */
  readonly values: readonly number[];
  /** By the positions of the puts. */
  readonly refusals?: ReadonlyMap<number, Refusal>;
}

/** Adds or refuses each message as if it had its own command. */
export function putBatch(state: State, command: PutBatch): BatchResult {
  const refusals = new Map<number, Refusal>();
  const values = command.puts.map((put, i) => {
    if (put === null) return 0;
    const queue = state.queues.get(put.queue);
    const refusal: Refusal | undefined = queue
      ? refusalOf(state, [[queue, [put]]], put.usesReserve === true)
      : { refused: "no-queue", queue: put.queue };
    if (refusal === undefined) return add(state, queue!, put, command.at, fieldsOf(put, command));
    refusals.set(i, refusal);
    return 0;
  });
  return refusals.size === 0 ? { values } : { values, refusals };
}
