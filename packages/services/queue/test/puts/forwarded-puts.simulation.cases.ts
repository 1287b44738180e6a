import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createQueues } from "../../src/index.ts";

const voters = ["n1", "n2", "n3"];

/** A node without a vote puts twice every 100 ms, while its member pauses. Returns the ids of the confirmed puts, in call order. */
async function putDuringPause(options) {
  using world = new World({
    seed: 1,
    nodes: 4,
    start: (host) => createQueues(host, { log: createRaft, voters, votes: voters.includes(host.id) }),
  });
  const queue = await world.call("n4", (queues) => queues.open("q"));
  await world.call("n4", () => queue.put(-1, options));
  const ids = [];
  const put = (i) =>
    queue.put(i, options).then(
      (id) => (ids[i] = id),
      () => {},
    );
  for (let i = 0; i < 25; i++) {
    if (i === 2) world.pause("n1");
    if (i === 17) world.resume("n1");
    world.on("n4", () => void [2 * i, 2 * i + 1].map(put));
    await world.runFor(100);
  }
  await world.runFor(2_000);
  return ids;
}

test("forwarded puts: those with a key are confirmed only in their order when their member pauses", async (t) => {
  const ids = await putDuringPause({ key: "k" });
  t.deepEqual(
    ids.flat(),
    ids.flat().sort((one, other) => one - other),
  );
  t.is(ids.slice(20).flat().length, 30);
});

test("forwarded puts: those without a key wait for a member that pauses", async (t) => {
  t.is((await putDuringPause({})).flat().length, 50);
});
