import test from "ava";
import * as fc from "fast-check";
import {
  BoundedLoads,
  HashRing,
  InvalidKeyError,
  InvalidOptionError,
  type Key,
  NoNodesError,
  type Placement,
  Rendezvous,
} from "../src/index.ts";
import { nodeIds, subjects } from "./strategies.ts";

const small = { virtualNodes: 64, arcs: 4096 };

/** Computes the bounds independently, from the number of keys, the weights and epsilon. */
function assertBounded(t: import("ava").ExecutionContext, bounded: BoundedLoads, placement: Placement): void {
  const total = placement.nodes().reduce((sum, { weight }) => sum + weight, 0);
  const loads = bounded.loads();
  t.is(
    [...loads.values()].reduce((a, b) => a + b, 0),
    bounded.size,
  );
  for (const { id, weight } of placement.nodes()) {
    const most = Math.ceil((1 + bounded.epsilon) * bounded.size * (weight / total));
    t.true(loads.get(id)! <= most, `${id} holds ${loads.get(id)} of at most ${most}`);
    t.is(bounded.bound(id), most);
  }
}

for (const { name, make } of subjects) {
  test(`${name}: no node exceeds its bound, and assign() and moves() tell each key's node`, (t) => {
    const placement = make(nodeIds(8));
    const bounded = new BoundedLoads(placement, { epsilon: 0.05 });
    const known = new Map<number, string>();
    for (let key = 0; key < 400; key++) {
      known.set(key, bounded.assign(key));
      if (key % 20 === 0) assertBounded(t, bounded, placement);
    }
    for (let key = 0; key < 300; key += 3) {
      t.true(bounded.release(key));
      known.delete(key);
      assertBounded(t, bounded, placement);
    }
    for (const { key, from, to } of bounded.moves()) {
      t.is(known.get(key as number), from);
      known.set(key as number, to);
    }
    for (const [key, node] of known) t.is(bounded.owner(key), node);
  });
}

test("a key on another node than its owner moves when that node is removed", (t) => {
  const placement = new Rendezvous(nodeIds(4));
  const bounded = new BoundedLoads(placement, { epsilon: 0.01 });
  const keys = Array.from({ length: 40 }, (_, key) => key);
  for (const key of keys) bounded.assign(key);
  const elsewhere = keys.find((key) => bounded.owner(key) !== placement.owner(key))!;
  placement.remove(bounded.owner(elsewhere)!);
  t.true(placement.has(bounded.owner(elsewhere)!));
  assertBounded(t, bounded, placement);
});

test("the bounds hold and moves() is complete after any changes of keys and nodes", async (t) => {
  const step = fc.oneof(
    { weight: 6, arbitrary: fc.record({ assign: fc.nat(200) }) },
    { weight: 3, arbitrary: fc.record({ release: fc.nat(200) }) },
    { weight: 1, arbitrary: fc.record({ flip: fc.nat(9) }) },
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 150 }), fc.constantFrom(0.01, 0.25, 2), (steps, epsilon) => {
      const ring = new HashRing([{ id: "base", weight: 2 }, "node-0"], small);
      const bounded = new BoundedLoads(ring, { epsilon });
      const known = new Map<Key, string>();
      for (const action of steps) {
        if ("assign" in action) known.set(action.assign, bounded.assign(action.assign));
        else if ("release" in action) t.is(bounded.release(action.release), known.delete(action.release));
        else {
          const id = `node-${action.flip}`;
          if (ring.has(id)) ring.remove(id);
          else ring.add({ id, weight: 1 + (action.flip % 3) });
        }
        for (const { key, from, to } of bounded.moves()) {
          t.is(known.get(key), from);
          known.set(key, to);
        }
        assertBounded(t, bounded, ring);
        for (const [key, node] of known) t.is(bounded.owner(key), node);
      }
    }),
    { numRuns: 25 },
  );
});

test("a key goes to the first of its owners that has room", (t) => {
  const ring = new HashRing(nodeIds(5), small);
  const bounded = new BoundedLoads(ring, { epsilon: 0.25 });
  for (let key = 0; key < 500; key++) {
    const free = ring.owners(key, 5).filter((id) => {
      const most = Math.ceil((1.25 * (bounded.size + 1)) / 5);
      return bounded.loads().get(id)! < most;
    });
    t.is(bounded.assign(key), free[0]!);
  }
});

