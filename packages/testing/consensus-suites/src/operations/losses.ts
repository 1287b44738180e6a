// Scenes in which folders are lost, restored and adopted. See folders.ts.

import type { LeaderInspection } from "@coterie/log-engine";
import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { pick, shuffle } from "@coterie/simulation";
import { type Action, bounce, delayLastMessages, isolate, lasts, transfer } from "./disturbances.ts";
import { adoptAll, afterLoss, backUp, destroy, reopen, replace } from "./folders.ts";
import { type Copy, Era, type Group, isWitness } from "./group.ts";
import { remove } from "./members.ts";
import { recoverQuorum } from "./other-histories.ts";
import type { Site } from "./site.ts";

/** Recent copies are the likeliest to be taken for the original, and the first ones the likeliest to begin by themselves. */
function drawCopy({ copies }: Site, random: Random, id: NodeId): Copy | undefined {
  const own = copies.filter((copy) => copy.id === id);
  const among = pick(random, [own, own, own.slice(-3), own.slice(0, 5)]);
  return among.length === 0 ? undefined : pick(random, among);
}

/** Replaces a folder in any way, and starts its node again. */
function loseOne(site: Site, random: Random, group: Group, id: NodeId): void {
  if (site.settings.sharesHost && random.float() < 0.3) {
    destroy(site, id, group);
    return afterLoss(site, group);
  }
  replace(site, id, random.float() < 0.5 ? drawCopy(site, random, id) : undefined);
  for (const late of site.groups.filter(() => site.groups.length > 1 && random.float() < 0.3)) {
    late.folder(id).isClosed = true;
    lasts(site, random.between(500, 6_000), () => reopen(site, id, late));
  }
  lasts(site, pick(random, [0, 0, 0, 300, 1_500]), () => site.world.start(id));
}

/** A member whose folder all groups can spare, or any member in a reckless world. */
function drawVictim(site: Site, random: Random, group: Group): NodeId | undefined {
  const among = random.float() < 0.8 ? (group.era.members?.all ?? group.founding.voters) : site.world.ids;
  const isReckless = random.float() < Number(site.settings.recklessness);
  return site.choose(
    random,
    among.filter((id) => isReckless || site.groups.every((each) => each.mustWork([id]))),
  );
}

/** The moments at which a fault does the most harm. */
const moments: readonly ((is: LeaderInspection) => boolean)[] = [
  ({ role, members }) => role === "leader" && members.isJoint,
  ({ role, members }) => role !== "leader" && members.isJoint,
  ({ members, commitIndex }) => !members.isJoint && members.index > commitIndex,
  ({ isUnconfirmed, log }) => isUnconfirmed === true && log.lastIndex > 0,
  ({ isUnconfirmed, vote }) => isUnconfirmed === true && vote !== null,
];
const foundingMoments: typeof moments = [
  ({ charterId, historyId }) => charterId !== undefined && charterId !== historyId,
  ({ members, commitIndex }) => members.index > commitIndex,
  ({ role }) => role === "candidate",
  ({ role }) => role === "leader",
];

/** Waits until some member is at such a moment, and disturbs it or another one. */
export const ambush: Action = async (site, random, group) => {
  const { world } = site;
  const isDue = pick(random, group.era.history === undefined ? foundingMoments : moments);
  const find = (): NodeId | undefined =>
    world.ids.find((id) => {
      const member = site.member(id, group);
      return member !== undefined && isDue(member.inspect());
    });
  if (!(await site.until(() => find() !== undefined, 1_500))) return;
  site.stage.count("ambush");
  const id = pick(random, [find()!, find()!, pick(random, world.ids)]);
  await site.rest(pick(random, [0, 0, 1, 5]));
  const how = pick(random, ["isolate", "pair", "crash", "crash all", "lose", "lose"] as const);
  if (how === "crash") bounce(site, random, id, 2_000);
  else if (how === "crash all") for (const each of world.ids) bounce(site, random, each, 1_000);
  else if (how === "lose") await lose(site, random, group);
  else isolate(site, how === "pair" ? [id, pick(random, world.ids)] : [id], random.between(300, 2_500));
};

