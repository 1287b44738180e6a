import { HistoryError } from "../errors.ts";
import { assertHistory, type History, type ProcessId } from "../history/operation.ts";

/** A key that transactions read and write. */
export type Key = string | number;

/** A written value. */
export type Value = string | number;

/**
 * One step of a list-append transaction. `["append", key, value]` appends to the key's list. `["r", key, list]` reads the whole list,
 * which is null in the input, and in the output of a key that was never written.
 */
export type ListAppendStep =
  readonly ["append", Key, Value] | readonly ["r", Key, (readonly Value[] | null)?];

/** One step of a register transaction: `["w", key, value]` writes, `["r", key, value]` reads. */
export type RegisterStep = readonly ["w", Key, Value] | readonly ["r", Key, (Value | null)?];

/** How a transaction ended. */
export type TransactionStatus = "committed" | "aborted" | "unknown";

/** One transaction, prepared for the analysis. */
export interface Transaction<Step> {
  /** Index in the history. */
  readonly index: number;
  readonly process: ProcessId;
  readonly status: TransactionStatus;
  /** Whether its reads must be valid: it committed, or it chose to roll back because of them. */
  readonly hasResult: boolean;
  readonly invokedAt: number;
  /** Infinity if it has no result. */
  readonly completedAt: number;
  /** Includes the values read if the transaction has a result. */
  readonly steps: readonly Step[];
}

const STATUS = { ok: "committed", failed: "aborted", unknown: "unknown" } as const;

/** Whether an output ends with `["abort"]`: the transaction chose to roll back because of what it had read. */
export function isRefusal(output: readonly unknown[]): boolean {
  const last = output.at(-1);
  return Array.isArray(last) && last.length === 1 && last[0] === "abort";
}

/**
 * Converts operations to transactions: `ok` means committed or refused, `failed` means rolled back. Throws `HistoryError` for
 * steps that `isStep` rejects.
 */
export function transactionsOf<Step>(
  history: History,
  isStep: (step: unknown) => step is Step,
): Transaction<Step>[] {
  assertHistory(history);
  return history.map((operation, index) => {
    const hasResult = operation.outcome === "ok";
    const recorded: unknown = hasResult ? operation.output : operation.input;
    if (!Array.isArray(recorded))
      throw new HistoryError("a transaction must be an array of steps", { operation: index });
    const refused = hasResult && isRefusal(recorded);
    const steps = refused ? recorded.slice(0, -1) : recorded;
    const bad = steps.findIndex((step) => !isStep(step));
    if (bad >= 0)
      throw new HistoryError(`step ${bad} is not a step of this model: ${JSON.stringify(steps[bad])}`, {
        operation: index,
      });
    return {
      index,
      process: operation.process,
      status: refused ? "aborted" : STATUS[operation.outcome],
      hasResult,
      invokedAt: operation.invokedAt,
      completedAt: hasResult ? operation.completedAt : Number.POSITIVE_INFINITY,
      steps: steps as readonly Step[],
    };
  });
}

export function isListAppendStep(step: unknown): step is ListAppendStep {
  if (!Array.isArray(step) || !isScalar(step[1])) return false;
  if (step[0] === "append") return step.length === 3 && isScalar(step[2]);
  const list: unknown = step[2] ?? [];
  return step[0] === "r" && step.length <= 3 && Array.isArray(list) && list.every(isScalar);
}

export function isRegisterStep(step: unknown): step is RegisterStep {
  if (!Array.isArray(step) || !isScalar(step[1])) return false;
  if (step[0] === "w") return step.length === 3 && isScalar(step[2]);
  return step[0] === "r" && step.length <= 3 && isScalar(step[2] ?? 0);
}

function isScalar(value: unknown): value is Key {
  return typeof value === "string" || (typeof value === "number" && !Number.isNaN(value));
}

/** The writer of a value. */
export interface Write {
  readonly transaction: number;
  /** False if the same transaction wrote the key again later, so that other transactions must never see this value. */
  readonly final: boolean;
  readonly aborted: boolean;
}

/** Every write of a history by key and value. */
export type Writes = ReadonlyMap<Key, ReadonlyMap<Value, Write>>;

/**
 * Returns the writer of each value. Throws `HistoryError` if a value is written to a key twice, because the writer of a read
 * value would be ambiguous.
 */
export function writesOf(
  transactions: readonly Transaction<readonly [string, Key, unknown?]>[],
  verb: "append" | "w",
): Writes {
  const writes = new Map<Key, Map<Value, Write>>();
  for (const { index, steps, status } of transactions) {
    const aborted = status === "aborted";
    const latest = new Map<Key, Value>();
    for (const [name, key, written] of steps) {
      if (name !== verb) continue;
      const value = written as Value;
      const ofKey = writes.get(key) ?? new Map<Value, Write>();
      writes.set(key, ofKey);
      const other = ofKey.get(value);
      if (other)
        throw new HistoryError(
          `it writes ${JSON.stringify(value)} to key ${JSON.stringify(key)}, like operation ${other.transaction}: values must be unique per key`,
          { operation: index },
        );
      const before = latest.get(key);
      if (before !== undefined) ofKey.set(before, { transaction: index, final: false, aborted });
      ofKey.set(value, { transaction: index, final: true, aborted });
      latest.set(key, value);
    }
  }
  return writes;
}
