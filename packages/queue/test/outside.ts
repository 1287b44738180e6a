import { World } from "@coterie/simulation";
import { OutsideLog, started } from "../../simulation/test/services.ts";
import { createQueues } from "../src/index.ts";

/** `clusters` has the options of each node. Nodes with the same `cluster` share a log. */
export async function open(clusters, program = () => {}) {
  const logs = new Map(Object.values(clusters).map(({ cluster }) => [cluster, new OutsideLog()]));
  const world = new World({
    seed: "operations",
    nodes: Object.keys(clusters),
    async start(host, voters) {
      const own = clusters[host.id];
      const log = logs.get(own.cluster).on(host);
      const queues = await createQueues(host, { log, voters, leaseMs: 2_000, timeoutMs: 1_500, ...own });
      const node = { host, queues };
      program(node);
      return node;
    },
  });
  for (const log of logs.values()) log.world = world;
  await started(world);
  return world;
}
