// npm run mutate -- PACKAGE [--files "core/**"] [--sample N] [--omit] [--survivors] [--record] [--json]
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, relative, resolve } from "node:path";
import { SingleBar } from "cli-progress";
import Table from "cli-table3";
import { Command, InvalidArgumentError, Option } from "commander";
import { packagePath, root } from "../../launch/projects.mjs";
import { cleanup, type Mutant, mutate, omit, sourcesWith } from "./mutants.ts";
import { type Suite, Worker } from "./pool.ts";
import { record } from "./scores.ts";
import { type Baseline, measure, search, searchLoaded } from "./search.ts";
import type { Hits } from "./worker.ts";

interface Options {
  readonly files: string;
  readonly tests: string;
  readonly testMs: number;
  readonly sample: number;
  readonly shift: number;
  readonly jobs: number;
  readonly json: boolean;
  readonly record: boolean;
  readonly survivors: boolean;
  readonly simulations?: boolean;
  readonly omit?: RegExp | true;
}

interface Result {
  readonly mutant: Mutant;
  /** The first test that failed; undefined if the mutant survived. */
  readonly failed: string | undefined;
  /** Whether any test runs the changed code. */
  readonly isReached: boolean;
}

function wholeNumber(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1)
    throw new InvalidArgumentError("It must be a whole number above 0.");
  return value;
}

function find(folder: string, pattern: string): string[] {
  return globSync(pattern, { cwd: folder })
    .filter((file) => !file.includes("/gen/") && !file.endsWith(".d.ts"))
    .sort()
    .map((file) => join(folder, file));
}

/** Returns a sample of the mutants, spread over all files. Another `shift`, in percent, selects other mutants. */
function sample(mutants: readonly Mutant[], most: number, shift: number): readonly Mutant[] {
  const step = Math.max(1, mutants.length / most);
  const first = (shift / 100) % 1;
  return Array.from(
    { length: Math.min(most, mutants.length) },
    (_, i) => mutants[Math.floor((i + first) * step)]!,
  );
}

/** Returns the mutants that survived the last run, unless their code has changed or moved. */
function lastSurvivors(mutants: readonly Mutant[], source: string, reportFile: string): readonly Mutant[] {
  if (!existsSync(reportFile)) throw new Error("--survivors needs an earlier run for this package");
  const { survivors } = JSON.parse(readFileSync(reportFile, "utf8")) as {
    readonly survivors: readonly Mutant[];
  };
  const keyOf = ({ file, line, original, replacement }: Mutant): string =>
    JSON.stringify([resolve(source, file), line, original, replacement]);
  const keys = new Set(survivors.map(keyOf));
  return mutants.filter((mutant) => keys.has(keyOf(mutant)));
}

async function main(name: string, options: Options): Promise<void> {
  const folder = packagePath(name);
  const files = find(join(folder, "src"), options.files);
  const tests = find(join(folder, "test"), options.tests);
  if (files.length === 0) throw new Error(`no file in ${name}/src matches ${options.files}`);
  if (tests.length === 0) throw new Error(`no file in ${name}/test matches ${options.tests}`);
  const out = join(root, "out/mutate");
  mkdirSync(out, { recursive: true });
  const mutated =
    options.omit === undefined
      ? await mutate(files)
      : await omit(files, options.omit === true ? cleanup : options.omit);
  const reportFile = join(out, `${name}.json`);
  const mutants = options.survivors
    ? lastSurvivors(mutated.mutants, join(folder, "src"), reportFile)
    : sample(mutated.mutants, options.sample, options.shift);
  const sources = join(out, `${name}-sources.json`);
  writeFileSync(sources, JSON.stringify(sourcesWith(mutated, mutants)));
  const suite = { folder, sources, tests: tests.map((file) => relative(folder, file)) };
  const results = await tryAll(mutants, suite, options);
  report(name, results, reportFile, options.json);
  const found = results.filter(({ failed }) => failed !== undefined).length;
  if (options.record)
    record(join(out, "scores.md"), {
      package: options.simulations ? `${name}, with simulations` : name,
      files: options.files,
      mutants: results.length,
      found,
    });
}

/** Calls `work` for each item, with the next worker that is free. */
async function share<T>(
  items: readonly T[],
  workers: readonly Worker[],
  isQuiet: boolean,
  work: (item: T, worker: Worker) => Promise<void>,
): Promise<void> {
  const bar = new SingleBar({ stream: process.stderr, clearOnComplete: true, hideCursor: true });
  if (process.stderr.isTTY && !isQuiet) bar.start(items.length, 0);
  const rest = items.values();
  await Promise.all(
    workers.map(async (worker) => {
      for (const item of rest) {
        await work(item, worker);
        bar.increment();
      }
    }),
  );
  bar.stop();
}

