import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import test from "ava";
import { nodeOf, roleWorld } from "../support/through-clients.ts";

/** Three processes in virtual time. `n3` has three workers and holds a task of the name `slow`. */
async function start() {
  const world = roleWorld({
    seed: "closing",
    count: 3,
    open: (host, voters) => createQueues(host, { log: createRaft, voters, leaseMs: 60_000 }),
  });
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  /** Resolves with the result, or with undefined if there is none within the time. */
  const ask = async (id, act, withinMs = 10_000) => {
    const results = [];
    world.on(id, (node) => void act(node).then((result) => results.push(result)));
    await world.until(() => results.length > 0, withinMs);
    return results[0];
  };
  const workers = [];
  await ask("n3", async ({ tasks }) => {
    for (const name of ["a", "b"]) workers.push(await tasks.work(name, () => {}));
    await tasks.work("slow", () => new Promise(() => {}));
    await tasks.add("slow", null);
  });
  await world.runFor(500);
  const close = async ({ tasks, queues }) => {
    for (const worker of workers) await worker.close();
    await tasks.close({ timeoutMs: 100 });
    await queues[Symbol.asyncDispose]();
    return "closed";
  };
  return { world, ask, close };
}

test("without a majority, the workers and queues of a process share one wait when they close", async (t) => {
  const { world, ask, close } = await start();
  for (const id of ["n1", "n2"]) world.crash(nodeOf(id));
  t.is(await ask("n3", close, 3_500), "closed");
});

test("with a majority, a process that closes gives back its tasks at once, even if another process has just failed", async (t) => {
  const { world, ask, close } = await start();
  const { leader } = world.node(nodeOf("n3")).queues.log.status();
  const [failed, other] = leader === nodeOf("n2") ? ["n2", "n1"] : ["n1", "n2"];
  world.crash(nodeOf(failed));
  t.is(await ask("n3", close), "closed");
  await world.runFor(100);
  world.start(nodeOf(failed));
  t.like(await ask(other, ({ tasks }) => tasks.counts("slow")), { waiting: 1, running: 0 });
});
