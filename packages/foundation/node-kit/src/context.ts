import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";

const type = "Coterie";
/** The descriptions of the symbols under which Node keeps the stores in a resource: up to Node 22, and from Node 24 on. */
const storeKeys: readonly (string | undefined)[] = ["kResourceStore", "context_frame"];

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

/** In Node 22, `enterWith` changes the current resource. Each call then needs its own. */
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
