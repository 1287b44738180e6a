import type { Answer, Answers, Comparison, Operation, Relation, Transaction } from "./commands.ts";
import { type Bytes, isOneKey, type KeyRange } from "./key-range.ts";
import type { Keyspace } from "./keyspace/keyspace.ts";
import { type KeyValue, plain } from "./keyspace/versions.ts";
import { type LeaseId, leaseOf } from "./lease-id.ts";
import { type Steps, workOf } from "./steps.ts";

/** As in etcd, all fields of a missing key are 0, and comparisons with its value never hold. */
const absent = { value: null, version: 0, created: 0, revision: 0, lease: 0 };

/** A delete looks up this many keys at a time, because it cannot change the keys while it lists them. */
const listedAtOnce = 64;

function* holds(keyspace: Keyspace, comparison: Comparison, revision?: number): Steps<boolean> {
  const { keys, target, relation } = comparison;
  const operand = comparison.exactLease ?? comparison.operand;
  let isEmpty = true;
  for (const found of keyspace.in(keys, revision)) {
    if (!compares(target === "lease" ? leaseOf(found) : found[target], relation, operand)) return false;
    isEmpty = false;
    if (keyspace.step.ends(workOf(found))) yield;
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

export function* planOf(
  keyspace: Keyspace,
  transaction: Transaction,
  revision?: number,
): Steps<TransactionPlan> {
  let succeeded = true;
  for (const comparison of transaction.if) succeeded &&= yield* holds(keyspace, comparison, revision);
  const steps: (Operation | TransactionPlan)[] = [];
  for (const step of succeeded ? transaction.do : transaction.else)
    steps.push(step.type === "nested" ? yield* planOf(keyspace, step, revision) : step);
  return { succeeded, steps };
}

export function operationsOf({ steps }: TransactionPlan): readonly Operation[] {
  // Few plans are nested, and `flatMap` is slow.
  if (steps.every((step): step is Operation => !("steps" in step))) return steps;
  return steps.flatMap((step) => ("steps" in step ? operationsOf(step) : [step]));
}

/** Whether the operations may change more than `limit` keys. A key counts once for each operation that includes it. */
export function* changesMoreThan(
  keyspace: Keyspace,
  operations: readonly Operation[],
  limit: number,
): Steps<boolean> {
  let [count, deletedMax] = [0, 0];
  for (const operation of operations)
    if (operation.type === "put") count++;
    else if (operation.type === "delete") deletedMax += isOneKey(operation.keys) ? 1 : keyspace.size;
  if (count + deletedMax <= limit) return false;
  for (const operation of operations)
    for (const _ of operation.type === "delete" ? keyspace.keysIn(operation.keys) : []) {
      if (++count > limit) return true;
      if (keyspace.step.ends(1)) yield;
    }
  return count > limit;
}

/** Called for each change, with the previous entry. */
export type OnChange = (key: Bytes, before: KeyValue | undefined, lease: LeaseId) => void;

/** Executes a plan. Each operation sees the changes of the operations before it. The answers have the plan's structure. */
export function* execute(
  keyspace: Keyspace,
  plan: TransactionPlan,
  onChange: OnChange,
  revision?: number,
): Steps<Answers> {
  const answers: Answer[] = [];
  for (const step of plan.steps) {
    let work = 1;
    if ("steps" in step) answers.push(yield* execute(keyspace, step, onChange, revision));
    else if (step.type === "delete" && isOneKey(step.keys)) {
      const before = keyspace.delete(step.keys.from);
      if (before) onChange(before.key, before, 0);
      answers.push({ deleted: before ? 1 : 0 });
      if (before) work += workOf(before);
    } else if (step.type === "delete")
      answers.push({ deleted: yield* deleteRange(keyspace, step.keys, onChange) });
    else if (step.type === "put") {
      const before = keyspace.put(step.key, step.value, step.lease, step.exactLease);
      onChange(step.key, before, leaseOf(step));
      answers.push({ previous: before ? plain(before) : null });
      if (before) work = workOf(before);
    } else {
      const { keys, limit, counts, bytesMax, revision: at = revision } = step;
      const page =
        counts && at !== undefined
          ? keyspace.countedPage(keys, limit, at)
          : keyspace.page(keys, limit, at, bytesMax);
      answers.push(page);
      for (const entry of page.entries) work += workOf(entry);
    }
    if (keyspace.step.ends(work)) yield;
  }
  return { succeeded: plan.succeeded, answers };
}

/** Returns the number of deleted keys. */
export function* deleteRange(keyspace: Keyspace, { from, to }: KeyRange, onChange: OnChange): Steps<number> {
  for (let [start, deleted] = [from, 0]; ;) {
    const keys: Bytes[] = [];
    for (const key of keyspace.keysIn({ from: start, to })) if (keys.push(key) === listedAtOnce) break;
    for (const key of keys) {
      const before = keyspace.delete(key)!;
      onChange(key, before, 0);
      if (keyspace.step.ends(workOf(before))) yield;
    }
    deleted += keys.length;
    if (keys.length < listedAtOnce) return deleted;
    start = `${keys.at(-1)}\0`;
  }
}
