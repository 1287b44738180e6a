import { setTimeout as sleep } from "node:timers/promises";
import { HeldLocks, type Locks, timeoutMsOf } from "@coterie/console/api";
import type { Host } from "@coterie/host";
import type { FastifyInstance } from "fastify";

export interface LockParts {
  readonly locks: Locks;
  readonly host: Pick<Host, "clock" | "random">;
}

interface LockRoute {
  Params: { "*": string };
  Querystring: { holding?: string; timeoutMs?: string };
}

/** How long a stopping node waits for its locks to be released. Remaining locks are released when its lease expires. */
const closeMs = 1_000;

/** `PUT /locks/NAME` acquires a lock, and with `?holding=` renews it; `DELETE` releases it. */
export function lockRoutes(server: FastifyInstance, { locks, host }: LockParts): void {
  const held = new HeldLocks(host);

  server.put<LockRoute>("/locks/*", async ({ params: { "*": name }, query }, reply) => {
    if (query.holding !== undefined) return held.renew(name, query.holding);
    const disconnected = new AbortController();
    // If the client disconnects before it gets the response, it cannot use the lock, so the request is aborted.
    reply.raw.once("close", () => disconnected.abort());
    return held.acquire(locks, name, timeoutMsOf(query), disconnected.signal);
  });

  server.delete<LockRoute>("/locks/*", async ({ params: { "*": name }, query }, reply) => {
    await held.release(name, query.holding);
    return reply.code(204).send();
  });

  server.addHook("preClose", () =>
    Promise.race([held.releaseAll(), sleep(closeMs, undefined, { ref: false })]),
  );
}
