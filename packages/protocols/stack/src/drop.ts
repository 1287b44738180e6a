import type { NodeId, Wait } from "@coterie/ports";
import { MembershipError } from "./errors.ts";
import type { Pieces } from "./pieces.ts";

/** Raises the name's count of drops on most members. The others learn it from them. It can be repeated after any failure. */
export async function drop(pieces: Pieces, group: string, wait: Wait): Promise<void> {
  const { link, roster, founding, census, parts } = pieces;
  const { id } = link.host;
  const told = await exchangeFacts(pieces, group, wait);
  roster.checkStays(id);
  const running = told.filter((peer) => census.runsGroup(peer, group));
  if (parts.groups.includes(group)) running.push(id);
  if (running.length > 0)
    throw new MembershipError(
      `Group "${group}" cannot be dropped while it runs on ${running.sort().join(", ")}. Start these nodes with a release that lacks it.`,
    );
  const begun = new Set(census.mayHaveBegun().map(([name]) => name));
  const drops = founding.dropsOf(group);
  if (!begun.has(group) && drops === 0)
    throw new MembershipError(
      `No group "${group}" has begun. The cluster has ${[...begun].join(", ") || "none"}.`,
    );
  if (begun.has(group)) await founding.learnDrops(group, drops + 1);
  await exchangeFacts(pieces, group, wait);
  await pieces.oldData.ended;
}

/** Returns the peers that have answered. Throws unless they are most members, together with this node. */
async function exchangeFacts({ link, roster, census }: Pieces, group: string, wait: Wait): Promise<NodeId[]> {
  await roster.confirm(wait);
  const told = await census.ask(roster.peers(), wait.signal);
  wait.signal?.throwIfAborted();
  const members = roster.members();
  if (2 * members.filter((id) => id === link.host.id || told.includes(id)).length > members.length)
    return told;
  throw new MembershipError(
    `Most of the members ${members.join(", ")} must answer to drop group "${group}".`,
  );
}
