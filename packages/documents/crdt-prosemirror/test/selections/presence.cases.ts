// The carets of other users.
import test from "ava";
import { Schema } from "prosemirror-model";
import { carets } from "../../src/index.ts";
import { schema } from "../support/editor.ts";
import { team, teamOn } from "../support/team.ts";

const settle = () => new Promise(setImmediate);

/** Gives the editors of Ann and Bob carets. Only Bob's has the focus. */
async function withCarets({ editors, texts, meet }) {
  const [states, listeners, sent] = [new Map(), new Set(), []];
  const plugins = [0, 1].map((at) => {
    const [editor, { replica }] = [editors[at], texts[at]];
    const set = (presence) => {
      sent.push(replica);
      states.set(replica, presence);
      for (const listener of listeners) listener();
    };
    const onChange = (listener) => listeners.add(listener) && (() => listeners.delete(listener));
    const plugin = carets(texts[at], { states, set, onChange }, { name: replica, color: "teal" });
    editor.hasFocus = () => at === 1;
    editor.updateState(editor.state.reconfigure({ plugins: [...editor.state.plugins, plugin] }));
    return plugin;
  });
  await settle();
  const marksOf = (at) =>
    plugins[at]
      .getState(editors[at].state)
      .find()
      .map(({ from, to }) => [from, to])
      .sort();
  return { ann: editors[0], bob: editors[1], texts, meet, states, listeners, sent, marksOf };
}

test("a selection is sent once, follows its characters, and is not drawn at unknown places", async (t) => {
  const { ann, bob, meet, states, listeners, sent, marksOf } = await withCarets(await team(["one", "two"]));
  states.set("new", { name: "New" });
  sent.length = 0;
  bob.select(2);
  bob.select(8, 6);
  await settle();
  t.deepEqual(
    [sent, marksOf(0), marksOf(1)],
    [
      ["bob"],
      [
        [6, 6],
        [6, 8],
      ],
      [],
    ],
  );
  ann.dispatch(ann.state.tr.insertText("> ", 1));
  t.deepEqual(marksOf(0), [
    [8, 10],
    [8, 8],
  ]);
  meet();
  await settle();
  t.deepEqual(
    [sent.length, marksOf(0)],
    [
      1,
      [
        [8, 10],
        [8, 8],
      ],
    ],
  );
  bob.type("new");
  await settle();
  t.deepEqual(marksOf(0), [], "Ann lacks the character at Bob's caret");
  meet();
  await settle();
  t.deepEqual(marksOf(0), [[11, 11]]);
  bob.select(1);
  for (const editor of [ann, bob]) editor.close();
  await settle();
  t.deepEqual([listeners.size, sent.length], [0, 2]);
});

test("a caret has the same place in both editors: in containers, in empty blocks and next to large inline nodes", async (t) => {
  const note = { group: "inline", inline: true, atom: true, content: "text*" };
  const own = new Schema({ nodes: schema.spec.nodes.addToEnd("note", note), marks: schema.spec.marks });
  const paragraph = (...content) => own.node("paragraph", null, content);
  const { ann, bob, marksOf } = await withCarets(
    await teamOn(
      own.node("doc", null, [
        paragraph(own.text("a"), own.node("note", null, own.text("long")), own.text("bc")),
        own.node("horizontal_rule"),
        own.node("blockquote", null, [paragraph(), paragraph(own.text("d"))]),
      ]),
    ),
  );
  for (const pos of [1, 2, 8, 9, 10, 14, 16, 17]) {
    bob.select(pos);
    await settle();
    t.deepEqual([bob.state.selection.head, marksOf(0)], [pos, [[pos, pos]]]);
  }
  t.true(ann.state.doc.eq(bob.state.doc));
});
