import { Contents } from "../contents/contents.ts";
import type { DocumentState } from "../document-state.ts";
import { visit } from "../entries/entry.ts";
import { decodeInto } from "../formats/document.ts";
import type { Operations, Update } from "../formats/update.ts";
import type { LatticeState } from "../lattices/lattices.ts";
import { isSingle, missingAt } from "./outgoing.ts";

const nothing = (): void => {};

/**
 * The changes in a stored document that a replica lacks. If the document is from an earlier epoch, its content cannot be used, so
 * the result only lists the operations.
 */
export function missingChangesIn(bytes: Uint8Array, state: DocumentState): Update {
  const { top, root } = state.contents;
  const there = new Contents(root, state.options, nothing, nothing);
  there.packsFrom = Infinity;
  const stored = decodeInto(there, bytes, { ...state.options, historyBytesMax: Infinity });
  const { epoch } = stored;
  const parts = new Map<string, Operations>();
  if (epoch.number < state.epoch.number)
    return { ...missingAt(stored, { epoch: epoch.number, mark: epoch.mark, seen: epoch.base }), parts };
  const missing = missingAt(stored, state.version);
  top.reshape(there.top.shape);
  const runs = missing.sections.flatMap((section) => section.runs);
  const hasChanges = runs.every(isSingle);
  for (const run of runs) {
    const whole = run.part === undefined ? undefined : there.sequences.get(run.part)!;
    if (whole) parts.set(run.part!, { entry: whole.entry.within(top), whole });
    else run.delta = hasChanges ? run.delta!.within(top) : undefined;
  }
  if (hasChanges) return { ...missing, parts };
  const stores: LatticeState["stores"][number][] = [];
  visit(there.top, (entry) => {
    if (entry.store !== undefined) stores.push([entry.within(top), entry.store]);
  });
  return { ...missing, parts, state: { events: new Map(), context: there.top.context.snapshot(), stores } };
}
