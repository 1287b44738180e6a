import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import {
  createDocument,
  createMovableList,
  decodeDocument,
  decodeMovableList,
  integer,
  type MovableList,
  schema,
  text,
  type Version,
} from "../../src/index.ts";
import { MovableListModel } from "../support/models/movable-list.ts";
import { backAndForth } from "../support/undo-rounds.ts";

const script = (replicas: number): fc.Arbitrary<Step[]> =>
  fc.array(
    fc.record({
      who: fc.nat(replicas - 1),
      do: fc.constantFrom("insert", "insert", "move", "move", "set", "remove", "sync", "sync"),
      at: fc.nat(),
      to: fc.nat(),
    }),
    { minLength: 5, maxLength: 60, size: "max" },
  );

interface Step {
  readonly who: number;
  readonly do: string;
  readonly at: number;
  readonly to: number;
}

let made = 0;

/** Applies a step to a list and, if given, to its model. */
function run(list: MovableList<number>, { do: what, at, to }: Step, model?: MovableListModel): void {
  const { length } = list;
  if (what === "insert") {
    const value = ++made;
    list.insert(at % (length + 1), value);
    model?.insert(at % (length + 1), value);
  } else if (length === 0) return;
  else if (what === "set") {
    const value = ++made;
    list.set(at % length, value);
    model?.set(at % length, value);
  } else if (what === "remove") {
    list.remove(at % length);
    model?.remove(at % length);
  } else if (at % length !== to % length) {
    list.move(at % length, to % length);
    model?.move(at % length, to % length);
  }
}

test("every replica always matches the paper's registers", async (t) => {
  await fc.assert(
    fc.property(script(3), (steps) => {
      const ids = ["a", "b", "c"];
      const lists = ids.map((replica) => createMovableList(integer, { replica }));
      const models = ids.map((replica) => new MovableListModel(replica));
      const shown = lists.map((list) => {
        const values: number[] = [];
        list.onChange(({ steps: changes }) => {
          for (const { index, removed, inserted } of changes) values.splice(index, removed, ...inserted);
        });
        return values;
      });
      const sync = (who: number, from: number): void => {
        lists[who]!.apply(lists[from]!.updateSince(lists[who]!.version()));
        models[who]!.sync(models[from]!);
      };
      for (const step of steps) {
        const { who } = step;
        if (step.do === "sync") sync(who, step.at % 3);
        else run(lists[who]!, step, models[who]!);
        t.deepEqual(lists[who]!.toArray(), models[who]!.values());
        t.deepEqual(shown[who]!, models[who]!.values());
      }
      for (let round = 0; round < 2; round++)
        for (const who of [0, 1, 2]) for (const from of [0, 1, 2]) sync(who, from);
      for (const [who, list] of lists.entries()) {
        t.deepEqual(list.toArray(), models[who]!.values());
        t.deepEqual(list.toArray(), lists[0]!.toArray());
        t.deepEqual(list.encode(), lists[0]!.encode());
      }
      const copy = decodeMovableList(integer, lists[0]!.encode(), { replica: "d" });
      t.deepEqual(copy.toArray(), lists[0]!.toArray());
      t.deepEqual(copy.encode(), lists[0]!.encode());
      // A decoded list can be edited like the original.
      if (copy.length > 1) copy.move(0, copy.length - 1);
      copy.insert(0, 0);
      lists[1]!.apply(copy.takeUpdate()!);
      t.deepEqual(lists[1]!.toArray(), copy.toArray());
    }),
    { numRuns: depth(100) },
  );
});

