import {
  type Answers,
  type Done,
  leaseIdOf,
  type Page,
  type Result,
  type Step,
} from "@coterie/store/internal/face";
import type { Calls } from "../../calls.ts";
import * as errors from "../../etcd-errors.ts";
import * as wire from "../../gen/etcd.ts";
import type { Backend, Caller, PermissionCheck } from "../backend.ts";
import { type Branches, branchesOf, deleteResponse, planOf, putResponse } from "./operations.ts";
import { completePuts, hasPartialPuts, lookupOfPartialPuts } from "./partial-puts.ts";
import {
  addHeaders,
  checkDuplicateKeys,
  checkOperationCount,
  leavesOf,
  requirePrevious,
  requireSteps,
} from "./transactions.ts";

/** etcd's error for each reason why the store can reject a command. */
const refusals: { readonly [reason: string]: () => Error } = {
  compacted: errors.compacted,
  future: errors.future,
  lost: errors.leaseNotFound,
  exists: errors.leaseExists,
  full: errors.noSpace,
};

/** Throws etcd's error if the store has rejected the command. */
export function done(result: Result): Done {
  if (result.refused === undefined) return result;
  throw (refusals[result.refused] ?? errors.tooManyOperations)();
}

/** Adds the calls of etcd's service KV. */
export function addKeys(calls: Calls, backend: Backend): void {
  const range = async (request: wire.RangeRequest, caller: Caller): Promise<wire.RangeResponse> => {
    const asked: wire.RequestOp = { request: { $case: "requestRange", value: request } };
    const { operations, toResponse } = planOf(asked, true);
    const query = { revision: 0, if: [], do: operations, else: [] };
    const check = checkFor(backend, [asked], operations);
    const result = done(await backend.read(query, request.serializable, caller, check));
    const response = toResponse(result.answers)!.value as wire.RangeResponse;
    return { ...response, header: backend.header(result.revision) };
  };
  calls.unary("KV/Range", wire.RangeRequest, wire.RangeResponse, range, () => true);

  const change = async (request: wire.RequestOp, caller: Caller): Promise<Done> => {
    const { operations } = planOf(request);
    const command = { type: "transaction", if: [], do: operations, else: [] } as const;
    return done(await backend.propose(command, caller, checkFor(backend, [request], operations)));
  };
  const txn = async (request: wire.TxnRequest, caller: Caller): Promise<wire.TxnResponse> => {
    checkOperationCount(request, backend.txnOpsMax);
    const branches = branchesOf(request, isQuery(request));
    for (const requests of [request.success, request.failure]) checkDuplicateKeys(requests);
    const whole = [{ type: "nested", ...branches.transaction }] as const;
    const check = checkFor(backend, [...request.success, ...request.failure], whole);
    const { succeeded, revision, responses } = await (hasPartialPuts(request)
      ? commitPartialPuts(backend, request, caller, check)
      : commit(backend, request, branches, caller, check));
    addHeaders(responses, revision, (at) => backend.header(at));
    return { header: backend.header(revision), succeeded, responses };
  };
  calls.unary("KV/Put", wire.PutRequest, wire.PutResponse, async (request, caller) => {
    const asked: wire.RequestOp = { request: { $case: "requestPut", value: request } };
    if (request.ignoreValue || request.ignoreLease) {
      // Outside of a transaction, etcd reports a missing lease before a missing key.
      if (request.lease !== "0") {
        await backend.catchUp();
        checkFor(backend, [asked], planOf(asked).operations)(backend.permissionsOf(caller));
        if (!backend.api.lease(leaseIdOf(request.lease))) throw errors.leaseNotFound();
      }
      const { header, responses } = await txn({ compare: [], success: [asked], failure: [] }, caller);
      return { ...(responses[0]!.response!.value as wire.PutResponse), header };
    }
    const result = await change(asked, caller);
    return { ...putResponse(request, result.answers[0]!), header: backend.header(result.revision) };
  });
  calls.unary("KV/DeleteRange", wire.DeleteRangeRequest, wire.DeleteRangeResponse, async (value, caller) => {
    const result = await change({ request: { $case: "requestDeleteRange", value } }, caller);
    return { ...deleteResponse(result.answers), header: backend.header(result.revision) };
  });
  calls.unary("KV/Txn", wire.TxnRequest, wire.TxnResponse, txn, isQuery);
  calls.unary("KV/Compact", wire.CompactionRequest, wire.Acknowledged, async ({ revision }, caller) => {
    const check: PermissionCheck = (rights) => rights.requireRoot();
    await backend.catchUp();
    check(backend.permissionsOf(caller));
    // The store accepts a repeated compaction, but etcd does not. A new store counts as compacted at revision 1.
    const { compacted } = backend.api;
    if (revision < 0 || (compacted > 1 && revision <= compacted)) throw errors.compacted();
    const result = done(
      await backend.propose({ type: "compact", revision: Math.max(1, revision) }, caller, check),
    );
    return { header: backend.header(result.revision) };
  });
}

function isQuery(request: wire.TxnRequest): boolean {
  return leavesOf(request).every((leaf) => leaf?.$case === "requestRange");
}

/** Checks the permissions for requests. They are the same inside and outside of a transaction. */
function checkFor(
  { keysOfLease }: Backend,
  requests: readonly wire.RequestOp[],
  steps: readonly Step[],
): PermissionCheck {
  return (rights) => {
    requireSteps(steps, rights, keysOfLease);
    requirePrevious(requests, rights);
  };
}

interface Committed {
  readonly succeeded: boolean;
  readonly revision: number;
  readonly responses: wire.ResponseOp[];
}

async function commit(
  backend: Backend,
  request: wire.TxnRequest,
  { transaction, toResponse }: Branches,
  caller: Caller,
  check: PermissionCheck,
): Promise<Committed> {
  const leaves = leavesOf(request);
  const isRead = leaves.every((leaf) => leaf?.$case === "requestRange");
  const isSerializable = isRead && leaves.length > 0 && leaves.every((leaf) => leaf.value.serializable);
  const { succeeded, revision, answers } = done(
    isRead
      ? await backend.read({ revision: 0, ...transaction }, isSerializable, caller, check)
      : await backend.propose({ type: "transaction", ...transaction }, caller, check),
  );
  return { succeeded, revision, responses: toResponse(succeeded, answers) };
}

/** Commits a transaction with partial puts. Tries again if another client changes the keys in the meantime. */
async function commitPartialPuts(
  backend: Backend,
  request: wire.TxnRequest,
  caller: Caller,
  check: PermissionCheck,
): Promise<Committed> {
  for (;;) {
    const query = { revision: 0, ...lookupOfPartialPuts(request) };
    const { succeeded, answers } = done(await backend.read(query, false, caller, check));
    const taken = succeeded ? request.success : request.failure;
    const { requests, conditions } = completePuts(taken, answers as readonly Page[]);
    // If the conditions now select the other branch, because a key has changed, the transaction must do nothing.
    const branch = succeeded ? { success: requests, failure: [] } : { success: [], failure: requests };
    const { transaction, toResponse } = branchesOf({ compare: request.compare, ...branch });
    const steps = [{ type: "nested", ...transaction }] as const;
    const command = {
      type: "transaction",
      if: conditions,
      do: steps,
      else: [],
    } as const;
    const result = done(await backend.propose(command, caller, check));
    const [inner] = result.answers as readonly Answers[];
    if (inner?.succeeded === succeeded)
      return { succeeded, revision: result.revision, responses: toResponse(succeeded, inner.answers) };
  }
}
