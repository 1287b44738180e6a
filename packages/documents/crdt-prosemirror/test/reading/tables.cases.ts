import { createRichText } from "@coterie/crdt";
import test from "ava";
import { type Node, Schema } from "prosemirror-model";
import { schema as basic } from "prosemirror-schema-basic";
import {
  addColumnAfter,
  addColumnBefore,
  addRowAfter,
  addRowBefore,
  tableEditing,
  tableNodes,
} from "prosemirror-tables";
import { append, marksFor } from "../../src/index.ts";
import { Editor } from "../support/editor.ts";
import { after } from "../support/team.ts";

const cells = tableNodes({ tableGroup: "block", cellContent: "paragraph+", cellAttributes: {} });
const schema = new Schema({ nodes: basic.spec.nodes.append(cells), marks: basic.spec.marks });

const cellOf = (text: string): Node =>
  schema.node("table_cell", null, schema.node("paragraph", null, schema.text(text)));
const rows = ["ab", "cd"].map((row) => schema.node("table_row", null, [...row].map(cellOf)));
const gridIn = ({ state }: Editor): string =>
  state.doc
    .firstChild!.children.map((row) => row.children.map((cell) => cell.textContent || ".").join(""))
    .join("/");

for (const replicas of [
  ["ann", "bob"],
  ["bob", "ann"],
])
  test(`a row by ${replicas[0]} and a column by ${replicas[1]} make one table that stops growing`, async (t) => {
    for (const [addRow, addColumn, cell] of [
      [addRowAfter, addColumnAfter, "d"],
      [addRowBefore, addColumnBefore, "c"],
    ] as const) {
      const texts = replicas.map((replica) => createRichText({ replica, marks: marksFor(schema) }));
      const meet = (): void => {
        for (const one of texts) for (const other of texts) one.apply(other.updateSince(one.version()));
      };
      append(texts[0]!, schema.node("doc", null, schema.node("table", null, rows)));
      meet();
      const editors = texts.map((text) => new Editor(text, schema, [tableEditing()]));
      await Promise.resolve();
      for (const [index, editor] of editors.entries()) {
        editor.select(after(editor, cell));
        editor.run(index === 0 ? addRow : addColumn);
      }
      for (let round = 0; round < 3; round++) meet();
      for (const editor of editors) t.regex(gridIn(editor), /^[abcd.]{3}(\/[abcd.]{3}){2}$/);
      // Typing next to a cell that only the editors added does not write that cell twice.
      for (const editor of editors)
        for (const letter of "abcd")
          editor.dispatch(editor.state.tr.insertText(letter, after(editor, letter)));
      meet();
      t.regex(gridIn(editors[0]!).replace(/(\w)\1\1/g, "$1"), /^[abcd.]{3}(\/[abcd.]{3}){2}$/);
      const [first, second] = editors as [Editor, Editor];
      const empty: number[] = [];
      first.state.doc.descendants((node, pos) => void (node.nodeSize === 2 && empty.unshift(pos + 1)));
      for (const pos of empty) first.dispatch(first.state.tr.insertText("x", pos));
      const typed = gridIn(first);
      meet();
      t.false(typed.includes("."));
      t.is(gridIn(second), typed);
    }
  });
