import { World } from "@coterie/simulation";
import { OutsideLog, started } from "../../../testing/simulation/test/services.ts";
import { Machine } from "../src/core/machine.ts";
import { openQueues } from "../src/node/queues.ts";

/** `clusters` has the options of each node. Nodes with the same `cluster` share a log. */
export async function open(clusters, program = () => {}) {
  const logs = new Map(Object.values(clusters).map(({ cluster }) => [cluster, new OutsideLog()]));
  const world = new World({
    seed: "operations",
    nodes: Object.keys(clusters),
    async start(host, voters) {
      const own = clusters[host.id];
      const log = logs.get(own.cluster).on(host);
      const machine = new Machine();
      const queues = await openQueues(
        host,
        { log, voters, leaseMs: 2_000, timeoutMs: 1_500, ...own },
        machine,
      );
      const node = { host, queues, machine };
      program(node);
      return node;
    },
  });
  for (const log of logs.values()) log.world = world;
  await started(world);
  return world;
}
