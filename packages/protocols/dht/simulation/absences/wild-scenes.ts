// Absences beyond the life of tombstones. Only the nodes that were away may stop.
import type { NodeId } from "@coterie/host";
import { allKeys, apartKeys, usualKeys } from "./keys.ts";
import type { Operator, Scene } from "./operator.ts";

/** Replaces some or all of the running nodes, or their disks, one at a time. */
async function replaceOwners(operator: Operator, absent: readonly NodeId[]): Promise<void> {
  const { cluster, callers } = operator;
  const { running, listed, settings } = cluster;
  if (cluster.isDegraded || running.length < listed.length || running.length < settings.copies) return;
  const byDisk = !cluster.isElastic || (settings.copies > 1 && callers.happens());
  for (const id of operator.some(running, callers.pick([1, running.length])))
    if (byDisk) {
      cluster.crash([id]);
      cluster.world.wipe(id);
      cluster.hasLostDisk.add(id);
      cluster.note(`${id} gets an empty disk`);
      await cluster.start([id]);
      await cluster.settle();
    } else {
      await operator.join(absent);
      await operator.leave(id);
    }
}

const longAbsence: Scene = async (operator) => {
  const { cluster, callers } = operator;
  const ids = operator.some(cluster.running, cluster.settings.copies === 5 ? callers.pick([1, 2]) : 1);
  await operator.lose(ids, cluster.isElastic && callers.happens(0.7));
  await callers.write();
  await callers.outlastTombstones();
  if (callers.happens()) await callers.write();
  if (callers.happens()) await replaceOwners(operator, ids);
  await operator.bringBack(ids, true);
  return true;
};

const oldBackup: Scene = async (operator) => {
  const { cluster, callers } = operator;
  if (cluster.settings.copies === 1) return false;
  const id = callers.pick(cluster.running);
  const backup = cluster.world.backUp(id);
  cluster.note(`${id} is backed up`);
  await callers.write();
  await callers.outlastTombstones();
  if (callers.happens()) await replaceOwners(operator, []);
  if (cluster.world.isUp(id)) cluster.crash([id]);
  cluster.world.restore(id, backup);
  cluster.hasLostDisk.add(id);
  cluster.note(`${id} is restored`);
  await operator.bringBack([id], true);
  return true;
};

/** The links are cut during a batch of writes, so that some of them reach only one replica. */
const longPartition: Scene = async (operator) => {
  const { cluster, callers } = operator;
  const { world, listed, running } = cluster;
  const few = operator.some(running, callers.random.between(1, Math.floor(running.length / 2)));
  const many = listed.filter((id) => !few.includes(id));
  let heal = (): void => {};
  cluster.isDegraded = true;
  cluster.note(`${few} are cut off`);
  world.at(world.now + 6 * callers.random.float(), () => (heal = world.partition(few, many)));
  await callers.write();
  await world.runFor(10);
  // With one copy, both sides would accept writes, and miss those of the other side.
  const omits = cluster.isElastic && cluster.settings.copies > 1 && callers.happens();
  if (omits) {
    await callers.standIns.begin(few);
    await cluster.list(listed, [few, many]);
  }
  await cluster.rounds(1);
  await callers.write();
  await callers.outlastTombstones();
  await callers.call(["get", "get", "put", "delete"]);
  heal();
  cluster.note("the links are back");
  if (omits) await cluster.list(listed);
  await callers.read();
  // If the smaller side has most owners of a key, the larger side has missed deletions too.
  await operator.recover(few.length >= cluster.majority ? listed : few);
  return true;
};

/** Most owners of a key acknowledge writes by themselves, and then fail together. */
const lostOwners: Scene = async (operator) => {
  const { cluster, callers } = operator;
  const { ledger } = callers;
  const lost = operator.some(await cluster.owners(callers.pick(usualKeys)), cluster.majority);
  const others = cluster.listed.filter((id) => !lost.includes(id));
  if (others.length === 0 || cluster.dead) return false;
  const first = callers.next;
  const owners: Map<string, readonly NodeId[]> = new Map();
  for (const key of allKeys) owners.set(key, await cluster.owners(key));
  cluster.crash(others);
  await callers.write();
  const omits = cluster.isElastic && callers.happens(0.8);
  if (omits) await callers.standIns.begin(lost);
  cluster.crash(lost);
  const atRisk = [...owners].flatMap(([key, ids]) => {
    const count = ids.filter((id) => lost.includes(id)).length;
    const from = count === ids.length ? 0 : first;
    return ledger.of(key).filter(({ number }) => count >= cluster.majority && number >= from);
  });
  if (omits) await cluster.list(others);
  cluster.isDegraded = true;
  await cluster.start(others);
  await cluster.rounds(2);
  await callers.read();
  await callers.write();
  await callers.read();
  if (omits && callers.happens()) {
    cluster.note("the loss is accepted");
    cluster.stage.count("accepted loss");
    ledger.excuse("accepted-loss", atRisk);
    callers.standIns.acceptLoss();
    await cluster.world.call(callers.pick(others), ({ table }) => table!.acceptLoss({ timeoutMs: 20_000 }));
    await cluster.settle();
    await callers.read();
    await callers.write();
  }
  if (callers.happens(0.7)) await callers.outlastTombstones();
  await operator.bringBack(lost, true);
  return true;
};

/** Nodes with empty disks begin a table of their own, and meet the older one after a day or after weeks. */
const foundedApart: Scene = async (operator) => {
  const { cluster, callers } = operator;
  const { listed: older, world } = cluster;
  const younger = operator
    .spares()
    .filter((id) => id !== "n1")
    .slice(0, callers.pick([1, 2]));
  const isUsed = apartKeys.some((key) => callers.ledger.of(key).length > 0);
  if (!cluster.isElastic || isUsed || younger.length === 0) return false;
  for (const id of younger) world.wipe(id);
  await cluster.list([...older, ...younger], [older, younger]);
  await cluster.start(younger);
  cluster.isDegraded = true;
  await cluster.rounds(1);
  for (let i = 0; i < 2; i++) await callers.write({ keys: apartKeys, at: younger });
  await callers.write({ at: older });
  const isLate = callers.happens();
  await (isLate ? callers.outlastTombstones() : cluster.passDays(1));
  // With one copy, one clock is a majority, so it alone can make the younger table's values old.
  const isOld = isLate || (cluster.majority === 1 && callers.ledger.hasWrongDates);
  if (isOld)
    callers.ledger.excuse(
      "discarded",
      apartKeys.flatMap((key) => callers.ledger.of(key)),
    );
  await cluster.list(cluster.listed);
  await operator.recover(isOld ? younger : []);
  for (const id of younger) await operator.leave(id);
  return true;
};

export const wildScenes: readonly (readonly [string, Scene])[] = [
  ["long absence", longAbsence],
  ["long absence", longAbsence],
  ["old backup", oldBackup],
  ["long partition", longPartition],
  ["lost owners", lostOwners],
  ["founded apart", foundedApart],
];
