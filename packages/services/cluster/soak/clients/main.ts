// npm run nx -- clients @coterie/cluster [--minutes 20] [--workers 20] [--seed 1] [--verbose]
//
// Three nodes serve clients behind nginx, which must be installed. The nodes restart in turn, while workers start, stop, freeze
// and are killed. The seed chooses these faults, but not their exact times. After a failure, the folder with the journal stays.
import { randomUUID } from "node:crypto";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Random, seededRandom } from "@coterie/host";
import { pick } from "@coterie/simulation";
import { freePort } from "@coterie/test-support";
import { Load } from "../load.ts";
import { SoakNode, thisMachine } from "../soak-node.ts";
import type { Calls } from "./client.ts";
import { note, now, readJournal } from "./journal.ts";
import { faultsIn, lostInOutages, rareCasesIn } from "./judge.ts";
import { startNginx } from "./nginx.ts";
import type { Calls as NodeCalls } from "./node.ts";

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "20" },
    workers: { type: "string", default: "20" },
    seed: { type: "string", default: "1" },
    verbose: { type: "boolean" },
  },
});
const [durationMs, workersMax] = [Number(values.minutes) * 60_000, Number(values.workers)];
if (!(durationMs > 0 && Number.isInteger(workersMax) && workersMax >= 2))
  throw new Error("--minutes must be above 0, and --workers must be a whole number from 2 on.");
/** The time from one period without workers to the next. */
const roundMs = 60_000;
/** Longer than a lease, and the time until the group notices its end. */
const frozenMs = 15_000;
/** `close` takes at most 8 s. */
const closeMsMax = 20_000;

const folder = mkdtempSync(join(tmpdir(), "coterie-clients-"));
const journal = join(folder, "journal");
const problems: string[] = [];
function say(text: string, isShown = true): void {
  const line = `${process.uptime().toFixed(1).padStart(6)} s ${text}`;
  appendFileSync(join(folder, "output"), `${line}\n`);
  if (isShown || values.verbose) console.log(line);
}
const whisper = (text: string): void => say(text, false);
const random = seededRandom(values.seed);

// Otherwise each process takes seconds to compile the sources.
process.env.NODE_COMPILE_CACHE ??= join(tmpdir(), "coterie-compile-cache");

const ports = new Set<number>();
while (ports.size < 7) ports.add(await freePort());
const [balancerPort, ...nodePorts] = [...ports].slice(3) as [number, ...number[]];
const seeds = [...ports].slice(0, 3).map((port) => `tcp://127.0.0.1:${port}`);
const token = randomUUID();
const program = (name: string): string => join(import.meta.dirname, name);
const nodes = seeds.map(
  (_, i) => new SoakNode<NodeCalls>(`node-${i}`, thisMachine, folder, whisper, program("node.ts")),
);
type Client = SoakNode<Calls>;
/** The clients that run or are starting. The first one is `web`. */
const clients: Client[] = [];
const workers = (): Client[] => clients.slice(1);

function startNode(i: number): Promise<void> {
  return nodes[i]!.start(String(nodePorts[i]), {
    COTERIE_URL: undefined,
    COTERIE_LISTEN: seeds[i],
    COTERIE_SEEDS: seeds.join(),
    COTERIE_FOUNDERS: nodes.map(({ id }) => id).join(),
    COTERIE_TOKENS: token,
    JOURNAL: journal,
  });
}

let started = 0;
async function startClient(name = `worker-${++started}`): Promise<Client> {
  const client: Client = new SoakNode(name, thisMachine, folder, whisper, program("client.ts"));
  clients.push(client);
  const environment = {
    COTERIE_URL: `http://127.0.0.1:${balancerPort}`,
    COTERIE_TOKEN: token,
    JOURNAL: journal,
  };
  await client.start(name, { ...environment, COTERIE_ID: undefined, COTERIE_DATA: undefined });
  return client;
}

async function stop(
  process: Pick<Client, "id" | "isRunning" | "stop">,
  signal: "SIGTERM" | "SIGKILL",
): Promise<void> {
  whisper(`${signal} for ${process.id}`);
  if (!process.isRunning) problems.push(`${process.id} has ended by itself`);
  const timer = setTimeout(() => {
    problems.push(`${process.id} has not ended ${closeMsMax} ms after ${signal}`);
    void process.stop("SIGKILL");
  }, closeMsMax);
  await process.stop(signal);
  clearTimeout(timer);
}

function stopWorker(worker: Client, random: Random): Promise<void> {
  clients.splice(clients.indexOf(worker), 1);
  return stop(worker, random.float() < 0.6 ? "SIGKILL" : "SIGTERM");
}

/** Restarts the nodes in turn, every second one with SIGKILL, and each at least once. */
async function restartNodes(until: number, random: Random): Promise<void> {
  for (let turn = 0; ; turn++) {
    await sleep(random.between(5_000, 10_000));
    if (now() > until && turn >= nodes.length) return say(`${turn} restarts of nodes`);
    const [i, isKilled] = [turn % nodes.length, turn % 2 === 0];
    note(journal, nodes[i]!.id, { type: isKilled ? "node killed" : "node stopped" });
    await stop(nodes[i]!, isKilled ? "SIGKILL" : "SIGTERM");
    await sleep(random.between(0, 2_000));
    await startNode(i);
    whisper(`${nodes[i]!.id} is ready`);
  }
}

