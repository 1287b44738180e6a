import { guarded } from "@coterie/node-kit";
import { OptionError, refuseAsync, syncResult } from "@coterie/options";
import type { NodeId } from "@coterie/ports";

/**
 * Returns a function that returns the members. If the given function throws or returns an invalid value, the last valid members
 * are used. Throws `OptionError` if the first result is a promise, or a list of anything but ids.
 */
export function membersOf(members: readonly NodeId[] | (() => readonly NodeId[])): () => readonly NodeId[] {
  if (typeof members !== "function") return () => members;
  refuseAsync("members", members);
  const first = syncResult("members", atFirst(members));
  if (Array.isArray(first)) assertIds(first);
  let last: readonly NodeId[] = [];
  return () => {
    guarded("The function given as members", () => {
      const now = syncResult("members", members());
      if (!Array.isArray(now)) throw new OptionError("members must return a list of node ids.");
      assertIds(now);
      last = now;
    });
    return last;
  };
}

/** Calls the function for the first time. Returns an empty list if it fails. */
function atFirst(members: () => readonly NodeId[]): readonly NodeId[] {
  try {
    return members();
  } catch {
    return [];
  }
}

function assertIds(members: readonly unknown[]): void {
  if (!members.every((id) => typeof id === "string"))
    throw new OptionError(
      "members must return node ids, not member objects: () => membership.alive().map(({ id }) => id).",
    );
}
