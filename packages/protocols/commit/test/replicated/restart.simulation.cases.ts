import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import {
  createCoordinator,
  keyValueSession,
  openKeyValues,
  openReplicatedKeyValues,
} from "../../src/index.ts";

/** n2 commits a write to its own store, and one to a replicated store through n1. n1 crashes when it hears the decision. */
async function crashedAtDecision(termination, key) {
  const world = new World({
    seed: 1,
    nodes: 3,
    async start(host, voters) {
      const shared = await openReplicatedKeyValues(host, { name: "shared", log: createRaft, voters });
      const own = await openKeyValues(host, { name: "own" });
      const options = termination === "replicated" ? { termination, log: createRaft, voters } : {};
      const coordinator = await createCoordinator(host, { ...options, participants: [shared, own] });
      return { shared, own, coordinator };
    },
  });
  await world.runFor(2_000);
  world.crashAt("n1", "commit:hear-decision", 1);
  const outcome = await world.call("n2", ({ coordinator, own }) =>
    coordinator.transaction(
      async (tx) => {
        await tx.on({ node: "n1", name: "shared", session: keyValueSession }).put("x", 1);
        await tx.on(own).put("x", 1);
      },
      { key, answer: "decided" },
    ),
  );
  await world.until(() => !world.isUp("n1"), 1_000);
  return { world, outcome };
}

const undelivered = (world) => world.call("n2", ({ coordinator }) => coordinator.metrics().undelivered);
const stored = (world) => world.call("n2", ({ shared }) => shared.get("x"));

for (const [termination, key] of [["coordinator"], ["replicated", "order 1"]])
  test(`a replicated store commits what its node has prepared before a restart, with termination ${termination}`, async (t) => {
    const { world, outcome } = await crashedAtDecision(termination, key);
    t.is(outcome.status, "committed");
    t.false(world.isUp("n1"));
    world.start("n1");
    await world.runFor(5_000);
    t.is(await stored(world), 1);
    t.is(await undelivered(world), 0);
    t.deepEqual(world.failures, []);
  });

test("a node restarts without its store's majority, and the store commits once the majority returns", async (t) => {
  const { world } = await crashedAtDecision("coordinator");
  world.crash("n3", "process");
  world.crash("n2", "process");
  world.start("n1");
  const alone = await world.call("n1", ({ coordinator, own }) =>
    coordinator.transaction((tx) => tx.on(own).put("y", 1)),
  );
  t.is(alone.status, "committed");
  world.start("n2");
  await world.runFor(15_000);
  t.is(await stored(world), 1);
  t.is(await undelivered(world), 0);
  t.deepEqual(world.failures, []);
});

test("a late copy of an operation does not abort what its node has prepared before a restart", async (t) => {
  const { world } = await crashedAtDecision("coordinator");
  world.crash("n2", "process");
  world.start("n1");
  await world.runFor(5_000);
  const [{ transaction }] = await world.call("n1", ({ shared }) => shared.recover());
  await world.call("n1", async ({ shared }) => {
    await shared.perform(transaction, { op: "put", key: "x", value: 1 });
    await shared.abort(transaction);
  });
  world.start("n2");
  await world.runFor(15_000);
  t.is(await stored(world), 1);
  t.deepEqual(world.failures, []);
});

test("after a restart with empty voters, a transaction still cannot write to a store through two nodes", async (t) => {
  let voters = ["n1", "n2", "n3"];
  const world = new World({
    seed: 1,
    nodes: 3,
    async start(host) {
      const shared = await openReplicatedKeyValues(host, { name: "shared", log: createRaft, voters });
      return { shared, coordinator: await createCoordinator(host, { participants: [shared] }) };
    },
  });
  await world.runFor(2_000);
  voters = [];
  for (const id of world.ids) world.crash(id, "process");
  for (const id of world.ids) world.start(id);
  await world.runFor(5_000);
  const outcome = await world.call("n1", ({ coordinator, shared }) =>
    coordinator.transaction(async (tx) => {
      await tx.on(shared).put("x", 1);
      await tx.on({ node: "n2", name: "shared", session: keyValueSession }).put("y", 1);
    }),
  );
  t.is(outcome.status, "aborted");
  t.regex(outcome.error.message, /through several nodes/);
  t.is(await stored(world), undefined);
});

test("a node with empty voters looks for the prepared branches of the log's voters", async (t) => {
  let owners: unknown;
  const world = new World({
    seed: 1,
    nodes: 3,
    async start(host, all) {
      const isLate = host.id === "n3";
      const list = (voters) => async () => {
        if (isLate) owners = voters();
        return [];
      };
      const database = Object.assign(await openKeyValues(host, { name: "database" }), {
        deployment: "shop",
        peerBranches: (_, voters) => ({ list: list(voters) }),
      });
      const voters = isLate ? [] : all.slice(0, 2);
      return createCoordinator(host, {
        termination: "replicated",
        log: createRaft,
        voters,
        participants: [database],
      });
    },
  });
  await world.runFor(3_000);
  await world.call("n1", (coordinator) => coordinator.addVoter("n3"));
  await world.runFor(10_000);
  t.deepEqual(owners, ["n1", "n2", "n3"]);
});

test("a replicated store recovers on a node that has not joined its group yet", async (t) => {
  const start = (host) => openReplicatedKeyValues(host, { name: "shared", log: createRaft, voters: [] });
  const world = new World({ seed: 1, nodes: 1, start });
  await world.runFor(100);
  t.deepEqual(await world.call("n1", (store) => store.recover()), []);
});
