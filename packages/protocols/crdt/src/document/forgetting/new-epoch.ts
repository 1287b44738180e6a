import type { Joinable, Step } from "../../sequence/events/changes.ts";
import type { Version } from "../../sequence/version.ts";
import { emptyPart, kindOf, type SequencePart, sequenceOptionsOf } from "../contents/sequences.ts";
import type { DocumentState } from "../document-state.ts";
import { epochAfter } from "../epoch.ts";
import { History, sizeOf } from "../history/history.ts";
import { baseAt } from "../history/time-travel.ts";
import { Change } from "../lattices/change.ts";
import type { Rebase } from "./rebase.ts";
import { rebaseSteps } from "./rebase-steps.ts";

/**
 * Discards tombstones and history before a version, and starts the next epoch at that version. Then calls `check`, and restores
 * the previous state if `check` throws. Operations after the version may get another effect, which the next event reports.
 */
export function beginEpoch<T>(state: DocumentState, base: Version, check: () => T, isLegacy = false): T {
  const { contents, history, epoch } = state;
  const sequences = new Map(contents.sequences);
  const changed = rebaseAll(state, base, isLegacy);
  // `check` may create parts, which are not in the document yet and must stay observed.
  state.events.unfollowOthers();
  try {
    const checked = check();
    discardReferences(state, base);
    for (const [part, steps] of changed) state.events.rebased(part, steps);
    return checked;
  } catch (error) {
    contents.replaceSequences(sequences);
    state.events.unfollowOthers();
    state.history = history;
    state.epoch = epoch;
    throw error;
  }
}

/**
 * Starts the next epoch on the one replica that decides for all. Its first operation discards the old moves of trees and the
 * notes of counters. No value changes, so there is no event.
 */
export function beginEpochForAll(state: DocumentState, base: Version): void {
  beginEpoch(state, base, () => {});
  const { contents, history, replica } = state;
  const deltas = contents.lattices.entries().flatMap((entry) => {
    const delta = entry.shape.leaf!.compact?.(entry, replica);
    return delta === undefined ? [] : [[entry, delta] as const];
  });
  if (deltas.length > 0) history.addLatticeChanges(replica, 1, Change.of(deltas));
}

/**
 * Replaces all texts and lists with copies that lack the discarded history, and starts a new history. If there are listeners,
 * returns the copies that differ.
 */
function rebaseAll(
  state: DocumentState,
  seen: Version,
  isLegacy: boolean,
): Map<SequencePart, Step<Joinable>[]> {
  const { contents, history, epoch } = state;
  const firsts = history.firstSeqs(seen);
  const rebased = new Map<string, SequencePart>();
  const changed = new Map<SequencePart, Step<Joinable>[]>();
  const options = sequenceOptionsOf(state.options);
  for (const [key, old] of contents.sequences) {
    const part = emptyPart(old.entry, options);
    const done = rebase(old, new Map([...old.engine.version(), ...(firsts.get(key) ?? [])]), part, isLegacy);
    if (part.hasHistory) rebased.set(key, part);
    if (!state.events.hasListeners || !firsts.has(key)) continue;
    const steps = rebaseSteps(old, part, done.outcomes(), state.replica);
    if (steps !== undefined) changed.set(part, steps);
  }
  const { number, mark } = epoch;
  const base = history.base && baseAt(state, { epoch: number, mark, seen }, discardsMoves(state));
  const fresh = new History(state.options.historyBytesMax, seen, base);
  for (const replica of history.replicas()) {
    const first = (part: string): number => firsts.get(part)!.get(replica)!;
    const later = history.since(replica, seen.get(replica) ?? 0);
    fresh.add(
      replica,
      later.map((run) => (run.part === undefined ? run : { ...run, seq: run.seq - first(run.part) })),
    );
  }
  state.epoch = epochAfter(epoch, seen, isLegacy);
  state.history = fresh;
  contents.replaceSequences(rebased);
  return changed;
}

/** Removes all other references to the discarded history. */
function discardReferences(state: DocumentState, base: Version): void {
  if (discardsMoves(state)) {
    const { lattices } = state.contents;
    // A tree node that has returned since the base loses its former children.
    if (state.history.size > sizeOf(base))
      for (const entry of lattices.entries())
        if (entry.shape.schema.kind === "movableTree") state.events.touch(entry);
    lattices.forget(sizeOf(base));
  }
  // Undo steps refer to removed content.
  state.writing.forgetSteps();
  state.members?.clear();
  state.taken = Math.max(state.taken, base.get(state.replica) ?? 0);
}

/**
 * Without a list of members, an unknown replica may still send an earlier tree move. Whether that move would create a cycle
 * depends on all other moves, so no replica may discard moves on its own.
 */
function discardsMoves({ members }: DocumentState): boolean {
  return members !== undefined;
}

/** Fills an empty part with the content that `old` had at a version, followed by all later operations. */
function rebase(old: SequencePart, at: Version, fresh: SequencePart, isLegacy: boolean): Rebase {
  const rebasing = new (kindOf(old.schema).Rebase)(old.engine, at, fresh.engine) as Rebase;
  rebasing.isLegacy = isLegacy;
  rebasing.run();
  // Listeners get only the difference from `old`.
  fresh.changes.flush("remote");
  return rebasing;
}
