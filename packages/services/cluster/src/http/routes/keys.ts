import type { Access } from "@coterie/service-kit/internal/gateway";
import {
  type ApiAnswer,
  type ApiKeys,
  type ApiRequest,
  apiRoutes,
  HeldLocks,
  json,
  type Routes,
  storeKeys,
} from "@coterie/service-kit/internal/http-api";
import type { ClusterHandle } from "../../cluster.ts";
import type { Inspector } from "../../inspector.ts";
import { malformed } from "./values.ts";

/** The routes for keys and locks, within the rights of one token. */
export function keyAndLockRoutes(cluster: ClusterHandle, inspector: () => Inspector, access: Access): Routes {
  const routes = apiRoutes({
    clock: cluster.host.clock,
    keys: within(
      access,
      storeKeys((wait) => cluster.store(wait)),
    ),
    locks: { held: new HeldLocks(cluster.host), open: (wait) => cluster.coordination(wait) },
  });
  const lock =
    (method: string) =>
    (request: ApiRequest): Promise<ApiAnswer> => {
      access.demand("coordination", "write", request.name);
      return routes["/locks/"]![method]!(request);
    };
  const deletePrefix = async ({ query: { prefix = "" }, wait }: ApiRequest): Promise<ApiAnswer> => {
    access.demand("store", "write", prefix);
    const store = await cluster.store(wait);
    const own = (await inspector().internalKeys(wait)).find(
      (key) => key.startsWith(prefix) || (key.endsWith("/") && prefix.startsWith(key)),
    );
    if (own !== undefined)
      throw malformed(`Nothing was deleted, because ${own} belongs to the cluster. Give another prefix.`);
    return json({ count: await store.delete({ prefix }, wait) });
  };
  return {
    ...routes,
    "/keys": { ...routes["/keys"], DELETE: deletePrefix },
    "/locks/": { PUT: lock("PUT"), DELETE: lock("DELETE") },
  };
}

function within(access: Access, keys: ApiKeys): ApiKeys {
  return {
    get(key, consistency, wait) {
      access.demand("store", "read", key);
      return keys.get(key, consistency, wait);
    },
    list(prefix, wait) {
      access.demand("store", "read", prefix);
      return keys.list(prefix, wait);
    },
    write(write, wait) {
      for (const [key] of write.conditions) access.demand("store", "read", key);
      for (const key of [...write.puts.map(([put]) => put), ...write.removals])
        access.demand("store", "write", key);
      return keys.write(write, wait);
    },
  };
}
