import test from "ava";
import * as parts from "../../../src/document/parts.ts";
import { createDocument, decodeDocument, schema } from "../../../src/index.ts";

test("the separate exports equal the parts of schema", (t) => {
  t.deepEqual({ ...parts }, { ...schema });
});

test("a schema that was sent as plain data works like the original", (t) => {
  const shape = schema.map({ title: schema.text(), notes: schema.record(schema.richText()) });
  const sent = JSON.parse(JSON.stringify(shape));
  const document = createDocument(sent, { replica: "a" });
  document.root.title.insert(0, "begun");
  document.root.notes.at("one").insert(0, "bold", { bold: true });
  t.deepEqual(decodeDocument(shape, document.encode(), { replica: "b" }).value(), document.value());
  t.is(document.value().title, "begun");
});
