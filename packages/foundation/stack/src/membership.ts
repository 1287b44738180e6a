// Joining and removal. Both can be repeated after any failure.
import { errorText, type NodeId, type Wait } from "@coterie/host";
import { MembershipError, NotBegunError } from "./errors.ts";
import type { Pieces } from "./pieces.ts";

export async function join(pieces: Pieces, wait: Wait): Promise<void> {
  const { link, roster, census, groups, parts } = pieces;
  const { id } = link.host;
  if (roster.stateOf(id) === "removed") roster.checkStays(id);
  const copies = await roster.confirm(wait);
  roster.checkStays(id);
  const sources = roster.members().filter((peer) => copies.get(peer)?.hasData);
  if (!roster.hasData && sources.length === 0) throw new MembershipError("No node with the data answers.");
  const told = await census.ask([...copies.keys()], wait.signal);
  const isInformed = sources.some((peer) => told.includes(peer));
  await parts.settled(wait);
  if (!roster.hasData) checkNothingHasBegun(pieces, isInformed);
  await groups.join(sources, wait);
  for (const { name, onJoin } of parts.running) {
    // An app of 1.0.0 does not tell its parts, so this node tries it. An empty folder needs it unless another source has told.
    const possible = sources.filter((peer) => census.runsPart(peer, name) !== false);
    const known = possible.filter((peer) => census.runsPart(peer, name));
    const mayDoWithout = known.length < possible.length && (roster.hasData || isInformed);
    for (const catchUp of onJoin)
      await catchUp(possible, wait).catch((error: unknown) => {
        if (!mayDoWithout || wait.signal?.aborted) throw error;
        link.host.warn?.(`Part "${name}" catches up without the nodes that may lack it: ${errorText(error)}`);
        return catchUp(known, wait);
      });
  }
  if (!roster.hasData) {
    await checkNoOldGroupHasFailed(pieces, sources);
    warnOfAbsentGroups(pieces, `${id} does not get its data`);
  }
  await roster.setHasData();
  await roster.advance(id, "member");
  await roster.confirm(wait);
}

/** A group that has begun without this folder may need its vote before the operator replaces the next one. */
async function checkNoOldGroupHasFailed(
  { link, founding, census, parts }: Pieces,
  sources: readonly NodeId[],
): Promise<void> {
  for (const { name, names, failed } of parts.all)
    for (const group of failed ? names : [])
      if (
        sources.some((peer) => census.runsGroup(peer, group)) &&
        (await founding.foundersOf(group))?.isFounder === false
      )
        throw new MembershipError(
          `${link.host.id} cannot get the data of group "${group}", because part "${name}" has failed: ${errorText(failed?.error)}`,
          { cause: failed?.error },
        );
}

/** After a rollback or the failure of its part, a group misses the changes of members. */
function warnOfAbsentGroups({ link, founding, parts }: Pieces, consequence: string): void {
  const { groups, all } = parts;
  for (const [group] of founding.lists("chosen"))
    if (!groups.includes(group))
      link.host.warn?.(
        `${all.some(({ names }) => names.includes(group)) ? "A part has failed with" : "This release lacks"} group "${group}", so ${consequence}. Run the release with that group on all nodes before you change another member, or the group may lose its majority.`,
      );
}

/** An empty folder may go on without a group only if a node with data has said that the group has not begun. */
function checkNothingHasBegun({ parts, census }: Pieces, isInformed: boolean): void {
  const { awaited } = parts;
  if (awaited.length > 0 && !isInformed)
    throw new MembershipError(
      `No node with the data tells whether group "${awaited[0]}" has begun. If the other nodes run an app without @coterie/stack, join with their release.`,
    );
  for (const [group] of census.undecided())
    if (awaited.includes(group)) throw new NotBegunError(group, census.missingFor(group));
}

export async function remove(pieces: Pieces, id: NodeId, wait: Wait): Promise<void> {
  const { link, roster, census, groups, parts } = pieces;
  const { host } = link;
  // Nothing changes unless most of the remaining members answer.
  let copies = await roster.confirm(wait, id);
  roster.checkStays(host.id);
  if (id === host.id) throw new MembershipError(`Another node must remove ${id}.`);
  if (roster.stateOf(id) === undefined)
    throw new MembershipError(
      `The cluster has no such node. Its members are ${roster.members().join(", ")}.`,
    );
  await checkFoundersRemain(pieces, id, [...copies.keys()], wait);
  // A removal cannot be cancelled, and the groups need their present majority for it.
  if (groups.all.length > 0 && roster.stateOf(id) === "member") await roster.confirm(wait);
  // The node takes no more work, but keeps running, because the groups may need its vote.
  await roster.advance(id, "leaving");
  copies = await roster.confirm(wait);
  await checkFoundersRemain(pieces, id, [...copies.keys()], wait);
  for (const { name, onRemove } of parts.running)
    if (copies.has(id) && census.runsPart(id, name) !== false)
      for (const fetch of onRemove) await fetch(id, wait);
  // A group may begin meanwhile. No list is chosen without this node, so the last check misses none.
  let handled: ReadonlySet<string>;
  do {
    handled = new Set(groups.names);
    await groups.remove(id, wait);
    await checkFoundersRemain(pieces, id, [], wait);
  } while (groups.names.some((name) => !handled.has(name)));
  warnOfAbsentGroups(pieces, `${id} stays its voter`);
  await roster.advance(id, "removed");
  await roster.confirm(wait);
  if (copies.has(id)) roster.exchange(id).catch(() => {});
}

/** A list that may have been chosen never changes, so its group can begin only while most of its folders remain. */
async function checkFoundersRemain(
  { roster, census, parts }: Pieces,
  leaving: NodeId,
  peers: readonly NodeId[],
  wait: Wait,
): Promise<void> {
  await census.ask(peers, wait.signal);
  await parts.settled(wait);
  for (const [group, list] of census.undecided()) {
    const remaining = list.filter(({ id }) => id !== leaving && roster.stays(id));
    if (2 * remaining.length <= list.length && list.some(({ id }) => id === leaving))
      throw new MembershipError(
        `Group "${group}" needs ${leaving} to begin. Run the release with that group on all nodes, and then repeat the removal.`,
      );
  }
}
