import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";

const type = "Coterie";
/** The descriptions of the symbols under which Node keeps the stores in a resource. The last two are for `--no-async-context-frame`. */
const storeKeys: readonly (string | undefined)[] = [
  "context_frame",
  "kResourceStore",
  "kAsyncLocalStorageContext",
];

/**
 * Node has no public way to leave all contexts, and an application may import this module within a request. So the stores that
 * the resource has inherited are removed. Bun and Deno hide them, and keep the context of the import.
 */
function emptyResource(): AsyncResource {
  const resource = new AsyncResource(type);
  for (const key of Object.getOwnPropertySymbols(resource))
    if (storeKeys.includes(key.description)) Reflect.set(resource, key, undefined);
  return resource;
}

const empty: AsyncResource = emptyResource();

/** With `--no-async-context-frame`, `enterWith` changes the current resource. Each call then needs its own. */
const needsOwnResource: boolean = "kResourceStore" in new AsyncLocalStorage();

function inOwnResource<Result>(act: () => Result): Result {
  return new AsyncResource(type).runInAsyncScope(act);
}

/**
 * Calls `act` at once, in a context in which every `AsyncLocalStorage` is empty. Promises and timers that `act` creates inherit
 * the empty context.
 *
 * Use it for work that serves several callers or outlives the call that starts it, and for each call of an application's
 * handler. Otherwise the work would see the user or tenant of the request that happened to start it.
 */
export function withoutContext<Result>(act: () => Result): Result {
  return needsOwnResource
    ? empty.runInAsyncScope(inOwnResource<Result>, undefined, act)
    : empty.runInAsyncScope(act);
}

/** A handler and the service that it calls may come from different copies of this package. */
const shared = globalThis as Record<symbol, AsyncLocalStorage<number> | undefined>;
const sharesKey = Symbol.for("coterie.reserveShare");
const shares = shared[sharesKey] ?? new AsyncLocalStorage<number>();
shared[sharesKey] = shares;

/**
 * Like `withoutContext`, for running work, such as the handler of a job. If a service is full, the writes of `act` may fill this
 * share of its reserve.
 */
export function asRunningWork<Result>(act: () => Result, share: number = 0.5): Result {
  return withoutContext(share === 0 ? act : () => shares.run(share, act));
}

/** The share of a full service's reserve that the calling code may fill. It is 0 outside of `asRunningWork`. */
export function reserveShare(): number {
  return shares.getStore() ?? 0;
}
