// Finds out which mutants make a test fail, with few runs of each test.
import type { Hits, Trial, Verdict } from "./worker.ts";

/** Runs tests. After it is disposed of, it continues in a new process. */
export interface Runner extends Disposable {
  run(trial: Trial): Promise<Verdict>;
}

/** A test that passes without mutants, with its duration and the mutants that it reaches. */
export interface Baseline {
  readonly test: string;
  readonly ms: number;
  readonly hits: Hits;
}

/** Runs a test without mutants. Resolves with undefined if it fails, or takes longer than `msMax`. */
export async function measure(runner: Runner, test: string, msMax: number): Promise<Baseline | undefined> {
  const { outcome, ms, hits } = await runner.run({ test, mutants: [], hitsMax: 0, msMax });
  // The rest of an unfinished test would count as a part of the next tests.
  if (outcome === "unfinished") runner[Symbol.dispose]();
  return outcome === "passed" ? { test, ms, hits } : undefined;
}

function run(runner: Runner, baseline: Baseline, mutants: readonly string[]): Promise<Verdict> {
  const hitsMax = 10_000 + 100 * Math.max(0, ...mutants.map((id) => baseline.hits[id] ?? 0));
  // In a new process, a test is much slower than after others have warmed up the same code.
  const msMax = 1_500 + 4 * baseline.ms;
  return runner.run({ test: baseline.test, mutants, hitsMax, msMax });
}

async function passes(runner: Runner, baseline: Baseline, mutants: readonly string[]): Promise<boolean> {
  return (await run(runner, baseline, mutants)).outcome === "passed";
}

/** Checks that the mutant is the cause of a failure: the test fails with it again, and then passes without it. */
async function isCause(runner: Runner, baseline: Baseline, mutant: string): Promise<boolean> {
  for (let attempt = 0; attempt < 2; attempt++) {
    if (await passes(runner, baseline, [mutant])) return false;
    if (await passes(runner, baseline, [])) return true;
    // A mutant has left something behind in this process.
    runner[Symbol.dispose]();
  }
  // The mutant damages shared state, or the test cannot run twice in one process.
  return (await passes(runner, baseline, [])) && (await passes(runner, baseline, []));
}

/**
 * Resolves with the mutants that make the test fail. Most mutants do not, so the test runs with all of them at once, and with
 * each half only after a failure. A mutant that undoes another one can lower the score, but never raise it.
 */
export async function search(
  runner: Runner,
  baseline: Baseline,
  mutants: readonly string[],
): Promise<string[]> {
  if (mutants.length === 0) return [];
  const { outcome, hits } = await run(runner, baseline, mutants);
  if (outcome === "passed") {
    // A mutant may have kept the test from reaching others, for example those within the same expression.
    const hidden = mutants.filter((id) => !(id in hits));
    return hidden.length < mutants.length ? search(runner, baseline, hidden) : [];
  }
  if (mutants.length === 1) return (await isCause(runner, baseline, mutants[0]!)) ? [...mutants] : [];
  const half = mutants.length >> 1;
  return [
    ...(await search(runner, baseline, mutants.slice(0, half))),
    ...(await search(runner, baseline, mutants.slice(half))),
  ];
}

/**
 * Resolves with the first test that fails twice in a runner that was loaded with the mutant. Such a mutant changes a constant,
 * and any test may depend on it, so only the quickest tests run, for `msMax` in total.
 */
export async function searchLoaded(
  runner: Runner,
  baselines: readonly Baseline[],
  mutant: string,
  msMax: number,
): Promise<string | undefined> {
  let ms = 0;
  for (const baseline of baselines) {
    ms += baseline.ms;
    if (ms > msMax) break;
    if (!(await passes(runner, baseline, [mutant])) && !(await passes(runner, baseline, [mutant])))
      return baseline.test;
  }
  return undefined;
}
