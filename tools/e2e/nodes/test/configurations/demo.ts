import { join } from "node:path";
import { type Configuration, flags, peerList } from "../configuration.ts";
import type { Node } from "../node.ts";
import { until, Violation } from "../waiting.ts";

/** Runs a command of `coterie` that changes the members. If its outcome is unknown, follows its advice. */
function change(node: Node, args: readonly string[], isDone: (voters: string[]) => boolean): Promise<void> {
  return until(`coterie ${args.join(" ")} succeeds`, async () => {
    if (isDone(await demo.voters(node))) return;
    const run = await node.command([...args, "--nodes", `http://${node.address("client")}`]).ended();
    if (run.outcome !== 0) throw new (/may have happened/.test(run.output) ? Error : Violation)(run.output);
  });
}

/** Starts a node, and returns the arguments that name it in a command. */
async function started(joining: Node): Promise<string[]> {
  joining.start();
  await until(`${joining.name} is live`, () => joining.probe("/livez"));
  return [joining.name, "--address", `tcp://${joining.address("peer")}`];
}

export const demo: Configuration = {
  name: "demo",
  main: join(import.meta.dirname, "../../../../../apps/cluster/src/main.ts"),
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
  add: async (node, joining) =>
    change(node, ["add", ...(await started(joining))], (voters) => voters.includes(joining.name)),
  remove: (node, { name }) => change(node, ["remove", name], (voters) => !voters.includes(name)),
  replace: async (node, { name }, joining) =>
    change(node, ["replace", name, ...(await started(joining))], (voters) => !voters.includes(name)),
};
