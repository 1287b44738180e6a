// One process of the queue's bench, which compares tasks with BullMQ: a member of the group, which adds tasks and does them.
import { type Figures, load, serve } from "@coterie/bench";
import { createHost } from "@coterie/host";
import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { createTasks } from "../src/index.ts";

const { id, directory, peers } = JSON.parse(process.argv[2]!);
const host = await createHost({ id, listen: peers[id], directory, peers });
const queues = await createQueues(host, { log: createRaft, voters: Object.keys(peers) });
const tasks = createTasks(host, queues);
const text = "x".repeat(100);

// A task counts once it is confirmed and a worker has had it, like the jobs of the other contenders.
serve<{ inFlight: number; durationMs: number }>(async ({ inFlight, durationMs }): Promise<Figures> => {
  const waiting = new Map<number, () => void>();
  const had = ({ n }: { n: number }): void => {
    waiting.get(n)?.();
    waiting.delete(n);
  };
  await using _ = await tasks.work("jobs", ({ input }) => had(input as { n: number }), {
    concurrency: inFlight,
  });
  return await load(inFlight, durationMs, (n) =>
    Promise.all([new Promise<void>((resolve) => waiting.set(n, resolve)), tasks.add("jobs", { n, text })]),
  );
});
process.send!("ready");
