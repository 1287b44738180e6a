// Documents of texts only, in a program that includes no other types, as @coterie/crdt/parts allows.
import test from "ava";
import { createDocument, decodeDocument } from "../../../src/document/document.ts";
import { map, richText, text } from "../../../src/document/parts.ts";
import type { RichTextSchema } from "../../../src/document/schema/schema.ts";

const notes = map({ title: text(), body: text() });

test("a program can use a schema that it received as data once it has called the functions for its parts", (t) => {
  const received: RichTextSchema = JSON.parse('{ "kind": "richText", "marks": {} }');
  const create = () => createDocument(received, { replica: "a" });
  t.throws(create, { code: "CRDT_INVALID_ARGUMENT", message: /call one of these functions once/ });
  richText();
  create().root.insert(0, "begun");
});

test("a program without lattices writes the same bytes as one with them, and reads its documents", async (t) => {
  const write = (replica: string) => {
    const document = createDocument(notes, { unsafeReplicaId: replica });
    document.root.title.insert(0, "begun");
    return document;
  };
  const [alone, update] = [write("a"), write("a").takeUpdate()!];
  t.throws(() => createDocument({ kind: "record", values: text() }, { replica: "a" }).root.add("one"), {
    code: "CRDT_INVALID_ARGUMENT",
    message: /record\(\)/,
  });
  // From here on, this program includes all types.
  const { schema } = await import("../../../src/index.ts");
  const beside = write("a");
  t.deepEqual(schema.map({ title: schema.text(), body: schema.text() }), notes);
  t.deepEqual(beside.encode(), alone.encode());
  t.deepEqual(beside.takeUpdate(), update);
  t.is(decodeDocument(notes, alone.encode(), { replica: "b" }).value().title, "begun");
  const there = createDocument(notes, { replica: "b" });
  there.apply(beside.updateSince(there.version()));
  alone.apply(there.updateSince(alone.version()));
  t.deepEqual(alone.value(), there.value());
  // A document from before the import keeps the parts of these types, too.
  const newer = schema.map({
    title: schema.text(),
    body: schema.text(),
    done: schema.record(schema.counter()),
  });
  const later = decodeDocument(newer, there.encode(), { replica: "c" });
  later.transact(({ done, title }) => {
    done.at("one").add(1);
    done.at("two").add(2);
    title.insert(0, "not yet ");
  });
  alone.apply(later.takeUpdate()!);
  t.is(alone.root.title.toString(), "not yet begun");
  alone.root.body.insert(0, "more");
  const again = decodeDocument(newer, alone.encode(), { replica: "d" });
  t.deepEqual(again.value(), { title: "not yet begun", body: "more", done: { one: 1, two: 2 } });
});
