// npm run nx -- grow @coterie/store [--keys N]
// A store on real processes grows from 3 nodes to 7 and shrinks to 3 again, while clients use keys all over it. Says how many copies of
// keys moved, beside the fewest that must, and how long keys were waited for.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { freePorts } from "@coterie/test-support";
import type { GrowOrder, GrowStart, Holds, Waits } from "./load.ts";

const { values } = parseArgs({
  options: {
    keys: { type: "string", default: "1000000" },
    nodes: { type: "string", default: "4,5,6,7,6,5,4,3" },
    groups: { type: "string", default: "9" },
    clients: { type: "string", default: "4" },
    "pause-ms": { type: "string", default: "5" },
  },
});
const [keys, groups] = [Number(values.keys), Number(values.groups)];
const ids = ["a", "b", "c", "d", "e", "f", "g"];
const voters = ids.slice(0, 3);

const root = await mkdtemp(join(tmpdir(), "coterie-grow-"));
const ports = await freePorts(ids.length);
const addresses = Object.fromEntries(ids.map((id, i) => [id, `tcp://127.0.0.1:${ports[i]}`]));
const processes = new Map<string, ChildProcess>();

async function ask<Answer>(id: string, order: GrowOrder): Promise<Answer> {
  const process = processes.get(id)!;
  process.send(order);
  return (await once(process, "message"))[0] as Answer;
}

function askAll<Answer>(order: GrowOrder, of: readonly string[] = ids): Promise<Answer[]> {
  return Promise.all(of.map((id) => ask<Answer>(id, order)));
}

/** The keys that each node has, by group, once every group is on three of these nodes, and each of them has some. */
async function settled(members: readonly string[]): Promise<Holds[]> {
  for (let steady = 0, before = ""; ; await sleep(250)) {
    const all = await askAll<Holds>({ do: "holds" });
    const isPlaced = all.every(
      (holds, i) => members.includes(ids[i]!) === holds.some((size) => size !== null),
    );
    const isWhole = all[0]!.every((_, group) => all.filter((holds) => holds[group] !== null).length === 3);
    const now = String(all.map((holds) => holds.map((size) => size !== null)));
    steady = isPlaced && isWhole && now === before ? steady + 1 : 0;
    before = now;
    if (steady >= 12) return all;
  }
}

function quantile(sorted: readonly number[], part: number): string {
  return (sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] ?? 0).toFixed(1);
}

const total = { moved: 0, least: 0 };
const rows: Record<string, unknown>[] = [];
const waitsOfMoves = new Map<number, number>();
const failures = new Map<string, number>();

async function report(name: string, began: number, moved: number, least: number): Promise<void> {
  const waits = new Map<number, number>();
  const all = await askAll<Waits>({ do: "waits" });
  for (const received of all) {
    for (const [key, ms] of received.waits) waits.set(key, Math.max(waits.get(key) ?? 0, ms));
    for (const [error, count] of received.failed) failures.set(error, (failures.get(error) ?? 0) + count);
  }
  if (least > 0)
    for (const [key, ms] of waits) waitsOfMoves.set(key, Math.max(waitsOfMoves.get(key) ?? 0, ms));
  const sorted = [...waits.values()].sort((a, b) => a - b);
  const row = {
    nodes: name,
    seconds: ((performance.now() - began) / 1_000).toFixed(0),
    "copies moved": moved,
    "at least": Math.round(least),
    "keys used": sorted.length,
    "half within ms": quantile(sorted, 0.5),
    "99 %": quantile(sorted, 0.99),
    "99.9 %": quantile(sorted, 0.999),
    longest: quantile(sorted, 1),
    "longest turn": Math.max(...all.map(({ longestTurn }) => longestTurn)).toFixed(1),
  };
  rows.push(row);
  console.log(JSON.stringify(row));
}

try {
  for (const id of ids) {
    const start: GrowStart = { id, directory: join(root, id), addresses, voters, groups, keys };
    const options = { execArgv: ["--conditions=@coterie/source"] };
    const child = fork(new URL("./grow-node.ts", import.meta.url), [JSON.stringify(start)], options);
    processes.set(id, child);
    child.on("exit", (code) => code && console.error(`${id} ended with ${code}`));
  }
  await Promise.all([...processes.values()].map((process) => once(process, "message")));
  let began = performance.now();
  await ask("a", { do: "fill" });
  console.log(`filled after ${((performance.now() - began) / 1_000).toFixed(0)} s`);
  let before = await settled(voters);
  // Keys still move between the groups until these have as much.
  for (let last = ""; String(before) !== last; before = (await askAll<Holds>({ do: "holds" })) as Holds[]) {
    last = String(before);
    await sleep(3_000);
  }
  await ask("a", { do: "forget" });
  console.log(`${keys} keys on ${groups} groups after ${((performance.now() - began) / 1_000).toFixed(0)} s`);
  await askAll({ do: "use", clients: Number(values.clients), pauseMs: Number(values["pause-ms"]) }, voters);
  await sleep(2_000);
  await askAll({ do: "waits" });
  began = performance.now();
  await sleep(10_000);
  await report("3, at rest", began, 0, 0);
  let nodes = voters.length;
  for (const count of values.nodes.split(",").map(Number)) {
    began = performance.now();
    const members = ids.slice(0, count);
    await askAll({ do: "members", members });
    const after = await settled(members);
    const moved = after.flatMap((holds, i) =>
      holds.map((size, group) => (before[i]![group] === null ? (size ?? 0) : 0)),
    );
    const sum = moved.reduce((all, size) => all + size, 0);
    // What one node has where all have as much: the one that comes, or goes.
    const least = (3 * keys) / Math.max(count, nodes);
    total.moved += sum;
    total.least += least;
    await report(`${nodes} to ${count}`, began, sum, least);
    before = after;
    nodes = count;
  }
  await askAll({ do: "rest" }, voters);
  const sorted = [...waitsOfMoves.values()].sort((a, b) => a - b);
  console.table(rows);
  console.log(
    `moved ${total.moved} copies of keys, ${(total.moved / total.least).toFixed(2)} times the fewest; ` +
      `99.9 % of ${sorted.length} keys were waited for no longer than ${quantile(sorted, 0.999)} ms`,
  );
  for (const [error, count] of failures) console.log(`${count} calls failed: ${error}`);
} finally {
  for (const process of processes.values()) {
    process.removeAllListeners("exit");
    if (process.exitCode !== null) continue;
    // It ends by itself then.
    process.disconnect();
    await once(process, "exit");
  }
  await rm(root, { recursive: true, force: true });
}
