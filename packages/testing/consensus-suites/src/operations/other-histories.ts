// Scenes in which two histories run at once: after `recoverQuorum` or `beginFrom`, and with a stray node. Each ends when the nodes of
// the unwanted history are stopped and emptied, because an empty folder would follow their leader.
import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { pick, shuffle } from "@coterie/simulation";
import { type Action, isolate } from "./disturbances.ts";
import { eraAfter } from "./folders.ts";
import { Era, type Folder, type Group, hasEntries, isWitness } from "./group.ts";
import { KnownRows } from "./rows.ts";
import type { Site } from "./site.ts";

/** Longer than any message travels. */
const shutDownMs = 3_000;

function empty({ world }: Site, group: Group, id: NodeId, folder: Folder): void {
  world.crash(id, "process");
  world.wipe(id);
  group.folders.set(id, folder);
}

async function emptyOthers(site: Site, group: Group): Promise<void> {
  const ids = group.where(({ apart }) => apart !== undefined);
  for (const id of ids)
    empty(site, group, id, { options: { voters: [] }, isClosed: true, apart: new KnownRows() });
  await site.rest(shutDownMs);
  for (const id of ids) {
    // The founders of a group that does not need all of them would begin it again.
    const options = group.founding.needsAllFounders === false ? { voters: [] } : group.optionsOf(id);
    empty(site, group, id, { options });
    site.world.start(id);
  }
}

/** Gives up all nodes but one, which begins an era. The others are only cut off for a while. */
function abandonOthers(site: Site, random: Random, group: Group, id: NodeId, era: Era): void {
  for (const [other, folder] of group.folders) if (other !== id) folder.apart = group.era.rows;
  group.begin(era);
  isolate(site, [id], random.between(300, 2_000));
  site.world.start(id);
}

/** Returns whether there was a survivor to recover. */
export async function recoverQuorum(site: Site, random: Random, group: Group): Promise<boolean> {
  if (site.settings.sharesHost || site.groups.length > 1) return false;
  const survivors = group.where((folder, id) => {
    const is = site.member(id, group)?.inspect();
    if (is === undefined || !hasEntries(folder) || is.stableIndex < is.log.lastIndex) return false;
    return is.members.all.includes(id) && !is.members.isWitness(id) && !isWitness(folder, id);
  });
  const id = site.choose(random, survivors);
  if (id === undefined) return false;
  site.stage.count("recoverQuorum");
  site.note(id, "recoverQuorum");
  const era = eraAfter(site, group, id);
  const folder = group.folder(id);
  era.heirs = [folder];
  group.noteRecovery(site.member(id, group)!.inspect().term);
  site.world.crash(id, "process");
  // Further voters must have empty folders, and the group waits for them.
  const named = group.where(
    (_, other) =>
      other !== id && !group.folder(id).content!.members.isWitness(other) && !group.optionsOf(other).witness,
  );
  const voters = [id, ...shuffle(random, named).slice(0, pick(random, [0, 0, 1, 2]))];
  for (const other of voters.slice(1)) empty(site, group, other, { options: { voters: [] }, isClosed: true });
  folder.prepare = ({ host }) =>
    site.operated.recoverQuorum(host.disk, { group: group.name, id, voters, acceptLoss: true });
  abandonOthers(site, random, group, id, era);
  await site.rest(pick(random, [0, 2_000, 4_000]));
  await emptyOthers(site, group);
  return true;
}

export const beginFrom: Action = async (site, random, group) => {
  const { world } = site;
  const leader = site.settings.sharesHost || site.groups.length > 1 ? undefined : await site.settle(group);
  if (leader === undefined) return;
  const era = new Era(
    group.era.rows.fork(() => true),
    group.era.term,
  );
  const chunks: Uint8Array[] = [];
  const isExported = await site.ask(leader, group, async (member, wait) => {
    for await (const chunk of member.exportSnapshot(wait)) chunks.push(new Uint8Array(chunk));
  });
  if (!isExported) return;
  const id = site.choose(random)!;
  site.stage.count("beginFrom");
  site.note(id, "beginFrom");
  async function* exported(): AsyncIterable<Uint8Array> {
    yield* chunks;
  }
  // The backups have other founders, against which the new group is no protection.
  site.copies.length = 0;
  group.founding = { voters: [id] };
  const folder: Folder = {
    options: group.founding,
    async prepare({ host }) {
      // After a crash in the middle, the operator begins again with an empty folder.
      if (host.epoch > 1) return new Promise(() => {});
      return site.operated.beginFrom(host, group.name, exported());
    },
  };
  empty(site, group, id, folder);
  abandonOthers(site, random, group, id, era);
  while (!(await site.until(() => folder.prepare === undefined, 2_000)) && !site.stage.stop()) {
    empty(site, group, id, folder);
    world.start(id);
  }
  await emptyOthers(site, group);
  site.copies.length = 0;
};

/** A node starts a group of the same name, and tries to add the members or to found it with them. They must not notice. */
export const stray: Action = async (site, random, group) => {
  const { world } = site;
  const leader = site.groups.length > 1 ? undefined : await site.settle(group);
  const members = group.era.members;
  if (leader === undefined || members === undefined) return;
  const id = site.choose(
    random,
    group.where(
      (_, id) => !members.all.includes(id) && !group.founding.voters.includes(id) && group.mustWork([id]),
    ),
  );
  const targets = shuffle(random, members.voters).filter(
    (voter) => hasEntries(group.folder(voter)) && !group.isForeign(group.folder(voter).origin),
  );
  if (id === undefined || targets.length < 2) return;
  site.stage.count("stray");
  const voters = pick(random, [[id], [id], [id, ...targets], [id, targets[0]!]]);
  site.note(id, `strays with voters [${voters}]`);
  empty(site, group, id, {
    options: { voters, needsAllFounders: random.float() < 0.3 },
    apart: new KnownRows(),
  });
  world.start(id);
  await site.rest(1_000);
  for (const target of targets.slice(0, 2)) {
    if (await site.ask(id, group, (member, wait) => member.addVoter(target, undefined, wait), 1_000))
      site.stage.violate("stray", `the stray node ${id} has added ${target}`);
    if (random.float() < 0.3) for (const each of site.leaders(group)) isolate(site, [each], 700);
  }
  await emptyOthers(site, group);
};
