// One process of the bench: a member of the group, which puts jobs and does them.
import { type Figures, serve } from "@coterie/bench";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createQueues } from "../src/index.ts";
import { type Job, Jobs } from "./jobs.ts";

export interface Start {
  readonly id: string;
  readonly directory: string;
  readonly peers: Readonly<Record<string, string>>;
}

export type Order = { readonly inFlight: number; readonly durationMs: number } | { readonly ask: "isLeader" };

const { id, directory, peers }: Start = JSON.parse(process.argv[2]!);
const host = await createHost({ id, listen: peers[id]!, directory, peers });
const queues = await createQueues(host, { log: createRaft, voters: Object.keys(peers) });
const queue = await queues.open<Job>("jobs");

serve<Order>(async (order): Promise<Figures | boolean> => {
  if ("ask" in order) return queues.log.status().leader === id;
  const { inFlight, durationMs } = order;
  const jobs = new Jobs();
  await using _ = queue.notify(({ body }) => jobs.had(body), {
    concurrency: inFlight,
    prefetch: 2 * inFlight,
  });
  return await jobs.load(inFlight, durationMs, (job) => queue.put(job));
});
process.send!("ready");
