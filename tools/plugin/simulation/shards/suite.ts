// Sharded services in a stack. A run has faults and an operator, then a healthy phase with all checks, and often a loss of data.
import { seededRandom } from "@coterie/host";
import { type Plan, pick, type Suite } from "@coterie/simulation";
import type { Protocol, ShardNode } from "./cluster.ts";
import { type Run, type Step, scripted } from "./run.ts";
import { reachLimits, sizes } from "./sizes.ts";

const mix = [
  "add",
  "add",
  "remove",
  "remove",
  "replace",
  "backUp",
  "restore",
  "restore",
  "revive",
  "ship",
  "ship",
  "changeZone",
  "changeCount",
] as const;

type Op = (typeof mix)[number];

const callEveryMs = 130;

export function shardsSuite(name: string, protocol: Protocol): Suite<ShardNode, Step<Op>> {
  return {
    name,
    nodes: 7,
    durationMs: 14_000,
    livenessMs: 60_000,
    calls: 20,
    faults: ["loss", "duplicate", "reorder", "delay", "partition", "crash", "pause", "disk-slow"],
    intensity: 0.3,
    settings: {
      founders: [3, 3, 4, 5],
      shards: [2, 3],
      zones: [false, true],
      leads: [false, true],
      // With fewer than three replicas, the operator gives up no folder.
      replicasMin: [3, 3, 1],
      keyTimeoutMsMin: [60_000, 2_000],
      // Half of the worlds reach one group of fixed limits.
      sizes: [...sizes.map(() => "small"), ...sizes],
      loss: ["none", "loseMajority", "loseMajority", "restoreAll"],
    },
    exceptions: {
      "in-doubt-after-loss":
        "A transaction stayed prepared after a loss of data. A coordinator listed it as in doubt, and the operator aborted it.",
    },
    ...scripted(protocol, mix, lead),
  };
}

async function lead(run: Run, steps: readonly Step<Op>[], plan: Plan): Promise<void> {
  const { operator, clients, cluster, random } = run;
  const { stage, shards } = cluster;
  const { world } = stage;
  run.load((node, bank) => clients.call(node, bank), callEveryMs);
  await world.until(() => stage.stop() || shards.every(({ members }) => members), plan.durationMs);
  // The limits are reached once during the faults, and once in the healthy cluster, where the calls must succeed.
  world.at(random.between(Math.ceil(world.now), Math.ceil(world.now) + plan.durationMs / 2), () => {
    const [node] = cluster.serving;
    if (node && run.hasLoad) world.on(node.host.id, () => void reachLimits(run, node));
  });
  for (const { op, seed, restMs } of steps) {
    if (world.now >= plan.durationMs || stage.stop()) break;
    await operator[op](seededRandom(seed));
    await operator.rest(restMs);
  }
  if (plan.livenessMs === 0) return stage.skipProgress("no-second-phase");
  stage.heal(world.ids);
  for (const id of operator.outdated) operator.restart(id, "deploy");
  if (!(await run.settle())) return;
  if (cluster.settings.sizes !== "small") {
    let isDone = false;
    const node = pick(random, cluster.serving);
    world.on(
      node.host.id,
      () => void reachLimits(run, node, { mustSucceed: true }).then(() => (isDone = true)),
    );
    if (!(await run.demand(() => (isDone ? undefined : "the calls at the limits have not ended")))) return;
    if (!(await run.drain())) return;
  }
  clients.calls.judge();
  const { loss } = cluster.settings;
  if (loss === "loseMajority" || loss === "restoreAll") {
    run.hasLoad = true;
    await operator[loss](random);
    await operator.rest(2_000);
    if (!(await run.settle())) return;
    clients.calls.judgeEffects();
  }
  if (!stage.stop()) await run.checkAtRest();
}
