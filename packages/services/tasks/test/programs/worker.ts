// One process of `processes.test.ts`: says where it listens, is told where the others do, and works until it is ended.
import { createHost, type NodeId } from "@coterie/host";
import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { createTasks, leastLoaded } from "../../src/index.ts";

const [id, directory] = process.argv.slice(2) as [NodeId, string];
const voters = ["a", "b", "c"];
/** On a busy machine the leader may change: then the outcome of a call is unknown, and it may be repeated. */
async function surely<Value>(act: () => Promise<Value>): Promise<Value> {
  for (;;)
    try {
      return await act();
    } catch (error) {
      if ((error as { readonly mayCommit?: boolean }).mayCommit !== true) throw error;
    }
}

const now = (): number => Number(process.hrtime.bigint()) / 1e6;

process.on("disconnect", () => process.exit());
const host = await createHost({ id, listen: "tcp://127.0.0.1:*", directory });
process.send!({ address: host.transport.address });
const [peers] = await new Promise<[Record<NodeId, string>]>((resolve) =>
  process.once("message", (message) => resolve([message as Record<NodeId, string>])),
);
// Addresses of nodes without a vote are not configured.
for (const peer of voters) if (peer !== id) host.transport.connect(peer, peers[peer]!);
const votes = voters.includes(id);
const queues = await createQueues(host, {
  log: createRaft,
  voters,
  votes,
  leaseMs: 3_000,
  timeoutMs: 60_000,
});
const tasks = createTasks(host, queues, { assign: leastLoaded });
await surely(() => queues.open("job"));
const worker = await tasks.work<number, void>(
  "job",
  async ({ input, attempt, signal }) => {
    const begunAt = now();
    process.send!({ begun: input, leader: queues.log.status().leader });
    await new Promise((resolve) => setTimeout(resolve, 300));
    process.send!({ done: input, attempt, begunAt, endedAt: now(), isTold: signal.aborted });
  },
  { concurrency: 2 },
);
const add = (job: number): Promise<number> =>
  surely(() => tasks.add("job", job, { id: `job ${job}`, timeoutMs: 60_000 }));
process.on("message", async (order: { readonly add?: number }) => {
  if (order.add === undefined) await worker[Symbol.asyncDispose]();
  else await Promise.all(Array.from({ length: order.add }, (_, job) => add(job)));
  process.send!({ obeyed: true });
});
process.send!({ isWorking: true });
