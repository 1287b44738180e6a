import test from "ava";
import * as fc from "fast-check";
import {
  AnchorHash,
  type AnchorState,
  CapacityError,
  HashRing,
  InvalidOptionError,
  JumpHash,
  jumpHash,
  Maglev,
  MultiProbe,
  Partitions,
  type Placement,
  planKeys,
  Rendezvous,
  SkeletonRendezvous,
} from "../src/index.ts";
import { nodeIds, subjects } from "./strategies.ts";

const keys: readonly string[] = Array.from({ length: 20_000 }, (_, i) => `key:${i}`);
const ownersOf = (placement: Placement, count = keys.length): string[] =>
  keys.slice(0, count).map((key) => placement.owner(key));

for (const { name, make, joinFactor, monotone } of subjects) {
  test(`${name}: adding a node moves about its share of the keys`, (t) => {
    for (let seed = 0; seed < 2; seed++) {
      const { share, moves } = planKeys(make(nodeIds(19), { seed }), make(nodeIds(20), { seed }), keys);
      // 1,000 keys should move. Random variation and uneven shares make that differ by about 5 % for each seed.
      t.true(share < joinFactor * (1 / 20) * 1.2, `${share}`);
      t.true(share > (1 / 20) * 0.8, `${share}`);
      if (monotone) t.true(moves.every(({ to }) => to === "node-19"));
    }
  });

  test(`${name}: removing the last node added moves only its own keys`, (t) => {
    const placement = make(nodeIds(20));
    const before = ownersOf(placement);
    placement.remove("node-19");
    const after = ownersOf(placement);
    const needless = before.filter((owner, i) => owner !== "node-19" && owner !== after[i]).length;
    t.true(needless / keys.length <= (monotone ? 0 : 0.09), String(needless));
  });
}

test("ring: after any changes, owners are those of a new ring of the same nodes", async (t) => {
  const steps = fc.array(fc.record({ node: fc.nat(7), heavy: fc.boolean() }), { maxLength: 24 });
  const shapes = fc.record({
    virtualNodes: fc.constantFrom(1, 2, 3, 64, 1_000),
    arcs: fc.constantFrom(256, 2_048),
    weighted: fc.boolean(),
  });
  await fc.assert(
    fc.property(steps, shapes, (script, { weighted, ...options }) => {
      const ring = new HashRing([], options);
      for (const { node: number, heavy } of script) {
        const node = { id: `node-${number}`, weight: weighted && heavy ? 3 : 1 };
        if (ring.has(node.id)) ring.remove(node.id);
        else ring.add(node);
      }
      if (ring.size === 0) return;
      const fresh = new HashRing(ring.nodes(), options);
      for (const key of keys.slice(0, 300)) {
        t.is(ring.owner(key), fresh.owner(key));
        // `owners` compares all nodes and does not use the table of arcs.
        t.is(ring.owner(key), ring.owners(key, 1)[0]!);
      }
    }),
    { numRuns: 60 },
  );
});

const minimalMovement: Record<string, () => Placement> = {
  ring: () => new HashRing(nodeIds(20), { virtualNodes: 128, arcs: 16_384 }),
  rendezvous: () => new Rendezvous(nodeIds(20)),
  "multi-probe": () => new MultiProbe(nodeIds(20)),
  anchor: () => new AnchorHash(nodeIds(20), { capacity: 50 }),
};
for (const [name, make] of Object.entries(minimalMovement)) {
  test(`${name}: removing nodes in any order moves only their keys`, async (t) => {
    await fc.assert(
      fc.property(fc.shuffledSubarray(nodeIds(20), { minLength: 1, maxLength: 8 }), (leaving) => {
        const placement = make();
        let before = ownersOf(placement);
        for (const id of leaving) {
          placement.remove(id);
          const after = ownersOf(placement);
          t.true(before.every((owner, i) => owner === id || owner === after[i]));
          before = after;
        }
      }),
      { numRuns: 4 },
    );
  });
}

for (const [name, make] of Object.entries({
  ring: (ids: string[]) => new HashRing(ids, { virtualNodes: 128, arcs: 16_384 }),
  rendezvous: (ids: string[]) => new Rendezvous(ids.map((id, i) => ({ id, weight: 1 + (i % 3) }))),
  skeleton: (ids: string[]) => new SkeletonRendezvous(ids),
})) {
  test(`${name}: when an owner is removed, the next of the owners gets the key`, (t) => {
    const placement = make(nodeIds(20));
    const preference = keys.slice(0, 2000).map((key) => placement.owners(key, 4));
    placement.remove("node-3");
    for (const [i, before] of preference.entries()) {
      const expected = before.filter((id) => id !== "node-3");
      // The skeleton guarantees this only for the owner, as its tree has changed.
      const depth = name === "skeleton" ? Number(before[0] === "node-3") : 3;
      t.deepEqual(placement.owners(keys[i]!, depth || 1).slice(0, depth), expected.slice(0, depth));
    }
  });
}

