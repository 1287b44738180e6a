import type { ConsoleCluster } from "../console-cluster.ts";
import { HeldLocks } from "./held-locks.ts";
import { Problem } from "./problem.ts";
import { type ApiAnswer, type ApiRequest, json, noContent, type Routes, stream } from "./request.ts";

/** The group that knows the members. All nodes have it. */
const mainGroup = "cluster";

async function status(cluster: ConsoleCluster, { wait }: ApiRequest): Promise<ApiAnswer> {
  const { id, groups, services } = cluster.status();
  // A status must not open the store, and must also be possible while the store cannot answer.
  const opening = services.includes("store") ? cluster.store({ ...wait, timeoutMs: 1_000 }) : undefined;
  const store = await opening?.catch(() => undefined);
  return json({ id, ...groups[mainGroup], keys: store?.metrics().store_keys, groups });
}

/** `removed`: a node whose removal is committed, although this node may not have applied it yet. */
async function members(
  cluster: ConsoleCluster,
  { wait: { signal } }: ApiRequest,
  removed?: string,
): Promise<ApiAnswer> {
  const reports = await cluster.reports({ signal });
  const { members: known, groups } = cluster.status();
  // Gossip also knows nodes that were removed, or have not been added yet.
  const inGroups = new Set(Object.values(groups).flatMap(({ voters, learners }) => [...voters, ...learners]));
  const views = known
    .filter(({ id }) => inGroups.has(id) && id !== removed)
    .map(({ id, address, state, votes, version, isLeaving }) => {
      const role = id === groups[mainGroup]?.leader ? "leader" : votes ? "voter" : "learner";
      return { id, role, address, state, behind: reports.get(id)?.behind, version, isLeaving };
    })
    .sort((a, b) => a.id.localeCompare(b.id, "en", { numeric: true }));
  return json({ members: views });
}

const instead = (sentence: string) => (): Promise<never> =>
  Promise.reject(new Problem(409, "NOT_APPLICABLE", sentence));

/** The routes for the members, locks, metrics and backups of a cluster. */
export function clusterRoutes(cluster: ConsoleCluster): Routes {
  const held = new HeldLocks(cluster.host);
  return {
    "/status": { GET: (request) => status(cluster, request) },
    "/members": { GET: (request) => members(cluster, request) },
    "/members/": {
      PUT: instead(
        "This cluster adds and replaces nodes by itself: start the new node with COTERIE_SEEDS and the cluster's COTERIE_SECRET, and take an old one out with coterie remove.",
      ),
      async DELETE(request) {
        await cluster.remove(request.name, request.wait);
        return members(cluster, request, request.name);
      },
    },
    "/locks/": {
      async PUT({ name, query: { holding }, wait }) {
        if (holding !== undefined) return json(held.renew(name, holding));
        return json(await held.acquire(await cluster.coordination(wait), name, wait.timeoutMs, wait.signal));
      },
      async DELETE({ name, query }) {
        await held.release(name, query.holding);
        return noContent;
      },
    },
    "/metrics": {
      GET: async () => ({
        status: 200,
        headers: { "content-type": "text/plain; version=0.0.4; charset=utf-8" },
        body: Buffer.from(cluster.prometheus()),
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
