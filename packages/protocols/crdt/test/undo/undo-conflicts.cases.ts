// Undo after other replicas have changed, cleared or undone the same thing.
import test from "ava";
import { createDocument, createText, schema } from "../../src/index.ts";

function team(type, count = 2) {
  const all = ["a", "b", "c"].slice(0, count).map((replica) => createDocument(type, { replica }));
  const send = (from, to) => all[to].apply(all[from].updateSince(all[to].version()));
  const meet = () => {
    for (const from of all.keys()) for (const to of all.keys()) if (from !== to) send(from, to);
  };
  return { all, roots: all.map(({ root }) => root), undos: all.map((one) => one.trackUndo()), send, meet };
}

/** All orders of these steps. A writer's undo comes after its write. */
function orders(writes, undos = []) {
  if (writes.length + undos.length === 0) return [[]];
  const without = (list, who) => list.filter((other) => other !== who);
  return [
    ...writes
      .slice(0, 1)
      .flatMap((who) => orders(writes.slice(1), [...undos, who]).map((rest) => [[who, "set"], ...rest])),
    ...undos.flatMap((who) => orders(writes, without(undos, who)).map((rest) => [[who, "undo"], ...rest])),
  ];
}

test("three writers undo their writes to a register in any order, and the last write that is left wins", (t) => {
  for (const order of [...orders([0, 1, 2]), ...orders([2, 1, 0])]) {
    const { roots, undos, meet } = team(schema.lwwRegister(), 3);
    let left = [];
    for (const [who, what] of order) {
      if (what === "set") roots[who].set(who);
      else undos[who].undo();
      left = what === "set" ? [...left, who] : left.filter((other) => other !== who);
      meet();
      t.deepEqual(
        roots.map(({ value }) => value),
        roots.map(() => left.at(-1)),
        order.join(" "),
      );
    }
  }
});

test("no undone value returns to a register if no replica writes between the undos", (t) => {
  const writers = [0, 1, 0, 2, 1];
  for (const order of new Set(
    orders([], writers.keys().toArray()).map((all) => all.map(([at]) => writers[at]).join("")),
  )) {
    const { roots, undos, meet } = team(schema.lwwRegister(), 3);
    const left = [...writers.entries()];
    for (const [value, who] of left) {
      roots[who].set(value);
      meet();
    }
    for (const who of [...order].map(Number)) {
      undos[who].undo();
      left.splice(
        left.findLastIndex(([, writer]) => writer === who),
        1,
      );
      meet();
      t.is(roots[0].value, left.at(-1)?.[0], order);
    }
  }
});

for (const kind of ["lwwRegister", "mvRegister"])
  test(`undo in a ${kind} leaves what another replica has written or cleared since`, (t) => {
    for (const [own, other, wanted] of [
      [(view) => view.set(2), (view) => view.clear(), []],
      [(view) => view.set(2), (view) => view.set(3), [3]],
      [(view) => view.clear(), (view) => view.set(3), [3]],
      [(view) => view.clear(), () => {}, [1]],
      [(view) => view.set(2), () => {}, [1]],
    ]) {
      const { all, roots, undos, meet } = team(schema[kind]());
      roots[0].set(1);
      own(roots[0]);
      meet();
      other(roots[1]);
      meet();
      undos[0].undo();
      meet();
      t.deepEqual(
        all.map((one) => [one.value() ?? []].flat()),
        [wanted, wanted],
        `${own} ${other}`,
      );
    }
  });

test("undoing the assignment of several values restores all earlier ones, unless another replica has written since", (t) => {
  const { all, roots, undos, meet } = team(schema.mvRegister());
  for (const values of [
    [1, 2],
    [3, 4],
  ])
    all[0].assign(values);
  undos[0].undo();
  t.deepEqual(all[0].value(), [1, 2]);
  undos[0].redo();
  meet();
  roots[1].set(5);
  meet();
  undos[0].undo();
  t.deepEqual(all[0].value(), [5]);
});

