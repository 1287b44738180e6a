// Ordinary operation, in which no node may stop.
import { bytesMax } from "./cluster.ts";
import { fillerKeys, usualKeys } from "./keys.ts";
import type { Scene } from "./operator.ts";

const weeks: Scene = async (operator) => {
  await operator.callers.write();
  await operator.callers.outlastTombstones();
  await operator.recover();
  return true;
};

const rollingRestart: Scene = async ({ cluster, callers }) => {
  for (const id of cluster.running) {
    await cluster.world.call(id, async ({ table }) => await table![Symbol.asyncDispose]());
    cluster.crash([id]);
    await callers.write();
    await cluster.start([id]);
    await callers.read();
    await cluster.settle();
  }
  return true;
};

/** The node that joins is the last one that has left, with its folder. */
const autoscaling: Scene = async (operator) => {
  const { cluster, callers } = operator;
  if (!cluster.isElastic) return false;
  await operator.join();
  await callers.write();
  await operator.leave(callers.pick(cluster.running));
  if (callers.happens()) return true;
  await weeks(operator);
  await operator.join();
  await callers.read();
  await operator.leave(callers.pick(cluster.running));
  return true;
};

export const weekend: Scene = async (operator) => {
  const { cluster, callers } = operator;
  // A slow clock dates the deletion of an old value directly after that value.
  if (cluster.settings.clocks === "one wrong" && callers.happens()) cluster.skip(11 * cluster.dayMs);
  const ids = operator.some(cluster.running, 1);
  await operator.lose(ids, cluster.isElastic && callers.happens());
  await callers.write();
  await cluster.passDays(3);
  await callers.call(["get", "get", "put", "delete"]);
  await operator.bringBack(ids);
  return true;
};

/** All nodes stop for a weekend or a month. One has missed the last writes, and returns within the hour. */
const shutdown: Scene = async (operator) => {
  const { cluster, callers } = operator;
  const late = operator.some(cluster.running, 1);
  cluster.crash(late);
  await callers.write();
  const others = cluster.running;
  cluster.crash(others);
  cluster.skip(callers.pick([3, 30]) * cluster.dayMs);
  await cluster.start(others);
  const startedAt = cluster.world.now;
  if (callers.happens()) await cluster.passDays(1 / 48);
  // A node cannot tell a jump of its clock from the end of the hour in which the late one may return.
  await operator.bringBack(late, cluster.setForwardAt >= startedAt);
  return true;
};

const dayOldBackup: Scene = async (operator) => {
  const { cluster, callers } = operator;
  if (cluster.settings.copies === 1) return false;
  const id = callers.pick(cluster.running);
  const backup = cluster.world.backUp(id);
  cluster.note(`${id} is backed up`);
  await callers.write();
  await cluster.passDays(1);
  cluster.crash([id]);
  cluster.world.restore(id, backup);
  cluster.hasLostDisk.add(id);
  await operator.bringBack([id]);
  return true;
};

const deadMember: Scene = async (operator) => {
  const { cluster, callers } = operator;
  if (cluster.settings.copies < 3 || cluster.dead) return false;
  cluster.dead = callers.pick(cluster.running);
  cluster.crash([cluster.dead]);
  return weeks(operator);
};

const fullTable: Scene = async (operator) => {
  const { cluster, callers } = operator;
  const bytes = Math.floor(bytesMax / callers.pick([2.5, 4.5, 6.5]));
  cluster.note("the table is filled");
  await callers.call(["put"], { keys: fillerKeys, bytes });
  await weeks(operator);
  await callers.call(["delete"], { keys: fillerKeys.filter(() => callers.happens()) });
  await operator.recover();
  await callers.call(["delete"], { keys: fillerKeys });
  return true;
};

/** A node takes writes in place of a silent owner, and is then away for weeks. None of its own keys changes. */
const spareCopies: Scene = async (operator) => {
  const { cluster, callers } = operator;
  const { copies } = cluster.settings;
  if (copies < 3 || cluster.dead || cluster.listed.length === copies) return false;
  const [owner, spare] = operator.some(cluster.running, 2) as [string, string];
  const keys = [];
  for (const key of usualKeys) if (!(await cluster.owners(key)).includes(spare)) keys.push(key);
  cluster.crash([owner]);
  // The first writes show the callers that the owner is silent.
  for (let i = 0; i < 2; i++) {
    await callers.call(["put"], { keys, at: [spare] });
    await cluster.world.runFor(100);
  }
  cluster.crash([spare]);
  await cluster.start([owner]);
  await callers.call(["delete"], { keys });
  await callers.outlastTombstones();
  await operator.bringBack([spare]);
  return true;
};

export const calmScenes: readonly (readonly [string, Scene])[] = [
  ["weeks", weeks],
  ["rolling restart", rollingRestart],
  ["autoscaling", autoscaling],
  ["autoscaling", autoscaling],
  ["weekend", weekend],
  ["weekend", weekend],
  ["shutdown", shutdown],
  ["day-old backup", dayOldBackup],
  ["dead member", deadMember],
  ["full table", fullTable],
  ["spare copies", spareCopies],
];
