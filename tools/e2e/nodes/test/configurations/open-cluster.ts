import { join } from "node:path";
import type { Configuration } from "../configuration.ts";
import { limitMs } from "../waiting.ts";

export const openCluster: Configuration = {
  name: "openCluster",
  main: join(import.meta.dirname, "open-cluster-program.ts"),
  start: (node) => [
    "serve",
    JSON.stringify({
      port: node.ports.client,
      id: node.name,
      directory: node.directory,
      listen: `tcp://${node.address("peer")}`,
      seeds: node.peers.map((peer) => `tcp://${peer.address("peer")}`),
      founders: node.joins ? undefined : node.peers.map(({ name }) => name),
      steadyMs: 500,
    }),
  ],
  recover: ({ directory }, acceptLoss) => ["recover", JSON.stringify({ directory, acceptLoss })],
  probePort: "client",
  metricsPort: "client",
  write: (node, value) => node.text("client", `/write/${value}`),
  read: (node) => node.json("client", "/read"),
  async voters(node) {
    const { cluster, store } = await node.json("client", "/groups");
    if (cluster.voters.toSorted().join() === store.voters.toSorted().join()) return store.voters;
    throw new Error(`The groups have different voters: ${cluster.voters} and ${store.voters}.`);
  },
  isLeader: async (node) => (await node.json("client", "/groups")).store.role === "leader",
  add: async (_, joining) => joining.start(),
  remove: (node, { name }) => node.text("client", `/remove/${name}`, { timeoutMs: limitMs }),
  replace(node, lost, joining) {
    joining.start();
    return openCluster.remove(node, lost);
  },
};
