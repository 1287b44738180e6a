import { type NodeId, type Random, seededRandom } from "@coterie/host";
import { type Operation, type Plan, pick, type Settings, type Suite } from "@coterie/simulation";
import { leasesEndFirst } from "../leases.ts";
import { CarefulOperator } from "./careful-operator.ts";
import * as disturb from "./disturbances.ts";
import { grow } from "./growth.ts";
import { type Operated, type OperatedNode, Site } from "./site.ts";

/**
 * One action, with the seed of its choices, and the time until the next action.
 */
export interface OperationCall {
  readonly op: string;
  readonly seed: number;
  readonly restMs: number;
}

type Actions = Readonly<Record<string, (site: Site, random: Random, operator: CarefulOperator) => unknown>>;

interface Parts extends Pick<Suite<OperatedNode>, "name" | "nodes" | "invariants"> {
  readonly settings: NonNullable<Suite<OperatedNode>["settings"]>;
  /** An action is left out of a world in which the setting of its name is false. */
  readonly actions: Actions;
  /** The names of the actions, each as often as it is to be drawn. */
  readonly mix: readonly string[];
  /** Each world draws a theme, which overrides some settings. A rare sequence of actions is more likely among fewer kinds. */
  readonly themes?: Readonly<Record<string, Settings>>;
  /** Returns the settings that a world overrides after its theme. */
  readonly vary?: (settings: Settings) => Settings;
  readonly restsMs: readonly number[];
  readonly durationMs: number;
}

const mostly: readonly boolean[] = [false, true, true];
const seldom: readonly boolean[] = [false, false, true];
const noChanges: Settings = { remove: false, empty: false };
const noRestores: Settings = { backUp: false, restore: false };
const noRecoveries: Settings = { recoverQuorum: false, beginFrom: false };

/** Any theme can restore minorities. Its group then mostly begins small, so that the backups have fewer voters than the group. */
function withMinorities({ restoresMinority, fewFounders }: Settings): Settings {
  if (!restoresMinority) return { hasPeers: false };
  return {
    ...noRecoveries,
    backUp: true,
    restore: true,
    founders: fewFounders!,
    hasWitness: false,
    rowBytes: 4,
  };
}

/**
 * Lease reads under load, while the leadership is moved and contested all the time. See disturbances.ts.
 */
export function handoversSuite(operated: Operated): Suite<OperatedNode, OperationCall> {
  const { campaign, forgetLeader, transfer, restart, cutLink, slowLink, stallDisk } = disturb;
  const actions = { campaign, forgetLeader, transfer, restart, cutLink, slowLink, stallDisk };
  return operatedSuite(operated, {
    name: `${operated.name}-handovers`,
    nodes: [3, 3, 3, 5],
    durationMs: 15_000,
    restsMs: [0, 0, 30, 150, 400],
    actions,
    mix: [...Object.keys(actions), "transfer", "transfer"],
    invariants: () => [
      leasesEndFirst(
        ({ host, member }: OperatedNode) =>
          member && { member, clock: host.clock, read: (options) => member.read(null, options) },
      ),
    ],
    settings: {
      founders: [5],
      usesLeases: [true],
      callEveryMs: [200, 40],
      campaignsAtStart: [false, true],
      ...Object.fromEntries(Object.keys(actions).map((name) => [name, mostly])),
    },
  });
}

/**
 * Ids return with other folders, and histories are abandoned while their members still run. See careful-operator.ts.
 */
export function historiesSuite(operated: Operated): Suite<OperatedNode, OperationCall> {
  const { stop, start, restartAll, transfer, cutLink, fallBehind } = disturb;
  const actions: Actions = {
    ...{ stop, start, restartAll, transfer, cutLink, fallBehind },
    add: (_site, random, operator) => operator.add(random),
    remove: (_site, random, operator) => operator.remove(random),
    empty: (_site, random, operator) => operator.empty(random),
    backUp: (_site, _random, operator) => operator.backUp(),
    restore: async (site, random, operator) => {
      if (!site.settings.restoresMinority) return operator.restore(random);
      if (random.float() < 0.3) await operator.restore(random);
      await grow(site, random, operator, pick(random, [3, site.world.ids.length]));
      await operator.restoreMinority(random);
    },
    recoverQuorum: (_site, random, operator) => operator.recoverQuorum(random),
    beginFrom: (_site, random, operator) => operator.beginFrom(random),
    retire: (_site, _random, operator) => operator.retire(),
  };
  return operatedSuite(operated, {
    name: `${operated.name}-histories`,
    nodes: [4, 4, 5],
    durationMs: 30_000,
    restsMs: [0, 100, 500, 1_500],
    actions,
    mix: [...Object.keys(actions), "add", "add", "remove", "restartAll"],
    settings: {
      founders: [3, 3, 3, 1],
      restoresMinority: seldom,
      fewFounders: [1, 1, 1, 2, 3],
      hasPeers: [false, true, true, true],
      hasWitness: seldom,
      sharesHost: seldom,
      usesLeases: seldom,
      callEveryMs: [250],
      learnerShare: [0.3, 0.9],
      snapshotEntries: [10_000, 10],
      // Snapshots with large rows take seconds to send.
      rowBytes: [4, 4, 2_000],
      ...{ transfer: seldom, cutLink: seldom, fallBehind: seldom, stop: mostly, restartAll: mostly },
    },
    vary: withMinorities,
    themes: {
      everything: {},
      members: { ...noRestores, ...noRecoveries },
      witnesses: { ...noRestores, ...noRecoveries, founders: 3, hasWitness: true, rowBytes: 4 },
      groups: { ...noRestores, ...noRecoveries, sharesHost: true, rowBytes: 4 },
      restores: { ...noRecoveries, hasWitness: false, empty: false, rowBytes: 4 },
      recoveries: {
        ...noRestores,
        ...noChanges,
        sharesHost: false,
        stop: true,
        fallBehind: true,
        snapshotEntries: 10,
        rowBytes: 2_000,
      },
    },
  });
}

