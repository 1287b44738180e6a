import test from "ava";
import { createDocument, decodeDocument, schema } from "../../support/crdt-exact-ids.ts";

for (const kind of ["text", "richText", "list", "movableList"])
  test(`${kind}: a stored cursor finds its element or nothing after history is discarded`, (t) => {
    const shape = schema[kind]();
    const document = createDocument(shape, { replica: "a" });
    const { root } = document;
    const [cursors, items] = [[], []];
    for (const letters of ["ab", "cd", "ef", "gh"]) {
      for (const letter of letters) root.insert(0, letter);
      for (const cursor of cursors) t.is(root.indexOf(cursor), undefined);
      for (const item of items) t.is(root.indexOfItem(item), undefined);
      if (root.formatBetween)
        for (const cursor of cursors)
          t.throws(() => root.formatBetween(cursor, cursor, { b: 1 }), { code: "CRDT_INVALID_ARGUMENT" });
      const other = decodeDocument(shape, document.encode(), { replica: "b" }).root;
      for (let at = 0; at < root.length; at++) {
        cursors.push(JSON.parse(JSON.stringify(root.cursorAt(at, "right"))));
        t.is(other.indexOf(cursors.at(-1)), at);
        if (!root.itemAt) continue;
        items.push(root.itemAt(at));
        t.is(other.indexOfItem(items.at(-1)), at);
      }
      const end = root.cursorAt(root.length, "right");
      document.forgetForAll();
      t.is(root.indexOf(end), root.length);
    }
  });

test("a stored cursor without an epoch resolves where its element is certain", (t) => {
  const first = createDocument(schema.text(), { replica: "a" });
  first.root.insert(0, "ab");
  first.forgetForAll();
  const document = decodeDocument(schema.text(), first.encode(), { replica: "b" });
  const find = () => ["~", "b"].map((replica) => document.root.indexOf({ side: "right", replica, seq: 0 }));
  document.root.insert(0, "c");
  t.deepEqual(find(), [1, 0]);
  document.forgetForAll();
  document.root.insert(0, "d");
  t.deepEqual(find(), [undefined, undefined]);
});
