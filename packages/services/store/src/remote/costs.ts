// Bounds the work and the size of the results that a client's request causes.
import type { Operation, Transaction } from "../core/commands.ts";
import { contains, type KeyRange, oneKey } from "../core/key-range.ts";
import { type Keyspace, sizeOf } from "../core/keyspace.ts";
import { StoreLimitError } from "../errors.ts";

/** A batch of changes, or a page, ends with the entry that exceeds this size. */
export const batchBytes = 1_048_576;

const keysMax = 250_000;
const resultBytesMax = 16 * 1_048_576;

export interface Cost {
  /** The keys that are looked at. */
  readonly count: number;
  /** The size of the entries that are returned. */
  readonly bytes: number;
}

/**
 * Adds up both branches of a transaction in this state. Throws `StoreLimitError` if the transaction would stall the nodes.
 */
export function costOf(keyspace: Keyspace, transaction: Transaction, revision?: number): Cost {
  let [count, bytes] = [0, 0];
  const add = (size: number): void => {
    bytes += size;
    if (++count > keysMax || bytes > resultBytesMax)
      throw new StoreLimitError(
        `A client's transaction may look at ${keysMax} keys, and return ${resultBytesMax} bytes. Use smaller ranges, or read with range().`,
      );
  };
  const look = (keys: KeyRange, limit: number, isReturned: boolean): void => {
    let left = limit;
    for (const found of keyspace.in(keys, revision)) {
      add(isReturned ? sizeOf(found) : 0);
      if (--left === 0) return;
    }
  };
  for (const { keys } of transaction.if) look(keys, Number.POSITIVE_INFINITY, false);
  for (const steps of [transaction.do, transaction.else] as (readonly Operation[])[]) {
    const puts: Extract<Operation, { readonly type: "put" }>[] = [];
    for (const step of steps)
      if (step.type === "put") {
        look(oneKey(step.key), 1, true);
        puts.push(step);
      } else if (step.type === "get") {
        look(step.keys, step.limit, true);
        // A step also returns what the earlier steps have put.
        for (const put of puts) if (contains(step.keys, put.key)) add(sizeOf(put));
      } else look(step.keys, Number.POSITIVE_INFINITY, false);
  }
  return { count, bytes };
}
