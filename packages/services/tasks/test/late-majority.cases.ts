import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createTasks } from "../src/index.ts";

test("first calls wait for a majority for as long as the caller allows", async (t) => {
  const outcomes = {};
  const start = async (host, voters) => {
    const queues = await createQueues(host, { log: createRaft, voters });
    if (host.id !== "n1") return;
    const tasks = createTasks(host, queues);
    const calls = {
      open: queues.open("mails", { timeoutMs: Infinity }).then(({ name }) => name),
      work: tasks.work("double", ({ input }) => input * 2, { startTimeoutMs: 60_000 }).then(() => "works"),
      run: tasks.run("double", 21, { timeoutMs: 60_000 }),
      add: tasks.add("other", 1, { timeoutMs: 60_000 }).then(() => "added"),
      impatient: queues.open("others"),
    };
    for (const [name, call] of Object.entries(calls))
      call.catch((error) => error.name).then((outcome) => (outcomes[name] = outcome));
  };
  const world = new World({ seed: 1, nodes: 3, start });
  const heal = world.partition(["n1"], ["n2"], ["n3"]);
  await world.runFor(25_000);
  heal();
  await world.runFor(15_000);
  t.deepEqual(outcomes, { open: "mails", work: "works", run: 42, add: "added", impatient: "TimeoutError" });
});
