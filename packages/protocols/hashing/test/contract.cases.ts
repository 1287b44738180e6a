import { depth } from "@coterie/test-support";
import { anyCharacter } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import {
  CapacityError,
  DuplicateNodeError,
  HashingError,
  InvalidKeyError,
  InvalidNodeError,
  InvalidOptionError,
  type Key,
  type Node,
  NoNodesError,
  type Placement,
  UnknownNodeError,
} from "../src/index.ts";
import { nodeIds, type Subject, subjects } from "./strategies.ts";

const keys: Key[] = [
  ...Array.from({ length: 60 }, (_, i) => `key:${i}`),
  ...Array.from({ length: 30 }, (_, i) => i * 7_777_777_777),
  ...Array.from({ length: 15 }, (_, i) => Uint8Array.of(i, 1, 2)),
  "",
  "ключ",
  -1,
  new Uint8Array(0),
];

function ownersOf(placement: Placement): string[] {
  return keys.map((key) => placement.owner(key));
}

function testEach(
  title: string,
  body: (t: import("ava").ExecutionContext, subject: Subject) => void | Promise<void>,
  chosen = subjects,
): void {
  for (const subject of chosen) test(`${subject.name}: ${title}`, (t) => body(t, subject));
}

testEach("a single node owns all keys", (t, { make }) => {
  t.deepEqual(new Set(ownersOf(make(["only"]))), new Set(["only"]));
});

testEach("equal placements have the same owners and fingerprint", (t, { make }) => {
  const [a, b] = [make(nodeIds(9)), make(nodeIds(9))];
  t.deepEqual(ownersOf(a), ownersOf(b));
  t.is(a.fingerprint(), b.fingerprint());
});

testEach("the order in which nodes are given matters only for ordered strategies", (t, { make, ordered }) => {
  const [a, b] = [make(nodeIds(9)), make(nodeIds(9).reverse())];
  if (ordered) t.not(a.fingerprint(), b.fingerprint());
  else {
    t.deepEqual(ownersOf(a), ownersOf(b));
    t.is(a.fingerprint(), b.fingerprint());
    t.deepEqual(a.nodes(), b.nodes());
  }
});

testEach(
  "owners depend only on the present nodes, not on earlier ones",
  async (t, { make }) => {
    const ids = nodeIds(8);
    await fc.assert(
      fc.property(
        fc.array(fc.constantFrom(...ids), { maxLength: 30 }),
        fc.iterator(fc.nat(3), { minLength: Number.POSITIVE_INFINITY }),
        (flips, weights) => {
          const weight = (id: string) => 1 + (Number(id.at(-1)) % 3);
          const there = new Set(ids.slice(0, 3));
          const placement = make([...there].map((id) => ({ id, weight: weight(id) })));
          for (const id of flips) {
            if (there.has(id) && there.size > 1) {
              placement.remove(id);
              there.delete(id);
            } else if (!there.has(id)) {
              placement.add({ id, weight: weight(id) });
              there.add(id);
            }
            if (weights.next().value === 0) placement.owner("key");
          }
          const fresh = make([...there].sort().map((id) => ({ id, weight: weight(id) })));
          t.deepEqual(ownersOf(placement), ownersOf(fresh));
          t.is(placement.fingerprint(), fresh.fingerprint());
        },
      ),
      // history.cases.ts makes many more changes, with small tables.
      { numRuns: 1 },
    );
    return undefined;
  },
  subjects.filter(({ ordered }) => !ordered),
);

testEach("removing the last node added restores the placement", (t, { make }) => {
  const placement = make(nodeIds(7));
  const [owners, fingerprint] = [ownersOf(placement), placement.fingerprint()];
  placement.add("guest");
  t.not(placement.fingerprint(), fingerprint);
  placement.remove("guest");
  t.deepEqual(ownersOf(placement), owners);
  t.is(placement.fingerprint(), fingerprint);
});

testEach("a removed node owns no keys", (t, { make }) => {
  const placement = make(nodeIds(6));
  for (const id of ["node-0", "node-5", "node-2"]) {
    placement.remove(id);
    t.false(ownersOf(placement).includes(id));
    t.false(placement.has(id));
    for (const key of keys) t.false(placement.owners(key, 6).includes(id));
  }
  t.is(placement.size, 3);
  t.deepEqual(
    placement
      .nodes()
      .map(({ id }) => id)
      .sort(),
    ["node-1", "node-3", "node-4"],
  );
});

