import {
  type EditableText,
  InvalidArgumentError,
  type TextEvent,
  type Undo,
  writeAccessOf,
} from "@coterie/crdt";
import { afterEdit, align, convert, editBetween, type Run, within } from "./alignment.ts";
import type { Handle } from "./handle.ts";

export type Field = HTMLTextAreaElement | HTMLInputElement;

/** A pause of this length begins a new undo step. */
const pauseMs = 500;
/** Other types of input trim or reformat their value, or have no selection. */
const fieldTypes = ["textarea", "text", "search", "tel", "password"];

/**
 * Binds one field to one text. The field may not show all of the text: browsers remove some line ends, and changes are delayed
 * while the user composes characters. So only the user's edit is written, never the difference between field and text.
 */
export class FieldBinding {
  readonly #field: Field;
  readonly #text: EditableText;
  readonly #handle: Handle;
  readonly #undo: Undo;
  readonly #stops: (() => void)[] = [];
  /** The field's value after the last edit or update. */
  #shown = "";
  #runs: Run[] = [];
  /** The end of the user's last edit, unless this client has made another change since. */
  #lastEdit: { readonly end: number; readonly atMs: number } | undefined;
  /** The text index at which the last change from outside the field ended. */
  #changeEnd: number | undefined;
  #resetTimer: ReturnType<typeof setTimeout> | undefined;
  #isComposing = false;
  #isOwnChange = false;
  /** Whether this binding, and not the program, has made the field read-only. */
  #hasLocked = false;

