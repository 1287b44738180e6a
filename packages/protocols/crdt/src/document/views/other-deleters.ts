// Finds the other replicas that have deleted the same keys as a step, as opposed to editing their content.

import type { Dot } from "@coterie/clocks";
import { getOrCreate } from "../../collections.ts";
import type { Causal } from "../../kernel/dot-store.ts";
import { includes } from "../../kernel/dots.ts";
import { REMOVE_FORWARD } from "../../sequence/log.ts";
import type { UndoHistory } from "../../sequence/undo/undo.ts";
import type { Version } from "../../sequence/version.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";
import { isSingle } from "../exchange/outgoing.ts";
import type { Change } from "../lattices/change.ts";
import { Sweep } from "../lattices/sweep.ts";

/**
 * For each removed key, those of `replicas` whose changes after `seen` remove the same presence mark. `unknown` has the replicas
 * of whose single changes the history lacks some. A result counts for each of its writers.
 */
export function markRemovers(
  writing: Writing,
  removed: ReadonlyMap<string, { readonly entry: Entry; readonly marks?: readonly Dot[] }>,
  seen: Version,
  replicas: Iterable<string>,
): { readonly byKey: Map<string, Set<string>>; readonly unknown: Set<string> } {
  const [byKey, unknown, history] = [new Map<string, Set<string>>(), new Set<string>(), writing.history()];
  for (const replica of replicas) {
    const runs = replica === writing.replica ? [] : history.since(replica, seen.get(replica) ?? 0);
    if (!runs.every(isSingle)) unknown.add(replica);
    const removals = markDeltas(new Set(runs.map(({ delta }) => delta)));
    for (const [key, { entry, marks = [] }] of removals.size > 0 ? removed : [])
      for (let at: Entry | undefined = entry; at !== undefined; at = at.above) {
        const deltas = removals.get(at.key)?.filter((one) => at === entry || (one as Sweep).isOfKey);
        if (deltas?.some((delta) => marks.some((mark) => removes(delta, mark))))
          getOrCreate(byKey, key, () => new Set()).add(replica);
      }
  }
  return { byKey, unknown };
}

/** The deltas of presence marks, by their key. */
function markDeltas(changes: Iterable<Change | undefined>): Map<string, Causal<unknown>[]> {
  const byKey = new Map<string, Causal<unknown>[]>();
  for (const change of changes) {
    const marks = change?.deltas.filter(([{ name }]) => name === 0) ?? [];
    const addsKey = !change?.isResult && marks.some(([, { store }]) => (store as Dot[]).length > 0);
    // An item moves to another `listOf` as a removal and a copy.
    for (const [{ above: key }, delta] of marks)
      if (!addsKey || !key!.above!.above?.shape.isList) getOrCreate(byKey, key!.key, () => []).push(delta);
  }
  return byKey;
}

function removes(delta: Causal<unknown>, mark: Dot): boolean {
  const events = delta instanceof Sweep ? delta : delta.context;
  return events.has(mark.id, mark.counter) && !includes(delta.store as Dot[], mark);
}

/** The other replicas that have removed an element of their own which the next undo or redo of a text or list restores. */
export function removersOfOwn({ engine, undo }: SequencePart, turn: "undo" | "redo"): string[] {
  const history = undo as UndoHistory<never> | undefined;
  return (history?.[`${turn}able`].at(-1) ?? []).flatMap((piece) => {
    if (typeof piece !== "object" || piece.removed === undefined || piece.replica === engine.self) return [];
    const gone = history!.removedByWriter(piece.replica).slice(piece.seq, piece.seq + piece.size);
    return gone.includes(true) ? [engine.sequence.replicas.id(piece.replica)] : [];
  });
}

/** The replicas that have removed all elements that the next undo or redo of a text or list restores. Scans its log. */
export function removersOfAll({ engine, undo }: SequencePart, turn: "undo" | "redo"): Set<string> {
  const { log, replicas } = engine.sequence;
  const elements = new Set<string>();
  for (const piece of (undo as UndoHistory<never> | undefined)?.[`${turn}able`].at(-1) ?? [])
    if (typeof piece === "object" && piece.removed !== undefined)
      for (let at = 0; at < piece.size; at++) elements.add(`${piece.replica} ${piece.seq + at}`);
  const counts = new Map<number, number>();
  log.eachRun((replica, run) => {
    if (log.kind(run) < REMOVE_FORWARD) return;
    for (let seq = log.lowestRef(run); seq <= log.highestRef(run); seq++)
      if (elements.has(`${log.refReplica(run)} ${seq}`)) counts.set(replica, (counts.get(replica) ?? 0) + 1);
  });
  return new Set([...counts].filter(([, count]) => count >= elements.size).map(([one]) => replicas.id(one)));
}
