// The rules of progress. Each function waits until its rule holds, or throws a `Violation`.
import type { NodeId } from "@coterie/host";
import { pick } from "@coterie/simulation";
import { jobNames } from "../workload/application.ts";
import { unfinished } from "../workload/audit.ts";
import { type Call, callKinds } from "../workload/calls.ts";
import { type Deployment, progressMs } from "./deployment.ts";
import { leaseMs } from "./windows.ts";

/** One call of each kind succeeds, each on one of these nodes or on a client. */
export async function callsSucceed(
  deployment: Deployment,
  nodes: readonly NodeId[] = deployment.nodes,
): Promise<void> {
  const { random } = deployment;
  const succeed = async (op: Call["op"]): Promise<void> => {
    const id = pick(random, op === "edit" || random.float() < 0.5 ? nodes : ["web", "worker"]);
    await deployment.sleep(random.between(0, 500));
    await deployment.until("no progress", () => deployment.call(id, { op, id: ++deployment.lastId }));
  };
  await Promise.all([...callKinds, "edit" as const].map(succeed));
}

/** One write succeeds, which the audit can tell from all others. */
export function write(deployment: Deployment): Promise<void> {
  return deployment.until("no progress", () =>
    deployment.call(deployment.nodes[0]!, { op: "pair", id: ++deployment.lastId }),
  );
}

/** All work that was accepted ends. */
export function workEnds(deployment: Deployment, id: NodeId): Promise<void> {
  return deployment.until("no end of work", async () => {
    const left = unfinished(
      deployment.history,
      await deployment.on(id, ({ application }) => application.finished()),
    );
    return left.length === 0
      ? undefined
      : `${left.map(({ op, id }) => `${op} ${id}`).join(", ")} did not end`;
  });
}

/** Every process has started, every group has all its voters, and no node has a problem. */
export async function nodesHeal(deployment: Deployment, readyMs = 5_000): Promise<void> {
  const { nodes, settings } = deployment;
  const wrongOn = (id: NodeId): string[] => {
    const { groups, members } = deployment.status(id)!;
    const ofGroups = Object.entries(groups).flatMap(([name, { leader, voters, isChanging }]) => {
      const most = settings.shards > 1 && name.startsWith("store") ? 3 : settings.voters;
      const isFull = voters.length >= Math.min(most, nodes.length - 1 + (nodes.length % 2));
      return leader && isFull && !isChanging && voters.every((one) => nodes.includes(one))
        ? []
        : `${id} sees the voters ${voters} in ${name}`;
    });
    const ofMembers = nodes.flatMap((other) => {
      const member = members.find((one) => one.id === other);
      return member?.state === "alive" && !member.problems && !member.isLeaving
        ? []
        : `${id} sees ${other} as ${JSON.stringify(member)}`;
    });
    return [...ofGroups, ...ofMembers];
  };
  await deployment.until("no healing", async () => {
    await Promise.all(
      [...nodes, ...deployment.clients].map((id) =>
        deployment.probe(id, ({ cluster }) => cluster.ready({ timeoutMs: readyMs })),
      ),
    );
    return nodes.flatMap(wrongOn)[0];
  });
  deployment.rebuilding = undefined;
}

/** Declares a window that lasts until one lease after the cluster has healed from `act`. */
export async function outage(deployment: Deployment, act: () => Promise<unknown>): Promise<void> {
  using _ = deployment.windows.open("outage");
  await act();
  await nodesHeal(deployment);
  await deployment.sleep(leaseMs);
}

/** A clean restart costs nothing, except that of a sole node or a sole worker. */
export async function restartCleanly(deployment: Deployment, id: NodeId, afterMs: number): Promise<void> {
  const { nodes, settings, windows } = deployment;
  const restart = (): Promise<void> => deployment.restart(id, "close", afterMs);
  if (nodes.every((one) => one === id)) return outage(deployment, restart);
  if (id !== "worker" || settings.workers !== "client") return restart();
  // Nobody runs the child that a job awaits. So that job uses up the grace period, and all other work waits.
  using _ = windows.open("outage", (_, error) => error === undefined || error.name === "TimeoutError");
  await restart();
}

