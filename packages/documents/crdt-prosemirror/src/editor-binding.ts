import { type EditableRichText, writeAccessOf } from "@coterie/crdt";
import type { Node, Schema } from "prosemirror-model";
import type { EditorState, Transaction } from "prosemirror-state";
import type { EditorView } from "prosemirror-view";
import { removalsOf } from "./blocks/block.ts";
import { blockEndOf, formatOf, leavesOf, lengthOf } from "./blocks/block-text.ts";
import { Blocks, type TextChange } from "./blocks/blocks.ts";
import { eraseHiddenText } from "./blocks/stray-text.ts";
import { afterChange } from "./matches.ts";
import { DocumentReader } from "./reading/document-reader.ts";
import { type RemoteStep, stepBetween } from "./reading/remote-step.ts";
import { estimate, type ShownDocument, TextChanges, type TextState } from "./reading/shown-document.ts";
import { positionOf, textIndexOf } from "./selections/positions.ts";
import { type Bookmark, bookmarkOf, selectionAfter, selectionAfterUndo } from "./selections/selections.ts";
import { type LogEntry, takeEntries } from "./transaction-log.ts";
import { type Recording, type Turn, UndoHistory } from "./undo/undo-history.ts";
import { UndoRepairs } from "./undo/undo-repairs.ts";
import { isAddition, onlyMakesRoom } from "./writing/plugin-edits.ts";
import { type Change, TextWriter } from "./writing/text-writer.ts";
import { changesTo, keptBy } from "./writing/user-changes.ts";

/** Marks transactions that come from the text, so that they are not written back to it. */
export const fromText = "coterie:text";

/** Marks the repairs of prosemirror-tables. All editors make the same repair of a remote change, so none of them shares it. */
export const repairsTables = "fix-tables$";

/** Maximum number of nested updates, which happen when a plugin reacts to each update with another change. */
const roundsMax = 8;

const bindings = new WeakMap<EditorView, EditorBinding>();

export function bindingOf(view: EditorView | undefined): EditorBinding | undefined {
  return view && bindings.get(view);
}

/**
 * Binds one editor to one rich text. The editor may not show everything in the text: its schema may lack a node, a plugin may
 * have rejected a change, and remote changes next to characters that are being composed are delayed. So only the user's own
 * steps are written to the text, never the difference between the two.
 */
export class EditorBinding {
  readonly #view: EditorView;
  readonly #schema: Schema;
  readonly #text: EditableRichText;
  readonly #logOf: (state: EditorState) => LogEntry | undefined;
  readonly #defaultType: string;
  readonly #reader: DocumentReader;
  readonly #blocks: Blocks;
  readonly #changes: TextChanges;
  readonly #writer: TextWriter;
  readonly #history: UndoHistory;
  readonly #stop: () => void;
  /** The document that each dispatched transaction shows. A plugin may reject or delay the transaction. */
  readonly #dispatched: WeakMap<Transaction, ShownDocument> = new WeakMap();
  /** Documents that the editor showed earlier. A program that keeps the state may apply an edit to one of them. */
  readonly #earlier: WeakMap<Node, ShownDocument> = new WeakMap();
  /** Has no leaves until the editor is first compared with the text. */
  #shown: ShownDocument;
  /** The document read last, unless the text has changed since. */
  #lastRead: ShownDocument | undefined;
  /** Set during an undo or redo. */
  #undoing: { readonly bookmark: Bookmark | undefined } | undefined;
  #rounds = 0;
  #isStale = true;
  #isWriting = false;
  #isDetached = false;

  constructor(view: EditorView, text: EditableRichText, logOf: (state: EditorState) => LogEntry | undefined) {
    const { schema, doc } = view.state;
    this.#view = view;
    this.#schema = schema;
    this.#text = text;
    this.#logOf = logOf;
    this.#reader = new DocumentReader(schema);
    this.#defaultType = this.#reader.defaultType.name;
    this.#blocks = new Blocks(text, this.#defaultType);
    this.#changes = new TextChanges(text);
    this.#writer = new TextWriter(text, schema, this.#defaultType);
    this.#history = UndoHistory.open(text, this, new UndoRepairs(text, schema, this.#defaultType));
    const { state } = this.#changes;
    this.#shown = { document: doc, leaves: [], sources: [], matches: [], textLength: 0, state };
    takeEntries(logOf(view.state));
    this.#stop = text.onChange((event) => this.#onTextChange(event));
    bindings.set(view, this);
    // The editor cannot be changed while it is being created.
    queueMicrotask(() => this.sync());
  }

  get isShown(): boolean {
    return !this.#isDetached;
  }

