import { createMembership } from "@coterie/gossip";
import type { Host, Wait } from "@coterie/host";
import { faultKinds, type RegisterCall, registers, type Suite } from "@coterie/simulation";
import type { Entry, Store } from "@coterie/store";
import { type Cluster, type ServicesOptions, startCluster } from "../src/index.ts";

const founders = ["n1", "n2", "n3"];
const numberIn = (entry: Entry | null): number | null => entry && Number(entry.value);

/** The store of a node. Resolves at once after the first call. */
const storeOf = (cluster: Cluster, wait: Wait): Promise<Store> => cluster.store(wait);

export async function start(host: Host, options: ServicesOptions = {}): Promise<Cluster> {
  const membership = createMembership(host, {
    seeds: founders.map((id) => `sim://${id}`),
    preset: "local",
  });
  return startCluster(host, membership, {
    ...options,
    founders: founders.includes(host.id) ? founders : [],
    steadyMs: 1_000,
    replaceAfterMs: 4_000,
  });
}

/** Three nodes begin a cluster, in any order, and others join. Votes move while nodes fail and lose their disks. */
export const suite: Suite<Cluster, RegisterCall> = {
  name: "cluster",
  nodes: [3, 4, 5],
  node: (host) => start(host),
  faults: faultKinds.filter((kind) => !["rot", "disk-full", "sync-fails"].includes(kind)),
  // Only some of the nodes vote: any majority of nodes may lack one of these.
  heals: "all",
  workload: registers<Cluster>({
    get: async (cluster, key, wait) => numberIn(await (await storeOf(cluster, wait)).get(key, wait)),
    put: async (cluster, key, value, wait) => {
      await (await storeOf(cluster, wait)).put(key, String(value), wait);
    },
    hadNoEffect: (error) => (error as { mayCommit?: boolean }).mayCommit === false,
  }),
  isChief: (cluster) => cluster.status().groups["cluster"]?.leader === cluster.host.id,
  livenessMs: 120_000,
};
