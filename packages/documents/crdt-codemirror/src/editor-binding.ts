import { type ChangeSet, type Text as Lines, Transaction } from "@codemirror/state";
import { EditorView, logException, type ViewUpdate } from "@codemirror/view";
import type { EditableText, TextEvent } from "@coterie/crdt";
import { type Cause, type Edit, editsOf } from "./edits.ts";
import { difference, narrowed, wholeCharacters } from "./lines.ts";
import { Mirror } from "./mirror.ts";
import { fromText, UndoHistory } from "./undo-history.ts";

const bindings = new WeakMap<EditorView, EditorBinding>();

/** Returns the binding of an editor, or of the editor that contains an element. */
export function bindingOf(where: EditorView | Element | null): EditorBinding | undefined {
  const view = where instanceof EditorView ? where : where && EditorView.findFromDOM(where as HTMLElement);
  return view ? bindings.get(view) : undefined;
}

/**
 * Binds one editor to one replicated text. After each sync, the editor shows the text, except for changes next to characters
 * that are being composed, which stay `pending`. Where the editor and the text differ, the text wins.
 *
 * As in operational transformation, two changes start from a common document, `base`: `typed` leads to the editor's document,
 * and `pending` leads to the text.
 */
export class EditorBinding {
  /** The text's content as CodeMirror lines. */
  readonly mirror: Mirror;
  readonly #view: EditorView;
  readonly #text: EditableText;
  readonly #typing: UndoHistory;
  readonly #stop: () => void;
  #base: Lines;
  /** Edits that are not written to the text yet. */
  readonly #typed: Edit[] = [];
  /** For each update whose listeners are running, what changed in it. Listeners may start further updates. */
  readonly #causes: (Cause | undefined)[] = [];
  /** Changes to the text that the editor does not show yet. */
  #pending: ChangeSet | undefined;
  #writing = false;
  #isShowing = false;
  /** Whether the text has changed since the editor last showed its changes. */
  #hasTextChanged = false;
  #undoing = false;
  #isDestroyed = false;
  /** Whether showing the pending changes has failed once. */
  #hasRetried = false;

