// How leases, watches and the store itself end, and what they leave behind.
import { getEventListeners } from "node:events";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createStore } from "../src/index.ts";

async function open(nodes, groups) {
  const world = new World({
    seed: 1,
    nodes,
    start: (host, voters) => createStore(host, { log: createRaft, voters, groups }),
  });
  await world.until(() => world.ids.every((id) => world.node(id)?.status().leader != null), 10_000);
  /** Does something on the first node, and resolves with its result or the name of its error. */
  const call = async (act) => {
    const results = [];
    world.on("n1", async (store) =>
      results.push(await Promise.resolve(act(store)).catch(({ name }) => name)),
    );
    if (!(await world.until(() => results.length > 0, 5_000))) throw new Error("the call does not end");
    return results[0];
  };
  return { world, call };
}

/** Starts a watch that waits for a change. `ending` gets what its first call ends with. */
function waiting(store) {
  const watch = store.watch("quiet");
  const state = { watch, ending: undefined };
  watch
    .next()
    .then(
      ({ done }) => done,
      ({ name, message }) => `${name} ${message}`,
    )
    .then((ending) => Object.assign(state, { ending }));
  return state;
}

test("a closed store ends its watches, loses its leases at their deadline, and leaves no timer and no listener", async (t) => {
  for (const groups of [undefined, 2]) {
    const { world, call } = await open(1, groups);
    const lease = await call((store) => store.lease({ ttlMs: 3_000 }));
    const disposed = await call((store) => store.lease({ ttlMs: 30_000 }));
    const watch = await call(waiting);
    await call((store) => store[Symbol.asyncDispose]());
    await call(() => disposed[Symbol.asyncDispose]());
    await world.runFor(2_000);
    t.false(lease.lost.aborted);
    await world.runFor(700);
    t.is(lease.lost.reason?.name, "LeaseLostError");
    const { events } = world;
    await world.runFor(60_000);
    t.deepEqual([world.events - events, disposed.lost.aborted, world.failures], [0, false, []]);
    t.regex(watch.ending, /^StoppedError/);
    // The host's register of groups stays.
    t.is(getEventListeners(world.host("n1").failed, "abort").length, 1);
  }
});

test("a waiting watch ends when it is disposed of, and with the error when its host fails", async (t) => {
  const { world, call } = await open(1);
  const [disposed, other] = [await call(waiting), await call(waiting)];
  await call(() => disposed.watch[Symbol.asyncDispose]());
  t.deepEqual(
    [disposed.ending, other.ending, world.node("n1").metrics().store_watches_waiting],
    [true, undefined, 1],
  );
  await call(async () => {
    world.host("n1").fail(new Error("the disk has failed"));
    for (let i = 0; i < 50; i++) await undefined;
  }).catch(() => {});
  t.regex(other.ending, /the disk has failed/);
});

test("a lease that is revoked or lost is renewed no more, and another lease stays", async (t) => {
  const { world, call } = await open(3);
  const lease = (ttlMs) => call((store) => store.lease({ ttlMs }));
  const [revoked, short, long] = [await lease(900), await lease(900), await lease(600_000)];
  await call(() => revoked[Symbol.asyncDispose]());
  const heal = world.partition(["n1"], ["n2", "n3"]);
  await world.runFor(3_000);
  heal();
  await world.runFor(3_000);
  t.deepEqual(
    [revoked, short, long].map(({ lost }) => lost.aborted),
    [false, true, false],
  );
  const { commitIndex } = world.node("n1").status();
  await world.runFor(900);
  t.like(world.node("n1").status(), { commitIndex });
  t.is(world.node("n1").metrics().store_leases, 1);
});
