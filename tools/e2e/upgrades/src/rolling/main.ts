// Upgrades each deployment one node at a time under load, rolls it back, and upgrades it again.
import { availableParallelism } from "node:os";
import { assertChecked, check } from "../trial.ts";
import { ClusterDeployment } from "./cluster/deployment.ts";
import { GossipDeployment } from "./gossip/deployment.ts";
import { type Deployment, roll } from "./rollout.ts";
import { StackDeployment } from "./stack/deployment.ts";

const deployments: Record<string, (label: string) => Deployment> = {
  cluster: (label) => new ClusterDeployment(label),
  "stack on raft": (label) => new StackDeployment(label, "raft"),
  "stack on paxos": (label) => new StackDeployment(label, "paxos"),
  "stack on zab": (label) => new StackDeployment(label, "zab"),
  gossip: (label) => new GossipDeployment(label),
};

// With more than one deployment for each CPU, the nodes would miss their heartbeats.
const waiting = Object.entries(deployments).values();
await Promise.all(
  Array.from({ length: availableParallelism() }, async () => {
    for (const [title, create] of waiting) await check(title, (label) => roll(title, create(label)));
  }),
);
assertChecked();
