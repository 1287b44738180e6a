// The nodes of atomic commit that one release runs. Node `a` coordinates, and `b` and `c` store the data.
import * as commit from "@coterie/commit";
import { createHost, type Host } from "@coterie/host";
import { createRaft } from "@coterie/raft";

export type Termination = NonNullable<commit.CoordinatorOptions["termination"]>;

const nodes = new Map<string, { host: Host; store: commit.KeyValues; coordinator: commit.Coordinator }>();

export async function open(
  id: string,
  folder: string,
  addresses: Record<string, string>,
  termination: Termination,
): Promise<void> {
  const { [id]: listen, ...peers } = addresses;
  const host = await createHost({ id, listen: listen!, peers, directory: `${folder}/${id}` });
  const store = await commit.openKeyValues(host, { name: "store" });
  const coordinator = await commit.createCoordinator(host, {
    participants: [store],
    termination,
    timeoutMs: 60_000,
    ...(termination === "paxos" && { acceptors: Object.keys(addresses) }),
    ...(termination === "replicated" && { voters: Object.keys(addresses), log: createRaft }),
  });
  nodes.set(id, { host, store, coordinator });
}

/** A node whose host has failed finishes nothing when it closes. */
export async function crash(id: string): Promise<void> {
  const node = nodes.get(id);
  nodes.delete(id);
  node?.host.fail(new Error("crash"));
  for (const part of [node?.coordinator, node?.store, node?.host]) await part?.[Symbol.asyncDispose]();
}

export async function write(name: string, key?: string): Promise<string> {
  const work = (tx: commit.Transaction): void => {
    for (const node of ["b", "c"])
      tx.on({ node, name: "store", session: commit.keyValueSession }).put(name, true);
  };
  return (await nodes.get("a")!.coordinator.transaction(work, { key })).status;
}

/** Lets the node's host fail at its next step with this state. */
export function failAt(id: string, at: commit.StepState): void {
  const { host, coordinator } = nodes.get(id)!;
  coordinator.on("step", ({ state }) => state === at && host.fail(new Error("crash")));
}

export const has = (id: string, name: string): boolean => nodes.get(id)!.store.peek(name) === true;
export const hasFailed = (id: string): boolean => nodes.get(id)!.host.failed.aborted;
export const metrics = (id: string): Readonly<Record<string, number>> => nodes.get(id)!.coordinator.metrics();
