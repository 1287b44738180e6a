import test from "ava";
import * as fc from "fast-check";
import { HashRing, NoNodesError } from "../src/index.ts";

test("a small ring takes no memory for a table until it has served many lookups", (t) => {
  const arcs = 2 ** 20;
  const grownBy = (action: () => unknown): number => {
    const before = process.memoryUsage().arrayBuffers;
    action();
    return process.memoryUsage().arrayBuffers - before;
  };
  const rings: HashRing[] = [];
  const small = grownBy(() => {
    for (let i = 0; i < 100; i++) rings.push(new HashRing(["a", "b", "c"], { arcs }));
    for (const ring of rings) ring.owner("key");
  });
  t.true(small < 5 * arcs, `100 rings took ${small} bytes`);
});

test("a ring has the same owners before and after it builds its table", async (t) => {
  const arcs = 256;
  const node = fc.record({
    id: fc.constantFrom(..."abcdefghijkl"),
    weight: fc.constantFrom(1, 1, 1, 0.5, 7),
  });
  const hashes = Array.from({ length: arcs }, (_, arc) => arc * 2 ** 24);
  await fc.assert(
    fc.property(
      fc.array(node, { minLength: 1, maxLength: 20 }),
      fc.nat(20),
      fc.boolean(),
      fc.constantFrom(1, 5, 4096),
      (changes, buildAt, hasWeights, virtualNodes) => {
        const ring = new HashRing([], { arcs, virtualNodes });
        for (const [i, { id, weight }] of changes.entries()) {
          if (ring.has(id)) ring.remove(id);
          else ring.add({ id, weight: hasWeights ? weight : 1 });
          if (i === buildAt && ring.size > 0) for (const hash of hashes) ring.ownerAt(hash);
        }
        if (ring.size === 0) return void t.throws(() => ring.owner("key"), { instanceOf: NoNodesError });
        // A search for two owners never uses the table. The first round builds the table at the latest, and the second only reads it.
        const expected = hashes.map((hash) => ring.ownersAt(hash, 2)[0]).join();
        for (let round = 0; round < 2; round++)
          t.is(hashes.map((hash) => ring.ownerAt(hash)).join(), expected);
      },
    ),
    { numRuns: 100 },
  );
});
