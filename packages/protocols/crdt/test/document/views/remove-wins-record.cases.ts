import test from "ava";
import { createDocument, decodeDocument, schema } from "../../../src/index.ts";

const { map, record, removeWinsRecord, text, lwwRegister, counter } = schema;
const shape = map({ x: lwwRegister(), label: text(), votes: record(counter()) });
const shapes = removeWinsRecord(shape);
const box = { x: 1, label: "Start", votes: { ann: 1 } };

function pair(type, value) {
  const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(type, { replica, history: true }));
  const sync = () => {
    ann.apply(bob.updateSince(ann.version()));
    bob.apply(ann.updateSince(bob.version()));
  };
  ann.assign(value);
  sync();
  return { ann, bob, sync, annUndo: ann.trackUndo(), bobUndo: bob.trackUndo() };
}

/** Ann deletes the box while Bob edits it. */
function race(type = shapes) {
  const world = pair(type, { s: box });
  world.ann.root.delete("s");
  world.bob.assign({ s: { x: 5, label: "Start now", votes: { ann: 1, bob: 2 } } });
  world.sync();
  return world;
}

test("a deleted item stays deleted, also when the concurrent edit is undone and redone", (t) => {
  const { ann, bob, bobUndo, sync } = race();
  for (const step of [() => {}, () => bobUndo.undo(), () => bobUndo.redo()]) {
    step();
    sync();
    const loaded = decodeDocument(shapes, ann.encode(), { replica: "cy" });
    t.deepEqual([ann.value(), bob.value(), loaded.value(), bob.at(bob.version())], [{}, {}, {}, {}]);
  }
});

test("a drag that continues after the deletion is refused", (t) => {
  const { bob } = race();
  const [{ x, label, votes }, before] = [bob.root.at("s"), bob.encode()];
  for (const write of [() => x.set(6), () => label.insert(0, "a"), () => votes.add("cy")])
    t.throws(write, { code: "CRDT_REMOVED_VALUE" });
  t.throws(() => bob.assignAt(["s", "x"], 6), { name: "InvalidValueError" });
  t.deepEqual(bob.encode(), before);
});

test("undoing a deletion restores the whole item with its hidden changes", (t) => {
  const { bob, annUndo, sync } = race();
  annUndo.undo();
  sync();
  t.deepEqual(bob.value(), { s: { x: 5, label: "Start now", votes: { ann: 1, bob: 2 } } });
  annUndo.redo();
  sync();
  t.deepEqual(bob.value(), {});
});

test("an item that is created again has none of the hidden changes", (t) => {
  const { ann, annUndo, bob } = race();
  ann.root.add("s");
  t.deepEqual(ann.value(), { s: { x: undefined, label: "", votes: {} } });
  annUndo.undo();
  t.deepEqual(ann.value(), {});
  const value = { s: { x: 5, label: " now", votes: { bob: 3 } } };
  bob.assign(value);
  t.deepEqual(bob.value(), value);
});

test("hidden changes bring back no key above them", (t) => {
  for (const outer of [record, removeWinsRecord]) {
    const { ann, bob, bobUndo, sync } = pair(outer(shapes), { page: { s: box } });
    ann.root.delete("page");
    bob.root.at("page").at("s").x.set(5);
    sync();
    bobUndo.undo();
    bobUndo.redo();
    t.deepEqual([ann.value(), bob.value()], [{}, {}]);
  }
});

test("a stored record switches to the other rule", (t) => {
  const { ann } = race(record(shape));
  ann.root.at("t").x.set(1);
  const keys = () => decodeDocument(shapes, ann.encode(), { replica: "cy" }).root.keys();
  t.deepEqual(keys(), ["t"]);
  for (const key of ann.root.keys()) ann.root.add(key);
  t.deepEqual(keys(), ["s", "t"]);
});

const card = map({
  x: lwwRegister(),
  label: text(),
  votes: record(counter()),
  steps: schema.listOf(text()),
  best: schema.maxRegister(),
});
const containers = {
  removeWinsRecord: { empty: {}, key: "s", add: (root) => root.add("s"), remove: (root) => root.delete("s") },
  listOf: { empty: [], key: 0, add: (root) => root.push(), remove: (root) => root.remove(0) },
};
const writes = [
  (item) => item.x.set(7),
  (item) => item.label.insert(0, "Minutes"),
  (item) => item.votes.at("bob").add(1),
  (item) => item.steps.push().insert(0, "Call"),
];