test("most keys that move when a node is added move to that node", (t) => {
  const ring = new HashRing(nodeIds(10), small);
  const bounded = new BoundedLoads(ring, { epsilon: 0.25 });
  for (let key = 0; key < 2000; key++) bounded.assign(key);
  t.deepEqual(bounded.moves(), []);
  ring.add("joiner");
  const moves = bounded.moves();
  t.true(moves.length > 100 && moves.length < 400, String(moves.length));
  t.true(moves.filter(({ to }) => to === "joiner").length > 0.8 * Math.min(moves.length, 2000 / 11));
  t.deepEqual(bounded.moves(), []);
});

test("assigning a key again returns the same node; equal keys of different types are different", (t) => {
  const bounded = new BoundedLoads(new Rendezvous(nodeIds(3)));
  const keys: Key[] = ["1", 1, Uint8Array.of(49), "s1", "b1", Uint8Array.of(200, 255), "", new Uint8Array(0)];
  for (const key of keys) t.is(bounded.assign(key), bounded.assign(key));
  t.is(bounded.size, keys.length);
  for (const key of keys) t.true(bounded.release(typeof key === "object" ? key.slice() : key));
  t.is(bounded.size, 0);
});

test("invalid input throws typed errors and changes nothing", (t) => {
  const ring = new HashRing([], small);
  const bounded = new BoundedLoads(ring);
  t.throws(() => bounded.assign("k"), { instanceOf: NoNodesError });
  t.is(bounded.size, 0);
  t.is(bounded.owner("k"), undefined);
  t.false(bounded.release("k"));
  ring.add("a");
  for (const key of [undefined, null, 1.5, {}]) {
    t.throws(() => bounded.assign(key as Key), { instanceOf: InvalidKeyError });
    t.throws(() => bounded.release(key as Key), { instanceOf: InvalidKeyError });
    t.throws(() => bounded.owner(key as Key), { instanceOf: InvalidKeyError });
  }
  for (const epsilon of [0, -1, Number.NaN, Infinity, "1"]) {
    t.throws(() => new BoundedLoads(ring, { epsilon: epsilon as number }), {
      instanceOf: InvalidOptionError,
    });
  }
  bounded.assign("k");
  ring.remove("a");
  t.throws(() => bounded.assign("l"), { instanceOf: NoNodesError });
  ring.add("b");
  t.is(bounded.owner("k"), "b");
  t.deepEqual(bounded.moves(), [{ key: "k", from: "a", to: "b" }]);
});

test("moves() lists each key once, from where it was at the last call, however much has happened since", (t) => {
  const placement = new Rendezvous(nodeIds(3));
  const bounded = new BoundedLoads(placement, { epsilon: 0.1 });
  const known = new Map(Array.from({ length: 60 }, (_, key) => [key, bounded.assign(key)]));
  const changes = [
    () => placement.add("guest"),
    () => placement.remove("node-0"),
    () => placement.remove("guest"),
    () => placement.remove("node-1") ?? placement.add({ id: "node-1", weight: 0.2 }),
    () => placement.add("node-0"),
  ];
  for (const [i, change] of changes.entries()) {
    change();
    assertBounded(t, bounded, placement);
    for (let key = i; key < 60; key += 11) known.delete(key) && bounded.release(key);
  }
  const expected = [...known].map(([key, from]) => ({ key, from, to: bounded.owner(key) }));
  const moved = expected.filter(({ from, to }) => from !== to);
  t.deepEqual(
    bounded.moves().sort((a, b) => a.key - b.key),
    moved,
  );
  t.deepEqual([moved.length > 5, bounded.bound("guest")], [true, 0]);
});

test("a node above its bound first gives up the keys of other owners", (t) => {
  const placement = new Rendezvous(nodeIds(4));
  const bounded = new BoundedLoads(placement, { epsilon: 0.01 });
  const keys = Array.from({ length: 200 }, (_, key) => key);
  for (const key of keys) bounded.assign(key);
  let guests = 0;
  while (keys.length > 20) {
    bounded.release(keys.shift()!);
    for (const { key, from } of bounded.moves())
      if (placement.owner(key) !== from) guests++;
      else t.false(keys.some((other) => bounded.owner(other) === from && placement.owner(other) !== from));
  }
  t.true(guests > 0);
});
