import { placeReplicas } from "@coterie/hashing";
import test from "ava";
import * as fc from "fast-check";
import { isListing, type Query } from "../../src/core/commands.ts";
import { common, contains, keysWithPrefix } from "../../src/core/key-range.ts";

const groups = Array.from({ length: 12 }, (_, i) => `group ${i}`);
const node = (id: string) => ({ id, zone: id[0]! });
const nodes = ["a1", "a2", "b1", "b2", "c1", "c2"].map(node);

test("replicas are spread evenly over nodes, and each shard's over zones", (t) => {
  const placed = placeReplicas(groups, nodes, 3);
  for (const ids of placed) t.is(new Set(ids.map((id) => id[0])).size, 3);
  for (const { id } of nodes) t.true(placed.filter((ids) => ids.includes(id)).length <= 7);
  t.deepEqual(placeReplicas(groups, [...nodes].reverse(), 3), placed, "all nodes compute the same");
});

test("with fewer zones or nodes than replicas, each node still has at most one replica of a shard", (t) => {
  for (const some of [nodes.slice(0, 4), nodes.slice(0, 2)])
    for (const ids of placeReplicas(groups, some, 3)) {
      t.is(ids.length, Math.min(3, some.length));
      t.is(new Set(ids).size, ids.length);
    }
});

test("the intersection of ranges may be empty", (t) => {
  const range = (from: string, to: string | null) => ({ from, to });
  t.deepEqual(common(range("a", null), range("b", "d")), range("b", "d"));
  t.deepEqual(common(range("a", "c"), range("b", null)), range("b", "c"));
  t.deepEqual(common(range("a", "c"), range("", "b")), range("a", "b"));
  t.deepEqual(common(range("c", "d"), range("a", "b")), range("c", "c"));
});

test("a prefix selects exactly the keys that begin with it", async (t) => {
  const bytes = fc
    .array(fc.constantFrom("\0", "a", "b", "\xfe", "\xff"), { maxLength: 4 })
    .map((all) => all.join(""));
  await fc.assert(
    fc.property(bytes, bytes, (prefix, key) => {
      t.is(contains(keysWithPrefix(prefix), key), key.startsWith(prefix));
    }),
    { numRuns: 200 },
  );
});

test("only a query for one range can be answered in pages", (t) => {
  const get = { type: "get", keys: { from: "", to: null }, limit: 1 } as const;
  const query: Query = { revision: 0, if: [], do: [get], else: [] };
  t.true(isListing(query));
  t.false(isListing({ ...query, do: [get, get] }));
  t.false(isListing({ ...query, do: [{ type: "nested", if: [], do: [get], else: [] }] }));
  t.false(isListing({ ...query, if: [{ keys: get.keys, target: "version", relation: ">", operand: 0 }] }));
});