test("rendezvous: raising a node's weight moves keys only to that node, from all others", (t) => {
  const weigh = (weight: number) =>
    new Rendezvous(nodeIds(10).map((id, i) => ({ id, weight: i === 4 ? weight : 1 })));
  const { moves } = planKeys(weigh(1), weigh(1.5), keys);
  t.true(moves.every(({ to }) => to === "node-4"));
  t.is(moves.length, 9);
});

test("rendezvous: equal weights give the same owners as no weights", (t) => {
  const [plain, heavy] = [
    new Rendezvous(nodeIds(30)),
    new Rendezvous(nodeIds(30).map((id) => ({ id, weight: 7 }))),
  ];
  t.deepEqual(ownersOf(heavy), ownersOf(plain));
  // A node with a very low weight makes lookups use logarithms, but owns next to nothing.
  plain.add({ id: "shadow", weight: 0.001 });
  const changed = planKeys(heavy, plain, keys);
  t.true(changed.moves.every(({ to }) => to === "shadow"));
  t.true(changed.share < 0.001);
});

test("ring: after many changes of nodes with weights, arcs are those of a new ring", (t) => {
  const node = (i: number) => ({ id: `node-${i}`, weight: [1, 5, 0.2, 2][i % 4] });
  const options = { virtualNodes: 64, arcs: 4096 };
  const ring = new HashRing([], options);
  const there = new Set<number>();
  const arcs = (placement: Placement) =>
    Array.from({ length: 4096 }, (_, arc) => placement.ownerAt(arc * 2 ** 20));
  for (const i of Array.from({ length: 40 }, (_, i) => i)) there.add(i);
  for (const i of there) ring.add(node(i));
  for (const i of [...there].slice(3, 37)) {
    ring.remove(node(i).id);
    there.delete(i);
  }
  for (const i of [50, 51, 52]) {
    ring.add(node(i));
    there.add(i);
    t.deepEqual(arcs(ring), arcs(new HashRing([...there].map(node), options)));
  }
});

test("skeleton: adding a node to ten thousand moves at most five times its share [slow]", (t) => {
  const before = new SkeletonRendezvous(nodeIds(10_000));
  const after = new SkeletonRendezvous(nodeIds(10_001));
  const { share } = planKeys(before, after, keys.concat(keys.map((key) => `${key}'`)));
  t.true(share < 5 / 10_000, String(share));
});

test("skeleton: nodes whose ids have equal hashes share the last branch", (t) => {
  const hash = { name: "three-values", bytes: (bytes: Uint8Array) => bytes.reduce((a, b) => a + b, 0) % 3 };
  const skeleton = new SkeletonRendezvous(nodeIds(12), { hash });
  t.is(new Set(skeleton.owners("k", 12)).size, 12);
  for (const id of nodeIds(11)) skeleton.remove(id);
  t.is(skeleton.owner("k"), "node-11");
});

test("jump: jumpHash returns what the paper's function returns", async (t) => {
  // Values of the published implementations.
  t.is(jumpHash(1, 1), 0);
  t.is(jumpHash(42, 57), 43);
  t.is(jumpHash(0xdead10cc, 1), 0);
  t.is(jumpHash(0xdead10cc, 666), 361);
  t.is(jumpHash(256, 1024), 520);
  await fc.assert(
    fc.property(fc.maxSafeInteger(), fc.integer({ min: 1, max: 2 ** 31 - 1 }), (key, buckets) => {
      t.is(jumpHash(key, buckets), jumpByBigInt(BigInt(key), buckets));
    }),
  );
  for (const [key, buckets] of [
    [1.5, 3],
    [Number.NaN, 3],
    [1, 0],
    [1, -1],
    [1, 2.5],
    [1, 2 ** 31],
  ] as const) {
    t.throws(() => jumpHash(key, buckets), { instanceOf: InvalidOptionError });
  }
});

/** Figure 1 of the paper, unchanged. */
function jumpByBigInt(given: bigint, buckets: number): number {
  let key = BigInt.asUintN(64, given);
  let b = -1;
  let j = 0;
  while (j < buckets) {
    b = j;
    key = BigInt.asUintN(64, key * 2862933555777941757n + 1n);
    j = Math.floor((b + 1) * (2 ** 31 / (Number(key >> 33n) + 1)));
  }
  return b;
}

test("jump: the last node takes the number of a removed one", (t) => {
  const jump = new JumpHash(nodeIds(5));
  jump.remove("node-1");
  t.deepEqual(
    jump.nodes().map(({ id }) => id),
    ["node-0", "node-4", "node-2", "node-3"],
  );
  t.deepEqual(ownersOf(new JumpHash(["node-0", "node-4", "node-2", "node-3"])), ownersOf(jump));
});

