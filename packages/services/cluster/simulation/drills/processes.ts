// The programs of a drill. Unlike those of `deployed`, they keep the default times and sizes.

import { createMembership } from "@coterie/gossip";
import type { Host, NodeId } from "@coterie/host";
import { simulatedDialer } from "@coterie/service-kit/internal/testing";
import { simulatedAddress } from "@coterie/simulation";
import { openClient } from "../../src/client/connect.ts";
import type { ClusterHandle } from "../../src/index.ts";
import { inStep } from "../../src/node/aligned-clock.ts";
import type { ClusterNode } from "../../src/node/cluster-node.ts";
import { measureMachine } from "../../src/node/quota/capacity.ts";
import { startCluster } from "../../src/node/start-cluster.ts";
import type { NodeStartOptions } from "../../src/node/start-options.ts";
import { linkTo, serveClients } from "../deployed/connections.ts";
import type { Application } from "../workload/application.ts";

export interface Process {
  readonly host: Host;
  readonly cluster: ClusterHandle;
  readonly application: Application;
}

export const token = "9f2c41d7e08b6a35c7d1";

/** Puts a node together as `openNode` does. */
export async function startNode(
  machine: Host,
  nodes: readonly NodeId[],
  own: Pick<NodeStartOptions, "store" | "journal">,
  log: (text: string) => void,
): Promise<ClusterHandle> {
  let node: ClusterNode | undefined;
  const host = inStep(Object.assign(machine, { warn: log }));
  serveClients(machine, () => node?.gateway);
  const membership = createMembership(host, {
    seeds: nodes.map(simulatedAddress),
    seedsAtOnce: 4,
    settings: { probeIntervalMs: 2_000 },
  });
  node = (await startCluster(
    host,
    membership,
    {
      founders: nodes.indexOf(host.id) < 3 ? nodes.slice(0, 3) : [],
      log,
      stateFolder: "state",
      measure: () => measureMachine({ data: ".", store: "state", queues: "state" }, host),
      gateway: { tokens: [{ token, scopes: ["all"] }] },
      ...own,
    },
    async () => membership[Symbol.asyncDispose](),
  )) as ClusterNode;
  return node;
}

export function startClient(
  host: Host,
  nodes: () => readonly NodeId[],
  cleanup: DisposableStack,
  log: (text: string) => void,
): Promise<ClusterHandle> {
  const write = (_: unknown, text: string): void => log(text);
  const link = linkTo(nodes, token, {
    host,
    dialer: simulatedDialer(host),
    random: host.random.fork("link"),
  });
  return openClient(cleanup.use(link), { logger: { info: write, warn: write, error: write } });
}
