import type { Answer, Answers, Comparison, Operation, Relation, Transaction } from "./commands.ts";
import type { Bytes } from "./key-range.ts";
import { type Keyspace, type KeyValue, plain } from "./keyspace.ts";
import { type LeaseId, leaseOf } from "./lease-id.ts";

/** As in etcd, all fields of a missing key are 0, and comparisons with its value never hold. */
const absent = { value: null, version: 0, created: 0, revision: 0, lease: 0 };

export function holds(keyspace: Keyspace, comparison: Comparison, revision?: number): boolean {
  const { keys, target, relation } = comparison;
  const operand = comparison.exactLease ?? comparison.operand;
  let isEmpty = true;
  for (const found of keyspace.in(keys, revision)) {
    if (!compares(target === "lease" ? leaseOf(found) : found[target], relation, operand)) return false;
    isEmpty = false;
  }
  return !isEmpty || compares(absent[target], relation, operand);
}

function compares(found: Bytes | LeaseId | null, relation: Relation, operand: Bytes | LeaseId): boolean {
  if (found === null) return false;
  if (relation === "=") return found === operand;
  if (relation === "!=") return found !== operand;
  return relation === "<" ? found < operand : found > operand;
}

/** The operations to execute. All comparisons, even of nested transactions, are evaluated before anything changes. */
export interface TransactionPlan {
  readonly succeeded: boolean;
  readonly steps: readonly (Operation | TransactionPlan)[];
}

export function planOf(keyspace: Keyspace, transaction: Transaction, revision?: number): TransactionPlan {
  const succeeded = transaction.if.every((comparison) => holds(keyspace, comparison, revision));
  const steps = succeeded ? transaction.do : transaction.else;
  return {
    succeeded,
    steps: steps.map((step) => (step.type === "nested" ? planOf(keyspace, step, revision) : step)),
  };
}

export function operationsOf({ steps }: TransactionPlan): readonly Operation[] {
  // Few plans are nested, and `flatMap` is slow.
  if (steps.every((step): step is Operation => !("steps" in step))) return steps;
  return steps.flatMap((step) => ("steps" in step ? operationsOf(step) : [step]));
}

/** Executes a plan. The answers have the same structure as the plan. */
export function execute(plan: TransactionPlan, perform: (operation: Operation) => Answer): Answers {
  const answers = plan.steps.map((step) => ("steps" in step ? execute(step, perform) : perform(step)));
  return { succeeded: plan.succeeded, answers };
}

/** An upper bound on the number of keys that the operations change. Stops counting above `limit`. */
export function countChanges(keyspace: Keyspace, operations: readonly Operation[], limit: number): number {
  let count = 0;
  for (const operation of operations)
    if (operation.type === "put") count++;
    else if (operation.type === "delete")
      for (const _ of keyspace.in(operation.keys)) if (++count > limit) return count;
  return count;
}

/** Called for each change, with the previous entry. */
export type OnChange = (key: Bytes, before: KeyValue | undefined, lease: LeaseId) => void;

/** Executes one operation, which sees the changes of the operations before it. */
export function perform(
  keyspace: Keyspace,
  operation: Operation,
  onChange: OnChange,
  revision?: number,
): Answer {
  if (operation.type === "get") {
    const { keys, limit, counts, revision: at = revision } = operation;
    return counts && at !== undefined
      ? keyspace.countedPage(keys, limit, at)
      : keyspace.page(keys, limit, at, operation.bytesMax);
  }
  if (operation.type === "put") {
    const { key, value, lease, exactLease } = operation;
    const before = keyspace.put(key, value, lease, exactLease);
    onChange(key, before, leaseOf(operation));
    return { previous: before ? plain(before) : null };
  }
  const keys = [...keyspace.in(operation.keys)];
  for (const { key } of keys) onChange(key, keyspace.delete(key), 0);
  return { deleted: keys.length };
}
