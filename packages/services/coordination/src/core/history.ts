import { firstWhere } from "@coterie/state-machine";
import { limits } from "./limits.ts";
import { isWithin } from "./path.ts";
import { type Caller, isOn } from "./rights.ts";
import type { Acl, Change, KeptChange, State } from "./state.ts";

/** Assigns the next revision to a change, and keeps the change for watches. */
export function record(state: State, path: string, type: Change["type"], acl: Acl | undefined): number {
  const revision = ++state.revision;
  const readers = acl?.read;
  state.changes.push({ revision, path, type, ...(readers !== undefined && { readers }) });
  return revision;
}

/** Discards the oldest changes in large batches, so the cost of a change does not depend on the length of the history. */
export function forgetOld(state: State): void {
  if (state.changes.length < 2 * limits.changesMax) return;
  state.changes = state.changes.slice(-limits.changesMax);
  state.forgotten = state.changes[0]!.revision - 1;
}

const gapsMax = 16;

/** Remembers that a restore or a recovery skips the revisions up to `until`. */
export function noteLoss(state: State, until: number): void {
  if (until <= state.revision) return;
  // No client has written since the loss, but expired sessions may have used the next revisions again.
  const after = state.changes.findLast(({ type }) => type !== "removed")?.revision ?? state.forgotten;
  const gaps = [...(state.gaps ?? []), [after, until] as const];
  if (gaps.length > gapsMax) state.forgotten = Math.max(state.forgotten, gaps.shift()![1]);
  state.gaps = gaps;
}

/** A page of changes. */
export interface Changes {
  readonly changes: readonly Change[];
  /** The page covers all changes up to this revision. */
  readonly upTo: number;
  /** Changes up to this revision are no longer kept, or may have been lost. */
  readonly forgotten: number;
}

/** One page of the changes to a path and its descendants after a revision, without changes that the caller may not read. */
export function changesAfter(state: State, path: string, after: number, caller: Caller): Changes {
  const { changes, revision, gaps = [] } = state;
  const gap = gaps.findLast(([last, until]) => last < after && after < until);
  const forgotten = Math.max(state.forgotten, gap?.[1] ?? 0);
  const found: Change[] = [];
  for (let i = firstAfter(changes, after); i < changes.length; i++) {
    const change = changes[i]!;
    if (!isWithin(path, change.path)) continue;
    const { readers, revision, type } = change;
    if (caller !== undefined && !isOn(state, readers, caller)) continue;
    found.push(readers === undefined ? change : { revision, path: change.path, type });
    if (found.length === limits.pageMax) return { changes: found, upTo: change.revision, forgotten };
  }
  return { changes: found, upTo: Math.max(after, revision), forgotten };
}

/** All changes after a revision that are still kept. */
export function changedSince({ changes }: State, revision: number): readonly KeptChange[] {
  return changes.slice(firstAfter(changes, revision));
}

function firstAfter(changes: readonly KeptChange[], revision: number): number {
  return firstWhere(0, changes.length, (at) => changes[at]!.revision > revision);
}
