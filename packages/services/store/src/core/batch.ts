// Independent writes that share a log entry. Each has its own revision and its own result.
import {
  batchVersion,
  type Done,
  type Guarded,
  type Operation,
  type Result,
  type Transaction,
} from "./commands.ts";
import { type Bytes, isOneKey } from "./key-range.ts";

/** A put whose result is only its revision. */
export type ShortPut = readonly [key: Bytes, value: Bytes, lease: number];
export type Write = ShortPut | Transaction;

/** It is not part of `Command`. */
export interface Batch extends Guarded {
  readonly type: "batch";
  /** Null stands for a write that a gateway has refused. So the results keep their places if the client sends the batch again. */
  readonly writes: readonly (Write | null)[];
  /** These two apply to each write, as in a transaction. */
  readonly after?: number;
  readonly reserveShare?: number;
}

/** A number is the revision of a `ShortPut`. Errors come from a node or a gateway, and never from the state. */
export type WriteResult = number | Result | null | { readonly error: unknown };

export interface BatchResult extends Done {
  readonly results: readonly WriteResult[];
}

export interface Size {
  /** At least the size in the log. */
  readonly bytes: number;
  /** The entries in the result. Each may be as large as a whole command. */
  readonly entries: number;
}

export const batchLimits = { count: 128, bytes: 32_768, entries: 16 } as const;

/** The field names and lengths of a short put, and of one part of a transaction. */
const overheadBytes = { put: 20, part: 100 } as const;

export const isShortPut = (write: Write): write is ShortPut => Array.isArray(write);

export const isFailure = (result: WriteResult): result is { readonly error: unknown } =>
  typeof result === "object" && result !== null && "error" in result;

export function transactionFor(write: Write): Transaction {
  if (!isShortPut(write)) return write;
  return { if: [], do: [{ type: "put", key: write[0], value: write[1], lease: write[2] }], else: [] };
}

export function resultFor(write: Write, result: Result): WriteResult {
  return isShortPut(write) && result.refused === undefined ? result.revision : result;
}

export function batchOf(writes: Batch["writes"], reserveShare?: number): Batch {
  return { type: "batch", writes, version: batchVersion, ...(reserveShare && { reserveShare }) };
}

/** Whether a log with this limit accepts the largest batch. The factor leaves room for the command's own fields. */
export const fitsBatches = (commandBytesMax: number = Number.POSITIVE_INFINITY): boolean =>
  commandBytesMax >= 2 * batchLimits.bytes;

/** Whether a transaction only compares and changes a few single keys. Its work then does not depend on the state. */
export function hasFewKeys(transaction: Transaction): boolean {
  const steps = [...transaction.do, ...transaction.else];
  return (
    transaction.if.length + steps.length <= batchLimits.entries &&
    steps.every((step) => step.type === "put" || (step.type === "delete" && isOneKey(step.keys))) &&
    transaction.if.every(({ keys }) => isOneKey(keys))
  );
}

/** Fits into no batch. */
export const unbounded: Size = { bytes: Number.POSITIVE_INFINITY, entries: 0 };

export function sizeOfWrite(write: Write): Size {
  if (isShortPut(write)) return { bytes: overheadBytes.put + write[0].length + write[1].length, entries: 0 };
  if (!hasFewKeys(write)) return unbounded;
  let [bytes, entries] = [0, 0];
  for (const { keys, operand } of write.if)
    bytes += overheadBytes.part + 2 * keys.from.length + String(operand).length;
  for (const step of [...write.do, ...write.else] as Operation[]) {
    bytes +=
      overheadBytes.part +
      (step.type === "put" ? step.key.length + step.value.length : 2 * step.keys.from.length);
    if (step.type === "put") entries++;
  }
  return { bytes, entries };
}

export function sizeOfBatch({ writes }: Batch): Size {
  let [bytes, entries] = [0, 0];
  for (const write of writes) {
    if (write === null) continue;
    const size = sizeOfWrite(write);
    bytes += size.bytes;
    entries += size.entries;
  }
  return { bytes, entries };
}