testEach("owners() returns different nodes, the owner first, and at most all nodes", (t, { make }) => {
  const placement = make(nodeIds(10));
  for (const key of keys) {
    for (const count of [1, 2, 3, 9, 10, 25]) {
      const owners = placement.owners(key, count);
      t.is(owners.length, Math.min(count, 10));
      t.is(new Set(owners).size, owners.length);
      t.is(owners[0], placement.owner(key));
    }
    t.deepEqual(placement.owners(key, 3), placement.owners(key, 10).slice(0, 3));
  }
});

testEach("owners() does not change the placement", (t, { make, weighted }) => {
  const placement = make(nodeIds(10).map((id, i) => ({ id, weight: weighted ? 1 + (i % 4) : 1 })));
  const before = ownersOf(placement);
  for (const key of keys) placement.owners(key, 4);
  t.deepEqual(ownersOf(placement), before);
});

testEach("replicas are in different zones as far as possible, then spread evenly", (t, { make }) => {
  const zones = ["east", "west", "north"];
  const nodes = nodeIds(9).map((id, i): Node => ({ id, zone: zones[i < 5 ? 0 : i < 8 ? 1 : 2] }));
  const placement = make(nodes);
  const zoneOf = new Map(nodes.map(({ id, zone }) => [id, zone!]));
  for (const key of keys) {
    const of = (count: number) => placement.owners(key, count).map((id) => zoneOf.get(id)!);
    t.is(placement.owners(key, 3)[0], placement.owner(key));
    t.is(new Set(of(3)).size, 3);
    t.deepEqual(of(5).filter((zone) => zone === "north").length, 1);
    t.deepEqual([...of(5)].sort(), ["east", "east", "north", "west", "west"]);
    t.deepEqual([...of(8)].sort().join(), "east,east,east,east,north,west,west,west");
  }
});

testEach("a node without a zone counts as a zone of its own", (t, { make }) => {
  const placement = make([{ id: "a", zone: "z" }, { id: "b", zone: "z" }, "c", "d"]);
  for (const key of keys) {
    const owners = placement.owners(key, 3);
    t.false(owners.includes("a") && owners.includes("b"));
  }
});

testEach(
  "ownerAt and ownersAt return the same for a key's hash as owner and owners for the key",
  (t, { make }) => {
    const placement = make(nodeIds(12));
    for (const key of keys) {
      const hash = placement.hash(key);
      t.is(placement.ownerAt(hash), placement.owner(key));
      t.deepEqual(placement.ownersAt(hash, 4), placement.owners(key, 4));
    }
    t.notThrows(() => [placement.ownerAt(0), placement.ownerAt(2 ** 32 - 1)]);
  },
);

testEach("another seed gives other owners and another fingerprint", (t, { make }) => {
  const [a, b] = [make(nodeIds(9)), make(nodeIds(9), { seed: 7 })];
  t.notDeepEqual(ownersOf(a), ownersOf(b));
  t.not(a.fingerprint(), b.fingerprint());
});

testEach("a custom hash function is used, and named in the fingerprint", (t, { make }) => {
  const constant = { name: "always-5", bytes: () => 5 };
  const placement = make(nodeIds(3), {
    hash: { name: "sum", bytes: (bytes, seed) => bytes.reduce((a, b) => a * 31 + b, seed) },
  });
  t.true(placement.fingerprint().includes("/sum,seed=0"));
  t.is(placement.owner("abc"), placement.owner(new TextEncoder().encode("abc")));
  t.is(placement.owner(258), placement.owner(Uint8Array.of(2, 1, 0, 0, 0, 0, 0, 0)));
  t.is(make(["x"], { hash: constant }).hash("anything"), 5);
});

testEach(
  "adding a node with weight and zone changes nodes, revision and fingerprint",
  (t, { make, weighted }) => {
    const placement = make(["a"]);
    const { revision } = placement;
    const fingerprint = placement.fingerprint();
    placement.add({ id: "b", zone: "z", weight: weighted ? 2.5 : 1 });
    t.not(placement.revision, revision);
    t.deepEqual(placement.nodes().at(-1), { id: "b", zone: "z", weight: weighted ? 2.5 : 1 });
    t.not(placement.fingerprint(), fingerprint);
  },
);

testEach("an empty placement throws NoNodesError", (t, { make }) => {
  const placement = make([]);
  t.is(placement.size, 0);
  t.deepEqual(placement.nodes(), []);
  t.is(typeof placement.fingerprint(), "string");
  for (const ask of [
    () => placement.owner("k"),
    () => placement.owners("k", 2),
    () => placement.ownerAt(1),
  ]) {
    t.throws(ask, { instanceOf: NoNodesError, code: "HASHING_NO_NODES" });
  }
  placement.add("first");
  t.is(placement.owner("k"), "first");
  placement.remove("first");
  t.throws(() => placement.owner("k"), { instanceOf: NoNodesError });
});

