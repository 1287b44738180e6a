// Bounds the work and the size of the results that a client's request causes.
import type { Operation, Result, Transaction } from "../core/commands.ts";
import { type KeyRange, oneKey } from "../core/key-range.ts";
import { type Keyspace, type Page, sizeOf } from "../core/keyspace.ts";
import { StoreLimitError } from "../errors.ts";

/** A batch of changes, or a page, ends with the entry that exceeds this size. */
export const batchBytes = 1_048_576;
/** Looking at this many keys or revisions counts as one call against the client's rate. */
export const keysPerCall = 10;

const keysMax = 250_000;
const resultBytesMax = 16 * 1_048_576;

/**
 * Returns the number of keys that a transaction would look at in this state, in both branches. Throws `StoreLimitError` if they
 * are so many, or its results so large, that it would stall the nodes.
 */
export function keysTouchedBy(keyspace: Keyspace, transaction: Transaction, revision?: number): number {
  let [count, bytes] = [0, 0];
  const look = (keys: KeyRange, limit: number, isReturned: boolean): void => {
    let left = limit;
    for (const found of keyspace.in(keys, revision)) {
      if (isReturned) bytes += sizeOf(found);
      if (++count > keysMax || bytes > resultBytesMax)
        throw new StoreLimitError(
          `A client's transaction may look at ${keysMax} keys, and return ${resultBytesMax} bytes. Use smaller ranges, or read with range().`,
        );
      if (--left === 0) return;
    }
  };
  for (const { keys } of transaction.if) look(keys, Number.POSITIVE_INFINITY, false);
  for (const step of [...transaction.do, ...transaction.else] as Operation[])
    if (step.type === "put") look(oneKey(step.key), 1, true);
    else if (step.type === "get") look(step.keys, step.limit, true);
    else look(step.keys, Number.POSITIVE_INFINITY, false);
  return count;
}

/** Cuts a page of large values short. The client asks for the rest. */
export function shortened(result: Result): Result {
  if (result.refused !== undefined) return result;
  const { entries } = result.answers[0] as Page;
  let [count, bytes] = [0, 0];
  while (count < entries.length && bytes < batchBytes) bytes += sizeOf(entries[count++]!);
  if (count === entries.length) return result;
  return { ...result, answers: [{ entries: entries.slice(0, count), more: true }] };
}
