import {
  ChangeSet,
  type ChangeSpec,
  EditorState,
  type Extension,
  type Text as Lines,
  Prec,
  Transaction,
} from "@codemirror/state";
import { difference } from "./lines.ts";

/** Changes to an editor, and what they mean for the text. */
export interface Edit {
  readonly changes: ChangeSet;
  /** The transaction, if the changes are written to the text. Other changes only hide a part of the text in this editor. */
  readonly written?: Transaction;
}

/** What an update listener reacts to: a change that came from the text, or an edit in this editor. */
export type Cause = "text" | ChangeSet;

/** The changes of the last transaction from a state, before the transaction filters saw them. */
const requested = new WeakMap<EditorState, ChangeSet>();

/** Records changes before other filters alter them. CodeMirror runs the filter with the lowest precedence first. */
export const recordRequests: Extension = Prec.lowest(
  EditorState.transactionFilter.of((transaction) => {
    const { startState, changes } = transaction;
    requested.set(startState, changes);
    // The transaction may never be dispatched.
    queueMicrotask(() => requested.delete(startState));
    return transaction;
  }),
);

/**
 * Separates the user's changes from what an extension removes to enforce a limit. Other users are not bound by this editor's
 * limit, so writing such a removal would delete their words.
 */
export function editsOf(transaction: Transaction, cause: Cause | undefined): Edit[] {
  const { changes, startState, newDoc } = transaction;
  if (cause !== undefined && transaction.annotation(Transaction.userEvent) === undefined) {
    if (cause === "text") return [removes(changes) ? { changes } : { changes, written: transaction }];
    if (cause.newLength === changes.length && changes.newLength < changes.length)
      return splitCut(transaction, cause, startState.doc) ?? [{ changes, written: transaction }];
  }
  const request = requested.get(startState);
  if (request !== undefined && newDoc.length < request.newLength) {
    const edits = splitCut(transaction, request, request.apply(startState.doc));
    const [own, hidden] = edits ?? [];
    if (own && hidden) return [{ changes: request.compose(own.changes), written: transaction }, hidden];
  }
  return [{ changes, written: transaction }];
}

/**
 * Returns undefined unless `transaction` ends with `edited` less one range that a limit has cut. Otherwise returns the removal
 * of what `edit` inserted into this range, and then the removal of the rest of the range.
 */
function splitCut(transaction: Transaction, edit: ChangeSet, edited: Lines): [Edit, Edit] | undefined {
  const { newDoc } = transaction;
  const length = edited.length - newDoc.length;
  const isEnd = edited.slice(0, newDoc.length).eq(newDoc);
  const isStart = !isEnd && edited.slice(length).eq(newDoc);
  let from = isEnd ? newDoc.length : 0;
  if (!isEnd && !isStart) {
    const cut = difference(edited, newDoc);
    cut.iterChangedRanges((start) => {
      from = start;
    });
    if (removes(edit) || !edited.slice(from + length).eq(newDoc.slice(from))) return undefined;
  }
  const to = from + length;
  const inserted: ChangeSpec[] = [];
  let isAtEdit = false;
  edit.iterChangedRanges((_from, _to, start, end) => {
    isAtEdit ||= start <= to && from <= end;
    if (start < to && from < end) inserted.push({ from: Math.max(from, start), to: Math.min(to, end) });
  });
  // An extension that removes text at the caret completes the user's edit, for example by removing an indentation.
  if (isAtEdit && !isEnd) return undefined;
  const own = ChangeSet.of(inserted, edited.length);
  const rest = ChangeSet.of({ from, to: own.mapPos(to) }, own.newLength);
  return [{ changes: own, written: transaction }, { changes: rest }];
}

function removes(changes: ChangeSet): boolean {
  let isRemoval = false;
  changes.iterChangedRanges((from, to) => {
    isRemoval ||= from < to;
  });
  return isRemoval;
}
