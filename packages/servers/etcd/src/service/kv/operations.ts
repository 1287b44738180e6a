import {
  type Answer,
  type Answers,
  type Comparison,
  fromLatin1,
  type KeyRange,
  leaseFields,
  leaseOf,
  type Operation,
  type Page,
  type Step,
  type KeyValue as Stored,
  type Transaction,
  toLatin1,
} from "@coterie/store/internal/face";
import * as errors from "../../etcd-errors.ts";
import type {
  Compare,
  DeleteRangeResponse,
  KeyValue,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
} from "../../gen/etcd.ts";
import { rangeOfKey } from "../../key-range.ts";

/** The limit of a read that needs all keys of its range. */
const all = 2 ** 31;

export function rangeOf(key: Uint8Array, end: Uint8Array): KeyRange {
  if (key.length === 0) throw errors.emptyKey();
  return rangeOfKey(toLatin1(key), toLatin1(end));
}

export function keyValue(stored: Stored, keysOnly = false): KeyValue {
  return {
    key: fromLatin1(stored.key),
    createRevision: stored.created,
    modRevision: stored.revision,
    version: stored.version,
    value: keysOnly ? new Uint8Array(0) : fromLatin1(stored.value),
    lease: stored.lease === 0 ? "0" : String(leaseOf(stored)),
  };
}

const sortings = [
  ({ key }: Stored) => key,
  ({ version }: Stored) => version,
  ({ created }: Stored) => created,
  ({ revision }: Stored) => revision,
  ({ value }: Stored) => value,
] as const;

/** How many keys a query must read. Only a request that filters or sorts needs the whole range. */
function keysNeeded(request: RangeRequest): number {
  const {
    minModRevision,
    maxModRevision,
    minCreateRevision,
    maxCreateRevision,
    limit,
    sortOrder,
    sortTarget,
  } = request;
  if (request.countOnly) return 0;
  const isFiltered = minModRevision || maxModRevision || minCreateRevision || maxCreateRevision;
  return limit <= 0 || isFiltered || sortTarget !== 0 || sortOrder === 2 ? all : limit;
}

function getOf(request: RangeRequest, isQuery: boolean): Operation {
  const keys = rangeOf(request.key, request.rangeEnd);
  if (!(request.sortTarget in sortings) || request.sortOrder < 0 || request.sortOrder > 2)
    throw errors.invalidSort();
  // Only queries can count, so a command reads the whole range.
  const get: Operation = isQuery
    ? { type: "get", keys, limit: keysNeeded(request), counts: true }
    : { type: "get", keys, limit: all };
  return request.revision > 0 ? { ...get, revision: request.revision } : get;
}

function rangeResponse(
  request: RangeRequest,
  { entries, count = entries.length, more: isCut }: Page,
): RangeResponse {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision, limit } = request;
  const isWithin = (value: number, min: number, max: number): boolean =>
    value >= min && (max === 0 || value <= max);
  let kvs = entries.filter(
    ({ revision, created }) =>
      isWithin(revision, minModRevision, maxModRevision) &&
      isWithin(created, minCreateRevision, maxCreateRevision),
  );
  const by = sortings[request.sortTarget];
  const order = request.sortOrder === 0 && request.sortTarget !== 0 ? 1 : request.sortOrder;
  if (order !== 0) {
    const sign = order === 2 ? -1 : 1;
    kvs = [...kvs].sort((a, b) => (by(a) < by(b) ? -sign : by(a) > by(b) ? sign : 0));
  }
  const more = isCut || (limit > 0 && kvs.length > limit);
  const shown = request.countOnly ? [] : more ? kvs.slice(0, limit) : kvs;
  return {
    header: undefined,
    kvs: shown.map((stored) => keyValue(stored, request.keysOnly)),
    more: request.countOnly ? false : more,
    count,
  };
}

/** The store operations for a request, and the conversion of their results to etcd's response. */
export interface Plan {
  readonly operations: readonly Step[];
  /** Expects one result for each operation. */
  toResponse(answers: readonly Answer[]): ResponseOp["response"];
}

