// A group grows while the operator takes backups, so that the backups have other members than the group.
import type { NodeId, Random } from "@coterie/host";
import type { Members } from "@coterie/log-engine";
import type { CarefulOperator } from "./careful-operator.ts";
import type { Site } from "./site.ts";

/** Adds voters one by one, often as learners first. */
export async function grow(
  site: Site,
  random: Random,
  operator: CarefulOperator,
  voterCount: number,
): Promise<void> {
  const { world } = site;
  for (let step = 0; step < 3 * voterCount && !operator.isRestoring && !site.stage.stop(); step++) {
    for (const id of world.ids) world.start(id);
    const settled = await operator.ready();
    if (settled === undefined) continue;
    const { leader, members } = settled;
    const spares = world.ids.filter((id) => !members.isVoter(id) && !site.folder(id).mayStopWith);
    if (world.ids.some((id) => site.folder(id).isLost)) await operator.mend(settled, random);
    else if (members.voters.length >= voterCount || spares.length === 0) return;
    else {
      const id = site.choose(random, spares)!;
      const asLearner = !members.all.includes(id) && random.float() < 0.5;
      const copied = members.all.filter(() => random.float() < 1 / (1 + members.voters.length));
      for (const one of copied) backUp(site, operator, one, members);
      if (members.voters.length === 1 && random.float() < 0.15) move(site, leader);
      const next = await operator.ready();
      if (next !== undefined) await operator.change(next.leader, asLearner ? "addLearner" : "addVoter", id);
    }
  }
}

/** Stops one member, copies its folder, and starts it again. */
function backUp(site: Site, { copies }: CarefulOperator, id: NodeId, members: Members): void {
  const { world } = site;
  if (site.folder(id).mayStopWith || !site.hasStored(id, members)) return;
  site.stage.count("backup-one");
  world.crash(id, "process");
  copies.add({ id, disk: world.backUp(id), members, takenAt: world.now });
  world.start(id);
}

/** Moves the folder of a sole voter. The node then finds a copy that lacks nothing. */
function move({ world, stage }: Site, id: NodeId): void {
  stage.count("move");
  world.crash(id, "process");
  world.restore(id, world.backUp(id));
  world.start(id);
}