test("anchor: a placement restored from JSON has the same owners, also after changes", async (t) => {
  await fc.assert(
    fc.property(fc.array(fc.nat(30), { maxLength: 60 }), (flips) => {
      const anchor = new AnchorHash(nodeIds(10), { capacity: 31 });
      for (const i of flips) {
        const id = `node-${i}`;
        if (!anchor.has(id)) anchor.add(id);
        else if (anchor.size > 1) anchor.remove(id);
      }
      const copy = AnchorHash.restore(JSON.parse(JSON.stringify(anchor.state())) as AnchorState);
      t.deepEqual(ownersOf(copy, 500), ownersOf(anchor, 500));
      t.is(copy.fingerprint(), anchor.fingerprint());
      if (anchor.size === 31) return;
      for (const both of [anchor, copy]) both.add("late");
      t.deepEqual(ownersOf(copy, 500), ownersOf(anchor, 500));
    }),
    { numRuns: 10 },
  );
});

test("anchor: after any removals the remaining nodes have even shares", async (t) => {
  await fc.assert(
    fc.property(fc.shuffledSubarray(nodeIds(8), { minLength: 4, maxLength: 6 }), (leaving) => {
      const anchor = new AnchorHash(nodeIds(8), { capacity: 8 });
      for (const id of leaving) anchor.remove(id);
      const counts = new Map(anchor.nodes().map(({ id }) => [id, 0]));
      for (const owner of ownersOf(anchor)) counts.set(owner, counts.get(owner)! + 1);
      const mean = keys.length / counts.size;
      // Five standard deviations. A wrong successor would get the share of two nodes.
      for (const count of counts.values())
        t.true(Math.abs(count - mean) < 5 * Math.sqrt(mean), `${count} of ${mean}`);
    }),
    { numRuns: 10 },
  );
});

test("anchor: the fingerprint depends on the order of removals", (t) => {
  const [a, b] = [new AnchorHash(nodeIds(4), { capacity: 8 }), new AnchorHash(nodeIds(4), { capacity: 8 })];
  for (const id of ["node-1", "node-2"]) a.remove(id);
  for (const id of ["node-2", "node-1"]) b.remove(id);
  t.deepEqual(a.nodes(), b.nodes());
  t.not(a.fingerprint(), b.fingerprint());
});

test("anchor: invalid states, and more nodes than its capacity, throw", (t) => {
  const good = new AnchorHash(["a", "b"], { capacity: 4 }).state();
  const bad: unknown[] = [
    undefined,
    {},
    { ...good, capacity: 5 },
    { ...good, capacity: 1e9 },
    { ...good, removed: [3] },
    { ...good, removed: [3, 3] },
    { ...good, removed: [3, 1] },
    { ...good, removed: "32" },
    { ...good, buckets: [null, null, null, null] },
    { ...good, buckets: "abcd" },
  ];
  for (const state of bad) {
    t.throws(() => AnchorHash.restore(state as AnchorState), { instanceOf: InvalidOptionError });
  }
  t.throws(() => new AnchorHash(nodeIds(3), { capacity: 2 }), { instanceOf: CapacityError });
  t.throws(() => new AnchorHash([], {} as never), { instanceOf: InvalidOptionError });
  t.throws(() => new AnchorHash([], undefined as never), { instanceOf: InvalidOptionError });
});

test("ring, Maglev, multi-probe and partitions: options out of range throw", (t) => {
  const bad: (() => unknown)[] = [
    () => new HashRing(["a"], { virtualNodes: 0 }),
    () => new HashRing(["a"], { virtualNodes: 1.5 }),
    () => new HashRing(["a"], { virtualNodes: 1e9 }),
    () => new HashRing(["a"], { arcs: 1000 }),
    () => new HashRing(["a"], { arcs: 2 ** 30 }),
    () => new HashRing(["a"], { arcs: Number.NaN }),
    () => new Maglev(["a"], { table: 65_536 }),
    () => new Maglev(["a"], { table: 2 }),
    () => new Maglev(["a"], { table: 2_000_003 }),
    () => new MultiProbe(["a"], { probes: 0 }),
    () => new MultiProbe(["a"], { virtualNodes: 1e6 }),
    () => new Partitions(new Rendezvous(["a"]), { partitions: 0 }),
    () => new Partitions({} as never),
  ];
  for (const make of bad) t.throws(make, { instanceOf: InvalidOptionError });
  t.throws(() => new Maglev(nodeIds(4), { table: 3 }), { instanceOf: CapacityError });
});

test("partitions use changes of the inner placement", (t) => {
  const inner = new Rendezvous(["a", "b"]);
  const partitions = new Partitions(inner, { partitions: 64 });
  t.notThrows(() => partitions.owner("k"));
  inner.remove("a");
  t.deepEqual(new Set(ownersOf(partitions)), new Set(["b"]));
  t.true(keys.every((key) => partitions.partition(key) < 64));
});

test("the node that takes a removed node's index keeps its zone and weight", (t) => {
  const placement = new Rendezvous([
    { id: "a", zone: "x" },
    { id: "b", zone: "y" },
    { id: "c", zone: "z", weight: 3 },
  ]);
  placement.remove("a");
  const left = placement.nodes().map(({ id, zone, weight }) => [id, zone, weight]);
  t.deepEqual(left.sort(), [
    ["b", "y", 1],
    ["c", "z", 3],
  ]);
});
