import { createDocument } from "@coterie/crdt";
import { connectDocuments } from "@coterie/crdt-sync/client";
import { Collaboration, CollaborationCaret, textIn } from "@coterie/crdt-tiptap";
import { Editor } from "@tiptap/core";
import { article, extensions } from "./schema.ts";

const shared = createDocument(article);
const room = connectDocuments("/").open("article", shared);
const user = {
  name: location.hash.slice(1) || "Guest",
  color: `hsl(${Math.round(Math.random() * 360)} 60% 40%)`,
};
const undo = document.querySelector<HTMLButtonElement>("#undo")!;

const editor = new Editor({
  element: document.querySelector("#editor"),
  extensions: [
    ...extensions,
    Collaboration.configure({ text: textIn(shared, shared.root.body) }),
    CollaborationCaret.configure({ others: room.others, user }),
  ],
  onTransaction({ editor }) {
    undo.disabled = !editor.can().undo();
  },
});
undo.onclick = () => editor.chain().focus().undo().run();
