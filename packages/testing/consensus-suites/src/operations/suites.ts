import { seededRandom } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { type Operation, type Plan, pick, type Suite } from "@coterie/simulation";
import { leasesEndFirst } from "../leases.ts";
import type { Action } from "./disturbances.ts";
import * as disturb from "./disturbances.ts";
import { backUp, mayBackUp } from "./folders.ts";
import * as losses from "./losses.ts";
import { add, grow } from "./members.ts";
import { beginFrom, recoverQuorum, stray } from "./other-histories.ts";
import { checkProgress } from "./progress.ts";
import { type Operated, type OperatedNode, Site } from "./site.ts";

/** One action, with the seed of its choices, and the time until the next action. */
export interface OperationCall {
  readonly op: string;
  readonly seed: number;
  readonly restMs: number;
}

export type OperatedSuite = Suite<OperatedNode, OperationCall>;

interface Parts extends Pick<OperatedSuite, "name" | "nodes" | "invariants" | "intensity"> {
  readonly settings: NonNullable<OperatedSuite["settings"]>;
  /**
   * Each action, and how often it is drawn. Each world leaves out a third of the kinds, because a rare sequence is more likely among
   * fewer kinds.
   */
  readonly actions: Readonly<Record<string, readonly [Action, number]>>;
  readonly restsMs: readonly number[];
  readonly durationMs: number;
}

const mostly: readonly boolean[] = [false, true, true];
const seldom: readonly boolean[] = [false, false, true];

const groupSettings: Parts["settings"] = {
  founders: [3, 3, 3, 3, 1, 1, 2, 5],
  quorum: ["majority", "majority", "majority", "witness", "witness", "weights", "commitQuorum"],
  needsAllFounders: [true, true, true, false],
  usesLeases: seldom,
  campaignsAtStart: seldom,
  callEveryMs: [250],
  snapshotEntries: [10_000, 10],
  // Snapshots with large rows take seconds to send.
  rowBytes: [4, 4, 4, 2_000],
  sharesHost: seldom,
};

const commonActions: Parts["actions"] = {
  stop: [disturb.stop, 1],
  start: [disturb.start, 1],
  restartAll: [disturb.restartAll, 1],
  transfer: [disturb.transfer, 1],
  cutLink: [disturb.cutLink, 1],
  add: [add, 3],
  retire: [losses.retire, 2],
  lose: [losses.lose, 4],
};

/** Lease reads under load, while the leadership is moved and contested all the time. */
export function handoversSuite(operated: Operated): OperatedSuite {
  return operatedSuite(operated, {
    name: `${operated.name}-handovers`,
    nodes: [3, 3, 3, 5],
    durationMs: 15_000,
    restsMs: [0, 0, 30, 150, 400],
    actions: {
      campaign: [disturb.campaign, 1],
      forgetLeader: [disturb.forgetLeader, 1],
      transfer: [disturb.transfer, 3],
      restart: [disturb.restart, 1],
      cutLink: [disturb.cutLink, 1],
      slowLink: [disturb.slowLink, 1],
      stallDisk: [disturb.stallDisk, 1],
    },
    invariants: () => [
      leasesEndFirst(({ host, members }: OperatedNode) => {
        const member = members.values().next().value?.member;
        return member && { member, clock: host.clock, read: (options) => member.read(null, options) };
      }),
    ],
    settings: { founders: [5], usesLeases: [true], callEveryMs: [200, 40], campaignsAtStart: [false, true] },
  });
}

/** Folders are emptied and restored, mostly so that a quorum remains. Faults hit while votes are renewed and members catch up. */
export function foldersSuite(operated: Operated): OperatedSuite {
  return operatedSuite(operated, {
    name: `${operated.name}-folders`,
    nodes: [3, 4, 5, 5],
    durationMs: 25_000,
    intensity: 0.4,
    restsMs: [0, 0, 100, 500],
    actions: {
      ...commonActions,
      lose: [losses.lose, 10],
      roll: [losses.roll, 1],
      adoptOne: [losses.adoptOne, 1],
      rivalLog: [disturb.rivalLog, 2],
      fallBehind: [disturb.fallBehind, 1],
      stallDisk: [disturb.stallDisk, 1],
      slowLink: [disturb.slowLink, 1],
    },
    settings: { ...groupSettings, founders: [3, 3, 3, 5, 1], recklessness: [0, 0, 0.2] },
  });
}

