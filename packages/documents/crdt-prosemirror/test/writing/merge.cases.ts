// A user's change of formatting is merged with the parts of the formatting that the editor does not show.
import test from "ava";
import { Schema } from "prosemirror-model";
import { attributesOf } from "../../src/blocks/block-text.ts";
import { formattingAfter, mergeBlockFormat } from "../../src/writing/merge.ts";
import { isAddition } from "../../src/writing/plugin-edits.ts";
import { schema } from "../support/editor.ts";

const [list, item, quote, box] = ["ordered_list", "list_item", "blockquote", "box"].map(
  (type) => (id, attrs) => ({ type, id, ...(attrs && { attrs }) }),
);
const block = (more, type = "paragraph") => ({ type, ...more });
const within = (...around) => block({ in: around });
const marked = (...types) => block({ marks: types.map((type) => ({ type })) });

test("a block keeps what the user has not changed", (t) => {
  for (const [stored, shown, next, wanted] of [
    [
      block({ attrs: { a: 2, b: 1, c: 1 } }, "heading"),
      ...[1, 2].map((b) => block({ attrs: { a: 1, b } })),
      block({ attrs: { a: 2, b: 2, c: 1 } }, "heading"),
    ],
    [block({}, "chart"), block(), block({}, "heading"), block({}, "chart")],
    [marked("hidden", "removed"), marked("removed", "gone"), marked("gone", "new"), marked("new", "hidden")],
    [
      within(quote(1), box(2)),
      within(quote(1)),
      within(quote(1), quote(3)),
      within(quote(1), box(2), quote(3)),
    ],
    [within(box(1), quote(2)), within(quote(2)), block(), within(box(1))],
    [
      within(list(1, { x: 1 }), item(2)),
      within(list(1), item(2)),
      within(list(3), item(2)),
      within(list(3, { x: 1 }), item(2)),
    ],
    [
      within(list(4), item(2)),
      within(list(1), item(2)),
      within(list(1, { order: 2 }), item(2)),
      within(list(4, { order: 2 }), item(2)),
    ],
    [within(list(1, { x: 1 })), within(list(1)), within(quote(2)), within(quote(2))],
  ])
    t.deepEqual(mergeBlockFormat(schema, stored, shown, next), wanted);
});

test("marks and inline nodes keep their hidden attributes, unless they are removed or replaced", (t) => {
  const node = (type, attrs) => ({ type, attrs });
  for (const [name, stored, shown, value, wanted] of [
    ["link", { href: "a", rel: "me" }, { href: "a" }, { href: "b" }, { href: "b", rel: "me" }],
    ["link", { href: "a", rel: "me" }, { href: "a" }, null, null],
    [
      "_node",
      node("image", { src: 1, x: 1 }),
      node("image", { src: 1 }),
      node("image", { src: 2 }),
      node("image", { src: 2, x: 1 }),
    ],
    [
      "_node",
      node("image", { src: 1, x: 1 }),
      node("image", { src: 1 }),
      node("video", {}),
      node("video", {}),
    ],
    ["_block", block({}, "heading"), block({}, "heading"), null, null],
  ])
    t.deepEqual(
      formattingAfter(schema, "paragraph", { [name]: stored }, { [name]: shown }, { [name]: value }),
      { [name]: wanted },
    );
});

test("overlapping marks have stored names that never change, and are removed under the name that they were stored with", (t) => {
  const own = new Schema({
    nodes: schema.spec.nodes,
    marks: { comment: { attrs: { id: {} }, excludes: "" } },
  });
  const shown = attributesOf([1, 2].map((id) => own.mark("comment", { id })));
  const [first] = Object.keys(shown);
  t.deepEqual(Object.keys(shown), ["comment:51caor", "comment:51lr6o"]);
  const stored = { "comment:newer": { id: 1, color: "red" } };
  t.deepEqual(formattingAfter(own, "paragraph", stored, shown, { [first]: null }), { "comment:newer": null });
});

test("a plugin's edit is an addition only if it keeps all text, types and attributes", (t) => {
  const adds = (before, attributes, removed = 0) =>
    isAddition({ removed, formats: [{ before, attributes }] }, "paragraph");
  const id = (value) => ({ _block: block({ attrs: { id: value } }) });
  t.deepEqual([adds({}, { strong: true }), adds({}, id(1)), adds(id(null), id(1))], [true, true, true]);
  t.deepEqual(
    [
      adds({}, {}, 1),
      adds(id(1), id(2)),
      adds(id(1), { _block: null }),
      adds({ strong: true }, { strong: null }),
      adds({}, { _block: block({}, "heading") }),
    ],
    [false, false, false, false, false],
  );
});
