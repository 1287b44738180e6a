import { EditorState } from "@codemirror/state";
import { createDocument, schema, textIn } from "@coterie/crdt";
import test from "ava";
import { replicated } from "../src/index.ts";
import { HeadlessView } from "./headless.ts";

test("an editor follows a rebase, and its caret stays in the text that was typed offline", async (t) => {
  const notes = schema.map({ body: schema.text() });
  const [server, page] = ["a", "z"].map((replica) => createDocument(notes, { replica }));
  server.root.body.insert(0, "Buy;");
  page.apply(server.takeUpdate());
  const extensions = replicated(textIn(page, page.root.body));
  const view = HeadlessView({ state: EditorState.create({ doc: "Buy;", extensions }) });
  await Promise.resolve();
  view.dispatch({ changes: { from: 4, insert: "milk;" }, selection: { anchor: 6 } });
  server.root.body.insert(4, "eggs;");
  page.apply(server.forgetForAll());
  t.is(`${view.state.doc}`, "Buy;eggs;milk;");
  server.root.body.insert(0, "!");
  page.apply(server.updateSince(page.version()));
  view.dispatch(view.state.replaceSelection("|"));
  t.deepEqual([`${view.state.doc}`, page.value().body], ["!Buy;mi|lk;eggs;", "!Buy;mi|lk;eggs;"]);
});
