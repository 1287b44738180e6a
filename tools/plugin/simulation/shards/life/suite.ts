// The ordinary life of a sharded stack: steady calls, and no fault but the steps of its operator and the releases of its user.
import { type Random, seededRandom } from "@coterie/host";
import type { Plan, Suite } from "@coterie/simulation";
import type { Protocol, ShardNode } from "../cluster.ts";
import { type Run, type Step, scripted } from "../run.ts";
import { Callers } from "./callers.ts";
import { checkCosts } from "./costs.ts";
import { Mistakes, namesMistake } from "./mistakes.ts";
import { Rollouts } from "./rollouts.ts";
import { Routines } from "./routines.ts";

const steps = {
  routines: [
    "restart",
    "kill",
    "replaceFolder",
    "moveFolder",
    "add",
    "remove",
    "replaceMachines",
    "shrinkAndGrow",
    "moveCluster",
    "killAndMoveCluster",
    "stopMinority",
    "stopMost",
    "idle",
    "idleAndRestart",
    "spreadLoad",
    "crowd",
    "spendSeenMoney",
  ],
  rollouts: [
    "rewordRefusal",
    "addReplyField",
    "addStateField",
    "changeQuery",
    "addCommand",
    "useCommandEarly",
    "changeOptions",
    "raiseReplicas",
    "addDefault",
    "addService",
    "addGroup",
    "addParticipant",
    "dropService",
    "dropGroup",
  ],
  mistakes: ["sortInQuery", "countInNewField", "changeShardKey", "forgetVersion", "changeApply"],
} as const;

export type Op = (typeof steps)[keyof typeof steps][number];

/** The stack still fails these steps. Worlds draw them only with `ALL_STEPS=1`. */
const leftOut: readonly Op[] = [
  "shrinkAndGrow",
  "killAndMoveCluster",
  "stopMinority",
  "stopMost",
  "spreadLoad",
  "crowd",
  "spendSeenMoney",
  "changeQuery",
  "useCommandEarly",
  "raiseReplicas",
  "addDefault",
  "addParticipant",
  "dropService",
  "countInNewField",
  "changeShardKey",
  "forgetVersion",
];

const callEveryMs = 250;

export function lifeSuite(name: string, protocol: Protocol): Suite<ShardNode, Step<Op>> {
  const mix = Object.values(steps)
    .flat()
    .filter((op) => process.env.ALL_STEPS === "1" || !leftOut.includes(op));
  return {
    name,
    nodes: 11,
    // Each step takes as long as it needs.
    calls: 3,
    livenessMs: 30_000,
    faults: "nothing",
    settings: {
      founders: [3, 3, 4, 5],
      shards: [3, 4, 6],
      zones: [false, true],
      leads: [false, true],
      transfers: [true, true, false],
      snapshots: [true, false],
      listsRemoved: [false, true],
      replicasMin: [3],
      replicasMax: [4],
      keyTimeoutMsMin: [60_000],
      keysMin: [1_000],
    },
    // Only a node whose release has a mistake may stop, which `lead` checks.
    mayStop: namesMistake,
    ...scripted(protocol, mix, lead),
  };
}

async function lead(run: Run, drawn: readonly Step<Op>[], plan: Plan): Promise<void> {
  const { cluster, operator, clients } = run;
  const { stage } = cluster;
  const callers = new Callers(run);
  const routines = new Routines(run, callers);
  const rollouts = new Rollouts(run, callers, routines);
  const mistakes = new Mistakes(run, callers, routines);
  const take = (op: Op, random: Random): Promise<unknown> => {
    if (isIn(steps.routines, op)) return routines[op](random);
    return isIn(steps.rollouts, op) ? rollouts[op](random) : mistakes[op](random);
  };
  watchStops(run);
  callers.start(callEveryMs);
  for (const id of cluster.ids) await run.demand(() => routines.whyUnready(id), "not ready");
  await operator.rest(4_000);
  for (const { op, seed, restMs } of drawn) {
    if (stage.stop()) return;
    stage.world.trace?.add({ what: "note", node: undefined, text: `step ${op}` });
    stage.count(`step ${op}`);
    await take(op, seededRandom(seed));
    await operator.rest(restMs);
  }
  if (plan.livenessMs === 0) return stage.skipProgress("no-second-phase");
  run.hasLoad = false;
  if (!(await run.demand(() => callers.whyBusy)) || !(await run.settle())) return;
  await rollouts.checkAdditions();
  await checkCosts(run);
  if (!(await run.drain())) return;
  clients.calls.judge();
  if (!stage.stop()) await run.checkAtRest();
}

const isIn = <Name extends Op>(names: readonly Name[], op: Op): op is Name => names.includes(op as Name);

function watchStops({ cluster: { stage, machines } }: Run): void {
  const { world } = stage;
  let seen = 0;
  const look = (): void => {
    for (const { node, error } of world.failures.slice(seen))
      if (!machines.get(node!)?.release.code.mistake)
        stage.violate("node failed", `${node} has stopped without a mistake: ${error}`);
    seen = world.failures.length;
    world.at(world.now + 100, look);
  };
  look();
}
