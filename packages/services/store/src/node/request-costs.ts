// Bounds the work and the size of the results that a client's request causes.
import type { Caller } from "@coterie/service-kit/internal/gateway";
import { hasFewKeys } from "../core/batch.ts";
import { isListing, type Operation, type Query, type Transaction } from "../core/commands.ts";
import { isOneKey, type KeyRange, oneKey } from "../core/key-range.ts";
import type { Keyspace } from "../core/keyspace/keyspace.ts";
import { sizeOf } from "../core/keyspace/versions.ts";
import { StoreLimitError } from "../errors.ts";

/** A batch of changes, or a page, ends with the entry that exceeds this size. */
export const batchBytes = 1_048_576;

const keysMax = 250_000;
const resultBytesMax = 16 * 1_048_576;
const overlapsMax = 8;
/** Looking at this many keys counts as one call against the client's rate. */
const keysPerCall = 10;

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
  const look = (keys: KeyRange, limit: number, isReturned: boolean): void => {
    let left = limit;
    // A command's comparisons and deletes read the values later, in steps.
    for (const found of isReturned || revision !== undefined
      ? keyspace.in(keys, revision)
      : keyspace.keysIn(keys)) {
      if (isReturned && typeof found !== "string") bytes += sizeOf(found);
      if (++count > keysMax || bytes > resultBytesMax) throw tooCostly();
      if (--left === 0) return;
    }
  };
  for (const { keys } of transaction.if) look(keys, Number.POSITIVE_INFINITY, false);
  for (const step of [...transaction.do, ...transaction.else] as Operation[])
    if (step.type === "put") look(oneKey(step.key), 1, true);
    else if (step.type === "get") look(step.keys, step.limit, true);
    else look(step.keys, Number.POSITIVE_INFINITY, false);
  return { count, bytes };
}

export function tooCostly(): Error {
  return new StoreLimitError(
    `A client's transaction may look at ${keysMax} keys, and return ${resultBytesMax} bytes. Use smaller ranges, or read with range().`,
  );
}

/** Adds up the costs in several shards. Throws `StoreLimitError`. */
export function totalOf(costs: readonly Cost[]): Cost {
  const sum = (what: keyof Cost): number => costs.reduce((all, cost) => all + cost[what], 0);
  const [count, bytes] = [sum("count"), sum("bytes")];
  if (count > keysMax || bytes > resultBytesMax) throw tooCostly();
  return { count, bytes };
}

/**
 * The cost of a transaction that only compares and changes a few single keys, which needs no state; otherwise undefined. A put
 * returns the value that it replaces, but the writer of that value has paid for its size.
 */
export function costOfFewKeys(transaction: Transaction): Cost | undefined {
  const count = transaction.if.length + transaction.do.length + transaction.else.length;
  return hasFewKeys(transaction) ? { count, bytes: 0 } : undefined;
}

export function charge(caller: Caller, { count, bytes }: Cost): void {
  caller.charge(count / keysPerCall, bytes);
}

/** A listing's page may be cut short, and the client then asks for the rest. */
export function bounded(query: Query): Query {
  return isListing(query) ? { ...query, do: [{ ...query.do[0], bytesMax: batchBytes }] } : query;
}

/**
 * `costOf` cannot see the transaction's own puts, or the writes that enter the log before it. This limit keeps the transaction
 * from multiplying their size. Throws `StoreLimitError`.
 */
export function demandFewOverlaps(transaction: Transaction): void {
  const compared = transaction.if.map(({ keys }) => keys).filter((keys) => !isOneKey(keys));
  for (const steps of [transaction.do, transaction.else] as (readonly Operation[])[]) {
    if (compared.length + steps.length <= overlapsMax) continue;
    const ranges = steps.map((step) => (step.type === "put" ? oneKey(step.key) : step.keys));
    if (deepestOverlap([...compared, ...ranges]) > overlapsMax)
      throw new StoreLimitError(
        `In a client's transaction that writes, at most ${overlapsMax} steps and ranges may include the same key. Read each key once.`,
      );
  }
}

/** The largest number of these ranges that have a key in common. */
function deepestOverlap(ranges: readonly KeyRange[]): number {
  const filled = ranges.filter(({ from, to }) => to === null || from < to);
  const ends = filled.flatMap(({ to }) => to ?? []).sort();
  const starts = filled.map(({ from }) => from).sort();
  let [deepest, ended] = [0, 0];
  for (const [i, from] of starts.entries()) {
    while (ended < ends.length && ends[ended]! <= from) ended++;
    deepest = Math.max(deepest, i + 1 - ended);
  }
  return deepest;
}
