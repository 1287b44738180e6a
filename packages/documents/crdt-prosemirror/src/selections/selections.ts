import type { Cursor, EditableRichText } from "@coterie/crdt";
import type { Node, ResolvedPos } from "prosemirror-model";
import { AllSelection, NodeSelection, Selection, TextSelection, type Transaction } from "prosemirror-state";
import type { RenderedDocument } from "../reading/document-reader.ts";
import type { RemoteStep } from "../reading/remote-step.ts";
import { positionOf, textIndexOf } from "./positions.ts";

/**
 * Returns a selection after a remote change. A caret stays behind the character before it, so the words of two users who type
 * at the same place do not mix. At the start of a block, it stays at the start of the block that has the next
 * character. A range does not grow at its ends.
 */
export function selectionAfter(
  step: RemoteStep,
  document: Node,
  selection: Selection,
): Selection | undefined {
  if (!(selection instanceof TextSelection)) return undefined;
  const map = step.getMap();
  const follow = ($pos: ResolvedPos): ResolvedPos => {
    const side = $pos.parentOffset === 0 || $pos.pos < selection.to ? 1 : -1;
    const { pos, deleted } = map.mapResult($pos.pos, side);
    const $now = document.resolve(pos);
    // In an empty document, the caret goes to the end of the content that arrives.
    const isAtStart = selection.empty && $pos.parentOffset === 0 && $pos.doc.content.size > 2;
    if (isAtStart && !deleted && $now.parent.inlineContent)
      return document.resolve(Math.max(map.map($pos.pos, -1), $now.start()));
    const isLost = deleted && $now.parent.textContent !== $pos.parent.textContent;
    return (isLost ? inMovedBlock(step, document, $pos) : undefined) ?? $now;
  };
  const $head = follow(selection.$head);
  if (selection.empty) return Selection.findFrom($head, 1, true) ?? Selection.near($head, -1);
  const $anchor = follow(selection.$anchor);
  const isReversed = ($anchor.pos - $head.pos) * (selection.anchor - selection.head) < 0;
  return TextSelection.between(isReversed ? $head : $anchor, $head);
}

/** A move removes a block and inserts a copy. Returns the same position in the copy, if the step inserted one. */
function inMovedBlock({ ranges }: RemoteStep, document: Node, $pos: ResolvedPos): ResolvedPos | undefined {
  const { content, textContent } = $pos.parent;
  let found: ResolvedPos | undefined;
  for (const { newFrom, newTo } of textContent === "" ? [] : ranges)
    if (newFrom < newTo)
      document.nodesBetween(newFrom, newTo, (node, pos) => {
        if (node.isTextblock && node.content.size === content.size && node.textContent === textContent)
          found ??= document.resolve(pos + 1 + $pos.parentOffset);
        return !node.isTextblock;
      });
  return found;
}

/** A selection, attached to characters of the text. */
export interface Bookmark {
  readonly kind: "text" | "node" | "all";
  readonly anchor: Cursor;
  readonly head: Cursor;
}

/** Returns the selection to restore when a transaction is undone; undefined if the transaction began away from the selection. */
export function bookmarkOf(
  text: EditableRichText,
  shown: RenderedDocument,
  selection: Selection,
  { steps }: Transaction,
): Bookmark | undefined {
  const { pos = 0, from = pos, to = from + 1 } = steps[0] as { pos?: number; from?: number; to?: number };
  if (to < selection.from || from > selection.to) return undefined;
  const cursorAt = (at: number): Cursor => {
    // An undo inserts removed characters as new ones, so each end is attached to a character outside the change.
    const isLeft = selection.empty ? from >= at : at === selection.from;
    return text.cursorAt(Math.min(textIndexOf(shown, at), text.length), isLeft ? "left" : "right");
  };
  const kind =
    selection instanceof AllSelection ? "all" : selection instanceof NodeSelection ? "node" : "text";
  return { kind, anchor: cursorAt(selection.anchor), head: cursorAt(selection.head) };
}

/** Returns the selection after an undo or redo: the bookmark if there is one, and otherwise the end of the change. */
export function selectionAfterUndo(
  text: EditableRichText,
  next: RenderedDocument,
  step: RemoteStep,
  { doc, selection }: Transaction,
  bookmark: Bookmark | undefined,
): Selection {
  if (bookmark?.kind === "all") return new AllSelection(doc);
  const [anchor, head] = bookmark ? [text.indexOf(bookmark.anchor), text.indexOf(bookmark.head)] : [];
  if (anchor !== undefined && head !== undefined) {
    const $anchor = doc.resolve(positionOf(next, anchor));
    const node = bookmark?.kind === "node" ? $anchor.nodeAfter : null;
    if (node?.isAtom && NodeSelection.isSelectable(node)) return new NodeSelection($anchor);
    return TextSelection.between($anchor, doc.resolve(positionOf(next, head)));
  }
  const end = step.to + step.slice.size - (step.to - step.from);
  const changesText = step.ranges.some(({ newFrom, newTo }) => doc.textBetween(newFrom, newTo) !== "");
  if (!changesText && selection.from <= end && selection.to >= step.from) return selection;
  return Selection.near(doc.resolve(end), -1);
}
