import type { Invariant } from "@coterie/simulation";
import { ofActs } from "./invariants.ts";
import { list, type Member } from "./member.ts";

/** What holds where clients have rights, whatever happens. */
export function rightsHold(): Invariant<Member>[] {
  return [readsNeedRights(), writesNeedRights()];
}

/** Once the withdrawal of a right is acknowledged, no client can read the file until the right is granted again. */
function readsNeedRights(): Invariant<Member> {
  let latest = { isIn: true, revision: 0 };
  /** The latest revision of the list from which clients may have been let in. Its own write may not be acknowledged yet. */
  let lettingInFrom = 0;
  let letIn = 0;
  const asked = new WeakMap<Member, Map<number, number>>();
  return ofActs("a client reads nothing once its right is withdrawn", (act, member) => {
    const peeks = asked.get(member) ?? new Map<number, number>();
    asked.set(member, peeks);
    if (act.type === "ruling" && act.isIn) {
      lettingInFrom = Math.max(lettingInFrom, act.expected);
      letIn++;
    } else if (act.type === "ruled" && act.revision > latest.revision) latest = act;
    else if (act.type === "peeking" && !latest.isIn && lettingInFrom < latest.revision)
      peeks.set(act.peek, letIn);
    else if (act.type === "peeked" && peeks.get(act.peek) === letIn)
      return `a file was read, though the list is empty since revision ${latest.revision}`;
    return undefined;
  });
}

/** What a client writes it might write when that was done, not just when it was asked for. */
function writesNeedRights(): Invariant<Member> {
  const rules = new Map<number, boolean>();
  /** The revisions of the list behind which the file was written. */
  const pokedUnder = new Set<number>();
  let ruledAt = 0;
  let seen = 0;
  return ofActs("a client writes nothing that it may not write", (act) => {
    if (act.type === "ruled") rules.set(act.revision, act.isIn);
    else if (act.type === "written" && act.revision > seen) {
      seen = act.revision;
      if (act.file === list) ruledAt = act.revision;
      else pokedUnder.add(ruledAt);
    } else return undefined;
    const revision = act.type === "ruled" ? act.revision : ruledAt;
    return rules.get(revision) === false && pokedUnder.has(revision)
      ? `a client has written a file, though the list was empty from revision ${revision} on`
      : undefined;
  });
}
