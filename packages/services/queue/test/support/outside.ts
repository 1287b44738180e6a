import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { started } from "@coterie/simulation/test/waiting";
import { Machine } from "../../src/core/machine.ts";
import { openQueues } from "../../src/node/queues.ts";
import { withSessions } from "./log-sessions.ts";
import { roleWorld } from "./role-world.ts";
import { throughClients } from "./roles.ts";

/** `clusters` has the options of each node. Nodes with the same `cluster` share a log. */
export async function open(clusters, program = () => {}) {
  const logs = new Map(Object.values(clusters).map(({ cluster }) => [cluster, new OutsideLog()]));
  const options = { leaseMs: 2_000, timeoutMs: 1_500 };
  const world = roleWorld({
    seed: "operations",
    ids: Object.keys(clusters),
    options,
    open(host, voters, id) {
      const plain = logs.get(clusters[id].cluster).on(host);
      const log = throughClients.isOn ? withSessions(plain) : plain;
      return openQueues(host, { log, voters, ...options, ...clusters[id] }, new Machine());
    },
    start(queues, host) {
      const node = { host, queues, machine: queues.machine };
      program(node);
      return node;
    },
  });
  for (const log of logs.values()) log.world = world;
  await started(world);
  return world;
}