  /** Writes the user's transactions, and updates the editor if it may differ from the text. */
  sync(): void {
    if (this.#view.isDestroyed || this.#isDetached || this.#isWriting) return;
    this.#writePending();
    if (!this.#isStale || this.#rounds >= roundsMax) return;
    const next = this.#readText();
    const { state } = this.#view;
    if (state.doc.content.eq(next.document.content)) {
      this.#adopt(next, state.doc);
      return;
    }
    if (this.#shown.leaves.length === 0) this.#shown = estimate(state.doc, next, this.#defaultType);
    const step = stepBetween(this.#current(), next);
    if (!this.#touchesComposition(step, next.document)) this.#show(next, step);
  }

  /** Writes the transactions that led to the editor's state. Afterwards, `#shown` is the editor's document. */
  #writePending(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    try {
      // A listener of the text may dispatch further transactions.
      for (let entries = this.#takeEntries(); entries.length > 0; entries = this.#takeEntries()) {
        const transactions = entries.map(({ transaction }) => transaction);
        for (const entry of entries) this.#process(entry, transactions);
      }
      const { doc } = this.#view.state;
      if (this.#returnTo(doc)) return;
      // The program has replaced the editor's state, which is not an edit by the user.
      this.#shown = estimate(doc, this.#readText(), this.#defaultType);
      this.#isStale = true;
    } finally {
      this.#isWriting = false;
    }
  }

  #takeEntries(): LogEntry[] {
    return takeEntries(this.#logOf(this.#view.state));
  }

  /** Makes a document the shown one. Returns false if its matches are unknown. */
  #returnTo(document: Node): boolean {
    if (document === this.#shown.document) return true;
    if (document.eq(this.#shown.document)) {
      this.#shown = {
        ...this.#shown,
        document,
        leaves: this.#shown.leaves.length > 0 ? leavesOf(document) : [],
      };
      return true;
    }
    const earlier = this.#earlier.get(document);
    if (earlier === undefined) return false;
    this.#shown = earlier;
    this.#isStale = true;
    return true;
  }

  #process({ transaction, selection }: LogEntry, all: readonly Transaction[]): void {
    const recording = this.#history.follow(this, transaction);
    const offered = this.#dispatched.get(transaction);
    if (offered !== undefined) {
      this.#dispatched.delete(transaction);
      this.#adopt(offered, transaction.doc);
      return;
    }
    if (!transaction.docChanged || !this.#returnTo(transaction.before)) return;
    if (this.#shown.leaves.length === 0) {
      // The editor was changed before its first sync. The change counts only if the editor already showed the text.
      const next = this.#readText();
      if (!next.document.content.eq(transaction.before.content)) return;
      this.#adopt(next, transaction.before);
    }
    if (recording !== "ignored") this.#writeFirstBlock();
    const shown = this.#current();
    this.#earlier.set(shown.document, shown);
    const { leaves, sources, changes } = changesTo(
      shown,
      transaction.doc,
      keptBy(transaction),
      this.#defaultType,
    );
    this.#shown = { ...shown, document: transaction.doc, leaves, sources };
    if (!this.#isShared(transaction, all, changes)) {
      let { matches } = shown;
      for (const { start, edits } of changes.toReversed())
        matches = afterChange(matches, "shown", start + edits.at, edits.removed, lengthOf(edits.inserted));
      this.#shown = { ...this.#shown, matches };
      return;
    }
    const bookmark = recording === "new" ? bookmarkOf(this.#text, shown, selection, transaction) : undefined;
    this.#write(
      this.#isStale ? changes.map((one) => ({ ...one, isPartial: true, isBehind: true })) : changes,
      recording,
      bookmark,
    );
  }

  /**
   * Writes the block that the editor shows for an empty text, outside the undo history, if the block has attributes. An undo
   * would otherwise remove the block together with the attributes that a plugin has set.
   */
  #writeFirstBlock(): void {
    const { document, leaves } = this.#shown;
    const [only] = leaves;
    if (this.#text.length > 0 || only === undefined || leaves.length > 1 || only.path.length > 0) return;
    if (only.node.nodeSize !== 2 || Object.keys(only.node.attrs).length === 0) return;
    const { insert, attributes } = blockEndOf(formatOf(only, []), this.#defaultType);
    try {
      this.#history.write("ignored", undefined, () => this.#text.insert(0, insert, attributes));
    } catch (error) {
      reportError(error);
    }
    const next = this.#readText();
    if (next.document.content.eq(document.content)) this.#adopt(next, document);
  }

  /** Whether a transaction is written to the text. Some transactions of plugins change only this editor. */
  #isShared(transaction: Transaction, all: readonly Transaction[], changes: readonly Change[]): boolean {
    const root = transaction.getMeta("appendedTransaction") as Transaction | undefined;
    if (root === undefined) return true;
    if (root.getMeta(fromText) && transaction.getMeta(repairsTables)) return false;
    if (root.getMeta(fromText)) return changes.every(({ edits }) => isAddition(edits, this.#defaultType));
    return !onlyMakesRoom(transaction, all.slice(all.indexOf(root), all.indexOf(transaction)));
  }

  #write(changes: readonly Change[], recording: Recording, bookmark: Bookmark | undefined): void {
    let { matches } = this.#shown;
    let textLength = -1;
    const states: TextState[] = [];
    const stop = this.#text.onChange(() => void states.push(this.#changes.state));
    try {
      this.#history.write(recording, bookmark, () => {
        this.#history.repairs.noteAttributes(changes, matches, recording === "ignored");
        matches = this.#writer.write(changes, matches);
        textLength = this.#text.length;
      });
    } catch (error) {
      // The text may be full, or a listener may have thrown. The editor returns to the text's content.
      this.#isStale = true;
      reportError(error);
    } finally {
      stop();
    }
    this.#shown = { ...this.#shown, matches, textLength, state: states[0] ?? this.#changes.state };
    // A listener may have changed the text as well. Then the editor must be updated from the text.
    this.#isStale ||=
      states.length > 1 || textLength !== this.#text.length || changes.some(({ isPartial }) => isPartial);
  }

  /** Dispatches a change to the editor. A plugin may reject it, or apply it later. */
  #show(next: ShownDocument, step: RemoteStep): void {
    const { tr: transaction, selection, storedMarks, doc } = this.#view.state;
    this.#earlier.set(doc, this.#shown);
    transaction.setMeta(fromText, true).setMeta("addToHistory", false).step(step);
    const kept = selectionAfter(step, transaction.doc, selection);
    if (kept !== undefined) transaction.setSelection(kept);
    if (this.#undoing !== undefined) {
      const restored = selectionAfterUndo(this.#text, next, step, transaction, this.#undoing.bookmark);
      transaction.setSelection(restored).scrollIntoView();
      this.#undoing = undefined;
    } else if (storedMarks !== null) transaction.setStoredMarks(storedMarks);
    this.#dispatched.set(transaction, next);
    this.#rounds++;
    try {
      this.#view.dispatch(transaction);
    } finally {
      this.#rounds--;
    }
  }

  #readText(): ShownDocument {
    this.#lastRead = { ...this.#reader.read(this.#blocks.read()), state: this.#changes.state };
    return this.#lastRead;
  }

  /** Records that the editor shows a document. Keeps the editor's own nodes, which compare faster. */
  #adopt(next: ShownDocument, document: Node): void {
    const leaves = document === next.document ? next.leaves : leavesOf(document);
    this.#shown = { ...next, document, leaves };
    this.#isStale = next !== this.#lastRead;
    if (!this.#isStale) this.#reader.adopt(leaves);
  }

  /** Returns the shown document, with matches for the current text. */
  #current(): ShownDocument {
    this.#shown = this.#changes.current(this.#shown);
    return this.#shown;
  }

  /** Converts an editor position to a text index. */
  indexOf(pos: number): number {
    return textIndexOf(this.#current(), pos);
  }

  /** Converts a text index to an editor position. */
  placeOf(index: number): number {
    return positionOf(this.#current(), index);
  }

  /** Returns false if there is nothing to undo or redo. */
  run(turn: Turn): boolean {
    if (!writeAccessOf(this.#text).mayWrite) return false;
    this.#writePending();
    this.#undoing = { bookmark: turn === "undo" ? this.#history.bookmark : undefined };
    try {
      return this.#history.run(turn);
    } finally {
      this.#undoing = undefined;
    }
  }

  depth(turn: Turn): number {
    // A toolbar's plugin may be updated before this plugin.
    this.#writePending();
    return this.#history.depth(turn);
  }

  /**
   * Continues with new plugin views, which ProseMirror creates whenever the list of plugins changes. Returns false if the editor
   * now has another text or schema.
   */
  resume(text: EditableRichText): boolean {
    if (text !== this.#text || this.#view.state.schema !== this.#schema) return false;
    this.#isDetached = false;
    this.#writePending();
    queueMicrotask(() => this.sync());
    return true;
  }

  detach(): void {
    this.#isDetached = true;
    queueMicrotask(() => {
      if (this.#isDetached) this.destroy();
    });
  }

  destroy(): void {
    this.#isDetached = true;
    this.#stop();
    this.#history.close(this);
    if (bindings.get(this.#view) === this) bindings.delete(this.#view);
  }

  #onTextChange(event: TextChange): void {
    this.#blocks.applyChange(event);
    this.#changes.add(event);
    this.#lastRead = undefined;
    if (this.#isWriting) return;
    this.#isStale = true;
    this.sync();
    const { replica } = this.#text;
    if (event.formatted?.some(({ attributes }) => removalsOf(attributes).some(({ by }) => by === replica)))
      this.#eraseHiddenText();
  }

  #eraseHiddenText(): void {
    const blocks = new Blocks(this.#text, this.#defaultType).read();
    this.#history.write("ignored", undefined, () => eraseHiddenText(this.#text, blocks));
  }

  /** Whether a step touches the block that is being composed. Such a step would make the browser insert composed text twice. */
  #touchesComposition(step: RemoteStep, next: Node): boolean {
    if (!this.#view.composing) return false;
    const { $head } = this.#view.state.selection;
    if ($head.depth === 0) return true;
    if (step.ranges.some(({ from, to }) => from <= $head.after() && to >= $head.before())) return true;
    const $next = next.resolve(step.getMap().map($head.pos));
    if ($next.depth !== $head.depth || !$next.parent.eq($head.parent)) return true;
    for (let depth = 1; depth < $head.depth; depth++)
      if (!$next.node(depth).sameMarkup($head.node(depth))) return true;
    return false;
  }
}
