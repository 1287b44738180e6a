import { fromLatin1, type LeaseId, leaseFields, leaseIdOf, oneKey } from "@coterie/store/internal/face";
import type { Calls, RequestStream } from "../calls.ts";
import * as errors from "../etcd-errors.ts";
import * as wire from "../gen/etcd.ts";
import type { Backend, Caller, PermissionCheck } from "./backend.ts";
import { done } from "./kv/kv.ts";
import { requireLease } from "./kv/transactions.ts";

const ttlMax = 9_000_000_000;
/** etcd's minimum TTL in seconds: one and a half election timeouts, rounded up. */
const ttlMin = 2;
/** The shortest time between two ticks for requests that ask for the remaining time. */
const tickMs = 250;
/** The largest number of renewals of one stream that wait for the log. */
const renewalsMax = 256;

/** Adds the calls of etcd's service Lease. */
export function addLeases(calls: Calls, backend: Backend): void {
  const { LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveResponse, LeaseRequest } = wire;

  /** Changing a lease affects the lease's keys, so the caller needs permission to write all of them. */
  const checkFor = (ID: string): PermissionCheck => {
    return (rights) => requireLease(leaseIdOf(ID), rights, backend.keysOfLease);
  };
  /** Throws unless the caller may read all keys of these leases. */
  const requireKeyNames = (leases: readonly LeaseId[], caller: Caller): void => {
    const rights = backend.permissionsOf(caller);
    rights.requireLogin();
    if (rights.hasFullAccess) return;
    for (const lease of leases) for (const key of backend.keysOfLease(lease)) rights.requireRead(oneKey(key));
  };

  calls.unary("Lease/LeaseGrant", LeaseGrantRequest, LeaseGrantResponse, async (request, caller) => {
    if (request.TTL > ttlMax) throw errors.leaseTooLong();
    const TTL = Math.max(ttlMin, request.TTL);
    const isChosen = request.ID !== "0";
    const grant = {
      type: "grant",
      ttlMs: TTL * 1_000,
      ...(isChosen ? leaseFields(request.ID) : {}),
    } as const;
    const result = done(await backend.propose(grant, caller, (rights) => rights.requireLogin()));
    return {
      header: backend.header(result.revision),
      ID: isChosen ? request.ID : String(result.lease),
      TTL,
      error: "",
    };
  });
  calls.unary("Lease/LeaseRevoke", LeaseRequest, wire.Acknowledged, async ({ ID }, caller) => {
    const result = done(await backend.propose({ type: "revoke", ...leaseFields(ID) }, caller, checkFor(ID)));
    return { header: backend.header(result.revision) };
  });

  const renew = async (ID: string, caller: Caller): Promise<wire.LeaseKeepAliveResponse> => {
    const result = await backend.propose({ type: "renew", ...leaseFields(ID) }, caller, checkFor(ID));
    // If the lease has expired, etcd responds with a TTL of 0 instead of an error.
    const TTL = result.refused ? 0 : Math.round((backend.api.lease(leaseIdOf(ID))?.ttlMs ?? 0) / 1_000);
    return { header: backend.header(), ID, TTL };
  };
  calls.stream("Lease/LeaseKeepAlive", LeaseRequest, LeaseKeepAliveResponse, (stream, caller) =>
    answerInOrder(stream, ({ ID }) => renew(ID, caller)),
  );

  let tick: { readonly at: number; readonly applied: Promise<unknown> } | undefined;
  /** Log time advances only with commands. Without a tick, the remaining time of a lease in an idle cluster would not fall. */
  const advanceTime = async (caller: Caller): Promise<void> => {
    const now = backend.host.clock.now();
    if (tick === undefined || now - tick.at >= tickMs)
      tick = { at: now, applied: backend.propose({ type: "tick" }, caller, () => {}).catch(() => {}) };
    await Promise.all([tick.applied, backend.catchUp()]);
  };
  calls.unary(
    "Lease/LeaseTimeToLive",
    wire.LeaseTimeToLiveRequest,
    wire.LeaseTimeToLiveResponse,
    async ({ ID, keys }, caller) => {
      await backend.authorize(caller, (rights) => rights.requireLogin());
      await advanceTime(caller);
      requireKeyNames(keys ? [leaseIdOf(ID)] : [], caller);
      const lease = backend.api.lease(leaseIdOf(ID));
      const header = backend.header();
      if (lease === undefined) return { header, ID, TTL: -1, grantedTTL: 0, keys: [] };
      return {
        header,
        ID,
        TTL: Math.floor(lease.leftMs / 1_000),
        grantedTTL: Math.round(lease.ttlMs / 1_000),
        keys: keys ? [...lease.keys].map(fromLatin1) : [],
      };
    },
  );
  calls.unary("Lease/LeaseLeases", wire.Empty, wire.LeaseLeasesResponse, async (_, caller) => {
    await backend.catchUp();
    const ids = [...backend.api.leases()].map(({ exactId }) => exactId);
    requireKeyNames(ids, caller);
    return { header: backend.header(), leases: ids.map((id) => ({ ID: String(id) })) };
  });
}

/** Works on several requests at once, because a client renews all its leases in one stream. Keeps the order of the responses. */
function answerInOrder<In, Out>(
  { requests, write }: RequestStream<In, Out>,
  answer: (request: In) => Promise<Out>,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const receive = async (): Promise<void> => {
      let written: Promise<void> = Promise.resolve();
      let count = 0;
      for await (const request of requests) {
        written = Promise.all([answer(request), written]).then(([response]) => write(response));
        written.catch(reject);
        if (++count % renewalsMax === 0) await written;
      }
      await written;
    };
    receive().then(resolve, reject);
  });
}
