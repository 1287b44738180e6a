import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";

const roundTripMs = 60;
const fixed = (minMs) => ({ minMs, meanMs: 0 });

// The round trips in series: of a write and a read on the leader, and then on the last node.
for (const [name, nodes, isOneDistant, expected] of [
  ["three distant voters", 3, false, [1, 1, 2, 1]],
  ["three voters, of which one is distant", 3, true, [0, 0, 1, 1]],
  ["five distant voters", 5, false, [1, 1, 2, 2]],
  ["five voters, of which one is distant", 5, true, [0, 0, 1, 1]],
])
  test(`round trips with ${name}`, async (t) => {
    const last = `n${nodes}`;
    const counter = { initial: { n: 0 }, apply: (state) => ++state.n, query: (state) => state.n };
    const world = new World({
      seed: 1,
      nodes,
      start: (host, voters) => createRaft(host, { group: "g", voters, stateMachine: stateMachine(counter) }),
      disk: { read: fixed(0), write: fixed(0), sync: fixed(1) },
      network: (...ends) => ({ delay: fixed(isOneDistant && !ends.includes(last) ? 0.01 : roundTripMs / 2) }),
    });
    await world.runFor(3_000);
    const { leader } = world.node("n1").status();
    if (leader !== "n1") await world.call(leader, (node) => node.transferLeadership("n1"));
    const counts = [];
    for (const id of ["n1", last])
      for (const call of ["propose", "read"]) {
        await world.runFor(317);
        const began = world.now;
        const endedAt = await world.call(id, (node) => node[call](1).then(() => world.now));
        counts.push(Math.round((4 * (endedAt - began)) / roundTripMs) / 4);
      }
    t.deepEqual(counts, expected);
  });