function operatedSuite(operated: Operated, parts: Parts): Suite<OperatedNode, OperationCall> {
  const { actions, mix, restsMs, themes, vary, settings, ...rest } = parts;
  /** By the list of nodes, which all processes of a world share. */
  const sites = new WeakMap<readonly NodeId[], Site>();
  return {
    ...rest,
    settings: { ...settings, ...(themes && { theme: Object.keys(themes) }) },
    hints: true,
    faults: ["loss", "duplicate", "reorder", "delay", "partition", "crash", "pause", "clock", "disk-slow"],
    intensity: 0.15,
    node: (host, nodes) => sites.get(nodes)!.start(host),
    isChief: ({ member }) => member?.status().role === "leader",
    // The operator checks each stop.
    mayStop: () => true,
    workload: {
      draw: (random) => ({
        op: pick(random, mix),
        seed: random.between(1, 1_000_000),
        restMs: pick(random, restsMs),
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
          const themed = { ...plan.settings, ...themes?.[String(plan.settings!.theme)] };
          const site = new Site(stage, operated, { ...themed, ...vary?.(themed) }, history);
          sites.set(stage.world.ids, site);
          return run(site, plan, actions);
        },
      };
    },
  };
}

/** Takes the plan's actions one after another, under load. */
async function run(site: Site, plan: Plan<OperationCall>, actions: Actions): Promise<void> {
  const { world, stage, settings } = site;
  const operator = new CarefulOperator(site);
  const load = world.random.fork("load");
  const tick = (): void => {
    operator.judgeStops();
    site.call(pick(load, [...world.ids, ...site.leaders]), "write");
    site.call(pick(load, world.ids), settings.usesLeases ? "lease" : "read");
    world.at(world.now + Number(settings.callEveryMs), tick);
  };
  world.at(0, tick);
  await site.rest(2_000);
  await operator.settle();
  for (const step of plan.steps) {
    if (step.do !== "call" || settings[step.call.op] === false) continue;
    if (world.now >= plan.durationMs || stage.stop()) break;
    await actions[step.call.op]!(site, seededRandom(step.call.seed), operator);
    await site.rest(step.call.restMs);
  }
  if (plan.livenessMs === 0) stage.skipProgress("no-second-phase");
  else await recover(site, operator, plan.livenessMs);
}

/** Once the faults end, the group must have a leader, and each full member must write and read. */
async function recover(site: Site, operator: CarefulOperator, withinMs: number): Promise<void> {
  const { world, stage } = site;
  const random = world.random.fork("recovery");
  for (const repair of site.repairs) repair();
  world.onStep(undefined);
  stage.heal(world.ids);
  // Nodes of earlier histories get time to reach the current one.
  await site.rest(2_000);
  await operator.retire();
  const endMs = world.now + withinMs;
  let wrong = "";
  while (world.now < endMs && !stage.stop()) {
    for (const id of world.ids) world.start(id);
    await site.rest(300);
    const settled = await operator.settle();
    wrong = "the group has no leader that can commit";
    if (settled === undefined) continue;
    wrong = "a restored node has neither caught up nor stopped";
    if (operator.isRestoring) continue;
    await operator.mend(settled, random);
    const silent: NodeId[] = [];
    for (const id of settled.members.all.filter((id) => !settled.members.isWitness(id))) {
      const isAnswered = await site.ask(id, async (member, wait) => {
        for (const op of ["write", "read"] as const)
          if (!(await site.perform(id, member, op, wait))) throw new Error(`no answer to a ${op}`);
      });
      if (!isAnswered) silent.push(id);
    }
    if (silent.length === 0) return;
    wrong = `no answer from ${silent.join(", ")}`;
  }
  const nodes = world.ids.map((id) => JSON.stringify(site.member(id)?.status()) ?? `${id} is down`);
  stage.violate("no progress", [wrong, ...nodes].join("\n"));
}
