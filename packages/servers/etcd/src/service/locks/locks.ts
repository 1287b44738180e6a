import { fromLatin1, oneKey, toLatin1 } from "@coterie/store/internal/face";
import { type Calls, signalOf } from "../../calls.ts";
import * as errors from "../../etcd-errors.ts";
import * as wire from "../../gen/etcd.ts";
import type { Backend } from "../backend.ts";
import { WaitQueue } from "./wait-queue.ts";

/** Adds the calls of etcd's service Lock. The server waits in the queue on behalf of its client. */
export function addLocks(calls: Calls, backend: Backend): void {
  calls.unary("Lock/Lock", wire.LockRequest, wire.LockResponse, async ({ name, lease }, caller, call) => {
    const signal = signalOf(call);
    const queue = new WaitQueue(backend, caller, toLatin1(name));
    const entry = await queue.join(lease, "");
    await queue.waitForTurn(entry, signal);
    // The lease may have expired while the caller waited.
    const keys = oneKey(entry.key);
    const isThere = { keys, target: "created", relation: "=", operand: entry.created } as const;
    const { succeeded, revision } = await queue.commit({ if: [isThere], do: [], else: [] });
    if (!succeeded) throw errors.lockExpired();
    if (entry.isNew && signal.aborted) {
      await queue.leave(entry);
      throw errors.canceled();
    }
    return { header: backend.header(revision), key: fromLatin1(entry.key) };
  });
  calls.unary("Lock/Unlock", wire.UnlockRequest, wire.Acknowledged, async ({ key }, caller) => {
    if (key.length === 0) throw errors.emptyKey();
    const keys = oneKey(toLatin1(key));
    const queue = new WaitQueue(backend, caller, "");
    const { revision } = await queue.commit({ if: [], do: [{ type: "delete", keys }], else: [] });
    return { header: backend.header(revision) };
  });
}
