// The checks of a specification: its searches, the replay of real runs, and the replay of runs with planted bugs.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { type Defines, type Step, Verifier } from "./spin.ts";

/** A search, and the assertion that it must violate. Without one, the search must be complete and find no violation. */
export interface Search {
  readonly name: string;
  readonly defines: Defines;
  readonly violates?: string;
}

interface Bug {
  readonly name: string;
  readonly withinSeeds: number;
}

export interface Specification<Planted extends Bug = Bug> {
  /** The path of the Promela file. */
  readonly file: string;
  /** The path of the program that calls `main`. */
  readonly program: string;
  readonly searches: readonly Search[];
  /** Bugs that the replay must reject. */
  readonly bugs: readonly Planted[];
}

/** Runs of the real code. */
export interface Runs {
  readonly kinds: readonly string[];
  /** The kinds of steps that the runs need not take. */
  readonly rareKinds: readonly string[];
  record(seed: number): Promise<Step[]>;
}

/** Runs a search. `isAsExpected`: it has violated exactly the assertion that it must violate. */
export function search(
  file: string,
  { name, defines, violates }: Search,
  isLong = false,
): { readonly isAsExpected: boolean; readonly text: string } {
  using verifier = new Verifier(file, defines, isLong);
  const { states, violated } = verifier.search();
  const result = violated === undefined ? "complete, no violation" : `violates ${violated}`;
  return { isAsExpected: violated === violates, text: `${name}: ${result}, ${states} states` };
}

/** Replays the runs of the seeds from 1 on. `missed`: the kinds of steps that no run took. */
export async function replay(
  verifier: Verifier,
  { kinds, rareKinds, record }: Runs,
  seeds: number,
): Promise<{ readonly rejections: string[]; readonly missed: string[]; readonly text: string }> {
  const rejections: string[] = [];
  const missed = new Set(kinds.filter((kind) => !rareKinds.includes(kind)));
  let taken = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const steps = await record(seed);
    const rejection = verifier.replay(kinds, steps);
    if (rejection) rejections.push(`seed ${seed}: ${rejection}`);
    for (const [kind] of steps) missed.delete(kind);
    taken += steps.length;
  }
  const text = `${seeds} runs with ${taken} steps`;
  return { rejections, missed: [...missed], text };
}

/** The first rejection of a run with this bug. The runs need a process of their own, because the bug changes a module. */
export async function hunt(
  verifier: Verifier,
  { program }: Specification,
  { kinds }: Runs,
  { name }: Bug,
): Promise<string | undefined> {
  const options = ["--conditions=@coterie/source", program, name];
  const child = spawn(process.execPath, options, { stdio: ["ignore", "pipe", "ignore"] });
  const exit = once(child, "exit");
  try {
    let seed = 0;
    for await (const line of createInterface(child.stdout)) {
      const rejection = verifier.replay(kinds, JSON.parse(line) as Step[]);
      seed++;
      if (rejection) return `seed ${seed}: ${rejection.split(", after ")[0]}`;
    }
    if ((await exit)[0] !== 0) throw new Error(`The runs have failed. See why: node ${options.join(" ")}`);
    return undefined;
  } finally {
    child.kill();
  }
}

/** Runs all checks, and sets the exit code. With a bug that the caller has planted, prints its runs for `hunt` instead. */
export async function main(
  specification: Specification,
  runs: Runs,
  seeds: number,
  planted: Bug | undefined,
): Promise<void> {
  if (planted) {
    for (let seed = 1; seed <= planted.withinSeeds; seed++) {
      const line = `${JSON.stringify(await runs.record(seed))}\n`;
      await new Promise((resolve) => process.stdout.write(line, resolve));
    }
    return;
  }
  const report = (isGood: boolean, text: string): void => {
    console.log(`${isGood ? "ok    " : "FAILED"} ${text}`);
    if (!isGood) process.exitCode = 1;
  };
  const { file, searches, bugs } = specification;
  for (const one of searches) {
    const { isAsExpected, text } = search(file, one, one.violates === undefined);
    report(isAsExpected, text);
  }
  using verifier = new Verifier(file, { REPLAY: 1 });
  const { rejections, missed, text } = await replay(verifier, runs, seeds);
  const problems = [...rejections, ...missed.map((kind) => `no run has the step ${kind}`)];
  report(problems.length === 0, [`replay of ${text}`, ...problems].join("\n"));
  for (const bug of bugs) {
    const rejection = await hunt(verifier, specification, runs, bug);
    report(rejection !== undefined, `${bug.name}: ${rejection ?? "no run was rejected"}`);
  }
}