test("a list with history returns the content at any version and the steps between any two", async (t) => {
  await fc.assert(
    fc.property(script(2), (steps) => {
      const lists = ["a", "b"].map((replica) => createMovableList(integer, { replica, history: true }));
      const seen: (readonly [Version, number[]])[] = [];
      for (const step of steps) {
        const list = lists[step.who]!;
        if (step.do === "sync") list.apply(lists[1 - step.who]!.updateSince(list.version()));
        else run(list, step);
        seen.push([list.version(), list.toArray()]);
      }
      for (const who of [0, 1]) lists[who]!.apply(lists[1 - who]!.updateSince(lists[who]!.version()));
      const again = decodeMovableList(integer, lists[0]!.encode(), { replica: "c", history: true });
      for (const list of [...lists, again])
        for (const [at, [version, values]] of seen.entries()) {
          t.deepEqual(list.at(version), values);
          const [other, shown] = seen[(at * 7) % seen.length]!;
          const played = [...shown];
          for (const { index, removed, inserted } of list.diff(other, version))
            played.splice(index, removed, ...inserted);
          t.deepEqual(played, values);
        }
      t.deepEqual(lists[1]!.encode(), again.encode());
    }),
    { numRuns: depth(60) },
  );
  const forgetful = createMovableList(integer, { replica: "a" });
  t.throws(() => forgetful.at(forgetful.version()), { code: "CRDT_HISTORY_NOT_KEPT" });
});

test("a list with history can be opened without it, alone and in a document", (t) => {
  const list = createMovableList(integer, { replica: "a", history: true });
  list.push(1, 2, 3);
  list.set(1, 4);
  list.move(0, 2);
  list.remove(0);
  list.remove(1);
  t.deepEqual(decodeMovableList(integer, list.encode(), { replica: "b" }).toArray(), [3]);
  const type = schema.map({ list: schema.movableList(integer) });
  const document = createDocument(type, { replica: "a", history: true });
  document.root.list.push(1, 2);
  document.root.list.remove(0);
  for (const history of [false, true]) {
    const read = decodeDocument(type, document.encode({ history }), { replica: "b" });
    t.deepEqual(read.value(), { list: [2] });
    t.deepEqual(decodeDocument(type, read.encode(), { replica: "c" }).value(), { list: [2] });
  }
});

test("reordered, duplicated and separate updates result in the same list", async (t) => {
  await fc.assert(
    fc.property(script(3), fc.array(fc.nat(), { minLength: 20, maxLength: 20 }), (steps, order) => {
      const lists = ["a", "b", "c"].map((replica) => createMovableList(integer, { replica }));
      const updates: Uint8Array[] = [];
      for (const step of steps) {
        const list = lists[step.who]!;
        if (step.do === "sync") list.apply(lists[step.at % 3]!.updateSince(list.version()));
        else run(list, step);
        const update = list.takeUpdate();
        if (update) updates.push(update);
      }
      for (const list of [...lists, ...lists])
        for (const other of lists) list.apply(other.updateSince(list.version()));
      const late = createMovableList(integer, { replica: "d" });
      const shuffled = updates
        .map((update, i) => [order[i % 20]! * (i + 1), update] as const)
        .sort(([x], [y]) => (x % 101) - (y % 101));
      for (const [n, update] of shuffled) for (let i = 0; i <= n % 2; i++) late.apply(update);
      t.is(late.pendingBytes, 0);
      t.deepEqual(late.toArray(), lists[0]!.toArray());
      t.deepEqual(late.encode(), lists[0]!.encode());
    }),
    { numRuns: 60 },
  );
});

test("an item moved concurrently by two replicas is in one place, with the value set by a third", (t) => {
  const [a, b, c] = ["a", "b", "c"].map((replica) => createMovableList(text, { replica })) as [
    MovableList<string>,
    MovableList<string>,
    MovableList<string>,
  ];
  a.push("milk", "eggs", "bread");
  const first = a.takeUpdate()!;
  for (const list of [b, c]) list.apply(first);
  const milk = a.itemAt(0)!;
  a.move(0, 2);
  b.move(0, 1);
  c.set(0, "oat milk");
  const updates = [a, b, c].map((list) => list.takeUpdate()!);
  for (const list of [a, b, c]) list.apply(updates);
  for (const list of [a, b, c]) {
    t.deepEqual(list.toArray(), ["eggs", "oat milk", "bread"]);
    t.is(list.indexOfItem(milk), 1);
  }
});