  constructor(field: Field, text: EditableText, handle: Handle) {
    if (!fieldTypes.includes(field.type))
      throw new InvalidArgumentError(
        "useText needs a <textarea>, or an <input> of type text, search, tel or password. For other keyboards, use inputMode.",
      );
    this.#field = field;
    this.#text = text;
    this.#handle = handle;
    if (handle.root === undefined) this.#undo = handle.trackUndo();
    else {
      this.#undo = text.trackUndo({ isShown: () => true });
      this.#stops.push(() => this.#undo.stop());
    }
    this.#stops.push(text.onChange((event) => this.#onTextChange(event)));
    this.#listen(field, "beforeinput", (event) => this.#beforeInput(event as InputEvent));
    this.#listen(field, "input", () => this.#write());
    this.#listen(field, "keydown", (event) => this.#onKey(event as KeyboardEvent));
    this.#listen(field, "compositionstart", () => {
      this.#isComposing = true;
    });
    for (const type of ["compositionend", "blur"]) this.#listen(field, type, () => this.#endComposition());
    // A form empties its fields after this event, without an input event. React resets a form after each action.
    this.#listen(field.ownerDocument, "reset", () => {
      clearTimeout(this.#resetTimer);
      this.#resetTimer = setTimeout(() => this.#isComposing || this.#show());
    });
    const access = writeAccessOf(text);
    this.#stops.push(access.onChange(() => this.#setLocked(!access.mayWrite)));
    this.#setLocked(!access.mayWrite);
    this.#show();
  }

  #setLocked(isLocked: boolean): void {
    if (isLocked ? this.#field.readOnly : !this.#hasLocked) return;
    this.#field.readOnly = isLocked;
    this.#hasLocked = isLocked;
  }

  destroy(): void {
    this.#setLocked(false);
    clearTimeout(this.#resetTimer);
    for (const stop of this.#stops) stop();
  }

  #listen(target: EventTarget, type: string, listener: (event: Event) => void): void {
    target.addEventListener(type, listener);
    this.#stops.push(() => target.removeEventListener(type, listener));
  }

  #beforeInput(event: InputEvent): void {
    // A render may have removed `readOnly`.
    if (!writeAccessOf(this.#text).mayWrite) event.preventDefault();
    else if (event.inputType === "historyUndo") this.#revert("undo", event);
    else if (event.inputType === "historyRedo") this.#revert("redo", event);
    // A script has replaced the value, which is not an edit by the user.
    else if (!this.#isComposing && this.#field.value !== this.#shown) this.#show();
  }

  /** Browsers clear their own undo history when a script sets the value, and then send no `historyUndo`. */
  #onKey(event: KeyboardEvent): void {
    if (!(event.ctrlKey || event.metaKey) || event.altKey || this.#isComposing) return;
    // With a layout that is not Latin, shortcuts use the position of the key.
    const key = (/^[ -~]+$/.test(event.key) ? event.key : event.code.replace("Key", "")).toLowerCase();
    if (key === "z") this.#revert(event.shiftKey ? "redo" : "undo", event);
    else if (key === "y" && event.ctrlKey) this.#revert("redo", event);
  }

  #revert(turn: "undo" | "redo", event: Event): void {
    if (this.#field.readOnly || !writeAccessOf(this.#text).mayWrite) return;
    event.preventDefault();
    this.#changeEnd = undefined;
    this.#handle.revert(turn, this.#undo);
    if (this.#changeEnd === undefined) return;
    const caret = convert(this.#runs, "text", this.#changeEnd);
    this.#field.setSelectionRange(caret, caret);
  }

  #endComposition(): void {
    if (!this.#isComposing) return;
    // Some browsers send the last input event after the end of the composition.
    try {
      this.#write();
    } finally {
      this.#isComposing = false;
      this.#show();
    }
  }

  #onTextChange({ origin, steps }: TextEvent): void {
    if (this.#isOwnChange) {
      // Later events of the same edit come from listeners that change the text.
      this.#isOwnChange = false;
      return;
    }
    if (origin === "local") this.#lastEdit = undefined;
    for (const { index, removed, inserted } of steps) {
      this.#runs = afterEdit(this.#runs, "text", index, removed, inserted.length);
      this.#changeEnd = index + inserted.length;
    }
    // Setting the value would end the composition.
    if (!this.#isComposing) this.#show();
  }

  /** Writes the user's edit to the text. */
  #write(): void {
    const { value, selectionEnd } = this.#field;
    if (value === this.#shown) return;
    const { at, removed, inserted } = editBetween(this.#shown, value, selectionEnd ?? value.length);
    const removals = within(this.#runs, "field", at, at + removed).reverse();
    const index = removals.at(-1)?.text ?? convert(this.#runs, "field", at);
    let runs = afterEdit(this.#runs, "field", at, removed, inserted.length);
    for (const { text, length } of removals) runs = afterEdit(runs, "text", text, length, 0);
    runs = afterEdit(runs, "text", index, 0, inserted.length);
    if (inserted !== "") runs.push({ field: at, text: index, length: inserted.length });
    this.#runs = runs.sort((a, b) => a.field - b.field);
    this.#shown = value;

    const [last, atMs] = [this.#lastEdit, performance.now()];
    const isNear = last !== undefined && at <= last.end && last.end <= at + removed;
    this.#handle.continuesStep = isNear && (this.#isComposing || atMs - last.atMs < pauseMs);
    this.#lastEdit = { end: at + inserted.length, atMs };
    this.#isOwnChange = true;
    try {
      this.#text.transact(() => {
        for (const { text, length } of removals) this.#text.remove(text, length);
        if (inserted !== "") this.#text.insert(index, inserted.toWellFormed());
      });
    } catch (error) {
      // The text may be full, or its item removed. The runs are wrong now, so the field must show the text at once.
      this.#isComposing = false;
      throw error;
    } finally {
      this.#isOwnChange = false;
      this.#handle.continuesStep = false;
      if (!this.#isComposing) this.#show();
    }
  }

  /** Makes the field show the text. The selection stays next to the same characters. */
  #show(): void {
    const field = this.#field;
    const { selectionStart, selectionEnd, selectionDirection, scrollTop, scrollLeft } = field;
    const [start, end] = [selectionStart ?? 0, selectionEnd ?? 0];
    const first = within(this.#runs, "field", start, end)[0];
    const to = convert(this.#runs, "field", end);
    const { shown, runs } = align(this.#text.toString(), field.type === "textarea" ? /[^\r]+/g : /[^\r\n]+/g);
    this.#shown = shown;
    this.#runs = runs;
    if (field.value === shown) return;
    field.value = shown;
    const [from, until] = [convert(runs, "text", first?.text ?? to), convert(runs, "text", to)];
    field.setSelectionRange(from, until, selectionDirection ?? undefined);
    field.scrollTop = scrollTop;
    field.scrollLeft = scrollLeft;
  }
}