/** Starts and stops workers, so that their number moves towards `wanted`. Freezes one of them. */
async function churn(until: number, wanted: number, random: Random): Promise<void> {
  const pending: Promise<unknown>[] = [];
  let frozen: Client | undefined;
  let hasFrozen = false;
  const freeze = async (worker: Client): Promise<void> => {
    [frozen, hasFrozen] = [worker, true];
    note(journal, worker.id, { type: "frozen" });
    worker.freeze(true);
    await sleep(frozenMs);
    worker.freeze(false);
    await sleep(3_000);
    frozen = undefined;
  };
  // On a slow machine, it takes longer until there is a worker to freeze.
  while (now() < until || (!hasFrozen && problems.length === 0)) {
    const serving = workers().filter((worker) => worker.isServing && worker !== frozen);
    // Starting takes much processor time, so only a few workers start at once.
    const mayStart = workers().length < wanted && workers().length - serving.length < 4;
    if (!hasFrozen && serving.length >= 2) pending.push(freeze(pick(random, serving)));
    else if (mayStart && random.float() < 0.9)
      pending.push(startClient().catch((error) => problems.push(String(error))));
    else if (serving.length > 0 && random.float() < 0.3)
      pending.push(stopWorker(pick(random, serving), random));
    await sleep(random.between(200, 1_500));
  }
  await Promise.all(pending);
}

/** Stops all workers. Returns whether the schedule then fires. */
async function firesWithoutWorkers(web: Client, random: Random): Promise<boolean> {
  await Promise.all(workers().map((worker) => stopWorker(worker, random)));
  const waiting = (): Promise<number> => web.call("waitingTicks").catch(() => sleep(500).then(waiting));
  const before = await waiting();
  for (const until = now() + 30_000; now() < until; await sleep(1_000))
    if ((await waiting()) >= before + 5) return true;
  problems.push("the schedule has not fired while there was no worker");
  return false;
}

async function run(idleCuts: () => number): Promise<void> {
  await Promise.all(nodes.map((_, i) => startNode(i)));
  const web = await startClient("web");
  await startClient();
  const load = new Load(clients, random.fork("load"));
  // The first worker needs a moment to store the schedule.
  const [from, until] = [Date.now() + 10_000, now() + durationMs];
  let [timesWithoutWorkers, most] = [0, 0];
  const rounds = async (random: Random): Promise<void> => {
    for (let round = 1; now() < until; round++) {
      const wanted = round % 2 === 1 ? workersMax : random.between(2, workersMax);
      const counting = setInterval(() => {
        most = Math.max(most, workers().filter(({ isServing }) => isServing).length);
      }, 500);
      await churn(Math.min(until, now() + roundMs), wanted, random).finally(() => clearInterval(counting));
      if (await firesWithoutWorkers(web, random)) timesWithoutWorkers++;
      say(
        `round ${round}: ${load.answered} calls answered, longest pause ${Math.round(load.takeLongestPause())} ms`,
      );
    }
  };
  await Promise.all([restartNodes(until, random.fork("nodes")), rounds(random.fork("workers"))]);

  const end = Date.now();
  await Promise.all([startClient(), startClient()]);
  problems.push(...(await load.judge(web)));
  if (!(await web.call("isIdleClientTold"))) problems.push("the idle client's watch has missed a change");
  // Tasks that a killed worker held come back when their lease ends.
  const judge = (): readonly string[] => faultsIn(readJournal(journal), from, end);
  for (let tries = 0; tries < 10 && judge().length > 0; tries++) await sleep(3_000);
  problems.push(...judge());
  for (const process of [...clients.splice(0), ...nodes]) await stop(process, "SIGTERM");

  say(`${started} workers, at most ${most} at once; ${load.answered} calls`);
  say(
    `${lostInOutages(readJournal(journal)).length} locks were lost while the nodes themselves could not write`,
  );
  const rareCases = {
    ...rareCasesIn(readJournal(journal)),
    "the schedule has fired without a worker": timesWithoutWorkers,
    "nginx has ended an idle connection": idleCuts(),
  };
  for (const [name, count] of Object.entries(rareCases))
    if (count > 0) say(`${name}: ${count} times`);
    else problems.push(`never reached: ${name}`);
}

const balancer = await startNginx(folder, balancerPort, nodePorts);
// A frozen worker would not notice that this process has ended.
process.once("exit", () => {
  balancer[Symbol.dispose]();
  for (const one of [...clients, ...nodes]) void one.stop("SIGKILL");
});
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
say(`seed ${values.seed}, files in ${folder}`);
await run(balancer.idleCuts).catch((error: Error) => problems.push(`the trial has failed: ${error.stack}`));
say(
  problems.slice(0, 50).join("\n") ||
    "No job is lost, no lock had two holders, the schedule has fired once for each time, all workflows have completed, and the history is linearizable.",
);
if (problems.length === 0) rmSync(folder, { recursive: true });
process.exit(problems.length > 0 ? 1 : 0);
