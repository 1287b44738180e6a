import { EditorState } from "@codemirror/state";
import { writeAccessOf } from "@coterie/crdt";
import test from "ava";
import { undo } from "../src/index.ts";
import { pair, type } from "./pair.ts";

test("an editor is read-only while its user may not write, and still shows changes", async (t) => {
  for (const isLocked of [false, true]) {
    const { texts, views, meet } = pair("", () => (isLocked ? EditorState.readOnly.of(true) : []));
    const [reader, writer] = views;
    const report = async (mayWrite) => writeAccessOf(texts[0]).report(t, mayWrite);
    type(reader, "a");
    const before = reader.state;
    await report(false);
    type(writer, "b");
    meet();
    t.deepEqual([reader.state.readOnly, undo(reader), reader.state.doc.length], [true, false, 2]);
    await reader.setState(before);
    t.true(reader.state.readOnly);
    await report(true);
    t.is(reader.state.readOnly, isLocked);
  }
});
