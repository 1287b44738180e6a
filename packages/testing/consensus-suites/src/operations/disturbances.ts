// The fault model, in addition to that of the simulator. Nodes are stopped and started one by one, or all restart in any order.
// Single links are cut or delayed, and single syncs stall. Programs call `campaign`, `forgetLeader` and `transferLeadership` at
// any time. No clock stops, so leases are valid.
import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { type CrashKind, type Pair, pick, shuffle } from "@coterie/simulation";
import { compactRegister } from "../../test/support/register-compaction.ts";
import type { Group } from "./group.ts";
import type { Site } from "./site.ts";

/** Something that happens to a group. It does nothing if the group's state does not allow it. */
export type Action = (site: Site, random: Random, group: Group) => unknown;

const crashKind = (random: Random): CrashKind => pick(random, ["process", "power"] as const);

/** Ends a fault after a time, or when the faults end. Returns a function that ends it earlier. */
export function lasts({ world, repairs }: Site, forMs: number, end: () => void): () => void {
  let isOver = false;
  const once = (): void => {
    if (!isOver) end();
    isOver = true;
  };
  repairs.push(once);
  world.at(world.now + forMs, once);
  return once;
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

export const restart: Action = (site, random) => bounce(site, random, site.choose(random)!);

export const restartAll: Action = async (site, random) => {
  const { world } = site;
  for (const id of world.ids) world.crash(id, crashKind(random));
  for (const id of shuffle(random, world.ids)) {
    world.start(id);
    await site.rest(pick(random, [0, 0, 1_500]));
  }
};

/** Compacts the registers of some hosts, which then often restart from them. */
export const compact: Action = async (site, random) => {
  const { world } = site;
  const ids = shuffle(random, world.ids).slice(0, random.between(1, 3));
  const batch = random.between(1, 1_000_000);
  for (const id of ids) world.on(id, ({ host }) => compactRegister(host, batch).catch(() => {}));
  await site.rest(pick(random, [20, 500, 500]));
  for (const id of ids) if (random.float() < 0.5) await bounce(site, random, id);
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

function burst(site: Site, id: NodeId, group: Group, writes: number): void {
  for (let i = 0; i < writes; i++) site.call(id, group, "write");
}

/** Cuts some nodes off from the others. Returns a function that ends this early. */
export function isolate(site: Site, ids: readonly NodeId[], forMs: number): () => void {
  site.note(undefined, `${ids.join(", ")} cut off for ${forMs} ms`);
  const others = site.world.ids.filter((id) => !ids.includes(id));
  return lasts(site, forMs, site.world.partition(ids, others));
}

export function bounce(site: Site, random: Random, id: NodeId, downMsMax = 200): void {
  site.world.crash(id, crashKind(random));
  lasts(site, random.between(1, downMsMax), () => site.world.start(id));
}

/** A node's last messages arrive seconds late, when it may have another folder. */
export async function delayLastMessages(site: Site, random: Random, id: NodeId): Promise<void> {
  const { world } = site;
  const pairs = world.ids.filter((other) => other !== id).map((other): Pair => [id, other]);
  const { minMs, meanMs } = world.network.conditionOf(pairs[0]!)!.model.delay;
  const lift = world.disturb({ pairs, factor: random.between(200, 2_000) / (minMs + meanMs) });
  await site.rest(random.between(20, 250));
  lift();
}

/** A leader is cut off with a long log that no other member has. It crashes while it installs the next leader's snapshot. */
export const rivalLog: Action = async (site, random, group) => {
  const { world } = site;
  const rival = await site.settle(group);
  if (rival === undefined) return;
  const reconnect = isolate(site, [rival], 5_000);
  burst(site, rival, group, 120);
  const next = (): NodeId | undefined => site.leaders(group).find((id) => id !== rival);
  if (!(await site.until(() => next() !== undefined, 3_000))) return reconnect();
  burst(site, next()!, group, 25);
  // A leader keeps the entries that a member lacks until that member is overdue.
  await site.rest(700);
  await site.ask(next() ?? rival, group, (member, wait) => member.takeSnapshot(wait), 500);
  const point = pick(random, ["after-snapshot-commit", "after-snapshot-commit", "before-snapshot-commit"]);
  world.points.trap(rival, `${site.operated.name}:${point}`, 1, () => {
    site.stage.count("rival-log");
    const crash = (): void => bounce(site, random, rival);
    if (random.float() < 0.5) crash();
    else world.at(world.now + random.float() * 2, crash);
  });
  reconnect();
  await site.rest(1_000);
};

/** A node misses many writes, and is still catching up when the next action begins. */
export const fallBehind: Action = async (site, random, group) => {
  const id = site.choose(random)!;
  site.world.crash(id, crashKind(random));
  for (const leader of site.leaders(group)) burst(site, leader, group, 100);
  await site.rest(random.between(500, 2_000));
  site.world.start(id);
  await site.rest(random.between(50, 500));
};

export const campaign: Action = (site, random, group) => {
  const id = site.choose(random)!;
  site.note(id, "campaign()");
  site.world.on(id, () => site.member(id, group)?.campaign());
};

export const forgetLeader: Action = (site, random, group) => {
  const id = site.choose(random)!;
  site.note(id, "forgetLeader()");
  site.world.on(id, () => site.member(id, group)?.forgetLeader());
};

/** The caller does not wait for the result, so the next transfer may supersede this one. */
export const transfer: Action = (site, random, group) => {
  const timeoutMs = pick(random, [100, 2_000]);
  for (const leader of site.leaders(group)) {
    const others = site.world.ids.filter((id) => id !== leader);
    const to = random.float() < 0.1 ? undefined : site.choose(random, others);
    site.note(leader, `transferLeadership(${to ?? ""})`);
    site.world.on(
      leader,
      () =>
        void site
          .member(leader, group)
          ?.transferLeadership(to, { timeoutMs, leaderOnly: true })
          .catch(() => {}),
    );
  }
};
