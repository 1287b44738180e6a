import test from "ava";
import * as fc from "fast-check";
import {
  fingerprint,
  keepMajority,
  keepOldest,
  leaseDelayMs,
  leaseMajority,
  type SplitBrainResolver,
  staticQuorum,
} from "../../src/index.ts";

/** The side of each member of a cluster. */
const split = fc.array(fc.nat(2), { minLength: 1, maxLength: 9 });

/** The decisions of each side. */
function decide(sides: readonly number[], resolver: SplitBrainResolver): Map<number, string[]> {
  const all = sides.map((side, i) => ({ id: `n${i}`, side }));
  const decisions = new Map<number, string[]>();
  for (const { id, side } of all) {
    const reachable = all.filter((one) => one.side === side).map((one) => one.id);
    const unreachable = all.filter((one) => one.side !== side).map((one) => one.id);
    decisions.set(side, [...(decisions.get(side) ?? []), resolver({ self: id, reachable, unreachable })]);
  }
  return decisions;
}

const survivors = (decisions: Map<number, string[]>) =>
  [...decisions].filter(([, [one]]) => one === "survive");

test("all members of a side decide alike, and at most one side survives", async (t) => {
  await fc.assert(
    fc.property(split, fc.nat(2), (sides, holder) => {
      const quorum = (sides.length >> 1) + 1;
      const lease = (side: readonly string[]): boolean =>
        side.some((id) => sides[Number(id.slice(1))] === holder);
      for (const resolver of [staticQuorum(quorum), keepMajority(sides.length), leaseMajority(lease)]) {
        const decisions = decide(sides, resolver);
        for (const each of decisions.values()) t.is(new Set(each).size, 1);
        t.true(survivors(decisions).length <= 1);
      }
      for (const downIfAlone of [true, false]) {
        const decisions = decide(
          // With three sides, each could see the oldest member alone differently.
          sides.map((side) => side % 2),
          keepOldest(sides.length, (id) => Number(id.slice(1)) % 4, { downIfAlone }),
        );
        t.is(survivors(decisions).length, 1);
      }
    }),
  );
});

test("at most one side survives, whichever unreachable members each node has forgotten", async (t) => {
  const members = fc.array(fc.record({ side: fc.boolean(), forgets: fc.nat(511) }), {
    minLength: 1,
    maxLength: 9,
  });
  await fc.assert(
    fc.property(members, (list) => {
      const all = list.map((member, i) => ({ ...member, id: `n${i}` }));
      const ages = (id: string): number => (Number(id.slice(1)) + 2) % 4;
      const oldest = [true, false].map((downIfAlone) => keepOldest(all.length, ages, { downIfAlone }));
      for (const resolver of [keepMajority(all.length), ...oldest]) {
        const surviving = all.filter(({ id: self, side, forgets }) => {
          const reachable = all.filter((one) => one.side === side).map(({ id }) => id);
          const unreachable = all
            .filter((one, i) => one.side !== side && !((forgets >> i) & 1))
            .map(({ id }) => id);
          return resolver({ self, reachable, unreachable }) === "survive";
        });
        t.true(new Set(surviving.map(({ side }) => side)).size <= 1);
      }
    }),
  );
});

test("a cluster survives while it grows or shrinks by one member", (t) => {
  const view = { self: "a", reachable: ["a", "b", "c"], unreachable: [] };
  for (const size of [2, 3, 4])
    for (const resolver of [keepMajority(size), keepOldest(size, () => 0)]) t.is(resolver(view), "survive");
  // Known members count even if the size is out of date.
  t.is(keepMajority(3)({ ...view, unreachable: ["d", "e", "f", "g"] }), "down");
});

test("a resolver that counts members demands the size of the cluster", (t) => {
  for (const size of [undefined, 0, 2.5, "3", () => 0] as never[])
    for (const create of [() => keepMajority(size), () => keepOldest(size, () => 0)])
      t.throws(create, { code: "GOSSIP_OPTION", message: /^size must/ });
});

test("a cluster without a partition survives", (t) => {
  const view = { self: "a", reachable: ["a", "b", "c"], unreachable: [] };
  for (const resolver of [
    staticQuorum(2),
    keepMajority(3),
    keepOldest(3, () => 0),
    leaseMajority(() => true),
  ])
    t.is(resolver(view), "survive");
  t.is(keepOldest(1, () => 0)({ self: "a", reachable: ["a"], unreachable: [] }), "survive");
});

test("of two equal halves the one with the lowest id survives", (t) => {
  t.is(keepMajority(4)({ self: "b", reachable: ["a", "b"], unreachable: ["c", "d"] }), "survive");
  t.is(keepMajority(4)({ self: "c", reachable: ["c", "d"], unreachable: ["a", "b"] }), "down");
});

test("the oldest member's side survives, unless that member is alone", (t) => {
  const ages = (id: string): number => ({ a: 3, b: 1, c: 2 })[id] ?? 9;
  t.is(keepOldest(5, ages)({ self: "a", reachable: ["a", "b"], unreachable: ["c", "d", "e"] }), "survive");
  t.is(keepOldest(3, ages)({ self: "b", reachable: ["b"], unreachable: ["a", "c"] }), "down");
  t.is(keepOldest(3, ages)({ self: "a", reachable: ["a", "c"], unreachable: ["b"] }), "survive");
  const kept = keepOldest(3, ages, { downIfAlone: false });
  t.is(kept({ self: "b", reachable: ["b"], unreachable: ["a", "c"] }), "survive");
});

test("the larger side requests the lease without delay", (t) => {
  t.is(leaseDelayMs({ self: "a", reachable: ["a", "b"], unreachable: ["c"] }, 5_000), 0);
  t.is(leaseDelayMs({ self: "c", reachable: ["c"], unreachable: ["a", "b"] }, 5_000), 5_000);
});

test("fingerprints depend on the set of members, not on its order", (t) => {
  t.is(fingerprint(["a", "b", "c"]), fingerprint(["c", "a", "b"]));
  t.not(fingerprint(["a", "b"]), fingerprint(["a", "c"]));
  t.not(fingerprint(["a"]), fingerprint([]));
  t.regex(fingerprint(["a", "b"]), /^[0-9a-f]{16}$/);
  const many = new Set(Array.from({ length: 10_000 }, (_, i) => fingerprint([`node-${i}`])));
  t.is(many.size, 10_000);
});
