import { type NodeId, type Random, seededRandom } from "@coterie/host";
import { type Operation, type Plan, pick, type Suite } from "@coterie/simulation";
import { founders, lastRelease, Machines, type StackNode } from "./machines.ts";
import { Operator } from "./operator.ts";

const mix = [
  "ship",
  "ship",
  "roll",
  "roll",
  "rollBack",
  "replaceAfterRollback",
  "drop",
  "add",
  "remove",
  "replace",
  "replace",
  "backUp",
  "backUp",
  "restore",
  "restore",
  "emptyMost",
  "revive",
  "move",
] as const;

interface Step {
  readonly op: (typeof mix)[number];
  readonly seed: number;
  readonly restMs: number;
}

/** By the list of nodes, which all processes of a world share. */
const clusters = new WeakMap<readonly NodeId[], Machines>();

/** `@coterie/stack` with Raft, while an operator changes its members, their addresses and its release. See operator.ts. */
export const suite: Suite<StackNode, Step> = {
  name: "stack",
  nodes: 6,
  durationMs: 40_000,
  livenessMs: 120_000,
  faults: ["loss", "duplicate", "reorder", "delay", "partition", "crash"],
  intensity: 0.3,
  node: (host, nodes) => clusters.get(nodes)!.start(host),
  workload: {
    draw: (random) => ({
      op: pick(random, mix),
      seed: random.between(1, 1_000_000),
      // A list is chosen within milliseconds after the last node has started.
      restMs: pick(random, [0, random.between(0, 60), 1_000, 4_000]),
    }),
    // The script makes the calls.
    perform: () => undefined,
  },
  script(plan) {
    const history: Operation<unknown>[] = [];
    return {
      machines: [],
      history,
      run(stage) {
        const machines = new Machines(stage, history);
        clusters.set(stage.world.ids, machines);
        return run(machines, plan);
      },
    };
  },
};

async function run(machines: Machines, plan: Plan<Step>): Promise<void> {
  const { stage } = machines;
  const { world } = stage;
  const operator = new Operator(machines);
  const load = world.random.fork("load");
  const write = (): void => {
    const id = pick(load, machines.ids);
    machines.observe();
    world.on(id, (node) => {
      machines.checkFailure(id, node);
      for (const [group, counter] of node.counters) void machines.write(id, group, counter);
    });
    world.at(world.now + 400, write);
  };
  world.at(0, write);
  await operator.becomeReady(founders, plan.durationMs);
  for (const step of plan.steps) {
    if (step.do !== "call" || world.now >= plan.durationMs || stage.stop()) continue;
    await operator[step.call.op](seededRandom(step.call.seed));
    await operator.rest(step.call.restMs);
  }
  if (plan.livenessMs === 0) stage.skipProgress("no-second-phase");
  else await recover(machines, operator, plan.livenessMs);
}

/** Once the faults end, and all nodes run the last release, all must be ready, know each address, vote in each group, and write there. */
async function recover(machines: Machines, operator: Operator, withinMs: number): Promise<void> {
  const { stage } = machines;
  const { world } = stage;
  const random = world.random.fork("recovery");
  stage.heal(world.ids);
  if (random.float() < 0.3) operator.shipFault(random);
  await serveBesideFailure(machines, operator, withinMs);
  [operator.release, operator.fault] = [lastRelease, undefined];
  for (const id of operator.outdated) operator.deploy(id);
  await demand(operator, machines, withinMs, () => {
    for (const id of machines.ids) world.start(id);
    return whyNotWhole(machines, operator, random);
  });
}

/** Reports a violation unless `whyNot` finds nothing in time. */
async function demand(
  operator: Operator,
  { stage }: Machines,
  withinMs: number,
  whyNot: () => Promise<string | undefined>,
): Promise<void> {
  const { world } = stage;
  let why: string | undefined;
  for (const endMs = world.now + withinMs; world.now < endMs && !stage.stop(); await operator.rest(1_000)) {
    why = await whyNot();
    if (why === undefined) return;
  }
  if (!stage.stop()) stage.violate("no progress", why!);
}

/** If all nodes have joined and run, a part that has failed must not keep them from being ready, or from writing to the first group. */
async function serveBesideFailure(machines: Machines, operator: Operator, withinMs: number): Promise<void> {
  const { stage, ids } = machines;
  if (operator.fault === undefined || operator.leaving !== undefined) return;
  // The new group may begin only now.
  await operator.rest(5_000);
  const nodes = ids.map((id) => stage.world.node(id));
  if (!nodes.every((node) => node?.hasJoined) || !nodes.some((node) => node?.failure)) return;
  stage.count("part fails in a running cluster");
  await demand(operator, machines, withinMs, async () => {
    let why = await operator.whyUnready(ids);
    for (const id of ids)
      why ??= await operator.ask(id, async ({ counters }) => {
        if (!(await machines.write(id, "a", counters.get("a")!))) throw new Error("a takes no write");
      });
    return why;
  });
}

async function whyNotWhole(
  machines: Machines,
  operator: Operator,
  random: Random,
): Promise<string | undefined> {
  let why = (await operator.finishRemoval(random)) ?? (await operator.whyUnready(machines.ids));
  const expected = machines.ids.toSorted().join();
  for (const id of machines.ids)
    why ??= await operator.ask(id, async ({ stack, counters }) => {
      if (stack.parts.second === undefined || stack.parts.third === undefined)
        throw new Error("a part is missing");
      for (const node of stack.roster.nodes())
        if (node.state !== "removed" && node.address !== machines.addressOf(node.id))
          throw new Error(`${node.id} has moved to ${machines.addressOf(node.id)}, not ${node.address}`);
      for (const [group, counter] of counters) {
        const { voters, learners } = counter.status();
        if (voters.join() !== expected || learners.length > 0)
          throw new Error(`${group} has ${voters} / ${learners}`);
        if (!(await machines.write(id, group, counter))) throw new Error(`${group} takes no write`);
      }
    });
  return why;
}
