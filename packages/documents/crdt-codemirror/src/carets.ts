import { type Extension, type Range, StateEffect } from "@codemirror/state";
import {
  Decoration,
  type DecorationSet,
  EditorView,
  ViewPlugin,
  type ViewUpdate,
  WidgetType,
} from "@codemirror/view";
import { colorOf, type EditableText, type Person, type Presence, type PresenceChannel } from "@coterie/crdt";
import { bindingOf, type EditorBinding } from "./editor-binding.ts";

const redraw = StateEffect.define();

/**
 * Shows the carets and selections of other users, and sends this user's selection to them. Requires the `replicated` extension
 * for the same text. Carets are hidden from screen readers.
 */
export function carets(text: EditableText, others: PresenceChannel, writer: Person): Extension {
  const plugin = ViewPlugin.define((view) => new Carets(view, text, others, writer), {
    decorations: ({ marks }) => marks,
  });
  return [plugin, theme];
}

class Carets {
  marks: DecorationSet = Decoration.none;
  readonly #view: EditorView;
  readonly #text: EditableText;
  readonly #others: PresenceChannel;
  readonly #writer: Person;
  readonly #stops: readonly (() => void)[];
  #isScheduled = false;
  #isDestroyed = false;
  #sent = "";

  constructor(view: EditorView, text: EditableText, others: PresenceChannel, writer: Person) {
    this.#view = view;
    this.#text = text;
    this.#others = others;
    this.#writer = writer;
    const schedule = (): void => this.#scheduleUpdate();
    this.#stops = [others.onChange(schedule), text.onChange(schedule)];
    this.#scheduleUpdate();
  }

  update({ docChanged, selectionSet, focusChanged, changes, transactions }: ViewUpdate): void {
    if (transactions.some(({ effects }) => effects.some((effect) => effect.is(redraw))))
      this.marks = this.#draw();
    // Until the text has been updated, the carets are moved along with the user's edits.
    else if (docChanged) this.marks = this.marks.map(changes);
    if (focusChanged) this.#sent = "";
    if (docChanged || selectionSet || focusChanged) this.#scheduleUpdate();
  }

  destroy(): void {
    this.#isDestroyed = true;
    for (const stop of this.#stops) stop();
  }

  /** Schedules an update of the carets: at most one per task, and never while the editor is updating. */
  #scheduleUpdate(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      if (this.#isDestroyed) return;
      this.#sendPresence();
      this.#view.dispatch({ effects: redraw.of(null) });
    });
  }

  get #binding(): EditorBinding {
    const binding = bindingOf(this.#view);
    if (binding === undefined)
      throw new Error("carets requires the extension replicated(text) in the same editor. Add it.");
    return binding;
  }

  /** Sends this user's selection, if this editor has the focus. */
  #sendPresence(): void {
    if (!this.#view.hasFocus) return;
    const { mirror } = this.#binding;
    const { anchor, head } = this.#view.state.selection.main;
    // During composition, the editor may still show text that others have removed.
    const cursorAt = (place: number) =>
      this.#text.cursorAt(Math.min(mirror.indexOf(Math.min(place, mirror.lines.length)), this.#text.length));
    const presence = { ...this.#writer, anchor: cursorAt(anchor), head: cursorAt(head) };
    const serialized = JSON.stringify(presence);
    if (serialized === this.#sent) return;
    this.#sent = serialized;
    this.#others.set(presence);
  }

  #draw(): DecorationSet {
    const { mirror } = this.#binding;
    const { length } = this.#view.state.doc;
    const marks: Range<Decoration>[] = [];
    for (const [replica, presence] of this.#others.states) {
      if (replica === this.#text.replica || !presence.anchor || !presence.head) continue;
      const indexes = [this.#text.indexOf(presence.anchor), this.#text.indexOf(presence.head)];
      if (indexes[0] === undefined || indexes[1] === undefined) continue;
      const [anchor, head] = [mirror.placeOf(indexes[0]), mirror.placeOf(indexes[1])];
      if (Math.max(anchor, head) > length) continue;
      marks.push(Decoration.widget({ widget: new Caret(presence), side: 1 }).range(head));
      if (anchor === head) continue;
      const attributes = { class: "cm-othersSelection", style: `--writer: ${colorOf(presence)}` };
      marks.push(Decoration.mark({ attributes }).range(Math.min(anchor, head), Math.max(anchor, head)));
    }
    return Decoration.set(marks, true);
  }
}

class Caret extends WidgetType {
  readonly #presence: Presence;

  constructor(presence: Presence) {
    super();
    this.#presence = presence;
  }

  override eq(other: Caret): boolean {
    return other.#presence.name === this.#presence.name && other.#presence.color === this.#presence.color;
  }

  toDOM(): HTMLElement {
    const caret = document.createElement("span");
    caret.className = "cm-othersCaret";
    caret.ariaHidden = "true";
    caret.style.setProperty("--writer", colorOf(this.#presence));
    // CSS shows the name, because a text node would become part of the editor's content.
    caret.dataset.name = String(this.#presence.name);
    return caret;
  }
}

const theme = EditorView.baseTheme({
  ".cm-othersSelection": { backgroundColor: "color-mix(in srgb, var(--writer) 22%, transparent)" },
  ".cm-othersCaret": { position: "relative", borderLeft: "2px solid var(--writer)", marginLeft: "-2px" },
  ".cm-othersCaret::after": {
    content: "attr(data-name)",
    position: "absolute",
    bottom: "100%",
    left: "-2px",
    padding: "0 4px",
    borderRadius: "3px 3px 3px 0",
    font: "11px/1.5 system-ui, sans-serif",
    whiteSpace: "nowrap",
    color: "white",
    backgroundColor: "var(--writer)",
    pointerEvents: "none",
    zIndex: "1",
  },
});
