// A gateway's end of a client's batches.

import type { Call } from "@coterie/service-kit/internal/gateway";
import { AccessDeniedError, sentError } from "@coterie/service-kit/internal/remote";
import {
  type Batch,
  type BatchResult,
  batchLimits,
  batchOf,
  hasFewKeys,
  isFailure,
  isShortPut,
  sizeOfBatch,
  type Write,
  type WriteResult,
} from "../core/batch.ts";
import { type Bytes, oneKey } from "../core/key-range.ts";
import { sizeOf } from "../core/keyspace/versions.ts";
import type { State } from "../core/state.ts";
import { StoreLimitError } from "../errors.ts";
import { batchBytes, demandFewOverlaps } from "../node/request-costs.ts";
import type { Backend } from "./backend.ts";
import type { KeyRights } from "./key-rights.ts";
import type { Found, FoundKeys } from "./messages.ts";
import { type SentBatch, writeOf } from "./requests.ts";

/** Why the gateway has refused writes of a call, by their places in its batch. */
const refusals: WeakMap<Call, Map<number, unknown>> = new WeakMap();

/** Checks each write by itself. Throws `StoreLimitError` if the whole batch is too large. */
export function checkedBatch(sent: SentBatch, rights: KeyRights, backend: Backend, call: Call): Batch {
  const check = (one: unknown, i: number): Write | null => {
    try {
      const write = writeOf(one);
      if (isShortPut(write)) rights.demand("write", oneKey(write[0]));
      else {
        rights.demandFor(write);
        demandFewOverlaps(write);
        if (hasFewKeys(write)) void backend.afford({ type: "transaction", ...write }, call);
      }
      return write;
    } catch (error) {
      refusals.set(call, (refusals.get(call) ?? new Map()).set(i, error));
      return null;
    }
  };
  call.caller.countBatch?.(sent.writes.length);
  const batch = batchOf(sent.writes.map(check), sent.reserveShare);
  const { bytes, entries } = sizeOfBatch(batch);
  if (bytes <= batchLimits.bytes && entries <= batchLimits.entries) return batch;
  throw new StoreLimitError(
    `A batch may have ${batchLimits.bytes} bytes, return ${batchLimits.entries} entries, and use only single keys. Send larger writes alone.`,
  );
}

/** Adds the errors of the refused writes. */
export function batchReply(
  { revision, results }: BatchResult,
  call: Call,
): Pick<BatchResult, "revision" | "results"> {
  // The log returns the results of the first attempt, during which the client may have had another token.
  const errorAt = (i: number): unknown =>
    refusals.get(call)?.get(i) ??
    new AccessDeniedError("The client's previous token did not allow this write. Retry it.");
  const sendable = (result: WriteResult, i: number): WriteResult =>
    result === null || isFailure(result) ? { error: sentError(result ? result.error : errorAt(i)) } : result;
  return { revision, results: results.map(sendable) };
}

/** Makes the client read each key alone. */
export const nothingFound: FoundKeys = { revision: 1, found: [] };

/** Reads keys until the answer is large. Null stands for a key that the client may not read. */
export function findKeys({ keyspace, owned, revision }: State, keys: readonly (Bytes | null)[]): FoundKeys {
  let bytes = 0;
  const find = (key: Bytes | null): Found => {
    if (key === null || bytes >= batchBytes || !owned.find(key)) return undefined;
    const entry = keyspace.get(key, revision);
    if (!entry) return null;
    bytes += sizeOf(entry);
    return [entry.value, entry.created, entry.revision, entry.version, entry.lease];
  };
  return { revision, found: keys.map(find) };
}