export const lose: Action = async (site, random, group) => {
  const id = drawVictim(site, random, group);
  if (id === undefined) return;
  // A voter that misses the next writes would elect a leader without them, together with the new folder.
  if (random.float() < 0.3) isolate(site, [pick(random, site.world.ids)], random.between(300, 1_000));
  if (random.float() < 0.4) await delayLastMessages(site, random, id);
  loseOne(site, random, group, id);
  if (random.float() < 0.3) for (const leader of site.leaders(group)) isolate(site, [leader], 2_000);
  if (random.float() < 0.7) await ambush(site, random, group);
};

/** Most folders, or those of all founders, are lost at once. The other nodes often cannot object. */
export const loseMost: Action = async (site, random, group) => {
  const { ids } = site.world;
  const voters = shuffle(random, group.era.members?.voters ?? group.founding.voters);
  const lost = pick(random, [voters.slice(0, (voters.length >> 1) + 1), voters, group.founding.voters]);
  const how = pick(random, ["empty", "empty", "copies", "any"] as const);
  site.stage.count("lose-most");
  if (random.float() < 0.6)
    isolate(
      site,
      ids.filter((id) => !lost.includes(id)),
      random.between(1_000, 4_000),
    );
  for (const id of lost) {
    if (how === "any") loseOne(site, random, group, id);
    else replace(site, id, how === "copies" ? drawCopy(site, random, id) : undefined);
  }
  for (const id of lost) site.world.start(id);
  await site.rest(random.between(1_500, 4_000));
};

/** A removed member returns with an empty folder, often with the same options, and sometimes in the other role. */
export const retire: Action = async (site, random, group) => {
  const id = await remove(site, random, group);
  if (id === undefined || random.float() < 0.3 || !site.groups.every((each) => each.mustWork([id]))) return;
  if (site.groups.length > 1) return loseOne(site, random, group, id);
  const wasWitness = isWitness(group.folder(id), id);
  replace(site, id);
  if (site.settings.quorum === "witness" && random.float() < 0.4)
    group.folder(id).options = { voters: [], ...(!wasWitness && { witness: id }) };
  site.world.start(id);
};

/** Whether a node is ready, as a readiness check sees it. */
export async function isReady(site: Site, id: NodeId, group: Group): Promise<boolean> {
  const hasCaughtUp = isWitness(group.folder(id), id)
    ? (site.member(id, group)?.status().commitIndex ?? 0) >= group.era.members!.index
    : await site.ask(id, group, (member, wait) => member.barrier(wait), 1_000);
  const status = site.member(id, group)?.status();
  return (
    hasCaughtUp &&
    status !== undefined &&
    status.leader !== null &&
    !status.lostDiskSeenBy &&
    !status.isRestoring
  );
}

/** Waits for a node's readiness, after which another folder may be lost at once. */
async function awaitReady(site: Site, id: NodeId, groups: readonly Group[]): Promise<boolean> {
  const endMs = site.world.now + 5_000;
  for (const group of groups.filter(({ era }) => era.members?.all.includes(id))) {
    while (!(await isReady(site, id, group))) {
      if (site.world.now > endMs || site.stage.stop()) return false;
      await site.rest(20);
    }
    if (group.lacksVote(id))
      site.stage.violate(
        "ready too soon",
        `group ${group.name}: ${id} is ready, but its vote is not committed`,
      );
  }
  return true;
}

/** A rolling update with empty volumes. With several groups, the program may open one of them only at the end. */
export const roll: Action = async (site, random, group) => {
  const { world, groups } = site;
  const late =
    groups.length > 1 && random.float() < 0.6 ? groups.find((other) => other !== group) : undefined;
  const open = groups.filter((each) => each !== late);
  const ids = shuffle(random, group.era.members?.all ?? []);
  for (const id of late ? ids.slice(1) : ids) {
    if (!open.every((each) => each.mustWork([id]))) break;
    site.stage.count("roll");
    replace(site, id);
    if (late) late.folder(id).isClosed = true;
    world.start(id);
    if (!(await awaitReady(site, id, open))) break;
  }
  if (late === undefined) return;
  // The hosts renew their founders' records in the background.
  await site.rest(1_500);
  if (random.float() < 0.5) isolate(site, ids.slice(0, 1), 2_000);
  for (const id of world.ids) reopen(site, id, late);
  await site.rest(2_000);
};

