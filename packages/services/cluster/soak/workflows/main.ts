// npm run nx -- workflows @coterie/cluster [--deployments 10] [--runs 200000]
//
// Three processes run workflows. Rolling deployments must repeat no step, and runs that have ended must leave the store.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { freePort } from "@coterie/test-support";
import { SoakNode, thisMachine } from "../soak-node.ts";
import type { Calls } from "./program.ts";

const { values } = parseArgs({
  options: { deployments: { type: "string", default: "10" }, runs: { type: "string", default: "200000" } },
});
const say = (text: string): void => console.log(`${process.uptime().toFixed(1).padStart(6)} s ${text}`);
const runsInProgress = 100;
/** Below the five seconds that `cluster.close()` gives to steps. */
const stepMsMax = 4_000;
const batch = 10_000;

const folder = mkdtempSync(join(tmpdir(), "coterie-workflows-"));
const program = join(import.meta.dirname, "program.ts");
const nodes = [0, 1, 2].map((i) => new SoakNode<Calls>(`app-${i}`, thisMachine, folder, say, program));
const seeds: string[] = [];
for (const _ of nodes) seeds.push(`tcp://127.0.0.1:${await freePort()}`);

function start(node: SoakNode<Calls>, version: number): Promise<void> {
  return node.start(String(version), {
    COTERIE_LISTEN: seeds[nodes.indexOf(node)]!,
    COTERIE_SEEDS: seeds.join(),
    COTERIE_FOUNDERS: nodes.map(({ id }) => id).join(),
  });
}

/** Every second deployment also raises the workflow's version. */
async function deploy(deployments: number): Promise<void> {
  let [orders, isOver] = [0, false];
  const customer = async (): Promise<void> => {
    while (!isOver) {
      const [id, durations] = [`${orders++}`, [0, 1, 2].map(() => Math.random() * stepMsMax)];
      const order = () =>
        nodes
          .filter(({ isServing }) => isServing)
          .at(orders % 2)!
          .call("order", id, durations);
      // A node that stops ends its calls. Starting a run again does nothing.
      while (
        await order().then(
          () => false,
          () => true,
        )
      )
        await sleep(50);
    }
  };
  const customers = Array.from({ length: runsInProgress }, customer);
  for (let deployment = 1; deployment <= deployments; deployment++) {
    for (const node of nodes) {
      await sleep(Math.random() * 2_000);
      await node.stop("SIGTERM");
      await start(node, 1 + Math.floor(deployment / 2));
    }
    say(`deployment ${deployment}: ${orders} runs have started`);
  }
  isOver = true;
  await Promise.all(customers);
  const steps = readFileSync(join(folder, "steps"), "utf8").trimEnd().split("\n");
  const repeated = steps.length - new Set(steps).size;
  say(`${orders} runs have completed with ${steps.length} steps, of which ${repeated} were repeated.`);
  if (steps.length !== 3 * orders) process.exitCode = 1;
}

async function usage(): Promise<{ processorMs: number; bytes: number; keys: number }> {
  const all = await Promise.all(nodes.map((node) => node.call("usage")));
  return { ...all[0]!, processorMs: all.reduce((sum, { processorMs }) => sum + processorMs, 0) };
}

async function churn(runs: number): Promise<void> {
  const before = await usage();
  for (let started = batch, last = before; started <= runs; started += batch) {
    await Promise.all(nodes.slice(0, 2).map((node) => node.call("brief", batch / 2)));
    const now = await usage();
    say(
      `${started} runs: ${Math.round(now.processorMs - last.processorMs)} ms of processor time, ${now.bytes} bytes`,
    );
    last = now;
  }
  const isClean = async (): Promise<boolean> => (await usage()).bytes < before.bytes + 1_000;
  for (let waited = 0; waited < 120 && !(await isClean()); waited++) await sleep(1_000);
  const after = await usage();
  say(
    `The store had ${before.keys} keys with ${before.bytes} bytes, and has ${after.keys} with ${after.bytes}.`,
  );
  if (!(await isClean())) process.exitCode = 1;
}

try {
  await Promise.all(nodes.map((node) => start(node, 1)));
  if (Number(values.runs) > 0) await churn(Number(values.runs));
  if (Number(values.deployments) > 0) await deploy(Number(values.deployments));
} finally {
  await Promise.all(nodes.map((node) => node.stop("SIGKILL")));
  rmSync(folder, { recursive: true });
}
