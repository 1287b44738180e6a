import test from "ava";
import { closesCycle, rootsOf, stuckEdges } from "../../src/core/wait-for-graph.ts";

/** Each edge is written as `held>awaited@rank`. Odd resources are pools. */
function victimsOf(text) {
  const stuck = stuckEdges(text.split(" ").map((edge) => edge.split(/[>@]/).map(Number)));
  return stuck.filter((edge) => closesCycle(edge, stuck)).map(([held]) => held);
}

test("only the youngest transaction of a cycle gives way", (t) => {
  t.deepEqual(victimsOf("2>4@1 4>6@3 6>2@2 8>2@9"), [4]);
  t.deepEqual(victimsOf("2>4@1 4>2@1"), [4]);
  t.deepEqual(victimsOf("2>4@1 4>6@3 6>8@2"), []);
});

test("a wait for a pool is stuck only if all holders are", (t) => {
  t.deepEqual(victimsOf("2>1@5 1>4@0 1>6@0 4>2@1"), []);
  t.deepEqual(victimsOf("2>1@5 1>4@0 1>6@0 4>2@1 6>2@2"), [2]);
});

test("a queue for a lock waits for its holders, and a cycle within a server has none", (t) => {
  const blockers = { a: ["b"], b: ["c", "d"], x: ["y"], y: ["x"] };
  t.deepEqual(
    ["a", "c", "x"].map((one) => rootsOf(one, (name) => blockers[name] ?? [])),
    [["c", "d"], [], []],
  );
});
