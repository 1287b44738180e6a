import type { NodeId } from "@coterie/host";
import type { Call } from "../workload/calls.ts";
import type { Deployment } from "./deployment.ts";

const sizes = {
  small: { set: 60 },
  large: { set: 300, job: 40, append: 20, run: 10, workflow: 6 },
} satisfies Record<string, Partial<Record<Call["op"], number>>>;

/** One process makes many calls at once, so that they share frames, log entries and syncs. */
export async function burst(deployment: Deployment, id: NodeId, size: keyof typeof sizes): Promise<void> {
  const kinds = Object.entries(sizes[size]).flatMap(([op, count]) => Array(count).fill(op) as Call["op"][]);
  deployment.did(`make a ${size} burst`, id);
  // Each call reaches the process as an event of its own, but only the calls of one turn share a batch.
  const { promise, resolve } = Promise.withResolvers<void>();
  let arrived = 0;
  const meet = (): Promise<void> => {
    if (++arrived === kinds.length) resolve();
    return promise;
  };
  await Promise.all(kinds.map((op) => deployment.call(id, { op, id: ++deployment.lastId }, meet)));
}
