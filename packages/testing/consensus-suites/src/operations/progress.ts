// The end of a world: once the faults are over, each group must work, by itself or after the way out that it names.
import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { pick, shuffle } from "@coterie/simulation";
import { reopen, replace } from "./folders.ts";
import { type Group, hasEntries, isWitness } from "./group.ts";
import { isReady, rescue } from "./losses.ts";
import type { Site } from "./site.ts";

/** A late message can spoil one adoption, and emptying a refused folder can cost another group its quorum. */
const rescuesMax = 6;

export async function checkProgress(site: Site, withinMs: number): Promise<void> {
  const { world, stage, groups } = site;
  const random = world.random.fork("progress");
  for (const repair of site.repairs) repair();
  world.onStep(undefined);
  stage.heal(world.ids);
  let wrong: string | undefined = "the groups needed too many rescues";
  for (
    let rescues = 0, endMs = world.now + withinMs;
    world.now < endMs && rescues < rescuesMax && !stage.stop();
  ) {
    for (const id of world.ids) {
      // A node with another role than the group has given it needs other options.
      if (groups.some((group) => group.hasOtherRole(id, group.folder(id)))) replaceRole(site, id);
      world.start(id);
      for (const group of groups) reopen(site, id, group);
    }
    await site.rest(300);
    for (const group of groups) if (!group.mustWork()) await checkObstacle(site, group);
    if (await rescue(site, random)) {
      rescues++;
      endMs = world.now + withinMs;
      continue;
    }
    wrong = undefined;
    for (const group of groups) wrong ??= await findWrong(site, group);
    if (wrong === undefined) return checkNewGroup(site, random);
  }
  violate(site, wrong!);
}

function replaceRole(site: Site, id: NodeId): void {
  replace(site, id);
  for (const group of site.groups.filter((each) => each.hasOtherRole(id, each.folder(id))))
    group.folder(id).options = { voters: [], ...(group.era.members!.isWitness(id) && { witness: id }) };
}

function violate(site: Site, wrong: string): void {
  const members = site.groups.flatMap((group) =>
    site.world.ids.map((id) => {
      const member = site.member(id, group);
      if (member === undefined) return `${group.name} is not open on ${id}`;
      const { obstacle, folder, historyId, members, log } = member.inspect();
      const more = {
        obstacle,
        folder,
        historyId,
        last: [log.lastIndex, log.last.term],
        configuration: members.configuration,
      };
      return JSON.stringify({ ...member.status(), ...more });
    }),
  );
  site.stage.violate("no progress", [wrong, ...members].join("\n"));
}

/** Each member must be ready and have its vote, and each full member must write and read. */
async function findWrong(site: Site, group: Group, down?: NodeId): Promise<string | undefined> {
  if ((await site.settle(group)) === undefined) return `${group.name} has no leader that can commit`;
  const members = group.era.members;
  if (members === undefined || members.isJoint) return `${group.name} does not finish a change`;
  for (const id of members.all.filter((id) => id !== down)) {
    const folder = group.folder(id);
    if (!(await isReady(site, id, group))) return `${id} is not ready in ${group.name}`;
    if (members.isVoter(id) && members.markOf(id) !== folder.identity!.mark)
      return `${id} has no vote in ${group.name}`;
    if (isWitness(folder, id)) continue;
    const isAnswered = await site.ask(id, group, async (member, wait) => {
      for (const op of ["write", "read"] as const)
        if (!(await site.perform(id, group, member, op, wait))) throw new Error(`no answer to a ${op}`);
    });
    if (!isAnswered) return `${id} does not answer in ${group.name}`;
  }
  return undefined;
}

/** If too few folders have votes, a voter on a copy must name the way out. */
async function checkObstacle(site: Site, group: Group): Promise<void> {
  const silent = (): NodeId[] =>
    group.where((folder, id) => {
      const is = site.member(id, group)?.inspect();
      if (!folder.isCopy || !hasEntries(folder) || is === undefined || is.leader !== null) return false;
      return is.isRestoring && is.members.isVoter(id) && !is.obstacle?.includes("adopt");
    });
  if (!(await site.until(() => group.mustWork() || silent().length === 0, 10_000)))
    violate(site, `${silent().join(", ")} wait in ${group.name}, and do not name the adoption`);
}

/** The hosts of a working group must begin a further one while one of them is down. */
async function checkNewGroup(site: Site, random: Random): Promise<void> {
  const { world, group, settings } = site;
  const { voters } = group.era.members!;
  const hasRecord = group.founding.needsAllFounders !== false || settings.needsAllFounders === false;
  if (settings.groups === undefined || voters.length < 3 || !hasRecord) return;
  // The hosts write their founders' records in the background.
  await site.rest(5_000);
  const founders = shuffle(random, voters).slice(0, random.between(3, voters.length)).sort();
  const down = pick(random, founders);
  world.crash(down, "process");
  const added = site.addGroup(founders, "majority");
  for (const isDown of [true, false]) {
    let wrong: string | undefined = "";
    for (
      const endMs = world.now + 10_000;
      wrong !== undefined && world.now < endMs && !site.stage.stop();
      await site.rest(200)
    )
      wrong = await findWrong(site, added, isDown ? down : undefined);
    if (wrong !== undefined) return violate(site, `${wrong}, which began while ${down} was down`);
    world.start(down);
  }
}
