import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { createMutex } from "../src/index.ts";

const options = { lostAfterMs: 1_000, hopIntervalMs: 50 };

/** Lets n2 hold the lock for a while. */
const occupy = (world) =>
  new Promise((resolve) => {
    world.on("n2", async (mutex) => {
      const held = await mutex.acquire();
      world.at(world.now + 20, () => world.on("n2", () => held[Symbol.dispose]()));
      world.on("n1", () => resolve());
    });
  });

const situations = { "of a free lock": async () => {}, "of a lock that another node holds": occupy };

const acquisition = test.macro(async (t, algorithm, prepare) => {
  const world = new World({
    seed: 1,
    nodes: 3,
    start: (host, nodes) => createMutex(host, { ...options, nodes, algorithm }),
  });
  await world.runFor(2_000);
  const failed = await interruptCall(world, {
    at: "n1",
    prepare: () => prepare(world),
    async call(mutex, wait) {
      using held = await mutex.acquire(wait);
      t.false(held.signal.aborted);
    },
    left: (mutex) => {
      const { held, waiting } = mutex.metrics();
      return { held, waiting, others: world.node("n2").metrics().waiting };
    },
  });
  t.true(failed >= 3);
  // The other nodes do not wait for the interrupted calls either.
  let entered = false;
  world.on("n2", async (mutex) => {
    using _ = await mutex.acquire();
    entered = true;
  });
  t.true(await world.until(() => entered, 5_000));
  t.deepEqual(world.failures, []);
});

for (const algorithm of ["ricart-agrawala", "maekawa", "token-ring"])
  for (const [situation, prepare] of Object.entries(situations))
    test(
      `${algorithm}: an interrupted acquisition ${situation} leaves nothing behind`,
      acquisition,
      algorithm,
      prepare,
    );

for (const algorithm of ["ricart-agrawala", "maekawa"])
  test(`${algorithm}: a node withdraws its request when its last caller gives up`, async (t) => {
    const world = new World({
      seed: 1,
      nodes: 3,
      start: (host, nodes) => createMutex(host, { nodes, algorithm }),
    });
    await world.runFor(1_000);
    world.on("n2", (mutex) => void mutex.acquire());
    await world.runFor(100);
    const codes = [];
    world.on("n1", (mutex) => {
      for (const timeoutMs of [50, 100]) mutex.acquire({ timeoutMs }).catch(({ code }) => codes.push(code));
    });
    await world.runFor(200);
    t.deepEqual(codes, ["MUTEX_NOT_ENTERED", "MUTEX_NOT_ENTERED"]);
    const sent = world.node("n1").metrics().messages_sent_total;
    await world.runFor(2_000);
    t.is(world.node("n1").metrics().messages_sent_total, sent);
  });
