import {
  type ApiAnswer,
  type ApiBackend,
  type ApiRequest,
  apiRoutes,
  HeldLocks,
  json,
  Problem,
  type Routes,
  storeKeys,
  stream,
} from "@coterie/server-shell/internal/http";
import type { ConsoleCluster } from "../console-cluster.ts";

/** The group that knows the members. All nodes have it. */
const mainGroup = "cluster";

async function status(cluster: ConsoleCluster, { wait }: ApiRequest): Promise<ApiAnswer> {
  const { id, groups, services } = cluster.status();
  // A status must not open the store, and must also be possible while the store cannot answer.
  const opening = services.includes("store") ? cluster.store({ ...wait, timeoutMs: 1_000 }) : undefined;
  const store = await opening?.catch(() => undefined);
  const { store_keys, store_keys_total: keys = store_keys } = store?.metrics() ?? {};
  return json({ id, ...groups[mainGroup], keys, groups });
}

/** `removed`: a node whose removal is committed, although this node may not have applied it yet. */
async function members(
  cluster: ConsoleCluster,
  { wait: { signal } }: ApiRequest,
  removed?: string,
): Promise<readonly object[]> {
  const reports = await cluster.reports({ signal });
  const { members: known, groups } = cluster.status();
  // Gossip also knows nodes that were removed, or have not been added yet.
  const inGroups = new Set(Object.values(groups).flatMap(({ voters, learners }) => [...voters, ...learners]));
  return known
    .filter(({ id }) => inGroups.has(id) && id !== removed)
    .map(({ id, address, state, votes, version, zone, isLeaving }) => {
      const role = id === groups[mainGroup]?.leader ? "leader" : votes ? "voter" : "learner";
      return { id, role, address, state, behind: reports.get(id)?.behind, version, zone, isLeaving };
    })
    .sort((a, b) => a.id.localeCompare(b.id, "en", { numeric: true }));
}

const instead = (sentence: string) => (): Promise<never> =>
  Promise.reject(new Problem(409, "NOT_APPLICABLE", sentence));

/** The first request that needs a service opens it. */
function backendOf(cluster: ConsoleCluster): ApiBackend {
  return {
    clock: cluster.host.clock,
    keys: storeKeys((wait) => cluster.store(wait)),
    locks: { held: new HeldLocks(cluster.host), open: (wait) => cluster.coordination(wait) },
    members: {
      list: (request) => members(cluster, request),
      add: instead(
        "This cluster adds and replaces nodes by itself: start the new node with COTERIE_SEEDS and the cluster's COTERIE_SECRET, and take an old one out with coterie remove.",
      ),
      async remove(request) {
        await cluster.remove(request.name, request.wait);
        return members(cluster, request, request.name);
      },
    },
  };
}

/** All routes of a cluster of `openCluster`. */
export function clusterRoutes(cluster: ConsoleCluster): Routes {
  return {
    ...apiRoutes(backendOf(cluster)),
    "/status": { GET: (request) => status(cluster, request) },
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
