// One node has a selective fault for longer than tombstones are kept. Meanwhile, other nodes fail and the members change.
import type { NodeId } from "@coterie/host";
import type { Operator, Scene } from "./operator.ts";
import { linkKinds, messageKinds } from "./selective-faults.ts";

/** Begins the fault, often just as the node returns with old or no data. */
async function begin(operator: Operator, victim: NodeId, other: NodeId): Promise<void> {
  const { cluster, callers } = operator;
  const before = callers.pick(["runs", "runs", "runs", "is down", "is down", "loses its disk"]);
  if (before !== "runs") {
    cluster.crash([victim]);
    await callers.write();
  }
  if (before === "loses its disk" && cluster.running.length >= cluster.majority) {
    cluster.world.wipe(victim);
    cluster.hasLostDisk.add(victim);
    cluster.note(`${victim} gets an empty disk`);
  }
  const [[what, isOfKind], [where, isOnLink]] = [callers.pick(messageKinds), callers.pick(linkKinds)];
  cluster.note(`${victim} has a fault that loses ${what} ${where} (${other})`);
  cluster.stage.count(`lost ${what}`);
  cluster.loses = (from, to, message) => isOnLink([from, to], victim, other) && isOfKind(message);
  cluster.isDegraded = true;
  await (before === "runs" ? callers.write() : cluster.start([victim]));
}

/** Lets tombstones grow old during a further outage, if one is drawn. Returns the nodes that it has hit. */
async function passOutage(
  operator: Operator,
  victim: NodeId,
  endsFault: boolean,
): Promise<readonly NodeId[]> {
  const { cluster, callers } = operator;
  const canGrow = cluster.isElastic && operator.spares().length > 0;
  const outage = callers.pick(["none", "crash", "crash", "crash", canGrow ? "growth" : "crash"]);
  const others = cluster.running.filter((id) => id !== victim);
  const down = outage === "crash" ? operator.some(others, 1) : [];
  if (callers.happens(0.7)) await callers.write();
  cluster.crash(down);
  if (outage === "growth") await operator.join();
  if (callers.happens()) await callers.write();
  await callers.outlastTombstones();
  await callers.read();
  if (endsFault) {
    cluster.note("the fault ends");
    cluster.loses = undefined;
    await cluster.rounds(1);
  }
  await cluster.start(down);
  await callers.read();
  return down;
}

export const selectiveFault: Scene = async (operator) => {
  const { cluster, callers } = operator;
  if (cluster.settings.copies === 1 || cluster.running.length < 2) return false;
  const { listed } = cluster;
  const [victim, other] = operator.some(cluster.running, 2) as [NodeId, NodeId];
  await begin(operator, victim, other);
  const hit = new Set([victim, other]);
  for (let left = callers.pick([1, 2]); left > 0; left--)
    for (const id of await passOutage(operator, victim, left === 1 && callers.happens())) hit.add(id);
  cluster.note("the faults have ended");
  cluster.loses = undefined;
  // If the nodes that were hit are most owners of a key, the others have missed deletions too.
  await operator.recover(hit.size >= cluster.majority ? cluster.listed : [...hit]);
  for (const id of cluster.listed.filter((one) => !listed.includes(one))) await operator.leave(id);
  return true;
};
