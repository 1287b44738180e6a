// The fault model, in addition to that of the simulator. Nodes are stopped and started one by one, or all restart in any order.
// Single links are cut or delayed, and single syncs stall. Programs call `campaign`, `forgetLeader` and `transferLeadership` at
// any time. No clock stops, so leases are valid.
import type { NodeId, Random } from "@coterie/host";
import { type CrashKind, type Pair, pick, shuffle } from "@coterie/simulation";
import type { Site } from "./site.ts";

/** Something that happens to a group. It does nothing if the group's state does not allow it. */
export type Action = (site: Site, random: Random) => void | Promise<void>;

const crashKind = (random: Random): CrashKind => pick(random, ["process", "power"] as const);

/** Ends a fault after a time, or when the faults end. */
export function lasts({ world, repairs }: Site, forMs: number, end: () => void): void {
  let isOver = false;
  const once = (): void => {
    if (!isOver) end();
    isOver = true;
  };
  repairs.push(once);
  world.at(world.now + forMs, once);
}

export const stop: Action = (site, random) => {
  const { world } = site;
  // One node stays down at a time, so that the others can go on.
  for (const id of world.ids) world.start(id);
  world.crash(site.choose(random)!, crashKind(random));
};

export const start: Action = (site, random) => {
  const { world } = site;
  const down = world.ids.filter((id) => !world.isUp(id));
  if (down.length > 0) world.start(site.choose(random, down)!);
};

export const restart: Action = (site, random) => {
  const id = site.choose(random)!;
  site.world.crash(id, crashKind(random));
  lasts(site, random.between(1, 200), () => site.world.start(id));
};

export const restartAll: Action = async (site, random) => {
  const { world } = site;
  for (const id of world.ids) world.crash(id, crashKind(random));
  for (const id of shuffle(random, world.ids)) {
    world.start(id);
    await site.rest(pick(random, [0, 0, 1_500]));
  }
};

function drawLink(site: Site, random: Random): Pair[] {
  const one = site.choose(random)!;
  const others = site.world.ids.filter((id) => id !== one);
  const other = pick(random, others);
  const there: Pair = [one, other];
  return random.float() < 0.2 ? [there] : [there, [other, one]];
}

export const cutLink: Action = (site, random) => {
  const pairs = drawLink(site, random);
  const forMs = random.between(200, 3_000);
  site.note(undefined, `${pairs.join(" and ")} cut for ${forMs} ms`);
  lasts(site, forMs, site.world.cut(pairs));
};

export const slowLink: Action = (site, random) => {
  const pairs = drawLink(site, random);
  site.note(undefined, `${pairs.join(" and ")} slowed`);
  lasts(site, random.between(50, 1_000), site.world.disturb({ pairs, factor: random.between(50, 1_000) }));
};

/** The next sync of a node takes long. */
export const stallDisk: Action = (site, random) => {
  let id: NodeId | undefined = site.choose(random);
  const forMs = random.between(100, 1_200);
  site.note(id, `the next sync takes ${forMs} ms`);
  site.world.onStep(({ node, type }) => {
    if (node !== id || type !== "sync") return 0;
    id = undefined;
    return forMs;
  });
};

/** A node misses many writes, and is still catching up when the next action begins. */
export const fallBehind: Action = async (site, random) => {
  const id = site.choose(random)!;
  site.world.crash(id, crashKind(random));
  for (const leader of site.leaders) for (let i = 0; i < 100; i++) site.call(leader, "write");
  await site.rest(random.between(500, 2_000));
  site.world.start(id);
  await site.rest(random.between(50, 500));
};

export const campaign: Action = (site, random) => {
  const id = site.choose(random)!;
  site.note(id, "campaign()");
  site.world.on(id, ({ member }) => member?.campaign());
};

export const forgetLeader: Action = (site, random) => {
  const id = site.choose(random)!;
  site.note(id, "forgetLeader()");
  site.world.on(id, ({ member }) => member?.forgetLeader());
};

/** The caller does not wait for the result, so the next transfer may supersede this one. */
export const transfer: Action = (site, random) => {
  const timeoutMs = pick(random, [100, 2_000]);
  for (const leader of site.leaders) {
    const others = site.world.ids.filter((id) => id !== leader);
    const to = random.float() < 0.1 ? undefined : site.choose(random, others);
    site.note(leader, `transferLeadership(${to ?? ""})`);
    site.world.on(leader, ({ member }) => void member?.transferLeadership(to, { timeoutMs }).catch(() => {}));
  }
};
