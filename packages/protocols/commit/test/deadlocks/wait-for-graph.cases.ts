import test from "ava";
import { closesCycle, rootFinder, stuckEdges } from "../../src/core/wait-for-graph.ts";
import { ConnectionQueue } from "../../src/participants/connection-queue.ts";
import { alert } from "../../src/participants/waits.ts";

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

/** Five transactions ask for a pool's only connection, which is free after `act`. Returns who got it, and the errors. */
async function serve(act, queueLimit = 9) {
  const requests = [];
  let isFree = false;
  const connection = {
    release() {
      isFree = requests.length === 0;
      requests.shift()?.(connection);
    },
  };
  const connect = async () => {
    if (requests.length >= queueLimit) throw "limit";
    if (!isFree) return new Promise((resolve) => requests.push(resolve));
    isFree = false;
    return connection;
  };
  const queue = ConnectionQueue.of({}, { size: 1, connect, queued: () => requests.length });
  const claims = [3, 5, 4, 2, 1].map((start) => ({ id: `a:log:${start}:0`, start, spans: () => true }));
  const served = [];
  const all = Promise.allSettled(
    claims.map(async (claim) => {
      await queue.forTransaction(claim);
      served.push(claim.start);
      queue.withdraw(claim);
      connection.release();
    }),
  );
  await act(queue, claims);
  connection.release();
  return [served, (await all).flatMap(({ reason }) => reason ?? [])];
}

test("after a deadlock, a full pool serves its oldest waiter next, and skips one that has ended", async (t) => {
  const [served] = await serve((queue, claims) => {
    queue.withdraw(claims[3]);
    return queue.observer.report({ clock: { now: () => 0 } }, {}, { from: "a", ids: [], posted: [alert] });
  });
  t.deepEqual(served, [1, 3, 4, 5]);
});

test("a pool's own limit on waiting applies to running transactions", async (t) => {
  t.deepEqual(await serve(() => {}, 3), [
    [3, 5, 4],
    ["limit", "limit"],
  ]);
});

test("a transaction keeps its place if the participant borrows its connection", async (t) => {
  const [served] = await serve((queue) => void queue.first().then((one) => queue.giveBack(one, true)));
  t.deepEqual(served, [3, 5, 4, 2, 1]);
});
