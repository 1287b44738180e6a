import {
  type ApiBackend,
  apiRoutes,
  clusterMembers,
  clusterStatus,
  HeldLocks,
  Problem,
  type Routes,
  storeKeys,
  stream,
} from "@coterie/service-kit/internal/http-api";
import type { ConsoleCluster } from "../console-cluster.ts";

const instead = (sentence: string) => (): Promise<never> =>
  Promise.reject(new Problem(409, "NOT_APPLICABLE", sentence));

/** The first request that needs a service opens it. */
function backendOf(cluster: ConsoleCluster): ApiBackend {
  return {
    clock: cluster.host.clock,
    keys: storeKeys((wait) => cluster.store(wait)),
    locks: { held: new HeldLocks(cluster.host), open: (wait) => cluster.coordination(wait) },
    members: {
      list: (request) => clusterMembers(cluster, request),
      add: instead(
        "This cluster adds and replaces nodes by itself: start the new node with COTERIE_SEEDS and the cluster's COTERIE_SECRET, and take an old one out with the command remove.",
      ),
      async remove(request) {
        await cluster.remove(request.name, request.wait);
        return clusterMembers(cluster, request, request.name);
      },
    },
  };
}

/** All routes of a cluster of `openCluster`. */
export function clusterRoutes(cluster: ConsoleCluster): Routes {
  return {
    ...apiRoutes(backendOf(cluster)),
    "/status": { GET: (request) => clusterStatus(cluster, request) },
    "/metrics": {
      GET: async () => ({
        status: 200,
        headers: { "content-type": "text/plain; version=0.0.4; charset=utf-8" },
        body: cluster.prometheus(),
      }),
    },
    "/backup": { GET: ({ wait }) => stream("application/octet-stream", cluster.backup(wait)) },
    "/restore": {
      PUT: instead(
        "This cluster restores only its own backups, and only at a first start: start a new node with an empty folder and COTERIE_RESTORE=FILE.",
      ),
    },
  };
}
