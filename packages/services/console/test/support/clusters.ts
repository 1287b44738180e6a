import { type ClusterHandle, openCluster } from "@coterie/cluster";
import type { ExecutionContext } from "ava";
import { createConsole } from "../../src/index.ts";
import { Visitor } from "./visitor.ts";

/** A cluster of one node, and a user who may do everything. */
export async function visited(t: ExecutionContext): Promise<{ cluster: ClusterHandle; user: Visitor }> {
  const cluster = await openCluster({ id: "a", inMemory: true });
  t.teardown(() => cluster[Symbol.asyncDispose]());
  const panel = createConsole(cluster, { authorize: () => ({ user: "ann", may: "write" }) });
  return { cluster, user: new Visitor(panel) };
}

/** Lets a job fail for good for each input. */
export async function fail(
  cluster: ClusterHandle,
  name: string,
  inputs: readonly unknown[],
  reason = "no such address",
): Promise<void> {
  const queue = await (await cluster.queues()).open(name, { attemptsMax: 1 });
  await queue.putAll(inputs.map((input) => ({ input })));
  for (const _ of inputs) await (await queue.get()).reject({ reason });
}
