// A version of a schedule returns if its process still runs, and the processes of the version that has replaced it have stopped.
import { areApart } from "./edits.ts";
import type { Question, Stored } from "./records/record-kinds.ts";
import type { StoredSchedules } from "./records/stored-schedules.ts";

/** How often a replaced version asks whether its successor's code still runs, and how long it waits for the answer. */
export const askSuccessorMs = 15_000;
/** A client may need this long to move to another node. */
export const reconnectMs = 10_000;

/** Whether an earlier version may return in place of this one. With `stored: true`, a schedule needs no process. */
export function needsProcess({ body }: Stored): boolean {
  return body.kind === "held" || body.declaration.needsCode === true;
}

/** The versions that count in place of a stored one. Undefined if it counts itself, was removed, or must not return. */
export function successorsOf(all: StoredSchedules, identity: string, version: string): Stored[] | undefined {
  const own = all.all.get(identity);
  if (own === undefined) return undefined;
  const ended = all.retirementOf(own)?.body;
  if (ended?.successor) {
    const successor = all.current(ended.successor);
    return successor && [successor];
  }
  if (own.body.version !== version) return ended ? [] : [own];
  // Another process has brought this version back, but does not store it.
  if (!ended) return own.body.kind === "held" ? [] : undefined;
  const edits = editsOf(all, own);
  return edits.length > 0 ? edits : undefined;
}

/** The schedules with other times that have replaced one without an `id`. */
export function editsOf(all: StoredSchedules, own: Stored): Stored[] {
  if (own.body.declaration.id !== undefined) return [];
  return all.siblingsOf(own.body).filter((one) => !(all.isRetired(one) || areApart(own, one)));
}

/** Whether no process has answered for a successor in time. Otherwise, returns the question to ask now, if there is one. */
export function hasStopped(
  all: StoredSchedules,
  successor: Stored,
  { now, wall, askMs }: { readonly now: number; readonly wall: number; readonly askMs: number },
): true | Question | undefined {
  const asked = all.questionOf(successor);
  if (asked?.body.kind === "question") return now - asked.readAt >= askMs + reconnectMs || undefined;
  if (now - (asked ?? successor).readAt <= askMs) return undefined;
  return { kind: "question", identity: successor.body.identity, record: successor.id, at: wall };
}