test("a removal wins over a concurrent move, and the content is erased", (t) => {
  const a = createMovableList(text, { replica: "a" });
  const b = createMovableList(text, { replica: "b" });
  a.push("public", "secret", "open");
  b.apply(a.takeUpdate()!);
  const item = a.itemAt(1)!;
  a.remove(1);
  b.move(1, 0);
  b.set(0, "secret too");
  a.apply(b.takeUpdate()!);
  b.apply(a.takeUpdate()!);
  for (const list of [a, b]) {
    t.deepEqual(list.toArray(), ["public", "open"]);
    t.is(list.indexOfItem(item), undefined);
    t.false(Buffer.from(list.encode()).includes("secret"));
  }
});

test("undo and redo work for moves, values, insertions and removals", async (t) => {
  await fc.assert(
    fc.property(script(1), (steps) => {
      const list = createMovableList(integer, { replica: "a" });
      const undo = list.trackUndo();
      const states: number[][] = [[]];
      for (const step of steps) {
        if (step.do === "sync") continue;
        const before = list.version().get(list.replica);
        list.transact(() => run(list, step));
        if (list.version().get(list.replica) !== before) states.push(list.toArray());
      }
      backAndForth(t, undo, states, () => list.toArray());
    }),
    { numRuns: 50 },
  );
});

test("invalid indexes and updates of plain lists are rejected", (t) => {
  const list = createMovableList(integer, { replica: "a" });
  list.push(1, 2, 3);
  for (const bad of [-1, 3, 0.5, Number.NaN]) {
    t.throws(() => list.move(bad, 0), { code: "CRDT_INVALID_ARGUMENT" });
    t.throws(() => list.move(0, bad), { code: "CRDT_INVALID_ARGUMENT" });
    t.throws(() => list.set(bad, 0), { code: "CRDT_INVALID_ARGUMENT" });
    t.is(list.get(bad), undefined);
    t.is(list.itemAt(bad), undefined);
  }
  t.throws(() => list.set(0, 0.5), { code: "CRDT_INVALID_ARGUMENT" });
  t.deepEqual([...list], [1, 2, 3]);
});

type Edit = (list: MovableList<number>) => void;
const laterEdits: Record<string, [own: Edit, others: Edit, detour: Edit, expected: number[]]> = {
  insertion: [(l) => l.push(4, 5), (l) => l.set(4, 9), (l) => l.remove(4), [1, 2, 3, 9]],
  set: [(l) => l.set(0, 4), (l) => l.set(0, 9), (l) => l.set(0, 5), [9, 2, 3]],
  move: [(l) => l.move(0, 1), (l) => l.move(1, 2), (l) => l.move(2, 0), [2, 3, 1]],
};
for (const [name, [own, others, detour, expected]] of Object.entries(laterEdits))
  test(`undoing one's ${name} keeps another user's later change, unless that was undone`, (t) => {
    for (const variant of ["plain", "detour", "undone"]) {
      const ann = createMovableList(integer, { replica: "a" });
      const bob = createMovableList(integer, { replica: "b" });
      ann.push(1, 2, 3);
      const [annUndo, bobUndo] = [ann.trackUndo(), bob.trackUndo()];
      own(ann);
      bob.apply(ann.takeUpdate()!);
      others(bob);
      if (variant === "undone") bobUndo.undo();
      ann.apply(bob.takeUpdate()!);
      if (variant === "detour") detour(ann);
      while (annUndo.undo());
      t.deepEqual(ann.toArray(), variant === "undone" ? [1, 2, 3] : expected, variant);
    }
  });

test("a listener does not make a long insertion take quadratic time", (t) => {
  const values = Array.from({ length: 20_000 }, (_, at) => at);
  const events: unknown[] = [];
  const [aloneMs, observedMs] = [false, true].map((isObserved) => {
    const list = createMovableList(integer, { replica: "a" });
    if (isObserved) list.onChange(({ steps }) => events.push(steps));
    const start = process.cpuUsage();
    list.push(...values);
    const { user, system } = process.cpuUsage(start);
    return (user + system) / 1000;
  }) as [number, number];
  t.true(observedMs < 5 * aloneMs + 500, `${observedMs} ms with a listener, ${aloneMs} ms without`);
  t.deepEqual(events, [[{ index: 0, removed: 0, inserted: values }]]);
});
