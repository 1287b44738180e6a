import {
  type KeyRange,
  type LeaseId,
  leaseOf,
  oneKey,
  type Step,
  toLatin1,
} from "@coterie/store/internal/face";
import type { Rights } from "../../access/rights.ts";
import * as errors from "../../etcd-errors.ts";
import type { RequestOp, ResponseHeader, ResponseOp, TxnRequest } from "../../gen/etcd.ts";
import { rangeOf } from "./operations.ts";

/** Throws if a transaction has too many operations, as etcd does before any other check. */
export function checkOperationCount(request: TxnRequest, left: number): void {
  const { compare, success, failure } = request;
  const count = Math.max(compare.length, success.length, failure.length);
  if (count > left) throw errors.tooManyOperations();
  for (const { request: inner } of [...success, ...failure])
    if (inner?.$case === "requestTxn") checkOperationCount(inner.value, left - count);
}

interface Touched {
  readonly put: Set<string>;
  readonly deleted: KeyRange[];
}

/** Throws if a transaction changes a key twice. The two branches of a nested transaction may put the same key. */
export function checkDuplicateKeys(requests: readonly RequestOp[]): Touched {
  const deleted = requests.flatMap(({ request }) =>
    request?.$case === "requestDeleteRange" ? [rangeOf(request.value.key, request.value.rangeEnd)] : [],
  );
  const put = new Set<string>();
  const add = (key: string, isFine = !put.has(key)): void => {
    // etcd accepts a put into a deleted range without an end. Clients use this to replace all keys at once.
    const isGone = deleted.some(({ from, to }) => to !== null && key >= from && key < to);
    if (!isFine || isGone) throw errors.duplicateKey();
    put.add(key);
  };
  for (const { request } of requests) {
    if (request?.$case !== "requestTxn") continue;
    const [first, second] = [request.value.success, request.value.failure].map(checkDuplicateKeys) as [
      Touched,
      Touched,
    ];
    for (const key of first.put) add(key);
    for (const key of second.put) add(key, first.put.has(key) || !put.has(key));
    deleted.push(...first.deleted, ...second.deleted);
  }
  for (const { request } of requests) if (request?.$case === "requestPut") add(toLatin1(request.value.key));
  return { put, deleted };
}

/** All ranges, puts and deletes of a transaction, in both branches and at any depth. */
export function leavesOf({ success, failure }: TxnRequest): RequestOp["request"][] {
  return [...success, ...failure].flatMap(({ request }) =>
    request?.$case === "requestTxn" ? leavesOf(request.value) : [request],
  );
}

/** Returns the keys of a lease. */
export type LeaseKeys = (lease: LeaseId) => Iterable<string>;

/** Throws unless the caller may write all keys of a lease, because the keys are deleted when the lease ends. */
export function requireLease(lease: LeaseId, rights: Rights, keysOfLease: LeaseKeys): void {
  rights.requireLogin();
  if (rights.hasFullAccess) return;
  for (const key of keysOfLease(lease)) rights.requireWrite(oneKey(key));
}

/** Throws unless the caller may read the previous values that puts with `prev_kv` return. Only the requests have this flag. */
export function requirePrevious(requests: readonly RequestOp[], rights: Rights): void {
  for (const { request } of requests) {
    if (request?.$case === "requestPut" && request.value.prevKv)
      rights.requireRead(oneKey(toLatin1(request.value.key)));
    else if (request?.$case === "requestTxn")
      requirePrevious([...request.value.success, ...request.value.failure], rights);
  }
}

/** Throws unless the caller has the permissions for both branches. */
export function requireSteps(steps: readonly Step[], rights: Rights, keysOfLease: LeaseKeys): void {
  for (const step of steps) {
    if (step.type === "put") {
      rights.requireWrite(oneKey(step.key));
      if (step.lease !== 0) requireLease(leaseOf(step), rights, keysOfLease);
    } else if (step.type === "delete") rights.requireWrite(step.keys);
    else if (step.type === "get") rights.requireRead(step.keys);
    else {
      for (const { keys } of step.if) rights.requireRead(keys);
      requireSteps([...step.do, ...step.else], rights, keysOfLease);
    }
  }
}

function changes({ response }: ResponseOp): boolean {
  if (response?.$case === "responseTxn") return response.value.responses.some(changes);
  if (response?.$case === "responseDeleteRange") return response.value.deleted > 0;
  return response?.$case === "responsePut";
}

/** Sets each response's revision: the previous revision for responses before the first change, otherwise the new one. */
export function addHeaders(
  responses: readonly ResponseOp[],
  revision: number,
  header: (revision: number) => ResponseHeader,
): void {
  let at = responses.some(changes) ? revision - 1 : revision;
  const add = (inner: readonly ResponseOp[]): void => {
    for (const one of inner) {
      const { response } = one;
      if (response?.$case === "responseTxn") add(response.value.responses);
      else if (changes(one)) at = revision;
      response!.value.header = header(response?.$case === "responseTxn" ? 0 : at);
    }
  };
  add(responses);
}
