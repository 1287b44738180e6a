import {
  type Comparison,
  leaseOf,
  type Operation,
  oneKey,
  type Page,
  type Transaction,
  toLatin1,
} from "@coterie/store/internal/face";
import * as errors from "../../etcd-errors.ts";
import type { PutRequest, RequestOp, TxnRequest } from "../../gen/etcd.ts";
import { comparisonOf } from "./operations.ts";

// Partial puts have `ignore_value` or `ignore_lease`. The store has no such operation, so the server reads the keys first. Then
// it puts them only if they have not changed since.

function partialPut({ request }: RequestOp): PutRequest | undefined {
  const isKeeping =
    request?.$case === "requestPut" && (request.value.ignoreValue || request.value.ignoreLease);
  return isKeeping ? request.value : undefined;
}

/** Whether the transaction has partial puts. Throws if a nested transaction has them. */
export function hasPartialPuts({ success, failure }: TxnRequest): boolean {
  const requests = [...success, ...failure];
  for (const { request } of requests)
    if (request?.$case === "requestTxn" && hasPartialPuts(request.value)) throw errors.nestedPartialPut();
  return requests.some((request) => partialPut(request) !== undefined);
}

/** A query that reads the keys of the partial puts. It reads only the branch that the transaction would currently take. */
export function lookupOfPartialPuts({ compare, success, failure }: TxnRequest): Transaction {
  const reads = (requests: readonly RequestOp[]): readonly Operation[] =>
    requests
      .map(partialPut)
      .filter((put) => put !== undefined)
      .map(({ key }) => ({ type: "get", keys: oneKey(toLatin1(key)), limit: 1 }));
  return { if: compare.map(comparisonOf), do: reads(success), else: reads(failure) };
}

/** Adds the values and leases that were read to the requests. The conditions require that these have not changed since. */
export function completePuts(
  requests: readonly RequestOp[],
  pages: readonly Page[],
): { readonly requests: RequestOp[]; readonly conditions: readonly Comparison[] } {
  const conditions: Comparison[] = [];
  const complete = (asked: RequestOp): RequestOp => {
    const put = partialPut(asked);
    if (put === undefined) return asked;
    const entry = pages[conditions.length]!.entries[0];
    if (entry === undefined) throw errors.keyNotFound();
    const keys = oneKey(entry.key);
    conditions.push({ keys, target: "revision", relation: "=", operand: entry.revision });
    const value = put.ignoreValue ? Buffer.from(entry.value, "latin1") : put.value;
    const lease = put.ignoreLease ? String(leaseOf(entry)) : put.lease;
    const whole = { ...put, value, lease, ignoreValue: false, ignoreLease: false };
    return { request: { $case: "requestPut", value: whole } };
  };
  return { requests: requests.map(complete), conditions };
}
