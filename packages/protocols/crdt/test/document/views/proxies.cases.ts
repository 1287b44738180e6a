import test from "ava";
import { createDocument, createText, schema } from "../../../src/index.ts";

/** Like Vue, wraps all objects that look plain, at any depth. */
function reactive(value) {
  if (Object.prototype.toString.call(value) !== "[object Object]") return value;
  return new Proxy(value, { get: (target, name, proxy) => reactive(Reflect.get(target, name, proxy)) });
}

test("documents, views, texts and undo histories work in reactive state", (t) => {
  const { map, text, lwwRegister, counter, enableWinsFlag } = schema;
  const type = map({ title: text(), x: lwwRegister(), votes: counter(), done: enableWinsFlag() });
  const document = reactive(createDocument(type, { replica: "ann" }));
  const undo = reactive(document.trackUndo());
  const root = reactive(document.root);
  reactive(root.title).insert(0, "a");
  reactive(root.x).set(1);
  reactive(root.votes).add(1);
  reactive(root.done).enable();
  undo.undo();
  t.deepEqual(document.value(), { title: "a", x: 1, votes: 1, done: false });
  const note = reactive(createText({ replica: "ann" }));
  note.insert(0, "b");
  t.is(note.toString(), "b");
});