async function tryAll(
  mutants: readonly Mutant[],
  suite: Suite,
  options: Options,
): Promise<readonly Result[]> {
  using stack = new DisposableStack();
  const workers = Array.from({ length: options.jobs }, () => stack.use(new Worker(suite)));
  const loaded = await workers[0]!.load();
  const baselines: Baseline[] = [];
  await share(loaded.tests, workers, options.json, async (test, worker) => {
    const baseline = await measure(worker, test, options.testMs);
    if (baseline === undefined) console.error(`left out: ${test} (fails here, or takes too long)`);
    else baselines.push(baseline);
  });
  baselines.sort((a, b) => a.ms - b.ms);

  const failed = new Map<string, string>();
  const survivorsIn = (hits: Hits): string[] => Object.keys(hits).filter((id) => !failed.has(id));
  await share(baselines, workers, options.json, async (baseline, worker) => {
    for (const id of await search(worker, baseline, survivorsIn(baseline.hits)))
      failed.set(id, baseline.test);
  });
  await share(survivorsIn(loaded.hits), workers, options.json, async (id) => {
    using worker = new Worker(suite, id);
    // A constant can be a part of a title, so the process may have other tests.
    const test = await worker.load().then(
      ({ tests }) =>
        searchLoaded(
          worker,
          baselines.filter(({ test }) => tests.includes(test)),
          id,
          options.testMs,
        ),
      async () => {
        // Rejects if the tests cannot be loaded without the mutant either.
        using plain = new Worker(suite);
        await plain.load();
        return "(the tests cannot be loaded)";
      },
    );
    if (test !== undefined) failed.set(id, test);
  });
  return mutants.map((mutant) => ({
    mutant,
    failed: failed.get(mutant.id),
    isReached: [loaded, ...baselines].some(({ hits }) => mutant.id in hits),
  }));
}

const oneLine = (text: string): string => {
  const line = text.replace(/\s+/g, " ");
  return line.length > 90 ? `${line.slice(0, 87)}...` : line;
};

function report(name: string, results: readonly Result[], file: string, isJson: boolean): void {
  const table = new Table({
    head: ["file", "mutants", "found", "%"],
    style: { head: [], border: [], compact: true },
  });
  const row = (title: string, part: readonly Result[]): void => {
    const found = part.filter(({ failed }) => failed !== undefined).length;
    table.push([title, part.length, found, ((100 * found) / part.length).toFixed(0)]);
  };
  const source = packagePath(name, "src");
  for (const [path, part] of Map.groupBy(results, ({ mutant }) => mutant.file))
    row(relative(source, path), part);
  row("all", results);
  const survivors = results
    .filter(({ failed }) => failed === undefined)
    .map(({ mutant, isReached }) => ({ ...mutant, file: relative(source, mutant.file), isReached }));
  const found = results.length - survivors.length;
  const summary = { package: name, mutants: results.length, found, survivors };
  const foundBy = results
    .filter(({ failed }) => failed !== undefined)
    .map(({ mutant, failed }) => ({ ...mutant, file: relative(source, mutant.file), test: failed }));
  writeFileSync(file, `${JSON.stringify({ ...summary, foundBy }, undefined, 1)}\n`);
  if (isJson) return console.log(JSON.stringify(summary));
  for (const { file, line, original, replacement, isReached } of survivors)
    console.log(
      `${file}:${line}${isReached ? "" : " (no test)"}: ${oneLine(original)}  ->  ${oneLine(replacement)}`,
    );
  console.log(table.toString());
}

await new Command("mutate")
  .description(
    "Changes the source of a package in one place at a time, runs its quick tests, and lists the changes that no test finds.",
  )
  .argument("<package>", "the short name of a package, such as queue")
  .option("--files <pattern>", "the source files to change, from src", "core/**/*.ts")
  .option("--tests <pattern>", "the test files to run, from test", "**/!(*.simulation).test.ts")
  .addOption(new Option("--simulations", "also runs the simulations").implies({ tests: "**/*.test.ts" }))
  .option("--test-ms <n>", "leaves out tests that compute and wait for longer", wholeNumber, 3_000)
  .option("--sample <n>", "tries at most so many changes, spread over all files", wholeNumber, 1_000_000)
  .option("--shift <percent>", "selects other changes for the sample", wholeNumber, 0)
  .option("--jobs <n>", "processes", wholeNumber, availableParallelism())
  .option("--record", "writes the result to the table in out/mutate/scores.md", false)
  .addOption(
    new Option("--survivors", "tries only the changes that survived the last run").conflicts("record"),
  )
  .addOption(
    new Option("--omit [regex]", "omits one statement at a time instead; by default those that clean up")
      .argParser((text) => new RegExp(text))
      .conflicts("record"),
  )
  .option("--json", "one JSON object instead of text", false)
  .action(main)
  .parseAsync()
  .then(
    () => process.exit(),
    (error: Error) => {
      console.error(`mutate: ${error.message}`);
      process.exit(2);
    },
  );
