// The operator's work on folders. Any folder may be emptied, restored from any earlier moment, or lose one group by `destroy`, at any
// time, and the node then starts with its usual options. The operator takes care only where the design states a limit:
//
// - If no folder has a group any more, it may begin again. So may a copy from before the group had a second member.
// - Only members of the latest adopted log are adopted. A folder with other voters could begin a history of its own.
// - With `needsAllFounders: false`, a new folder gets `voters` only if it cannot begin the group with another one.
import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { pick } from "@coterie/simulation";
import { lasts } from "./disturbances.ts";
import {
  type Copy,
  compareLogs,
  Era,
  type Folder,
  type Founding,
  type Group,
  hasEntries,
  isWitness,
} from "./group.ts";
import { KnownRows } from "./rows.ts";
import type { Site } from "./site.ts";

/** Copies a folder as it is, like a snapshot of a volume. */
export function backUp({ world, groups }: Site, id: NodeId): Copy {
  const folders = new Map(groups.map((group) => [group, copyOf(group.folder(id))]));
  return { id, disk: world.backUp(id), folders };
}

/** A copy from between `recoverQuorum` and the next start looks like the folder that was recovered. */
export function mayBackUp(site: Site, id: NodeId): boolean {
  return site.groups.every((group) => {
    const folder = group.folder(id);
    const isStarting =
      group.era.heirs.includes(folder) && site.member(id, group)?.inspect().hardStateIsDurable !== true;
    return !folder.apart && !folder.prepare && !isStarting;
  });
}

function copyOf(folder: Folder): Folder {
  const { options, content, prepare } = folder;
  return { options, content, prepare, isCopy: hasEntries(folder) };
}

function optionsAfterLoss(group: Group, id: NodeId, options: Founding): Founding {
  const { needsAllFounders, voters, weights } = group.founding;
  if (needsAllFounders !== false || options.voters.length === 0) return options;
  const hasMarks = ({ content }: Folder): boolean =>
    content !== undefined &&
    content.history === group.era.history &&
    content.members.index <= Math.min(content.commitIndex, content.stableIndex) &&
    content.members.configuration.voters.every(({ mark }) => mark !== undefined) &&
    !content.members.isJoint;
  const isAlone = !weights && voters.every((other) => other === id || hasMarks(group.folder(other)));
  return isAlone ? options : { voters: [], ...(options.witness === id && { witness: id }) };
}

/** Stops a node, and gives it an empty folder or a copy. The caller starts it. */
export function replace(site: Site, id: NodeId, copy?: Copy): void {
  const { world } = site;
  site.stage.count(copy ? "restore" : "wipe");
  world.crash(id, "process");
  if (copy) world.restore(id, copy.disk);
  else world.wipe(id);
  for (const group of site.groups) {
    const folder = copy?.folders.get(group) ?? { options: group.optionsOf(id) };
    group.folders.set(id, { ...folder, options: optionsAfterLoss(group, id, folder.options) });
    afterLoss(site, group);
  }
}

/** Deletes one group on a host, which then opens it again. With `rejoins`, the group's leader may fill it again. */
export function destroy(site: Site, id: NodeId, group: Group, rejoins = true): Folder {
  site.stage.count("destroy");
  site.note(id, `destroy(${group.name})`);
  const folder: Folder = {
    options: optionsAfterLoss(group, id, group.optionsOf(id)),
    prepare: ({ groups }) => groups!.destroy(group.name, { rejoins }),
  };
  group.folders.set(id, folder);
  site.update(id, group);
  return folder;
}

/** Accepts a new history if no folder can prevent it any more. */
export function afterLoss(site: Site, group: Group): void {
  const { era } = group;
  if (era.members === undefined) {
    // The lost folder may have had the latest adopted log.
    if (era.history === undefined) Object.assign(era, { rows: new KnownRows(), term: 0 });
    Object.assign(era, { mustBegin: false, heirs: [] });
  }
  const kept = group.where(hasEntries).map((id) => group.folder(id));
  if (
    kept.some(({ isCopy, content }) => !isCopy || content!.hasHadOthers || content!.members.all.length === 0)
  )
    return;
  const [sole] = kept;
  if (sole === undefined) return beginEra(site, group, Object.assign(new Era(), { mustBegin: false }));
  const { history, commitIndex, stableIndex, members } = sole.content!;
  const source = group.eraOf(history);
  const rows = source?.rows.fork(({ index }) => index <= Math.min(commitIndex, stableIndex));
  site.stage.count("sole-copy");
  beginEra(
    site,
    group,
    Object.assign(new Era(rows, source?.floorFor(sole.content!.last.term)), {
      mustBegin: members.changedAt === 0 && kept.length === 1 && sole.content!.last.index === stableIndex,
      heirs: [sole],
    }),
  );
}

/** No call of the previous era may be answered in the next, so the members restart. */
function beginEra(site: Site, group: Group, era: Era): void {
  const { world } = site;
  site.note(undefined, `${group.name} may begin again`);
  group.begin(era);
  for (const id of world.ids.filter((id) => world.isUp(id))) {
    world.crash(id, "process");
    world.at(world.now, () => world.start(id));
  }
}