for (const [kind, { empty, key, add, remove }] of Object.entries(containers)) {
  test(`undoing a new item of a ${kind} keeps what another user has written there`, (t) => {
    for (const write of writes)
      for (const detour of [undefined, remove, (root) => write(root.at(key))]) {
        const { ann, bob, annUndo, sync } = pair(schema[kind](card), empty);
        add(ann.root);
        sync();
        write(bob.root.at(key));
        sync();
        const expected = bob.value();
        if (detour) ann.transact(detour);
        while (annUndo.undo());
        sync();
        t.deepEqual(bob.value(), expected);
        annUndo.redo();
        t.deepEqual(ann.value(), expected);
      }
  });

  test(`undoing a new item of a ${kind} removes it if nothing by others remains`, (t) => {
    const { ann, bob, annUndo, bobUndo, sync } = pair(schema[kind](card), empty);
    ann.transact((root) => {
      add(root);
      remove(root);
      add(root).best.set(3);
      for (const write of writes) write(root.at(key));
    });
    const expected = ann.value();
    sync();
    for (const write of writes) write(bob.root.at(key));
    while (bobUndo.undo());
    sync();
    for (const _ of [1, 2]) {
      annUndo.undo();
      t.deepEqual(ann.value(), empty);
      annUndo.redo();
      t.deepEqual(ann.value(), expected);
    }
  });
}

test("undoing a step that replaces an item restores the old item", (t) => {
  const { bob, bobUndo } = pair(shapes, { s: box });
  bob.transact((root) => {
    root.delete("s");
    root.add("s");
  });
  for (const turn of ["undo", "redo", "undo"]) bobUndo[turn]();
  t.deepEqual(bob.value(), { s: box });
});

for (const [kind, { empty, key, add }] of Object.entries(containers))
  test(`a new item of a ${kind} that stays after an undo keeps its first register values`, (t) => {
    const figure = map({ type: lwwRegister(), fill: schema.mvRegister(), at: map({ x: lwwRegister() }) });
    const { ann, bob, annUndo, bobUndo, sync } = pair(schema[kind](figure), empty);
    ann.transact((root) => {
      const { type, fill, at } = add(root);
      type.set("circle");
      fill.set("red");
      at.x.set(1);
    });
    annUndo.undo();
    t.deepEqual(ann.value(), empty);
    annUndo.redo();
    sync();
    bob.root.at(key).at.x.set(5);
    sync();
    annUndo.undo();
    sync();
    t.deepEqual(bob.value()[key], { type: "circle", fill: ["red"], at: { x: 5 } });
    bobUndo.undo();
    t.deepEqual(bob.value()[key], { type: "circle", fill: ["red"], at: { x: 1 } });
  });

test("undoing an item that was created again brings back the hidden changes of the old one", (t) => {
  const { ann, annUndo } = race();
  ann.transact((root) => root.add("s").x.set(9));
  for (const turn of ["undo", "redo", "undo", "undo"]) annUndo[turn]();
  t.is(ann.value().s.x, 5);
});

test("undoing a step that replaces an item restores the registers of its nested items", (t) => {
  const before = { card: { due: "Monday" } };
  const { ann, annUndo } = pair(removeWinsRecord(removeWinsRecord(lwwRegister())), before);
  ann.transact((root) => {
    root.delete("card");
    root.add("card").add("due").set("Friday");
  });
  annUndo.undo();
  t.deepEqual(ann.value(), before);
  annUndo.redo();
  t.deepEqual(ann.value(), { card: { due: "Friday" } });
});

const detours = {
  "a replaced mvRegister": [schema.mvRegister(), (one) => one.set(1), (one) => one.set(2)],
  "a cleared mvRegister": [schema.mvRegister(), (one) => one.set(1), (one) => one.clear()],
  "a deleted element": [schema.orSet(), (one) => one.add(1), (one) => one.delete(1)],
  "an element that was added again": [schema.removeWinsSet(), (one) => one.add(1), (one) => one.add(1)],
  "a disabled flag": [schema.enableWinsFlag(), (one) => one.enable(), (one) => one.disable()],
};
for (const [name, [type, write, overwrite]] of Object.entries(detours))
  test(`${name} of another user keeps a new item once an undo has restored it`, (t) => {
    for (const isShared of [true, false]) {
      const { ann, bob, annUndo, sync } = pair(removeWinsRecord(type), {});
      ann.root.add("k");
      sync();
      write((isShared ? bob : ann).root.at("k"));
      sync();
      const expected = isShared ? ann.value() : {};
      overwrite(ann.root.at("k"));
      const last = ann.value();
      for (const _ of [1, 2]) {
        while (annUndo.undo());
        t.deepEqual(ann.value(), expected);
        while (annUndo.redo());
        t.deepEqual(ann.value(), last);
      }
    }
  });

test("an earlier undo step keeps another user's mvRegister value that an undo has restored", (t) => {
  const { ann, bob, annUndo, sync } = pair(schema.mvRegister(), []);
  ann.root.set(1);
  sync();
  bob.root.set(2);
  sync();
  ann.root.set(3);
  while (annUndo.undo());
  t.deepEqual(ann.value(), [2]);
  while (annUndo.redo());
  t.deepEqual(ann.value(), [3]);
});

test("undoing an assignment to an mvRegister keeps another user's clear", (t) => {
  const { ann, bob, annUndo, sync } = pair(schema.mvRegister(), [1]);
  ann.assign([]);
  annUndo.undo();
  t.deepEqual(ann.value(), [1]);
  ann.assign([2]);
  sync();
  bob.root.clear();
  sync();
  annUndo.undo();
  t.deepEqual(ann.value(), []);
});
