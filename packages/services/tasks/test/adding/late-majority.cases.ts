import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import test from "ava";
import { nodeOf, roleWorld } from "../support/through-clients.ts";

test("first calls wait for a majority for as long as the caller allows", async (t) => {
  const outcomes = {};
  const open = (host, voters) => createQueues(host, { log: createRaft, voters });
  const start = ({ host, queues, tasks }) => {
    if (host.id !== "n1") return;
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
  const world = roleWorld({ seed: 1, count: 3, open, start });
  const heal = world.partition(...["n1", "n2", "n3"].map((id) => [nodeOf(id)]));
  await world.runFor(25_000);
  heal();
  await world.runFor(15_000);
  t.deepEqual(outcomes, { open: "mails", work: "works", run: 42, add: "added", impatient: "TimeoutError" });
});