/** Stops all nodes, calls `adoptFolder` on them, and starts them again. Does nothing while a node does not get to rest. */
export async function adoptAll(site: Site, random: Random): Promise<void> {
  const { world, groups } = site;
  for (const id of world.ids) world.start(id);
  for (const id of world.ids) for (const group of groups) reopen(site, id, group);
  // The judges learn what is on a disk from its running members.
  const isKnown = (id: NodeId, group: Group): boolean => {
    const is = site.member(id, group)?.inspect();
    return group.folder(id).hasStopped || (is !== undefined && is.stableIndex === is.log.lastIndex);
  };
  if (!(await site.until(() => groups.every((group) => world.ids.every((id) => isKnown(id, group))), 3_000)))
    return;
  site.stage.count("adopt");
  let adopted = world.ids.filter((id) => groups.every((group) => !group.folder(id).hasStopped));
  for (let count = -1; count !== adopted.length;) {
    count = adopted.length;
    for (const group of groups) adopted = adoptable(group, adopted);
  }
  for (const group of groups) group.begin(adoptedEra(site, group, adopted));
  for (const id of world.ids) {
    world.crash(id, "process");
    if (adopted.includes(id)) world.adopt(id);
    else world.wipe(id);
    lasts(site, pick(random, [0, 0, 0, 500, 2_000]), () => world.start(id));
  }
}

export function reopen(site: Site, id: NodeId, group: Group): void {
  group.folder(id).isClosed = false;
  site.update(id, group);
}

/** The full voter with the latest log. */
function latestOf(group: Group, ids: readonly NodeId[]): NodeId | undefined {
  const contentOf = (id: NodeId) => group.folder(id).content!;
  const fits = (id: NodeId): boolean =>
    hasEntries(group.folder(id)) &&
    contentOf(id).members.isVoter(id) &&
    !isWitness(group.folder(id), id) &&
    !contentOf(id).members.isWitness(id);
  return ids.filter(fits).sort((one, other) => compareLogs(contentOf(other), contentOf(one)))[0];
}

function adoptable(group: Group, ids: readonly NodeId[]): NodeId[] {
  const latest = latestOf(group, ids);
  return ids.filter((id) => {
    const folder = group.folder(id);
    if (latest === undefined)
      return (
        !hasEntries(folder) &&
        isWitness(folder, id) === (group.founding.witness === id) &&
        folder.options.voters.length > 0 === group.founding.voters.includes(id)
      );
    const { history, members } = group.folder(latest).content!;
    if (members.all.includes(id) && members.isWitness(id) !== isWitness(folder, id)) return false;
    if (!hasEntries(folder)) return true;
    const own = folder.content!;
    // A witness that is ahead would stop, so the manual says to empty it.
    if (isWitness(folder, id) && compareLogs(own, group.folder(latest).content!) > 0) return false;
    // The adoption would wait for a later log that has left the voters, and tell the operator to empty it.
    if (
      members.isVoter(id) &&
      !members.isWitness(id) &&
      compareLogs(own, group.folder(latest).content!) >= 0 &&
      !own.members.isVoter(id)
    )
      return false;
    const needsLatest = own.members.isVoter(latest) || !own.members.isVoter(id);
    return own.history === history && members.all.includes(id) && needsLatest;
  });
}

/** Replaces the group's folders, and returns what their adoption must keep. */
function adoptedEra(site: Site, group: Group, adopted: readonly NodeId[]): Era {
  const latest = latestOf(group, adopted);
  const content = latest === undefined ? undefined : group.folder(latest).content;
  const era = latest === undefined ? new Era() : eraAfter(site, group, latest);
  site.note(latest, `has the latest adopted log of ${group.name}`);
  for (const [id, folder] of group.folders) {
    const joining = { voters: [], ...(content?.members.isWitness(id) && { witness: id }) };
    const isFounder =
      group.founding.voters.includes(id) && (group.founding.witness === id) === "witness" in joining;
    const mayFound =
      content === undefined
        ? group.founding.voters.includes(id)
        : isFounder && group.founding.needsAllFounders !== false;
    const options = mayFound ? group.founding : joining;
    group.folders.set(id, adopted.includes(id) ? copyOf(folder) : { options });
  }
  // A learner or a witness may have entries that no full voter has. It then stops.
  const isHeir = (folder: Folder): boolean =>
    hasEntries(folder) && compareLogs(folder.content!, content!) <= 0;
  era.heirs = group.where(isHeir).map((id) => group.folder(id));
  return era;
}

/** A new era that continues the log of a running member. */
export function eraAfter(site: Site, group: Group, id: NodeId): Era {
  const { log, term: reached } = site.member(id, group)!.inspect();
  const source = group.eraOf(group.folder(id).content!.history);
  const rows = source?.rows.fork(({ index, term }) => index <= log.base.index || log.term(index) === term);
  return new Era(rows, source?.floorFor(reached));
}
