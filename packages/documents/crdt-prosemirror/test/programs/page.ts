// The page of browser.test.ts: two editors on two replicas, which `meet` synchronizes.
import { createDocument, schema as parts } from "@coterie/crdt";
import { baseKeymap, toggleMark } from "prosemirror-commands";
import { keymap } from "prosemirror-keymap";
import { EditorState } from "prosemirror-state";
import { EditorView } from "prosemirror-view";
import {
  carets,
  marksFor,
  type Presence,
  type PresenceChannel,
  redo,
  replicated,
  textIn,
  undo,
} from "../../src/index.ts";
import { schema } from "../support/editor.ts";

// On a busy machine, a pause between two keys would begin another undo step.
Date.now = () => 1_000;

const fields = parts.map({ notes: parts.richText(marksFor(schema)) });

const states = new Map<string, Presence>();
const listeners = new Set<() => void>();
const othersOf = (replica: string): PresenceChannel => ({
  states,
  set(presence) {
    states.set(replica, presence);
    for (const listener of listeners) listener();
  },
  onChange(listener) {
    listeners.add(listener);
    return () => listeners.delete(listener);
  },
});

const editors = ["ann", "bob"].map((replica) => {
  const document = createDocument(fields, { unsafeReplicaId: replica });
  const text = textIn(document, document.root.notes);
  const place = window.document.body.appendChild(window.document.createElement("div"));
  place.id = replica;
  const keys = { "Mod-z": undo, "Shift-Mod-z": redo, "Mod-b": toggleMark(schema.marks.strong!) };
  const shown = carets(text, othersOf(replica), { name: `<b>${replica}`, color: "teal" });
  const plugins = [replicated(text), shown, keymap(keys), keymap(baseKeymap)];
  return { document, view: new EditorView(place, { state: EditorState.create({ schema, plugins }) }) };
});

function meet(): void {
  for (const { document } of editors)
    for (const other of editors)
      if (other.document !== document) document.apply(other.document.updateSince(document.version()));
}

Object.assign(window, { meet, shown: () => editors.map(({ view }) => view.state.doc.toString()) });
