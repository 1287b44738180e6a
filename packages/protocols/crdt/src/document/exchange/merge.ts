import type { DocumentState } from "../document-state.ts";
import { checkedHistory, readDocument, useKeys } from "../formats/document.ts";
import type { Operations, Update } from "../formats/outline.ts";
import { isSingle, missingAt } from "./outgoing.ts";

/**
 * The changes in a stored document that a replica lacks. If the document is from an earlier epoch, its content cannot be used, so
 * the result only lists the operations.
 */
export function missingChangesIn(bytes: Uint8Array, state: DocumentState): Update {
  const stored = readDocument(state.contents, bytes, state.options);
  const { epoch } = stored;
  const source = { epoch, history: checkedHistory(stored, Infinity) };
  const parts = new Map<string, Operations>();
  if (epoch.number < state.epoch.number)
    return { ...missingAt(source, { epoch: epoch.number, mark: epoch.mark, seen: epoch.base }), parts };
  const missing = missingAt(source, state.version);
  const runs = missing.sections.flatMap((section) => section.runs);
  const hasChanges = runs.every(isSingle);
  for (const run of runs) {
    const whole = run.part === undefined ? undefined : stored.parts[+run.part]!;
    if (whole) parts.set(whole.key, { entry: whole.entry, whole });
    else if (!hasChanges) run.delta = undefined;
  }
  useKeys(runs, stored.parts);
  return { ...missing, parts, state: hasChanges ? undefined : stored.state };
}
