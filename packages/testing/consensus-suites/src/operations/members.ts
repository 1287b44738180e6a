// The operator's changes of members. They may fail. No call adds a node that is a voter already.

import type { Members, MembersChange } from "@coterie/log-engine";
import type { Random } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import { pick, shuffle } from "@coterie/simulation";
import type { Action } from "./disturbances.ts";
import { type Group, isWitness } from "./group.ts";
import type { RowsMember, Site } from "./site.ts";

type Call = (member: RowsMember, wait: Wait) => Promise<unknown>;

interface Change {
  readonly text: string;
  readonly call: Call;
  readonly joining?: readonly NodeId[];
  readonly leaving?: NodeId;
}

async function change(
  site: Site,
  group: Group,
  draw: (members: Members) => Change | undefined,
): Promise<Change | undefined> {
  const leader = await site.settle(group);
  const member = leader === undefined ? undefined : site.member(leader, group);
  const drawn = member && draw(member.inspect().members);
  if (drawn === undefined) return undefined;
  const { era } = group;
  for (const id of drawn.joining ?? []) era.removed.delete(id);
  site.note(leader, `${group.name}: ${drawn.text}`);
  if (!(await site.ask(leader!, group, drawn.call))) return undefined;
  site.stage.count("change");
  if (drawn.leaving) era.removed.set(drawn.leaving, member!.inspect().members.index);
  return drawn;
}

/** Sets the members, with quorums of the kind that the group has. */
function become(
  random: Random,
  members: Members,
  voters: NodeId[],
  learners: NodeId[],
): Pick<Change, "text" | "call"> {
  const wanted: MembersChange = {
    voters,
    learners,
    ...(members.weights && { weights: [Object.fromEntries(voters.map((id) => [id, random.between(1, 2)]))] }),
    ...(members.commitQuorum && {
      commitQuorum: random.between(Math.ceil(voters.length / 3), Math.ceil((2 * voters.length) / 3)),
    }),
  };
  const force = random.float() < 0.2;
  return {
    text: `changeMembers(${JSON.stringify(wanted)})`,
    call: (member, wait) => member.changeMembers(wanted, { ...wait, force }),
  };
}

const spares = (site: Site, group: Group, members: Members): NodeId[] =>
  group.where(
    (folder, id) => !members.all.includes(id) && site.member(id, group) !== undefined && !folder.apart,
  );

/** Adds nodes in the roles that their options allow, or promotes learners. */
export const add: Action = (site, random, group) =>
  change(site, group, (members) => {
    const { voters, learners } = members;
    const joining = shuffle(random, spares(site, group, members));
    const [id] = joining;
    if (learners.length > 0 && (id === undefined || random.float() < 0.4))
      return become(random, members, [...voters, ...learners], []);
    if (id === undefined) return undefined;
    if (isWitness(group.folder(id), id))
      return {
        joining: [id],
        text: `addWitness(${id})`,
        call: (member, wait) => member.addWitness(id, undefined, wait),
      };
    const full = joining
      .filter((other) => !isWitness(group.folder(other), other))
      .slice(0, pick(random, [1, 1, 5]));
    if (random.float() < 0.4)
      return { joining: full, ...become(random, members, [...voters], [...learners, ...full]) };
    if (members.weights || full.length > 1)
      return { joining: full, ...become(random, members, [...voters, ...full], [...learners]) };
    return {
      joining: full,
      text: `addVoter(${id})`,
      call: (member, wait) => member.addVoter(id, undefined, wait),
    };
  });

/** Removes a member, or replaces it with another node. Returns the node that was removed. */
export async function remove(site: Site, random: Random, group: Group): Promise<NodeId | undefined> {
  const done = await change(site, group, (members) => {
    const leaving = site.choose(random, members.all)!;
    const [id] = shuffle(random, spares(site, group, members));
    if (
      id !== undefined &&
      !isWitness(group.folder(id), id) &&
      members.isVoter(leaving) &&
      random.float() < 0.6
    )
      return {
        leaving,
        joining: [id],
        text: `replace(${leaving}, ${id})`,
        call: (member, wait) => member.replace(leaving, id, undefined, { ...wait, leaderOnly: true }),
      };
    return {
      leaving,
      text: `remove(${leaving})`,
      call: (member, wait) => member.remove(leaving, { ...wait, leaderOnly: true }),
    };
  });
  return done?.leaving;
}

/** Adds nodes until the group has three voters. */
export const grow: Action = async (site, random, group) => {
  for (let i = 0; i < 3 && (group.era.members?.voters.length ?? 3) < 3; i++) await add(site, random, group);
};
