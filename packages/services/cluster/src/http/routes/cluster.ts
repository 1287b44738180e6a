import type { Access } from "@coterie/service-kit/internal/gateway";
import {
  type ApiAnswer,
  type ApiRequest,
  clusterMembers,
  clusterStatus,
  json,
  noContent,
  Problem,
  type Routes,
  stream,
  wholeNumber,
} from "@coterie/service-kit/internal/http-api";
import { setLimit } from "@coterie/store/internal/face";
import type { ClusterHandle } from "../../cluster.ts";
import { readableProblems, readableStatus } from "../../problems/readable.ts";
import { demandBackup } from "../../tokens/token-keeper.ts";
import { afterChange, malformed } from "./values.ts";

type Handler = (request: ApiRequest) => Promise<ApiAnswer>;

/** A service with this limit leaves it to the cluster. */
const managedBytes = 2 ** 30;

/** The routes with which an operator watches a cluster, changes its members and takes a backup. */
export function clusterRoutes(cluster: ClusterHandle, access: Access): Routes {
  const needing =
    (right: "read" | "write", handler: Handler): Handler =>
    (request) => {
      access.demand("cluster", right, "");
      return handler(request);
    };
  const remove = async (id: string, request: ApiRequest): Promise<ApiAnswer> => {
    await cluster.remove(id, request.wait);
    const members = await clusterMembers(cluster, request, id).catch(afterChange(`Node ${id} was removed.`));
    return json({ members });
  };
  return {
    "/status": { GET: needing("read", (request) => clusterStatus(cluster, request)) },
    "/health": { GET: needing("read", async () => json(readableStatus(access, cluster.status()))) },
    "/problems": {
      GET: needing("read", async ({ wait }) => {
        const attention = readableProblems(access, await cluster.inspector.problems!(wait));
        return json({ ...readableStatus(access, cluster.status()), attention });
      }),
    },
    "/ready": {
      GET: needing("read", async ({ query: { allVoters = "false" }, wait }) => {
        if (allVoters !== "true" && allVoters !== "false")
          throw malformed("allVoters must be true or false.");
        await cluster.ready({ ...wait, allVoters: allVoters === "true" });
        return json({ id: cluster.host.id });
      }),
    },
    "/members": {
      GET: needing("read", async (request) => json({ members: await clusterMembers(cluster, request) })),
    },
    "/members/{node}": {
      PUT: needing("write", async (request) => remove(await replacedBy(cluster, request), request)),
      DELETE: needing("write", (request) => remove(request.name, request)),
    },
    "/leaders": {
      POST: needing("write", async ({ query: { group, to }, wait }) => {
        await cluster.transferLeadership({ group, to, ...wait });
        return noContent;
      }),
    },
    "/cluster-version": {
      POST: needing("write", async ({ wait }) => {
        await cluster.raiseVersion(wait).catch((error: Error) => {
          throw error.name === "MembersBehindError"
            ? new Problem(409, "NOT_APPLICABLE", error.message)
            : error;
        });
        return json(cluster.status().clusterVersion);
      }),
    },
    "/verification": { POST: needing("write", (request) => verify(cluster, request)) },
    "/quota/{service}": { PUT: needing("write", (request) => setQuota(cluster, request)) },
    "/backup": {
      GET({ wait }) {
        demandBackup(access);
        // The answer outlasts this call, and must end with its token.
        const signal = AbortSignal.any([wait.signal, access.ended].filter((one) => one !== undefined));
        return stream("application/octet-stream", cluster.backup({ ...wait, signal }));
      },
    },
  };
}

/** Returns the node to remove. Throws `Problem` unless its successor is a member that answers. */
async function replacedBy(
  cluster: ClusterHandle,
  { name, query: { replaces }, wait }: ApiRequest,
): Promise<string> {
  const refusal = (text: string): Problem => new Problem(409, "NOT_APPLICABLE", text);
  const start = `Start ${name} with an empty folder, COTERIE_SEEDS and the cluster's COTERIE_SECRET`;
  if (replaces === undefined || replaces === name)
    throw refusal(`This cluster adds nodes by itself. ${start}.`);
  const reports = await cluster.reports({ signal: wait.signal });
  const { voters = [], learners = [] } = cluster.status().groups.cluster ?? {};
  if (reports.has(name) && [...voters, ...learners].includes(name)) return replaces;
  throw refusal(
    `${name} is not a running member, so ${replaces} stays. ${start}, and wait until it is ready.`,
  );
}

async function verify(cluster: ClusterHandle, { disconnected }: ApiRequest): Promise<ApiAnswer> {
  const { id, clock, health } = cluster.host;
  if (health === undefined)
    throw new Problem(409, "NOT_APPLICABLE", `The host of ${id} cannot verify its files.`);
  const since = clock.wall();
  await health.verify(disconnected);
  const found = cluster
    .status()
    .decisions.filter(
      ({ at, leader, kind }) => at >= since && leader === id && (kind === "damage" || kind === "repair"),
    );
  return json({ id, findings: found.map(({ text }) => text) });
}

async function setQuota(cluster: ClusterHandle, { name, query, wait }: ApiRequest): Promise<ApiAnswer> {
  const bytes = wholeNumber(
    "bytes",
    query.bytes ?? managedBytes,
    [1, Number.MAX_SAFE_INTEGER],
    "MALFORMED_REQUEST",
  );
  if (name === "queues") await (await cluster.queues(wait)).setLimit(bytes, wait);
  else if (name === "store") await setLimit(await cluster.store(wait), bytes, wait);
  else throw malformed("Only store and queues have a quota.");
  return noContent;
}