/** The backup has everything that was written before this call, and every node says that it works. */
export function backupCatchesUp(
  deployment: Deployment,
  nodes: readonly NodeId[] = deployment.nodes,
): Promise<void> {
  const { world } = deployment;
  const since = world.now;
  return deployment.until("no backup", () => {
    const problem = nodes.map((id) => deployment.status(id)?.backup?.problem).find(Boolean);
    return (
      problem ??
      (backedUpAt(deployment) > since
        ? undefined
        : `it is from ${backedUpAt(deployment)} ms, at ${world.now} ms`)
    );
  });
}

/** The backup completes another full copy. */
export function copyFollows(deployment: Deployment): Promise<void> {
  const { bases } = deployment.bucket;
  const before = bases.length;
  return deployment.until("no full copy", () =>
    bases.length > before ? undefined : `the newest is still ${bases.at(-1)}`,
  );
}

/** The time up to which the nodes claim that the backup has all writes. */
export function backedUpAt(deployment: Deployment): number {
  const ages = deployment.nodes.map((id) => deployment.status(id)?.backup?.ageMs ?? Number.POSITIVE_INFINITY);
  return deployment.world.now - Math.min(...ages) - 1;
}

/** Nothing is left of the work that has ended, or of processes that have ended. A silent connection ends only after 75 s. */
export function countsReturn(deployment: Deployment, withinMs: number = 2 * progressMs): Promise<void> {
  const { nodes, clients, world } = deployment;
  const programs = nodes.length + clients.filter((id) => id !== "admin").length;
  const idle =
    /^(queue_(held|held_here|abandoned_handlers|died|expired)|tasks_unserved|health_problems|objects_(moving|calls_waiting|alarms_parked|runs_failed|runs_blocked)|raft_.*_pending_.*|gateway_dropped_total)$/;
  const check = async (): Promise<string | undefined> => {
    const counts: [name: string, count: number, max: number][] = [];
    await deployment.on(nodes[0]!, async ({ cluster }) => {
      const { tasks, coordination, store } = await cluster.services(["tasks", "coordination", "store"]);
      // The schedule goes on when its worker has left.
      for (const name of jobNames.filter((one) => one !== "app-beat" || clients.length > 0))
        for (const [state, count] of Object.entries(await tasks.counts(name)))
          counts.push([`${name} ${state}`, Number(count), 0]);
      counts.push(["locks", (await coordination.locks()).locks.length, 0]);
      counts.push(["sessions for locks", (await coordination.sessions()).sessions.length, programs]);
      counts.push(["leased keys", (await store.range({ prefix: "app/leased/" })).entries.length, 0]);
    });
    let connections = 0;
    for (const id of [...nodes, ...clients]) {
      const process = world.node(id)!;
      const metrics = process.cluster!.metrics();
      for (const [name, count] of Object.entries(metrics))
        if (idle.test(name)) counts.push([`${name} on ${id}`, count, 0]);
      counts.push([`timers on ${id}`, deployment.timersOf(process), 60]);
      if (!process.node) continue;
      connections += metrics.gateway_clients ?? 0;
      for (const name of ["queue_sessions", "store_leases", "objects_nodes"])
        counts.push([`${name} on ${id}`, metrics[name] ?? 0, programs]);
      // The list keeps a lost worker for ten minutes. The kept messages have no consumer.
      for (const { kind, name, text } of process.node.status().problems ?? [])
        if (kind !== "worker-lost" && !name.startsWith("app-kept")) return `${id}: ${text}`;
      const files = await deployment.on(id, ({ host }) => host.disk.list("state"));
      // A repair keeps the damaged file for the operator.
      const expected = deployment.damaged.has(id) ? /\.sqlite(\.old)?(-wal)?$/ : /\.sqlite(-wal)?$/;
      for (const name of files) if (!expected.test(name)) return `${id} still has the file ${name}`;
    }
    counts.push(["connections", connections, clients.length]);
    return (
      counts
        .flatMap(([name, count, max]) => (count > max ? `${name}: ${count}, not ${max}` : []))
        .join("; ") || undefined
    );
  };
  return deployment.until("no return of counts", check, withinMs);
}

/** Clients that close give everything back at once, without a wait for their leases. */
export async function clientsLeave(deployment: Deployment): Promise<void> {
  await Promise.all(deployment.clients.map((id) => deployment.stop(id, "close")));
  deployment.clients = [];
  await countsReturn(deployment, 2_000);
}