/** Most or all folders are lost, and the group begins again. Nodes of other histories run or return. */
export function historiesSuite(operated: Operated): OperatedSuite {
  return operatedSuite(operated, {
    name: `${operated.name}-histories`,
    nodes: [3, 4, 4, 5],
    durationMs: 35_000,
    restsMs: [0, 100, 500, 1_500],
    actions: {
      ...commonActions,
      loseMost: [losses.loseMost, 3],
      restoreAll: [losses.restoreAll, 4],
      recoverQuorum: [recoverQuorum, 1],
      beginFrom: [beginFrom, 1],
      stray: [stray, 2],
      fallBehind: [disturb.fallBehind, 1],
    },
    settings: { ...groupSettings, recklessness: [0.2, 0.8] },
  });
}

/** The same on hosts with several groups, which begin by the founders' records, are opened late, and are destroyed. Registers are compacted. */
export function hostsSuite(operated: Operated): OperatedSuite {
  return operatedSuite(operated, {
    name: `${operated.name}-hosts`,
    nodes: [3, 3, 4, 5],
    durationMs: 25_000,
    restsMs: [0, 100, 500, 1_500],
    actions: {
      ...commonActions,
      newGroup: [losses.newGroup, 4],
      reuseName: [losses.reuseName, 2],
      compact: [disturb.compact, 2],
      roll: [losses.roll, 3],
      loseMost: [losses.loseMost, 2],
      restoreAll: [losses.restoreAll, 1],
      adoptOne: [losses.adoptOne, 1],
    },
    settings: {
      ...groupSettings,
      groups: [2, 1],
      founders: [3, 3, 3, 5, 1],
      rowBytes: [4],
      sharesHost: [false, true, true],
      recklessness: [0, 0.2, 0.6],
    },
  });
}

function operatedSuite(operated: Operated, parts: Parts): OperatedSuite {
  const { actions, restsMs, settings, invariants, intensity = 0.15, ...rest } = parts;
  const mix = Object.entries(actions).flatMap(([name, [, times]]) => Array<string>(times).fill(name));
  /** By the list of nodes, which all processes of a world share. */
  const sites = new WeakMap<readonly NodeId[], Site>();
  const byNode = new WeakMap<OperatedNode, Site>();
  return {
    ...rest,
    settings: { ...settings, ...Object.fromEntries(Object.keys(actions).map((name) => [name, mostly])) },
    hints: true,
    faults: [
      "loss",
      "duplicate",
      "reorder",
      "delay",
      "partition",
      "crash",
      "coup",
      "pause",
      "clock",
      "disk-slow",
    ],
    intensity,
    async node(host, nodes) {
      const node = await sites.get(nodes)!.start(host);
      byNode.set(node, sites.get(nodes)!);
      return node;
    },
    invariants: () => [
      // The judges report their violations themselves.
      { name: "groups can be observed", check: (node) => void byNode.get(node)!.observe(node) },
      ...(invariants?.() ?? []),
    ],
    isChief: ({ members }) => members.values().next().value?.member.inspect().role === "leader",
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
          const site = new Site(stage, operated, plan.settings!, history);
          sites.set(stage.world.ids, site);
          return run(site, plan, actions);
        },
      };
    },
  };
}

/** Takes the plan's actions one after another, under load. */
async function run(site: Site, plan: Plan<OperationCall>, actions: Parts["actions"]): Promise<void> {
  const { world, stage, settings, groups } = site;
  const losesFolders = "lose" in actions;
  const random = world.random.fork("operator");
  const load = world.random.fork("load");
  const tick = (): void => {
    // The third group is left alone, so that it goes quiet.
    const group = pick(
      load,
      groups.filter((_, i) => i !== 2),
    );
    site.call(pick(load, [...world.ids, ...site.leaders(group)]), group, "write");
    site.call(pick(load, world.ids), group, settings.usesLeases ? "lease" : "read");
    const id = pick(load, world.ids);
    if (losesFolders && mayBackUp(site, id)) site.copies.push(backUp(site, id));
    world.at(world.now + Number(settings.callEveryMs), tick);
  };
  world.at(0, tick);
  if (losesFolders && random.float() < 0.5) await losses.ambush(site, random, site.group);
  await site.rest(1_000);
  await site.settle(site.group);
  if (losesFolders && random.float() < 0.6) await grow(site, random, site.group);
  for (const step of plan.steps) {
    if (step.do !== "call" || settings[step.call.op] === false) continue;
    if (world.now >= plan.durationMs || stage.stop()) break;
    const draws = seededRandom(step.call.seed);
    await actions[step.call.op]![0](site, draws, pick(draws, groups));
    await site.rest(step.call.restMs);
    if (draws.float() < 0.6) await losses.rescue(site, draws);
  }
  if (plan.livenessMs === 0) stage.skipProgress("no-second-phase");
  else await checkProgress(site, plan.livenessMs);
}
