import { Annotation, type AnnotationType, Transaction } from "@codemirror/state";
import type { EditableText, Undo } from "@coterie/crdt";
import type { Cause } from "./edits.ts";

/** Marks transactions that come from the text, so that they are not written back to it. */
export const fromText: AnnotationType<boolean> = Annotation.define<boolean>();

/** A pause of this length begins a new undo step, as in CodeMirror's own history. */
const PAUSE_MS = 500;
const STEPS_MAX = 1_000;

interface Edit {
  readonly kind: string | undefined;
  readonly place: number;
  readonly atMs: number;
}

/** What a transaction means for the undo history: it begins a step, continues the last step, or is not recorded. */
type Role = "begins" | "continues" | "ignored";

/** The undo history of a text, which all its editors share. With one history each, they would record each other's undos. */
class SharedHistory {
  readonly undo: Undo;
  /** The number of open editors. */
  editors = 0;
  /** The role of the text's next transaction. Undefined unless an editor is writing. */
  role: Role | undefined;
  /** The editor that made the last step. */
  lastWriter: UndoHistory | undefined;

  constructor(text: EditableText) {
    const joins = (): boolean => {
      const { role } = this;
      // Changes that the text's listeners make in response to an edit belong to the same step as the edit.
      if (role === undefined) this.lastWriter = undefined;
      else this.role = "continues";
      return role === "continues";
    };
    this.undo = text.trackUndo({
      stepsMax: STEPS_MAX,
      joins,
      ignores: () => this.role === "ignored",
      isShown: () => this.editors > 0,
    });
  }
}

const histories = new WeakMap<EditableText, SharedHistory>();

/** Groups one editor's typing into undo steps: a pause, a caret movement or another kind of edit begins a new step. */
export class UndoHistory {
  readonly undo: Undo;
  readonly #text: EditableText;
  readonly #shared: SharedHistory;
  readonly #roles = new WeakMap<Transaction, Role>();
  #last: Edit | undefined;
  #lastRole: Role = "begins";

  constructor(text: EditableText) {
    this.#text = text;
    this.#shared = histories.get(text) ?? new SharedHistory(text);
    this.#shared.editors++;
    histories.set(text, this.#shared);
    this.undo = this.#shared.undo;
  }

  /** Called for each transaction of the editor. `cause` is set if an update listener has dispatched it. */
  follow(transaction: Transaction, cause: Cause | undefined): void {
    if (!transaction.docChanged) {
      if (transaction.selection !== undefined) this.#last = undefined;
      return;
    }
    const isReaction = cause !== undefined && transaction.annotation(Transaction.userEvent) === undefined;
    const isIgnored =
      transaction.annotation(Transaction.addToHistory) === false ||
      (isReaction && (cause === "text" || this.#lastRole === "ignored"));
    const last = this.#last;
    if (isIgnored || isReaction)
      this.#last = last && { ...last, place: transaction.changes.mapPos(last.place) };
    const role = isIgnored ? "ignored" : isReaction ? "continues" : this.#edited(transaction);
    if (!isReaction) this.#lastRole = role;
    this.#roles.set(transaction, role);
  }

  write(transaction: Transaction, edits: () => void): void {
    const shared = this.#shared;
    const outer = shared.role;
    const role = this.#roles.get(transaction);
    shared.role = role === "continues" && shared.lastWriter !== this ? "begins" : role;
    if (role !== "ignored") shared.lastWriter = this;
    try {
      this.#text.transact(edits);
    } finally {
      shared.role = outer;
    }
  }

  /** Ends the history with the text's last editor. `setState` binds the editor again within the same task. */
  release(): void {
    this.#shared.editors--;
    queueMicrotask(() => {
      if (this.#shared.editors > 0 || histories.get(this.#text) !== this.#shared) return;
      histories.delete(this.#text);
      this.undo.stop();
    });
  }

  #edited(transaction: Transaction): Role {
    const kind = ["input.type", "delete"].find((event) => transaction.isUserEvent(event));
    let [from, to, place] = [Number.POSITIVE_INFINITY, 0, 0];
    transaction.changes.iterChanges((fromA, toA, _fromB, toB) => {
      from = Math.min(from, fromA);
      [to, place] = [toA, toB];
    });
    const atMs = transaction.annotation(Transaction.time) ?? 0;
    const last = this.#last;
    const near = last !== undefined && from <= last.place && last.place <= to;
    const soon = last !== undefined && atMs - last.atMs < PAUSE_MS;
    const composed = transaction.isUserEvent("input.type.compose");
    this.#last = { kind, place, atMs };
    return kind !== undefined && kind === last?.kind && near && (soon || composed) ? "continues" : "begins";
  }
}