/** `isQuery`: whether the request is part of a read that does not go through the log. */
export function planOf({ request }: RequestOp, isQuery: boolean = false): Plan {
  if (request === undefined) throw errors.keyNotFound();
  switch (request.$case) {
    case "requestRange": {
      const { value } = request;
      return {
        operations: [getOf(value, isQuery)],
        toResponse: ([page]) => ({ $case: "responseRange", value: rangeResponse(value, page as Page) }),
      };
    }
    case "requestPut": {
      const { value } = request;
      return {
        operations: [putOf(value)],
        toResponse: ([answer]) => ({ $case: "responsePut", value: putResponse(value, answer!) }),
      };
    }
    case "requestDeleteRange": {
      const { value } = request;
      const keys = rangeOf(value.key, value.rangeEnd);
      const before: readonly Operation[] = value.prevKv ? [{ type: "get", keys, limit: all }] : [];
      return {
        operations: [...before, { type: "delete", keys }],
        toResponse: (answers) => ({ $case: "responseDeleteRange", value: deleteResponse(answers) }),
      };
    }
    case "requestTxn": {
      const branches = branchesOf(request.value, isQuery);
      return {
        operations: [{ type: "nested", ...branches.transaction }],
        toResponse: ([answers]) => {
          const { succeeded, answers: each } = answers as Answers;
          const value = { header: undefined, succeeded, responses: branches.toResponse(succeeded, each) };
          return { $case: "responseTxn", value };
        },
      };
    }
  }
}

/** A store transaction, and the conversion of its results to responses. */
export interface Branches {
  readonly transaction: Transaction;
  toResponse(succeeded: boolean, answers: readonly Answer[]): ResponseOp[];
}

export function branchesOf({ compare, success, failure }: TxnRequest, isQuery: boolean = false): Branches {
  const [first, second] = [success, failure].map((requests) =>
    requests.map((one) => planOf(one, isQuery)),
  ) as [Plan[], Plan[]];
  const operationsOf = (plans: readonly Plan[]): Step[] => plans.flatMap(({ operations }) => operations);
  return {
    transaction: { if: compare.map(comparisonOf), do: operationsOf(first), else: operationsOf(second) },
    toResponse: (succeeded, answers) => responsesOf(succeeded ? first : second, answers),
  };
}

/** Creates the response for each plan from the results of the plan's own operations. */
function responsesOf(plans: readonly Plan[], answers: readonly Answer[]): ResponseOp[] {
  let at = 0;
  return plans.map(({ operations, toResponse }) => {
    const own = answers.slice(at, at + operations.length);
    at += operations.length;
    return { response: toResponse(own) };
  });
}

export function putOf({ key, value, lease, ignoreValue, ignoreLease }: PutRequest): Operation {
  if (key.length === 0) throw errors.emptyKey();
  if (ignoreValue && value.length > 0) throw errors.valueProvided();
  if (ignoreLease && lease !== "0") throw errors.leaseProvided();
  return { type: "put", key: toLatin1(key), value: toLatin1(value), ...leaseFields(lease) };
}

export function putResponse({ prevKv }: PutRequest, answer: Answer): PutResponse {
  const { previous } = answer as Extract<Answer, { readonly previous: unknown }>;
  return { header: undefined, prevKv: prevKv && previous ? keyValue(previous) : undefined };
}

export function deleteResponse(answers: readonly Answer[]): DeleteRangeResponse {
  const { deleted } = answers.at(-1) as Extract<Answer, { readonly deleted: number }>;
  const before = answers.length > 1 ? (answers[0] as Page).entries : [];
  return { header: undefined, deleted, prevKvs: before.map((stored) => keyValue(stored)) };
}

const relations = ["=", ">", "<", "!="] as const;
const targets = ["version", "created", "revision", "value", "lease"] as const;
/** The field of a comparison that holds the operand for each target. */
const operandFields = ["version", "createRevision", "modRevision", "value", "lease"] as const;

export function comparisonOf({ key, rangeEnd, result, target, targetUnion }: Compare): Comparison {
  const about = { keys: rangeOf(key, rangeEnd), target: targets[target]!, relation: relations[result]! };
  // As in etcd, an operand for another target counts as empty.
  if (targetUnion?.$case !== operandFields[target] || targetUnion === undefined)
    return { ...about, operand: about.target === "value" ? "" : 0 };
  if (targetUnion.$case === "value") return { ...about, operand: toLatin1(targetUnion.value) };
  if (targetUnion.$case !== "lease") return { ...about, operand: targetUnion.value };
  const { lease, ...exact } = leaseFields(targetUnion.value);
  return { ...about, operand: lease, ...exact };
}
