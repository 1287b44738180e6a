import { sleep } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { ConflictError, createCoordinator, keyValues, openReplicatedKeyValues } from "../../src/index.ts";

async function cluster() {
  const world = new World({
    seed: 1,
    nodes: 3,
    async start(host, voters) {
      const open = (name) => openReplicatedKeyValues(host, { name, log: createRaft, voters });
      const [a, b, c, d] = [
        await open("a"),
        await open("b"),
        keyValues({ name: "c" }),
        keyValues({ name: "d" }),
      ];
      const coordinator = await createCoordinator(host, { participants: [a, b, c, d] });
      return { a, b, c, d, coordinator, pause: (ms) => sleep(host.clock, ms) };
    },
  });
  await world.runFor(2_000);
  return world;
}

const change = (world, work) =>
  world.call("n1", ({ a, coordinator }) => coordinator.transaction((tx) => work(tx.on(a))));

test("a function on a node that is behind sees an earlier commit in its first attempt [slow]", async (t) => {
  const world = await cluster();
  world.crash("n3", "process");
  await world.runFor(2_000);
  await change(world, (a) => a.put("x", 100));
  world.start("n3");
  const outcome = await world.call("n3", ({ a, coordinator }) =>
    coordinator.transaction((tx) => tx.on(a).get("x")),
  );
  t.like(outcome, { status: "committed", result: 100 });
});

for (const [first, second] of ["aa", "ab", "ac", "ca", "cd"])
  test(`a function that throws after a torn read of the stores ${first} and ${second} runs again [slow]`, async (t) => {
    const world = await cluster();
    const seen = [];
    const outcome = await world.call("n1", async ({ coordinator, pause, ...stores }) => {
      // The writer is older, so it takes the reader's locks.
      const written = coordinator.transaction(async (tx) => {
        await pause(200);
        await tx.on(stores[first]).put("x", 1);
        await tx.on(stores[second]).put("y", 1);
      });
      await pause(10);
      const refuse = async (tx) => {
        const x = (await tx.on(stores[first]).get("x")) ?? 0;
        await written;
        seen.push(`${x} ${await tx.on(stores[second]).get("y")}`);
        throw new Error(seen.at(-1));
      };
      return coordinator.transaction(refuse, { attemptsMax: 5 });
    });
    t.deepEqual(seen, ["0 1", "1 1"]);
    t.like(outcome, { reason: "thrown", error: { message: "1 1" } });
  });

for (const method of ["validateReads", "prepare"])
  test(`${method} notices that a missing key has existed in the meantime [slow]`, async (t) => {
    const world = await cluster();
    for (const key of ["x", "y"]) await world.call("n3", ({ a }) => a.perform(key, { op: "get", key }));
    await change(world, (a) => a.put("x", 1));
    await change(world, (a) => Promise.all([a.delete("x"), a.delete("y")]));
    const check = (id) => world.call("n3", ({ a }) => a[method](id, ["n3/c"]));
    if (method === "validateReads") t.false(await check("x"));
    else await t.throwsAsync(check("x"), { instanceOf: ConflictError });
    t.truthy(await check("y"));
  });

test("a store that was only read keeps its locks until a replicated store has locked the writes [slow]", async (t) => {
  const world = await cluster();
  const outcomes = await world.call("n1", async ({ a, c, coordinator, pause }) => {
    const prepare = a.prepare.bind(a);
    a.prepare = async (...values) => {
      a.prepare = prepare;
      await pause(500);
      return prepare(...values);
    };
    const copy = (from, to) =>
      coordinator.transaction(
        async (tx) => {
          const value = ((await tx.on(from).get("x")) ?? 0) + 1;
          await tx.on(to).put("x", value);
          return value;
        },
        { attemptsMax: 5 },
      );
    return Promise.all([copy(c, a), pause(100).then(() => copy(a, c))]);
  });
  // With write skew, both results would be 1.
  t.deepEqual(outcomes.map(({ result }) => result).sort(), [1, 2]);
});
