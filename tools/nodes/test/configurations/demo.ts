import { join } from "node:path";
import { type Configuration, flags, peerList } from "../configuration.ts";
import type { Node } from "../node.ts";
import { until } from "../waiting.ts";

/** Runs a command of `coterie` against the node. */
async function coterie(node: Node, ...args: string[]): Promise<void> {
  const run = await node.command([...args, "--nodes", `http://${node.address("client")}`]).ended();
  if (run.outcome !== 0) throw new Error(`coterie ${args.join(" ")} has failed: ${run.output}`);
}

/** Starts a node, and returns the arguments that name it in a command. */
async function started(joining: Node): Promise<string[]> {
  joining.start();
  await until(`${joining.name} is live`, () => joining.probe("/livez"));
  return [joining.name, "--address", `tcp://${joining.address("peer")}`];
}

export const demo: Configuration = {
  name: "demo",
  main: join(import.meta.dirname, "../../../../apps/cluster/src/main.ts"),
  start: (node) => [
    "node",
    ...flags({
      id: node.name,
      cluster: "contract",
      directory: node.directory,
      http: node.address("client"),
      peers: peerList(node, "tcp://"),
      join: node.joins,
    }),
  ],
  recover: ({ directory, name }, acceptsLoss) => [
    "recover",
    ...flags({ directory, id: name, "yes-i-may-lose-writes": acceptsLoss }),
  ],
  probePort: "client",
  metricsPort: "client",
  write: (node, value) => node.text("client", `/kv/${value}`, { method: "PUT", body: value }),
  async read(node) {
    const { keys } = await node.json("client", "/keys");
    return Promise.all(keys.map(({ key }) => node.text("client", `/kv/${key}`)));
  },
  async voters(node) {
    const { members } = await node.json("client", "/members");
    return members.filter(({ role }) => role !== "learner").map(({ id }) => id);
  },
  isLeader: async (node) => (await node.json("client", "/status")).leader === node.name,
  add: async (node, joining) => coterie(node, "add", ...(await started(joining))),
  remove: (node, { name }) => coterie(node, "remove", name),
  replace: async (node, { name }, joining) => coterie(node, "replace", name, ...(await started(joining))),
};
