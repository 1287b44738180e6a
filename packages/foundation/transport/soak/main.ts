// Repeatedly cuts the network between two machines while it kills and stalls processes, and checks that all nodes can
// reach each other again. `npm run nx -- soak @coterie/transport --cuts 3` is the short form.
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Cluster } from "./cluster.ts";
import { makeNetwork } from "./network.ts";

const { values } = parseArgs({
  options: {
    cuts: { type: "string", default: "200" },
    seconds: { type: "string", default: "3600" },
    processes: { type: "string", default: "12" },
    curve: { type: "string", default: "half" },
  },
});

function count(name: "cuts" | "seconds" | "processes", least: number): number {
  const value = Number(values[name]);
  if (!Number.isSafeInteger(value) || value < least)
    throw new Error(`--${name} takes a number from ${least} on`);
  return value;
}

/** The time after a cut within which all nodes must reach each other again. */
const backMsMax = 5_000;
const pick = <One>(list: readonly One[]): One => list[Math.floor(Math.random() * list.length)]!;

const [cuts, seconds, processes] = [count("cuts", 1), count("seconds", 1), count("processes", 2)];
if (!["all", "half", "none"].includes(values.curve)) throw new Error("--curve takes all, half or none");

using network = makeNetwork();
await using cluster = new Cluster(network.machines, processes, values.curve as "all" | "half" | "none");
let ends = performance.now() + seconds * 1_000;
// Otherwise the network would still exist after this process.
for (const signal of ["SIGINT", "SIGTERM"])
  process.once(signal, () => {
    ends = 0;
  });
const faults: string[] = [];
const backs: number[] = [];
await cluster.allHeard(60_000);
let before = await cluster.size();

for (let cut = 1; cut <= cuts && performance.now() < ends; cut++) {
  // The length of the cut, and what happens during it.
  const ms = Math.round(500 * 20 ** Math.random());
  const also = cut % 4 === 0 ? "kill" : cut % 4 === 2 ? "stall" : "nothing";
  // Some processes are never killed: they show whether memory or open files grow.
  const victim = pick(also === "kill" ? cluster.nodes.slice(cluster.nodes.length >> 1) : cluster.nodes);
  network.cut();
  if (also === "kill") victim.kill();
  if (also === "stall") victim.stall(3_000);
  await sleep(ms);
  network.heal();
  if (also === "kill") await victim.start();
  // It responds once it is no longer busy.
  if (also === "stall") await victim.report();
  const back = await cluster.allHeard(4 * backMsMax);
  backs.push(back.ms);
  const what = `cut ${cut} of ${ms} ms${also === "nothing" ? "" : `, ${also} ${victim.id}`}`;
  const result = `${what}: all heard after ${Math.round(back.ms)} ms, ${back.last} last`;
  console.log(result);
  if (back.ms > backMsMax) faults.push(result);
  faults.push(...cluster.ended());
  // During the first cuts, caches and pools still fill up.
  if (cut === Math.min(10, Math.ceil(cuts / 2))) before = await cluster.size();
  await sleep(500 * Math.random());
}

const after = await cluster.size();
const sorted = backs.toSorted((a, b) => a - b);
const share = (part: number): number => Math.round(sorted[Math.floor((sorted.length - 1) * part)]!);
console.log(
  `${backs.length} cuts; back after ${share(0.5)} ms (median), ${share(0.99)} ms (99 %), ${share(1)} ms (longest)`,
);
console.log(
  `open files of a process ${before.files} -> ${after.files}; memory ${before.mib} -> ${after.mib} MiB`,
);
if (after.files > before.files * 1.1 + 10) faults.push("open files grow");
if (after.mib > before.mib * 1.5 + 20) faults.push("memory grows");
for (const fault of faults) console.error(`FAULT ${fault}`);
console.log(faults.length === 0 ? "no fault" : `${faults.length} faults`);
process.exitCode = faults.length === 0 ? 0 : 1;
