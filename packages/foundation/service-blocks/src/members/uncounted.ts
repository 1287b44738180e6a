import type { NodeId } from "@coterie/host";
import type { ChangeableGroup } from "./reconciler.ts";

/** The voters confirm a member with a new folder within seconds, unless it has lost an earlier one. */
const confirmationMs = 4_000;

const suspects: WeakMap<object, { readonly id: NodeId; readonly since: number }> = new WeakMap();

/**
 * A voter among `candidates` that has lost its disk, as far as the leader can tell without reports: for a node with many groups,
 * a `VoteKeeper` in each would send too many. Call it regularly.
 */
export function uncountedVoter(
  group: Pick<ChangeableGroup, "status" | "inspect">,
  candidates: readonly NodeId[],
  now: number,
): NodeId | undefined {
  const id = group
    .status()
    .voters.find((one) => candidates.includes(one) && group.inspect?.().isUncounted?.(one));
  const suspect = suspects.get(group);
  if (id === undefined) suspects.delete(group);
  else if (suspect?.id !== id) suspects.set(group, { id, since: now });
  else if (now - suspect.since >= confirmationMs) return id;
  return undefined;
}
