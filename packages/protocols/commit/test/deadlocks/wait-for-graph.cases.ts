import test from "ava";
import { closesCycle, rootFinder, stuckEdges } from "../../src/core/wait-for-graph.ts";
import { ConnectionQueue } from "../../src/participants/connection-queue.ts";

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
  t.deepEqual(["a", "c", "x"].map(rootFinder((name) => blockers[name] ?? [], String)), [["c", "d"], [], []]);
});

test("the search reads each wait once, and drops long chains before and behind a cycle", (t) => {
  let reads = 0;
  const rootsOf = rootFinder((i) => (++reads && i > 0 ? [i - 1, 0] : []), String);
  const chain = Array.from({ length: 1_000 }, (_, i) => 1_000 - i);
  t.deepEqual([...new Set(chain.flatMap(rootsOf)), reads], ["0", 1_001]);
  t.is(stuckEdges([...chain.map((i) => [2 * i, 2 * i + 2, i]), [502, 500, 0]]).length, 2);
});

test("a full pool serves its oldest waiter next, and skips one that has ended", async (t) => {
  const queue = ConnectionQueue.of({}, { size: 1, connect: async () => ({ release() {} }) });
  const claims = [3, 5, 4, 2, 1].map((start) => ({ id: `a:log:${start}:0`, start, spans: () => true }));
  const served = [];
  const all = claims.map(async (claim) => {
    await queue.forTransaction(claim);
    served.push(claim.start);
    queue.withdraw(claim);
  });
  queue.withdraw(claims[3]);
  await Promise.allSettled(all);
  t.deepEqual(served, [3, 1, 4, 5]);
});
