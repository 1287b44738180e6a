import { HistoryForgottenError } from "../../errors.ts";
import { covers } from "../../sequence/version.ts";
import { emptyPart, sequenceOptionsOf } from "../contents/sequences.ts";
import { DocumentState } from "../document-state.ts";
import { receiveUpdate } from "../exchange/receive-update.ts";

/**
 * Replaces the content with a whole document of a later epoch, when the history between them is lost. Listeners get one event that
 * removes everything, and one that loads the document. Returns the number of new operations. Throws HistoryForgottenError, without
 * changing anything, if the document lacks an operation of this replica's version.
 */
export function reload(state: DocumentState, bytes: Uint8Array): number {
  const { contents, events, history, options } = state;
  const trial = new DocumentState(contents.root, options);
  receiveUpdate(trial, bytes);
  if (trial.epoch.number <= state.epoch.number || !covers(trial.history.version(), history.version()))
    throw new HistoryForgottenError("The document lacks changes of this replica.");
  for (const { entry, length } of events.hasListeners ? contents.sequences.values() : []) {
    if (length === 0) continue;
    const empty = emptyPart(entry, sequenceOptionsOf(options));
    events.rebased(empty, [Object.freeze({ ...empty.inserted.steps[0]!, removed: length })]);
  }
  for (const entry of contents.lattices.entries()) events.touch(entry);
  events.raise("remote");
  state.writing.forgetSteps();
  state.members?.clear();
  contents.lattices.clear();
  contents.replaceSequences(new Map());
  const blank = new DocumentState(contents.root, options);
  state.history = blank.history;
  state.epoch = blank.epoch;
  return receiveUpdate(state, bytes) - history.size;
}
