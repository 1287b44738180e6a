import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { createStore } from "@coterie/store";
import { createTasks } from "@coterie/tasks";
import test from "ava";
import { createObjects } from "../../src/index.ts";
import { connectTasks, defineWorkflow } from "../../src/workflows/index.ts";
import { resultOf } from "../support/runs.ts";

const voters = ["n1", "n2", "n3"];
const sleep = ({ clock }, ms) => new Promise((resolve) => clock.wake(clock.now() + ms, resolve));

/** Three nodes in virtual time. `define` returns a node's workflow. With `work`, a fourth node works on the task "resize". */
async function cluster(define, work = undefined) {
  const world = new World({
    seed: "workflows",
    nodes: work ? 4 : 3,
    async start(host) {
      const log = { log: createRaft, voters, votes: host.id !== "n4" };
      const tasks = work && createTasks(host, await createQueues(host, log));
      if (host.id === "n4") {
        await tasks.configure("resize", { attemptsMax: 1 });
        await tasks.work("resize", (task) => work(host, task), { concurrency: 1 });
        return { tasks };
      }
      const objects = await createObjects(host, await createStore(host, log), {
        flow: defineWorkflow(define(host)),
      });
      if (tasks) await connectTasks(objects, tasks);
      return objects;
    },
  });
  const ask = async (id, act) => {
    let ending = null;
    await world.until(() => world.node(id) !== undefined, 30_000);
    world.on(id, (node) => {
      act(node).then(
        (value) => (ending = { value }),
        (error) => (ending = { error }),
      );
    });
    await world.until(() => ending !== null, 60_000);
    if (!ending || ending.error) throw ending?.error ?? new Error("The call has not ended.");
    return ending.value;
  };
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 30_000);
  return { world, ask, start: (id, input) => ask("n1", (objects) => objects.get("flow", id).start(input)) };
}

const other = (id) => voters.find((voter) => voter !== id);

test("workflows: of two overlapping owners, only one records a result, and both have the same key", async (t) => {
  const attempts = [];
  const later = [];
  const { world, ask, start } = await cluster((host) => ({
    async run(run) {
      const winner = await run.step("first", async ({ idempotencyKey: key }) => {
        attempts.push({ node: host.id, key });
        await sleep(host, 1_000);
        return host.id;
      });
      await run.step("second", () => later.push(winner));
      return winner;
    },
  }));
  await start("1");
  await world.until(() => attempts.length === 1, 1_000);
  const { node } = attempts[0];
  const heal = world.partition(
    [node],
    voters.filter((id) => id !== node),
  );
  const winner = await ask(other(node), (objects) => resultOf(objects, "flow", "1"));
  heal();
  await world.runFor(5_000);
  t.not(winner, node);
  t.is(await ask(node, (objects) => resultOf(objects, "flow", "1")), winner);
  t.deepEqual(later, [winner]);
  t.is(attempts.at(-1).key, attempts[0].key);
});

test("workflows: a run continues without a call after the whole cluster was down", async (t) => {
  const log = [];
  const { world, start } = await cluster((host) => ({
    async run(run) {
      for (const name of ["a", "b", "c"]) await run.step(name, () => log.push(name) && sleep(host, 500));
    },
  }));
  await start("1");
  await world.until(() => log.length === 2, 5_000);
  for (const id of voters) world.crash(id);
  await world.runFor(60_000);
  for (const id of voters) world.start(id);
  await world.until(() => log.includes("c"), 15_000);
  t.deepEqual(log, ["a", "b", "b", "c"]);
});

test("workflows: a task is done once although the waiting node crashes; failures and cancellations arrive [slow]", async (t) => {
  const done = [];
  let owner = "";
  const { world, ask, start } = await cluster(
    (host) => ({
      async run(run, photo) {
        await run.step("where", () => (owner = host.id));
        return run.task("resize", photo);
      },
    }),
    async (host, { input }) => {
      done.push(input);
      if (input === "broken") throw new Error("not a photo");
      await sleep(host, 3_000);
      return `small ${input}`;
    },
  );
  await start("bad", "broken");
  await t.throwsAsync(
    ask("n2", (objects) => resultOf(objects, "flow", "bad")),
    { message: /not a photo/ },
  );
  await start("good", "cat");
  await world.until(() => done.length === 2, 5_000);
  const waiting = owner;
  await ask("n4", ({ tasks }) => tasks.pause("resize"));
  await start("cancelled", "dog");
  await world.runFor(200);
  t.like(await ask("n4", ({ tasks }) => tasks.counts("resize")), { waiting: 1 });
  await ask("n1", (objects) => objects.get("flow", "cancelled").cancel());
  await world.runFor(200);
  t.like(await ask("n4", ({ tasks }) => tasks.counts("resize")), { waiting: 0, running: 1 });
  await ask("n4", ({ tasks }) => tasks.resume("resize"));
  world.crash(waiting);
  t.is(await ask(other(waiting), (objects) => resultOf(objects, "flow", "good")), "small cat");
  t.deepEqual(done, ["broken", "cat"]);
});

test("workflows: during a rolling upgrade, old runs end with the old code, and new runs take the new code [slow]", async (t) => {
  const upgraded = new Set();
  const version = (name) => async (run) => {
    await run.step(name, () => {});
    await run.waitForEvent("go");
    return name;
  };
  const { world, ask, start } = await cluster((host) =>
    upgraded.has(host.id)
      ? { version: 2, run: version("new"), earlier: { 1: version("old") } }
      : { run: version("old") },
  );
  for (const id of ["a", "b"]) await start(id);
  upgraded.add("n3");
  world.crash("n3");
  world.start("n3");
  await world.runFor(10_000);
  for (const id of ["c", "d", "e"]) await start(id);
  const results = [];
  for (const id of "abcde") {
    await ask("n2", (objects) => objects.get("flow", id).send("go"));
    results.push(await ask("n1", (objects) => resultOf(objects, "flow", id)));
  }
  t.deepEqual(results, ["old", "old", "new", "new", "new"]);
});