testEach("invalid nodes throw, and change nothing", (t, { make, weighted }) => {
  const placement = make(["a", "b"]);
  const [before, fingerprint] = [ownersOf(placement), placement.fingerprint()];
  const refuse = (node: unknown, instanceOf: new (...a: never[]) => Error) =>
    t.throws(() => placement.add(node as string), { instanceOf: instanceOf as never });
  refuse("a", DuplicateNodeError);
  refuse({ id: "b", weight: 1 }, DuplicateNodeError);
  for (const weight of [0, -1, Number.NaN, Infinity, -Infinity, 1e9, 1e-9, "2", null]) {
    refuse({ id: "c", weight }, InvalidNodeError);
  }
  for (const id of ["", "x".repeat(2000), "\ud800", 3, null, undefined, {}, Symbol("s")]) {
    refuse({ id }, InvalidNodeError);
  }
  for (const node of [undefined, null, 7, true, ["a"], () => "a"]) refuse(node, InvalidNodeError);
  refuse({ id: "c", zone: "" }, InvalidNodeError);
  refuse({ id: "c", zone: 3 }, InvalidNodeError);
  if (!weighted) refuse({ id: "c", weight: 2 }, InvalidNodeError);
  t.throws(() => placement.remove("unknown"), { instanceOf: UnknownNodeError });
  t.throws(() => make(["a", "a"]), { instanceOf: DuplicateNodeError });
  t.throws(() => make("abc"), { instanceOf: InvalidNodeError });
  t.throws(() => make(null as never), { instanceOf: InvalidNodeError });
  t.throws(() => make(7 as never), { instanceOf: InvalidNodeError });
  t.is(placement.size, 2);
  t.deepEqual(ownersOf(placement), before);
  t.is(placement.fingerprint(), fingerprint);
});

testEach("invalid keys, counts, hashes and options throw", (t, { make }) => {
  const placement = make(["a", "b"]);
  for (const key of [undefined, null, 1.5, Number.NaN, Infinity, 2 ** 53, {}, [], 1n, true, Symbol("k")]) {
    t.throws(() => placement.owner(key as Key), { instanceOf: InvalidKeyError });
    t.throws(() => placement.owners(key as Key, 1), { instanceOf: InvalidKeyError });
  }
  for (const count of [0, -1, 1.5, Number.NaN, Infinity, "2"]) {
    t.throws(() => placement.owners("k", count as number), { instanceOf: InvalidOptionError });
  }
  for (const hash of [-1, 2 ** 32, 0.5, Number.NaN, "1"]) {
    t.throws(() => placement.ownerAt(hash as number), { instanceOf: InvalidOptionError });
    t.throws(() => placement.ownersAt(hash as number, 1), { instanceOf: InvalidOptionError });
  }
  for (const options of [
    { seed: -1 },
    { seed: 2 ** 32 },
    { seed: 0.1 },
    { hash: {} },
    { hash: { name: "x" } },
  ]) {
    t.throws(() => make(["a"], options as never), { instanceOf: InvalidOptionError });
  }
});

testEach("any value is placed as a key or throws a HashingError", async (t, { make }) => {
  const placement = make(nodeIds(5));
  await fc.assert(
    fc.property(
      fc.oneof(fc.anything(), fc.string({ unit: anyCharacter }), fc.uint8Array(), fc.maxSafeInteger()),
      (key) => {
        try {
          t.true(placement.has(placement.owner(key as Key)));
        } catch (error) {
          t.true(error instanceof HashingError);
        }
      },
    ),
    { numRuns: depth(100) },
  );
});

test("errors have the name of their class and a stable code", (t) => {
  const error = t.throws(() => subjects[0]!.make(["a", "a"]), { instanceOf: DuplicateNodeError });
  t.is(error.name, "DuplicateNodeError");
  t.is(error.code, "HASHING_DUPLICATE_NODE");
  t.is(error.id, "a");
  t.true(new CapacityError("full") instanceof HashingError);
});

testEach("the fingerprint depends on each node's weight and zone", (t, { make, weighted }) => {
  const variants = [{}, { zone: "x" }, { zone: "y" }, ...(weighted ? [{ weight: 2 }] : [])];
  t.is(
    new Set(variants.map((more) => make([{ id: "a", ...more }, "b"]).fingerprint())).size,
    variants.length,
  );
});
