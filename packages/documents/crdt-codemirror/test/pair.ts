import { EditorState } from "@codemirror/state";
import { createText } from "@coterie/crdt";
import { replicated } from "../src/index.ts";
import { HeadlessView } from "./headless.ts";

/** Two editors on two replicas, which `meet` synchronizes. */
export function pair(content = "", more = () => []) {
  const texts = ["ann", "bob"].map((replica) => createText({ unsafeReplicaId: replica }));
  texts[0].insert(0, content);
  const meet = () => {
    for (const one of texts)
      for (const other of texts) if (one !== other) one.apply(other.updateSince(one.version()));
  };
  meet();
  const views = texts.map(
    (text) =>
      new HeadlessView({
        state: EditorState.create({ doc: content, extensions: [replicated(text), more(text)] }),
      }),
  );
  return { texts, views, meet };
}

export const type = (view, insert, from = view.state.doc.length, to = from, userEvent = "input.type") =>
  view.dispatch({ changes: { from, to, insert }, selection: { anchor: from + insert.length }, userEvent });
