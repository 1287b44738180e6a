import { refuseUnknown } from "@coterie/options";
import { bytesOf, type Data, type Keys, keyOf, rangeOf } from "./bytes.ts";
import type { Answer, Comparison, Operation, Relation, Transaction } from "./core/commands.ts";
import { contains, isOneKey } from "./core/key-range.ts";
import type { Page as StoredPage } from "./core/keyspace/keyspace.ts";
import { Entry } from "./entry.ts";
import { StoreOptionError } from "./errors.ts";

/**
 * A condition for a key, or for each key in a range: `["stock/apples", "value", "=", "3"]`. A missing key has `version` 0, and
 * conditions on the `value` of a missing key never hold.
 */
export type Condition =
  | readonly [keys: Keys, field: "value", relation: Relation, operand: Data]
  | readonly [
      keys: Keys,
      field: "version" | "created" | "revision" | "lease",
      relation: Relation,
      operand: number,
    ];

export interface PutOptions {
  /** Deletes the key when this lease ends. A put without `lease` detaches the key from its lease. */
  readonly lease?: { readonly id: number } | undefined;
}

/** One step of a transaction. */
export type Step =
  | ({ readonly put: Data; readonly value: Data } & PutOptions)
  | { readonly delete: Keys }
  | { readonly get: Data }
  | { readonly range: Keys; readonly limit?: number };

/** The result of a step: the entry, up to 1,000 entries, the number of deleted keys, or the previous entry of a put. */
export type StepResult<Of> = Of extends { readonly range: Keys }
  ? readonly Entry[]
  : Of extends { readonly delete: Keys }
    ? number
    : Entry | null;

type StepResults<Steps extends readonly Step[]> = {
  readonly [Index in keyof Steps]: StepResult<Steps[Index]>;
};

export interface Txn<Do extends readonly Step[], Else extends readonly Step[]> {
  /** `do` is executed only if all conditions hold. Default: no conditions. */
  readonly if?: readonly Condition[];
  readonly do?: Do;
  /** Executed if a condition does not hold. Default: nothing. */
  readonly else?: Else;
}

export type TxnResult<Do extends readonly Step[], Else extends readonly Step[]> =
  | { readonly succeeded: true; readonly revision: number; readonly results: StepResults<Do> }
  | { readonly succeeded: false; readonly revision: number; readonly results: StepResults<Else> };

export const partsMax = 4_096;
export const pageMax = 1_000;

const relations: readonly unknown[] = ["=", "!=", "<", ">"];
const fields: readonly unknown[] = ["value", "version", "created", "revision", "lease"];
/** The fields of each kind of step. The first field names the kind. */
const stepNames: readonly (readonly string[])[] = [
  ["put", "value", "lease"],
  ["delete"],
  ["get"],
  ["range", "limit"],
];

const txnHints: ReadonlyMap<string, string> = new Map([["then", "Pass these steps as do."]]);

/** Validates a transaction before it reaches the log. Throws `StoreOptionError`. */
export function transactionOf(txn: Txn<readonly Step[], readonly Step[]>): Transaction {
  if (typeof txn !== "object" || txn === null || Array.isArray(txn))
    throw new StoreOptionError("A transaction is { if, do, else }.");
  refuseUnknown("txn", txn, ["if", "do", "else"], StoreOptionError, txnHints);
  const parts = { if: txn.if ?? [], do: txn.do ?? [], else: txn.else ?? [] };
  for (const [name, list] of Object.entries(parts)) {
    if (!Array.isArray(list)) throw new StoreOptionError(`${name} must be a list.`);
    if (list.length > partsMax)
      throw new StoreOptionError(`${name} may have at most ${partsMax} members, not ${list.length}.`);
  }
  return {
    if: parts.if.map(comparisonOf),
    do: operationsOf(parts.do),
    else: operationsOf(parts.else),
  };
}

function comparisonOf(condition: Condition): Comparison {
  const [keys, target, relation, operand] = Array.isArray(condition) ? condition : [];
  if (keys === undefined || condition.length > 4 || !fields.includes(target) || !relations.includes(relation))
    throw new StoreOptionError(
      'A condition is [keys, field, relation, operand], such as ["stock/apples", "version", "=", 0]; fields are value, version, created, revision and lease, relations =, !=, < and >.',
    );
  const range = rangeOf(keys);
  if (target === "value")
    return { keys: range, target, relation: relation!, operand: bytesOf(operand as Data, "A value") };
  if (!Number.isSafeInteger(operand))
    throw new StoreOptionError(`${target} must be compared with a whole number, not ${String(operand)}.`);
  return { keys: range, target: target!, relation: relation!, operand: operand as number };
}

function operationsOf(steps: readonly Step[]): Operation[] {
  return demandDistinct(steps.map(operationOf));
}

/** A transaction may change each key only once. */
export function demandDistinct(operations: Operation[]): Operation[] {
  if (operations.length < 2) return operations;
  const keysPut = operations.flatMap((operation) => (operation.type === "put" ? operation.key : []));
  const put = new Set(keysPut);
  if (put.size < keysPut.length) throw new StoreOptionError("A transaction puts a key twice: put it once.");
  const deleted = operations.flatMap((operation) => (operation.type === "delete" ? operation.keys : []));
  for (const keys of deleted)
    if (isOneKey(keys) ? put.has(keys.from) : [...put].some((key) => contains(keys, key)))
      throw new StoreOptionError("A transaction puts and deletes the same key: do one of them.");
  return operations;
}

function operationOf(step: Step): Operation {
  if (typeof step === "object" && step !== null) {
    const kind = stepNames.find(([name]) => name! in step);
    if (kind) refuseUnknown(`A step that has ${kind[0]}`, step, kind, StoreOptionError);
    if ("put" in step) return putOf(step.put, step.value, step);
    if ("delete" in step) return { type: "delete", keys: rangeOf(step.delete) };
    if ("get" in step) return { type: "get", keys: rangeOf(keyOf(step.get) && step.get), limit: 1 };
    if ("range" in step) return { type: "get", keys: rangeOf(step.range), limit: limitOf(step.limit) };
  }
  throw new StoreOptionError(
    "A step is { put, value }, { get }, { delete }, or { range }, each with a key or keys.",
  );
}

export function putOf(
  key: Data,
  value: Data,
  { lease }: PutOptions,
): Extract<Operation, { readonly type: "put" }> {
  const id = lease === undefined ? 0 : lease?.id;
  if (!Number.isSafeInteger(id) || (lease && id === 0))
    throw new StoreOptionError("lease must be a lease that store.lease() has returned.");
  return { type: "put", key: keyOf(key), value: bytesOf(value, "A value"), lease: id };
}

export function limitOf(limit: number = pageMax): number {
  if (Number.isSafeInteger(limit) && limit >= 1 && limit <= pageMax) return limit;
  throw new StoreOptionError(`limit must be a whole number from 1 to ${pageMax}, not ${String(limit)}.`);
}

/** Converts the store's answer to a step for the caller. */
export function resultOf(answer: Answer, step: Step): Entry | readonly Entry[] | number | null {
  if ("deleted" in answer) return answer.deleted;
  if ("previous" in answer) return answer.previous && new Entry(answer.previous);
  const entries = entriesOf(answer as StoredPage);
  return "range" in step ? entries : (entries[0] ?? null);
}

export function entriesOf({ entries }: StoredPage): Entry[] {
  return entries.map((found) => new Entry(found));
}
