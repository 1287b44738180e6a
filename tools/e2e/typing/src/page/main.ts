// One tab: an editor on the shared document, and an observer that records what its user does.
import { createDocument } from "@coterie/crdt";
import { carets, replicated, textIn } from "@coterie/crdt-prosemirror";
import { connectDocuments } from "@coterie/crdt-sync/client";
import { EditorState } from "prosemirror-state";
import { EditorView } from "prosemirror-view";
import { content, schema } from "../words.ts";
import { Observer } from "./observer.ts";
import { completing, formatting, keys, refusing, trailingParagraph } from "./plugins.ts";

const query = new URLSearchParams(location.search);
const person = query.get("person")!;
const shared = createDocument(content, { replica: query.get("replica")! });
const text = textIn(shared, shared.root.body);
const room = connectDocuments(`/${person}`, { keep: "typing", account: person }).open("story", shared);

async function open(): Promise<Observer> {
  await room.loaded;
  const view = new EditorView(document.body, { state: EditorState.create({ schema }) });
  const observer = new Observer(view, text, room);
  const plugins = [
    replicated(text),
    carets(text, room.others, { name: person, color: "teal" }),
    refusing(() => observer.refused),
    formatting,
    completing((before) => observer.complete(before)),
    trailingParagraph(() => observer.lastSectionReshaped()),
    ...keys,
  ];
  view.updateState(view.state.reconfigure({ plugins }));
  view.focus();
  return observer;
}

declare global {
  var opened: Promise<Observer>;
}
globalThis.opened = open();