/** One folder is moved and adopted, although the other voters run. It must return like any copy. */
export const adoptOne: Action = async (site, random, group) => {
  const isSpare = (id: NodeId, each: Group): boolean =>
    each.mustWork([id]) && each.folder(id).content?.members.index === each.era.members?.index;
  const id = site.choose(
    random,
    group.era.members?.voters.filter((id) =>
      site.groups.every((each) => isSpare(id, each) && each.era.members?.isVoter(id)),
    ),
  );
  if (id === undefined || group.era.members === undefined) return;
  site.stage.count("adopt-one");
  replace(site, id, backUp(site, id));
  site.world.adopt(id);
  site.world.start(id);
  if (random.float() < 0.5) isolate(site, [id], 1_500);
  // With an adopted folder, the loss of the others would begin a new history.
  if (await awaitReady(site, id, site.groups)) return site.rest(300);
  replace(site, id);
  site.world.start(id);
};

/** All folders are replaced with copies from different moments, or emptied. Mostly they are then adopted. */
export const restoreAll: Action = async (site, random, group) => {
  const { world } = site;
  site.stage.count("restore-all");
  // The terms of the new history must exceed those of elections that no copy has seen.
  for (let i = pick(random, [0, 3]); i > 0; i--) {
    transfer(site, random, group);
    await site.rest(50);
  }
  const emptyShare = pick(random, [0, 0, 0.3, 1]);
  const copies = world.ids.map((id) =>
    random.float() < emptyShare ? undefined : drawCopy(site, random, id),
  );
  for (const id of world.ids) world.crash(id, "process");
  for (const [i, id] of world.ids.entries()) replace(site, id, copies[i]);
  for (const id of world.ids) world.start(id);
  await site.rest(pick(random, [0, 0, 2_000]));
  if (random.float() < 0.9) await adoptAll(site, random);
  if (random.float() < 0.6) await ambush(site, random, group);
};

/** Empties the folders that were refused, and takes a way out if a group may wait. Returns whether it has done anything. */
export async function rescue(site: Site, random: Random): Promise<boolean> {
  const { groups, world } = site;
  const refused = world.ids.filter((id) => groups.some((group) => group.folder(id).hasStopped));
  for (const id of refused) {
    replace(site, id);
    world.start(id);
  }
  const waiting = groups.find((group) => !group.mustWork());
  if (waiting === undefined) return refused.length > 0;
  await site.rest(pick(random, [500, 1_500, 3_000]));
  if (waiting.mustWork()) return true;
  site.stage.count("rescue");
  if (random.float() < 0.7 || !(await recoverQuorum(site, random, waiting))) await adoptAll(site, random);
  return true;
}

/** A new group on some hosts, often while one of them is down. */
export const newGroup: Action = async (site, random, group) => {
  if (site.groups.length >= 4) return;
  site.stage.count("new-group");
  const voters = shuffle(random, site.world.ids)
    .slice(0, pick(random, [1, 2, 3, 3, 3, 4]))
    .sort();
  if (random.float() < 0.6) bounce(site, random, site.choose(random, voters)!, 4_000);
  const added = site.addGroup(pick(random, [voters, group.founding.voters]));
  if (random.float() < 0.5) await ambush(site, random, added);
};

/** A group is destroyed on all hosts, and its name is used again. */
export const reuseName: Action = async (site, random, group) => {
  const { world } = site;
  if (!site.settings.sharesHost) return;
  site.stage.count("reuse-name");
  for (const id of world.ids) world.start(id);
  const folders = world.ids.map((id) => Object.assign(destroy(site, id, group, false), { isClosed: true }));
  const isDone = await site.until(() => folders.every(({ prepare }) => prepare === undefined), 3_000);
  if (isDone) group.begin(new Era());
  else afterLoss(site, group);
  for (const id of world.ids) {
    group.folder(id).options = group.optionsOf(id);
    lasts(site, pick(random, [0, 0, 1_000]), () => reopen(site, id, group));
  }
};
