import type { Wait } from "@coterie/ports";
import { outageOf } from "../problems/status-problems.ts";
import { type ApiAnswer, type ApiRequest, json } from "./request.ts";

interface Member {
  readonly id: string;
  readonly address: string;
  readonly state: string;
  readonly votes: boolean;
  readonly version: string;
  readonly release?: string;
  readonly zone?: string;
  readonly problems?: readonly string[];
  readonly isLeaving: boolean;
}

interface Group {
  readonly leader: string | null;
  readonly voters: readonly string[];
  readonly learners: readonly string[];
}

/** The methods of `@coterie/cluster` that a console and a gateway use for `/status` and `/members`. */
interface Cluster {
  status(): {
    readonly id: string;
    readonly members: readonly Member[];
    readonly clusterVersion?: object;
    readonly groups: Readonly<Record<string, Group>>;
    readonly services: readonly string[];
  };
  reports(wait: Wait): Promise<ReadonlyMap<string, { readonly behind?: number | undefined }>>;
  store(wait: Wait): Promise<{ metrics(): Readonly<Record<string, number>> }>;
}

/** The group that knows the members. All nodes have it. */
const mainGroup = "cluster";

export async function clusterStatus(cluster: Cluster, { wait }: ApiRequest): Promise<ApiAnswer> {
  const { id, groups, services, members, clusterVersion } = cluster.status();
  // A status must not open the store, and must also be possible while the store cannot answer.
  const opening = services.includes("store") ? cluster.store({ ...wait, timeoutMs: 1_000 }) : undefined;
  const store = await opening?.catch(() => undefined);
  const { store_keys, store_keys_total: keys = store_keys } = store?.metrics() ?? {};
  const releases = Object.fromEntries(members.map((member) => [member.id, member.release]));
  const outage = outageOf({ id, members, groups: { [mainGroup]: groups[mainGroup] ?? { leader: null } } });
  const problems = members.find((member) => member.id === id)?.problems;
  return json({ id, ...groups[mainGroup], keys, groups, releases, clusterVersion, outage, problems });
}

/** `removed`: a node whose removal is committed, although this node may not have applied it yet. */
export async function clusterMembers(
  cluster: Cluster,
  { wait: { signal } }: ApiRequest,
  removed?: string,
): Promise<readonly object[]> {
  const reports = await cluster.reports({ signal });
  const { members: known, groups } = cluster.status();
  // Gossip also knows nodes that were removed, or have not been added yet.
  const inGroups = new Set(Object.values(groups).flatMap(({ voters, learners }) => [...voters, ...learners]));
  return known
    .filter(({ id }) => inGroups.has(id) && id !== removed)
    .map(({ id, address, state, votes, version, release, zone, isLeaving }) => {
      const role = id === groups[mainGroup]?.leader ? "leader" : votes ? "voter" : "learner";
      return { id, role, address, state, behind: reports.get(id)?.behind, version, release, zone, isLeaving };
    })
    .sort((a, b) => a.id.localeCompare(b.id, "en", { numeric: true }));
}
