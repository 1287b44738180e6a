// Undoing a mark after other users have restored its passage, or typed into it.
import test from "ava";
import { createDocument, decodeDocument, schema } from "../../src/index.ts";

const article = schema.richText({ comment: "none", link: "none", wide: "before" });
const TEXT = "see the red fox now";

function team() {
  const all = ["ann", "bob", "cy"].map((replica) => createDocument(article, { replica }));
  const sync = () => {
    for (const to of [...all, ...all]) for (const from of all) to.apply(from.updateSince(to.version()));
  };
  all[2].root.insert(0, TEXT);
  sync();
  const [ann, bob, cy] = all.map((document) => {
    const [text, history] = [document.root, document.trackUndo()];
    const synced =
      (edit) =>
      (...args) => {
        edit(...args);
        sync();
      };
    const [remove, undo] = [synced((...args) => text.remove(...args)), synced(() => history.undo())];
    return {
      document,
      remove,
      undo,
      redo: synced(() => history.redo()),
      insert: synced((...args) => text.insert(...args)),
      format: synced((...args) => text.format(...args)),
      removeAndRestore(index, count) {
        remove(index, count);
        undo();
      },
    };
  });
  /** The runs, which all replicas and a reloaded one must agree on. */
  const runs = (t) => {
    const value = all[0].value();
    for (const one of [...all, decodeDocument(article, all[1].encode())]) t.deepEqual(one.value(), value);
    return value.map(({ insert, attributes }) => [insert, ...Object.values(attributes)]);
  };
  return { ann, bob, cy, runs };
}

const passages = [
  [4, 11],
  [0, TEXT.length],
  [8, 3],
  [0, 7],
  [12, 7],
];

test("undo removes a mark from a passage that another user has deleted and restored", (t) => {
  for (const attributes of [{ "comment:1": "why?" }, { bold: true }])
    for (const passage of passages) {
      const { ann, bob, runs } = team();
      ann.format(4, 11, attributes);
      const marked = runs(t);
      for (const _ of [1, 2]) {
        bob.removeAndRestore(...passage);
        t.deepEqual(runs(t), marked);
        ann.undo();
        t.deepEqual(runs(t), [[TEXT]], `${passage}`);
        ann.redo();
        t.deepEqual(runs(t), marked);
      }
    }
});

test("undo gives each character its earlier value, however often it was restored", (t) => {
  for (const change of ["new", null])
    for (const passage of passages) {
      const { ann, bob, cy, runs } = team();
      cy.format(4, 3, { link: "a" });
      cy.format(8, 3, { link: "b" });
      const before = runs(t);
      ann.format(4, 11, { link: change });
      for (const who of [ann, bob, cy, ann, bob]) who.removeAndRestore(...passage);
      ann.undo();
      t.deepEqual(runs(t), before, `${change} ${passage}`);
    }
});

test("undo keeps what another user has formatted, in a restored passage and next to it", (t) => {
  const { ann, bob, runs } = team();
  ann.format(4, 11, { link: "ann" });
  bob.removeAndRestore(0, TEXT.length);
  bob.format(8, 3, { link: "bob" });
  bob.format(15, 4, { link: "ann" });
  ann.undo();
  t.deepEqual(runs(t), [["see the "], ["red", "bob"], [" fox"], [" now", "ann"]]);
});

test("text that stays after its insertion is undone keeps its formatting", (t) => {
  const { ann, bob, runs } = team();
  ann.insert(0, "Do ", { link: "a" });
  bob.insert(1, "o");
  bob.removeAndRestore(2, 2);
  ann.undo();
  t.deepEqual(runs(t), [["oo ", "a"], [TEXT]]);
});

test("undo removes a mark from text that another user has typed into it", (t) => {
  for (const name of ["comment:1", "bold"]) {
    const { ann, bob, runs } = team();
    ann.format(4, 11, { [name]: "ann" });
    bob.insert(8, "big ");
    bob.insert(12, "old ", { [name]: "bob" });
    const marked = runs(t);
    ann.undo();
    t.deepEqual(runs(t), [["see the big "], ["old ", "bob"], ["red fox now"]]);
    ann.redo();
    t.deepEqual(runs(t), marked);
  }
});

test("redo does not format a neighbor that another user has restored", (t) => {
  const { ann, bob, runs } = team();
  ann.format(8, 3, { wide: "a" });
  const marked = runs(t);
  ann.undo();
  for (const index of [7, 11]) bob.removeAndRestore(index, 1);
  ann.redo();
  t.deepEqual(runs(t), marked);
});

test("a passage that was restored while history was discarded counts as no copy of its neighbors", (t) => {
  const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(article, { replica }));
  ann.root.insert(0, "red fox");
  ann.root.format(4, 3, { link: "a" });
  bob.apply(ann.updateSince(bob.version()));
  const bobUndo = bob.trackUndo();
  bob.root.remove(0, 4);
  ann.apply(bob.updateSince(ann.version()));
  bobUndo.undo();
  ann.forgetForAll();
  for (const [from, to] of [
    [ann, bob],
    [bob, ann],
  ])
    to.apply(from.updateSince(to.version()));
  const undo = ann.trackUndo();
  ann.root.format(4, 3, { bold: true });
  bob.root.format(0, 3, { bold: true });
  ann.apply(bob.updateSince(ann.version()));
  undo.undo();
  bob.apply(ann.updateSince(bob.version()));
  for (const one of [ann, bob])
    t.deepEqual(one.value(), [
      { insert: "red", attributes: { bold: true } },
      { insert: " ", attributes: {} },
      { insert: "fox", attributes: { link: "a" } },
    ]);
});
