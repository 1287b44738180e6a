// The order in which a node closes its parts. The tests are serial, because they watch the parts' classes.
import { createMembership } from "@coterie/gossip";
import { World } from "@coterie/simulation";
import test from "ava";
import { NodeBackups } from "../../src/backup/node-backups.ts";
import { ClusterObjects } from "../../src/cluster-objects.ts";
import { NodeGateway } from "../../src/gateway/node-gateway.ts";
import { NodeMeter } from "../../src/metrics/node-meter.ts";
import { ClusterNode } from "../../src/node/cluster-node.ts";
import { DecisionLog } from "../../src/node/members/decision-log.ts";
import { MemberKeeper } from "../../src/node/members/member-keeper.ts";
import { ShardKeeper } from "../../src/node/members/shard-keeper.ts";
import { QuotaKeeper } from "../../src/node/quota/quota-keeper.ts";
import { startCluster } from "../../src/node/start-cluster.ts";
import { ProblemWatch } from "../../src/problems/problem-watch.ts";
import { DamagedLogs } from "../../src/recovery/damaged-logs.ts";
import { TokenKeeper } from "../../src/tokens/token-keeper.ts";

function replace(t, object, method, wrap) {
  const original = object[method];
  object[method] = function (...args) {
    return wrap(() => original.apply(this, args));
  };
  t.teardown(() => (object[method] = original));
}

/** Starts a node, and calls `act`. Returns the first call of each watched method, and the message of the error. */
async function stepsOf(t, act) {
  const steps = new Set();
  const watch = (step, object, method) => replace(t, object, method, (call) => steps.add(step) && call());
  const keepers = [MemberKeeper, QuotaKeeper, ProblemWatch, DamagedLogs];
  for (const part of [...keepers, NodeGateway, NodeBackups, ShardKeeper, TokenKeeper, DecisionLog])
    watch(part.name, part.prototype, Symbol.dispose);
  watch("refuse clients", NodeGateway.prototype, "refuseRemote");
  watch("drain objects", ClusterObjects.prototype, "drain");
  watch("objects", ClusterObjects.prototype, Symbol.asyncDispose);
  watch("meter", NodeMeter.prototype, "close");
  replace(t, DamagedLogs.prototype, "openAll", async (open) => {
    const raft = await open();
    watch("groups", raft, Symbol.asyncDispose);
    return raft;
  });
  const start = async (host) => {
    await startCluster(host, createMembership(host), { founders: ["a"] }, async () => void steps.add("host"))
      .then((node) => act(node, watch))
      .catch(({ message }) => steps.add(message));
    return {};
  };
  const world = new World({ seed: "shutdown", nodes: ["a"], start });
  t.true(await world.until(() => world.node("a") !== undefined, 60_000));
  // The keepers stop at the same moment, so their order has no effect.
  return [...steps].map((step) => (keepers.some(({ name }) => name === step) ? "keeper" : step));
}

async function useAll(node, watch) {
  const { tasks, queues, ...others } = await node.services(["tasks", "queues", "store"]);
  watch("drain tasks", tasks, "drain");
  watch("tasks", tasks, "close");
  watch("queues", queues, "close");
  watch("store", others.store, Symbol.asyncDispose);
}

/** Lets the node believe that its clients can go to another one. */
function closeWithPeer(node) {
  const [own] = node.membership.alive();
  node.membership.alive = () => [own, { ...own, id: "b" }];
  return node.close();
}

const allKeepers = Array(4).fill("keeper");
const front = ["refuse clients", "NodeGateway", ...allKeepers];
const work = ["drain tasks", "drain objects", "tasks", "queues", "NodeBackups", "objects"];
const base = ["TokenKeeper", "meter", "groups", "DecisionLog", "host"];

test.serial(
  "shutdown: clients go first, then keepers, running work, services, groups and the host",
  async (t) => {
    const steps = await stepsOf(t, (node, watch) => useAll(node, watch).then(() => closeWithPeer(node)));
    t.deepEqual(steps, [...front, ...work, "ShardKeeper", "store", ...base]);
  },
);

test.serial("shutdown: a shared node serves its machine until its own work has ended", async (t) => {
  const steps = await stepsOf(t, async (node, watch) => {
    await useAll(node, watch);
    node.gateway.share(() => {});
    await closeWithPeer(node);
  });
  t.deepEqual(steps, [
    "refuse clients",
    ...allKeepers,
    ...work.toSpliced(2, 0, "NodeGateway"),
    "ShardKeeper",
    "store",
    ...base,
  ]);
});

test.serial("shutdown: a sole node serves all clients until its own work has ended", async (t) => {
  const steps = await stepsOf(t, (node, watch) => useAll(node, watch).then(() => node.close()));
  t.deepEqual(steps, [
    ...allKeepers,
    ...work.toSpliced(2, 0, "NodeGateway"),
    "ShardKeeper",
    "store",
    ...base,
  ]);
});

test.serial("shutdown: the groups and the host close although running work throws", async (t) => {
  replace(t, ClusterObjects.prototype, "drain", () => Promise.reject(new Error("Broken.")));
  const steps = await stepsOf(t, (node) => node.close());
  t.deepEqual(steps.slice(-6), [...base, "Broken."]);
  t.true(steps.includes("NodeBackups"));
});

test.serial("shutdown: a node that fails to join closes in the usual order", async (t) => {
  replace(t, ClusterNode.prototype, "join", () => Promise.reject(new Error("Broken.")));
  const noWork = ["drain objects", "NodeGateway", "NodeBackups", "objects", "ShardKeeper"];
  t.deepEqual(await stepsOf(t, t.fail), [...allKeepers, ...noWork, ...base, "Broken."]);
});

test.serial(
  "shutdown: a start that fails earlier closes what it has opened, and leaves the host to its caller",
  async (t) => {
    replace(t, QuotaKeeper.prototype, "start", () => Promise.reject(new Error("Broken.")));
    const steps = await stepsOf(t, t.fail);
    t.true(steps.includes("keeper"));
    t.deepEqual(
      steps.filter((step) => step !== "keeper"),
      ["meter", "groups", "DecisionLog", "Broken."],
    );
  },
);