test("a restored tree makes no cycle with a move of another replica", (t) => {
  const { all, roots, undos, meet } = team(schema.record(schema.movableTree()));
  const tree = (at) => roots[at].at("tree");
  tree(0).move("parent", "");
  tree(0).move("child", "parent");
  meet();
  roots[0].delete("tree");
  tree(1).move("child", "");
  tree(1).move("parent", "child");
  meet();
  undos[0].undo();
  meet();
  t.deepEqual(
    [all[0].value(), tree(0).parentOf("parent"), tree(0).parentOf("child")],
    [all[1].value(), "child", ""],
  );
});

test("emoji stay whole when a removal is undone around another replica's text", (t) => {
  for (const at of [2, 4]) {
    const [ann, bob] = ["ann", "bob"].map((replica) => createText({ replica }));
    ann.insert(0, "😀😁😂");
    bob.apply(ann.takeUpdate());
    const undo = ann.trackUndo();
    ann.remove(0, 6);
    bob.insert(at, "-");
    const wanted = String(bob);
    ann.apply(bob.takeUpdate());
    undo.undo();
    bob.apply(ann.updateSince(bob.version()));
    t.deepEqual([String(ann), String(bob)], [wanted, wanted]);
  }
});

test("undo restores what another replica wrote after it had cleared a register", (t) => {
  const { roots, undos, meet } = team(schema.lwwRegister());
  for (const value of [1, 2]) roots[0].set(value);
  meet();
  roots[1].clear();
  roots[1].set(3);
  meet();
  roots[0].set(4);
  while (undos[0].undo()) t.is(roots[0].value, 3);
});

test("undo restores what was written to a register while nothing was tracked", (t) => {
  const { all, roots, undos } = team(schema.lwwRegister(), 1);
  roots[0].set(1);
  undos[0].stop();
  roots[0].set(2);
  const undo = all[0].trackUndo();
  roots[0].set(3);
  undo.undo();
  t.is(roots[0].value, 2);
});

test("redo clears a register again, unless a later write of another replica is in effect", (t) => {
  for (const other of ["nothing", "write", "write and undo"]) {
    const { roots, undos, meet } = team(schema.lwwRegister());
    roots[1].set(1);
    meet();
    roots[0].clear();
    undos[0].undo();
    meet();
    if (other !== "nothing") roots[1].set(2);
    if (other === "write and undo") undos[1].undo();
    meet();
    undos[0].redo();
    t.is(roots[0].value, other === "write" ? 2 : undefined, other);
  }
});

test("an item that two replicas have restored is shown once, and one removal removes it", (t) => {
  const { all, roots, undos, meet } = team(schema.listOf(schema.lwwRegister()));
  all[0].assign([1, 2]);
  meet();
  for (const root of roots) root.remove(0, 2);
  for (const undo of undos) undo.undo();
  meet();
  const first = roots[0].at(0);
  t.deepEqual(all[0].value(), [1, 2]);
  roots[0].remove(0);
  t.deepEqual([first.value, all[0].value()], [undefined, [2]]);
});

test("a register that was restored with its key still belongs to its writer", (t) => {
  for (const writer of [0, 1]) {
    const { all, roots, undos, meet } = team(schema.removeWinsRecord(schema.lwwRegister()));
    for (const value of [1, 2]) roots[0].add("k").set(value);
    meet();
    roots[writer].at("k").set(3);
    meet();
    roots[0].delete("k");
    undos[0].undo();
    undos[0].undo();
    meet();
    for (const one of all) t.deepEqual(one.value(), { k: writer === 0 ? 2 : 3 });
  }
});

test("an item that another user has restored keeps its value when its creation is undone", (t) => {
  const { all, roots, undos, meet } = team(schema.listOf(schema.lwwRegister()));
  all[0].transact(() => roots[0].push().set(1));
  meet();
  roots[1].remove(0);
  undos[1].undo();
  meet();
  undos[0].undo();
  t.deepEqual(all[0].value(), [1]);
});
