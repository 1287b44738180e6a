import { calmRaft } from "@coterie/raft/test/calm-raft";
import test from "ava";
import { createQueues } from "../../src/index.ts";
import { nodeOf, roleWorld } from "../support/role-world.ts";

const ids = ["n1", "n2", "n3"];
const voters = ids.map(nodeOf);

/** Three members, which record when they get each message. */
async function began() {
  const got = {};
  const world = roleWorld({
    seed: "delays",
    ids,
    open: (host) => createQueues(host, { log: calmRaft, voters }),
    start(queues) {
      const receive = ({ body }) => {
        got[body] = Math.round(world.now / 1_000);
      };
      queues.open("q", { timeoutMs: Number.POSITIVE_INFINITY }).then(
        (queue) => queue.notify(receive),
        () => {},
      );
      return queues;
    },
  });
  await world.run(5_000);
  const put = (id, body, options) => world.on(id, (queues) => void queues.existing("q").put(body, options));
  return { world, got, put };
}

test("delays count through a time in which all nodes were down, even if one stays down", async (t) => {
  const { world, got, put } = await began();
  put("n1", "overdue", { delayMs: 20_000 });
  put("n2", "later", { delayMs: 95_000 });
  await world.run(7_000);
  for (const id of voters) world.crash(id);
  await world.run(60_000);
  for (const id of ["n1", "n2"]) world.start(nodeOf(id));
  await world.run(110_000);
  t.true(got.overdue >= 60 && got.overdue <= 75, `${got.overdue}`);
  t.is(got.later, 100);
});

test("delays count through a time without a majority, and no step of a wall clock shortens them [slow]", async (t) => {
  const { world, got, put } = await began();
  put("n1", "x", { delayMs: 95_000 });
  await world.run(7_000);
  for (const id of voters) world.jump(id, 3_600_000);
  const heal = world.partition(...voters.map((id) => [id]));
  await world.run(40_000);
  heal();
  await world.run(150_000);
  t.true(got.x >= 100 && got.x <= 101, `${got.x}`);
});

test("one entry makes any number of delays count through downtime, and shortens no delay that begins after it [slow]", async (t) => {
  const { world, got, put } = await began({ n1: 5, n2: 5, n3: 5 });
  const week = { delayMs: 7 * 86_400_000 };
  put("n2", "early", { delayMs: 105_000 });
  for (let i = 0; i < 3; i++)
    world.on("n1", (queues) => void queues.existing("q").putAll(Array(1_000).fill(0), week));
  await world.run(10_000);
  put("n2", "later", { delayMs: 90_000 });
  await world.run(12_000);
  for (const id of voters) world.crash(id);
  await world.run(60_000);
  for (const id of ["n1", "n2"]) world.start(nodeOf(id));
  await world.run(60_100);
  put("n1", "new", { delayMs: 20_000 });
  await world.run(120_000);
  world.on("n1", ({ machine: { state } }) => {
    t.true(state.timers.shift.offsetMs >= 48_000);
    const kept = [...state.messages.values()].filter((one) => one.shiftedAt === one.availableAt);
    t.is(kept.length, 3_000, "no delay was rewritten after the downtime");
  });
  t.like(got, { later: 100, early: 110 });
  // A client may need a second to connect again.
  t.true(got.new === 80 || got.new === 81, `${got.new}`);
});
