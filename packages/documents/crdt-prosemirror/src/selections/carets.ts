import {
  colorOf,
  type EditableRichText,
  type Person,
  type Presence,
  type PresenceChannel,
} from "@coterie/crdt";
import { Plugin, PluginKey } from "prosemirror-state";
import { Decoration, DecorationSet, type EditorView } from "prosemirror-view";
import { bindingOf, type EditorBinding } from "../editor-binding.ts";

const key = new PluginKey<DecorationSet>("coterie carets");

/**
 * Shows the carets and selections of other users, and sends this user's selection to them. Requires the `replicated` plugin for
 * the same text. Carets are hidden from screen readers.
 */
export function carets(text: EditableRichText, others: PresenceChannel, writer: Person): Plugin {
  return new Plugin<DecorationSet>({
    key,
    state: {
      init: () => DecorationSet.empty,
      // Until the text has been updated, the carets are moved along with the user's edits.
      apply: (transaction, marks) =>
        (transaction.getMeta(key) as DecorationSet | undefined) ??
        marks.map(transaction.mapping, transaction.doc),
    },
    props: { decorations: (state) => key.getState(state) },
    view: (view) => new Carets(view, text, others, writer),
  });
}

class Carets {
  readonly #view: EditorView;
  readonly #text: EditableRichText;
  readonly #others: PresenceChannel;
  readonly #writer: Person;
  readonly #stops: readonly (() => void)[];
  #isScheduled = false;
  #sent = "";

  constructor(view: EditorView, text: EditableRichText, others: PresenceChannel, writer: Person) {
    this.#view = view;
    this.#text = text;
    this.#others = others;
    this.#writer = writer;
    const later = (): void => this.#scheduleUpdate();
    this.#stops = [others.onChange(later), text.onChange(later)];
    this.#scheduleUpdate();
  }

  update(view: EditorView, before: EditorView["state"]): void {
    if (!view.state.doc.eq(before.doc) || !view.state.selection.eq(before.selection)) this.#scheduleUpdate();
  }

  destroy(): void {
    for (const stop of this.#stops) stop();
  }

  /** Schedules an update of the carets: at most one per task, and never while the editor is updating. */
  #scheduleUpdate(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      const bound = bindingOf(this.#view);
      if (this.#view.isDestroyed || bound === undefined) return;
      this.#sendPresence(bound);
      this.#view.dispatch(this.#view.state.tr.setMeta(key, this.#draw(bound)).setMeta("addToHistory", false));
    });
  }

  /** Sends this user's selection, if this editor has the focus. */
  #sendPresence(bound: EditorBinding): void {
    if (!this.#view.hasFocus()) return;
    const { anchor, head } = this.#view.state.selection;
    const cursorAt = (pos: number) => this.#text.cursorAt(Math.min(bound.indexOf(pos), this.#text.length));
    const presence = { ...this.#writer, anchor: cursorAt(anchor), head: cursorAt(head) };
    const told = JSON.stringify(presence);
    if (told === this.#sent) return;
    this.#sent = told;
    this.#others.set(presence);
  }

  #draw(bound: EditorBinding): DecorationSet {
    const marks: Decoration[] = [];
    for (const [replica, presence] of this.#others.states) {
      if (replica === this.#text.replica || !presence.anchor || !presence.head) continue;
      const indexes = [this.#text.indexOf(presence.anchor), this.#text.indexOf(presence.head)];
      if (indexes[0] === undefined || indexes[1] === undefined) continue;
      const [anchor, head] = [bound.placeOf(indexes[0]), bound.placeOf(indexes[1])];
      const look = JSON.stringify([replica, head, presence.name, colorOf(presence)]);
      marks.push(Decoration.widget(head, () => caretOf(presence), { side: 1, key: look }));
      const style = `background-color: color-mix(in srgb, ${colorOf(presence)} 22%, transparent)`;
      if (anchor !== head)
        marks.push(Decoration.inline(Math.min(anchor, head), Math.max(anchor, head), { style }));
    }
    return DecorationSet.create(this.#view.state.doc, marks);
  }
}

/** Creates a caret with a name above it. Programs can style `.others-caret` and `.others-name`. */
function caretOf(presence: Presence): HTMLElement {
  const caret = document.createElement("span");
  caret.className = "others-caret";
  caret.ariaHidden = "true";
  caret.style.cssText = "position: relative; margin: 0 -1px; border-left: 2px solid";
  caret.style.borderColor = colorOf(presence);
  const name = caret.appendChild(document.createElement("span"));
  name.className = "others-name";
  name.textContent = String(presence.name);
  name.style.cssText =
    "position: absolute; bottom: 100%; left: -2px; padding: 0 4px; font: 11px/1.5 system-ui, sans-serif; white-space: nowrap; color: white; pointer-events: none; user-select: none";
  name.style.backgroundColor = colorOf(presence);
  return caret;
}
