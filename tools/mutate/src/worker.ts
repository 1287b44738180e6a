// Runs a package's tests in one process, with the mutants that each request selects.
import { readFileSync } from "node:fs";
import { flushCompileCache, registerHooks } from "node:module";
import { pathToFileURL } from "node:url";
import { Worker as Thread } from "node:worker_threads";
import fc from "fast-check";
import type { CollectedTest } from "./ava.ts";

/** How often the code of each mutant has run, by the mutant's id. */
export type Hits = Readonly<Record<string, number>>;

/** The first message of a worker: the names of its tests, and the mutants that it reached while it loaded them. */
export interface Loaded {
  readonly tests: readonly string[];
  readonly hits: Hits;
}

/** A request to run a test with some mutants. */
export interface Trial {
  readonly test: string;
  readonly mutants: readonly string[];
  /** An active mutant that runs more often throws an error, which ends most endless loops. */
  readonly hitsMax: number;
  readonly msMax: number;
}

/** The result of a trial. After `unfinished`, parts of the test may still be running. */
export interface Verdict {
  readonly outcome: "passed" | "failed" | "unfinished";
  readonly ms: number;
  readonly hits: Hits;
}

// Simulations replace the global timers.
const { setInterval, clearInterval } = globalThis;
const { cpuUsage } = process;
const { nodeTiming } = performance;

function processorMs(): number {
  const { user, system } = cpuUsage();
  return (user + system) / 1000;
}

/** A clock that runs while this process computes or waits for events. Unlike wall time, it stops while other processes have the processor. */
const ownMs = (): number => processorMs() + nodeTiming.idleTime;

const deadline = new Int32Array(new SharedArrayBuffer(4));
new Thread(new URL("watchdog.ts", import.meta.url), { workerData: deadline }).unref();
const limitProcessor = (ms: number): number => Atomics.store(deadline, 0, processorMs() + ms);

const [sourcesFile, activeFromStart, ...testFiles] = process.argv.slice(2);
const sources = JSON.parse(readFileSync(sourcesFile!, "utf8")) as Readonly<Record<string, string>>;
const ava = new URL("ava.ts", import.meta.url).href;
registerHooks({
  resolve: (specifier, context, next) =>
    specifier === "ava" ? { url: ava, shortCircuit: true } : next(specifier, context),
  load: (url, context, next) => {
    const loaded = next(url, context);
    return Object.hasOwn(sources, url) ? { ...loaded, source: sources[url]! } : loaded;
  },
});

let active = new Set(activeFromStart === "" ? [] : [Number(activeFromStart)]);
let hits: Record<number, number> = {};
let hitsMax = Number.POSITIVE_INFINITY;
Object.assign(globalThis, {
  isMutantActive: (id: number): boolean => {
    const count = (hits[id] ?? 0) + 1;
    hits[id] = count;
    if (!active.has(id)) return false;
    if (count > hitsMax) throw new Error(`The mutant ${id} is in an endless loop.`);
    return true;
  },
});
// Do not shrink counterexamples: that takes time, and they are not shown.
fc.configureGlobal({ seed: 1, endOnFailure: true });

const { begin, collected } = (await import(ava)) as typeof import("./ava.ts");
limitProcessor(60_000);
for (const file of testFiles) {
  begin(file);
  await import(pathToFileURL(file).href);
}
// A process that is killed does not write its compile cache.
flushCompileCache();
const tests = new Map(collected.map((test) => [`${test.file}: ${test.title}`, test]));

/** Ends the current test. Called when code outside of the test throws an error. */
let crash: () => void = () => {};
process.on("uncaughtException", () => crash()).on("unhandledRejection", () => crash());

async function outcomeOf(test: CollectedTest, msMax: number): Promise<Verdict["outcome"]> {
  const { promise, resolve } = Promise.withResolvers<"unfinished">();
  crash = () => resolve("unfinished");
  const end = ownMs() + msMax;
  const timer = setInterval(() => ownMs() > end && resolve("unfinished"), 100);
  try {
    return await Promise.race([test.run().then(({ passed }) => (passed ? "passed" : "failed")), promise]);
  } catch {
    return "failed";
  } finally {
    clearInterval(timer);
  }
}

process.on("disconnect", () => process.exit());
process.on("message", async (trial: Trial) => {
  active = new Set(trial.mutants.map(Number));
  hits = {};
  hitsMax = trial.hitsMax;
  limitProcessor(trial.msMax + 500);
  const began = ownMs();
  const outcome = await outcomeOf(tests.get(trial.test)!, trial.msMax);
  active = new Set();
  process.send!({ outcome, ms: ownMs() - began, hits } satisfies Verdict);
});
process.send!({ tests: [...tests.keys()], hits } satisfies Loaded);