  constructor(view: EditorView, text: EditableText) {
    this.#view = view;
    this.#text = text;
    this.#typing = new UndoHistory(text);
    this.#base = view.state.doc;
    this.mirror = new Mirror(text, view.state);
    bindings.set(view, this);
    this.#stop = text.onChange((event) => this.#onTextChange(event));
    this.#compare();
    if (this.#pending !== undefined) this.#scheduleSync();
  }

  /** Records the editor's changes. CodeMirror does not allow changes to the editor during this call. */
  update(update: ViewUpdate): void {
    for (const transaction of update.transactions) {
      const cause = this.#causes.findLast((one) => one !== undefined);
      this.#typing.follow(transaction, cause);
      if (!transaction.docChanged) continue;
      if (transaction.annotation(fromText)) {
        this.#pending = undefined;
        this.#base = transaction.newDoc;
      } else this.#typed.push(...editsOf(transaction, cause));
    }
  }

  /** Called before the other update listeners. Their transactions are reactions to this update. */
  beforeListeners({ docChanged, changes, transactions }: ViewUpdate): void {
    const isFromText = transactions.some((transaction) => transaction.annotation(fromText));
    const isReaction = this.#causes.includes("text");
    this.#causes.push(isFromText || isReaction ? "text" : docChanged ? changes : undefined);
    this.#writeTyped();
  }

  afterListeners(): void {
    this.#causes.pop();
    if (this.#causes.length === 0) this.sync();
  }

  /** Writes the user's edits to the text, and shows changes to the text. */
  sync(): void {
    this.#writeTyped();
    this.#show();
  }

  /** Returns false if there is nothing to undo or redo. */
  run(action: "undo" | "redo"): boolean {
    if (this.#view.state.readOnly) return false;
    this.sync();
    this.#undoing = true;
    try {
      return this.#typing.undo[action]();
    } finally {
      this.#undoing = false;
    }
  }

  destroy(): void {
    this.#isDestroyed = true;
    this.#stop();
    this.#typing.release();
    if (bindings.get(this.#view) === this) bindings.delete(this.#view);
  }

  #writeTyped(): void {
    while (this.#typed.length > 0 && !this.#isDestroyed) {
      const { changes, written } = this.#typed.shift()!;
      if (changes.empty) continue;
      if (written === undefined) this.#hide(changes);
      // A program that replaces the whole content, such as a formatter, usually keeps most of it.
      else if (written.annotation(Transaction.userEvent)) this.#write(changes, written);
      else this.#write(narrowed(changes, this.#base), written);
    }
  }

  /** Records changes that only the editor has. */
  #hide(changes: ChangeSet): void {
    const shown = changes.apply(this.#base);
    const back = narrowed(changes.invert(this.#base), shown);
    this.#pending = this.#pending === undefined ? back : back.compose(this.#pending);
    this.#base = shown;
  }

  #write(typed: ChangeSet, transaction: Transaction): void {
    const { mirror } = this;
    // Typed text goes before hidden text at the same position, so that it continues the word and the line that the user sees.
    const moved = (): ChangeSet => (this.#pending === undefined ? typed : typed.map(this.#pending, true));
    mirror.verify(this.#view.state, positionsOf(moved()));
    this.#compare();
    const changes = moved();
    this.#pending = this.#pending?.map(typed);
    this.#base = typed.apply(this.#base);
    const edits: [index: number, removed: number, insert: string][] = [];
    changes.iterChanges((from, to, _from, _to, inserted) => {
      const [first, last, insert] = wholeCharacters(mirror.lines, from, to, inserted.toString());
      const index = mirror.indexOf(first);
      edits.push([index, mirror.indexOf(last) - index, mirror.toText(insert)]);
    });
    const outermost = !this.#writing;
    this.#writing = true;
    try {
      this.#typing.write(transaction, () => {
        // Applies the last edit first, so that the positions of the other edits stay valid.
        for (const [index, removed, insert] of edits.reverse()) {
          if (removed > 0) this.#text.remove(index, removed);
          if (insert !== "") this.#text.insert(index, insert);
        }
      });
    } catch (error) {
      // The text may be full, or a listener may have thrown. The editor returns to the text's content.
      logException(this.#view.state, error, "the replicated text");
    } finally {
      if (outermost) this.#writing = false;
    }
    mirror.verify(this.#view.state);
    this.#compare();
  }

  /** Handles all changes to the text, including changes made by this editor. */
  #onTextChange({ steps }: TextEvent): void {
    // `#write` compares the editor and the text when it is done.
    if (this.#writing) return this.mirror.catchUp(steps);
    const changes = this.mirror.applySteps(steps);
    this.#hasTextChanged = true;
    this.#compare(changes);
    if (this.#typed.length === 0) this.#show();
  }

  /** Updates `pending`. Prefers `changes`: a computed difference would also replace the text between two changes. */
  #compare(changes?: ChangeSet): void {
    const { lines } = this.mirror;
    const before = this.#pending?.apply(this.#base) ?? this.#base;
    if (before.eq(lines)) this.mirror.lines = before;
    else if (changes?.length === before.length && changes.apply(before).eq(lines))
      this.#pending = this.#pending?.compose(changes) ?? changes;
    else this.#pending = difference(this.#base, lines);
  }

  #show(): void {
    const pending = this.#pending;
    if (pending === undefined || this.#isDestroyed) return;
    if (pending.empty) {
      this.#pending = undefined;
      return;
    }
    // A listener that hides what was just shown would otherwise be called without end.
    if (this.#isShowing && !this.#hasTextChanged) return;
    if (this.#touchesComposition(pending)) return;
    let end = 0;
    pending.iterChanges((_fromA, _toA, _fromB, toB) => {
      end = toB;
    });
    const shownAs = this.#undoing ? { selection: { anchor: end }, scrollIntoView: true } : {};
    const wasShowing = this.#isShowing;
    this.#isShowing = true;
    this.#hasTextChanged = false;
    try {
      this.#view.dispatch({
        ...shownAs,
        changes: pending,
        annotations: [
          fromText.of(true),
          Transaction.remote.of(!this.#undoing),
          Transaction.addToHistory.of(false),
        ],
        // The editor's filters must not reject the text's content.
        filter: false,
      });
      this.#hasRetried = false;
    } catch (error) {
      // The text was changed while the editor was updating. The next sync tries once more.
      if (this.#hasRetried) logException(this.#view.state, error, "the replicated text");
      else this.#scheduleSync();
      this.#hasRetried = !this.#hasRetried;
    } finally {
      this.#isShowing = wasShowing;
    }
  }

  /** Whether changes touch the line that is being composed. Such changes would make the browser insert composed text twice. */
  #touchesComposition(pending: ChangeSet): boolean {
    if (!this.#view.composing) return false;
    const { from, to } = this.#view.state.doc.lineAt(this.#view.state.selection.main.head);
    return pending.touchesRange(from, to) !== false;
  }

  #scheduleSync(): void {
    queueMicrotask(() => this.sync());
  }
}

/** Returns the start of each change, in the document before the changes. */
function positionsOf(changes: ChangeSet): number[] {
  const places: number[] = [];
  changes.iterChangedRanges((from) => places.push(from));
  return places;
}
