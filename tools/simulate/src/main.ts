// npm run simulate -- PROTOCOL --seeds N [--from S] [--replay FILE] [--no-shrink] [--plant BUG] [--json]
// npm run simulate -- all --minutes N
// npm run simulate -- PACKAGE|SUITE|all --planted [--plant BUG] [--minutes N]
import { randomInt } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { parsePlan } from "@coterie/simulation";
import { SingleBar } from "cli-progress";
import Table from "cli-table3";
import { Command, InvalidArgumentError, Option } from "commander";
import { runAll, type SuiteResult } from "./all.ts";
import { listBugs } from "./bug-tables.ts";
import { type Finding, findBugs } from "./find-bugs.ts";
import { runSeeds, type Seeds, Worker } from "./pool.ts";
import { fileOf, findSuites, soundSuites } from "./suites.ts";
import { Tally, type Tolerated, tellOverlaps, tellTolerated } from "./tally.ts";

interface Options {
  readonly seeds: number;
  readonly minutes?: number;
  readonly from?: number;
  readonly replay?: string;
  readonly shrink: boolean;
  readonly twice: boolean;
  readonly keepGoing: boolean;
  readonly plant?: string;
  readonly planted: boolean;
  readonly jobs: number;
  readonly out: string;
  readonly json: boolean;
}

const suites = findSuites();

function wholeNumber(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) throw new InvalidArgumentError("It must be a whole number.");
  return value;
}

function positiveNumber(text: string): number {
  const value = Number(text);
  if (!Number.isFinite(value) || value <= 0) throw new InvalidArgumentError("It must be a number above 0.");
  return value;
}

/** A run with a time limit begins at a fresh seed, so that each run tries new worlds. */
function seedsOf({ seeds, minutes, from, twice, keepGoing }: Options): Seeds {
  if (seeds === 0) throw new Error("--seeds 0 runs no world, and would check nothing");
  if (minutes === undefined) return { from: from ?? 1, count: seeds, twice, keepGoing };
  const untilMs = performance.now() + minutes * 60_000;
  return {
    from: from ?? randomInt(1_000_000, 2 ** 31),
    count: Number.POSITIVE_INFINITY,
    untilMs,
    twice,
    keepGoing,
  };
}

function say(options: Options, text: string): void {
  if (!options.json) console.log(text);
}

function sayReasons(options: Options, { exceptions }: Tolerated): void {
  for (const [name, { reason }] of Object.entries(exceptions)) say(options, `  ${name}: ${reason}`);
}

async function main(protocol: string, options: Options): Promise<void> {
  if (options.planted) return findPlanted(protocol, options);
  if (protocol === "all") return huntAll(options);
  const file = fileOf(protocol);
  using stack = new DisposableStack();
  const jobs = options.replay ? 1 : Math.max(1, Math.min(options.jobs, options.seeds));
  const workers = Array.from({ length: jobs }, () => stack.use(new Worker(file, options.plant)));
  if (options.replay) {
    await replay(protocol, workers[0]!, options.replay, options);
    return;
  }
  const { failure, summary, tally } = await hunt(protocol, workers, options);
  if (options.json && (failure === undefined || options.keepGoing)) console.log(JSON.stringify(summary));
  if (failure === undefined) {
    if (tally.unchecked === undefined) return;
    console.error(tally.unchecked);
    process.exitCode = 1;
    return;
  }
  if (options.keepGoing) {
    say(options, `failed seeds: ${tally.failedSeeds.join(", ")}`);
    process.exitCode = 1;
    return;
  }
  say(options, `violation: seed ${failure.seed}: ${failure.kind}`);
  await explain(protocol, workers[0]!, { seed: failure.seed }, options, summary);
}

/** Runs every suite. A violation ends only its own suite, and is not shrunk, so that the run ends in time. */
async function huntAll(options: Options): Promise<void> {
  if (options.replay || options.plant)
    throw new Error("--replay and --plant need the name of one suite instead of all");
  const seeds = seedsOf(options);
  say(options, `all suites, from seed ${seeds.from}`);
  const total = new Tally();
  const onSuite = (result: SuiteResult): void => {
    const { suite, worlds, events, failure = "ok", failedSeeds } = result;
    if (options.json) console.log(JSON.stringify(result));
    say(
      options,
      `${suite}: ${worlds} worlds, ${events} events: ${failure}; ${tellTolerated(result)}; ${tellOverlaps(result.overlaps)}`,
    );
    if (failedSeeds.length > 1) say(options, `  failed seeds: ${failedSeeds.join(", ")}`);
  };
  const results = await runAll(soundSuites(), seeds, Math.max(1, options.jobs), onSuite, (answer) =>
    total.add(answer),
  );
  const failed = results.filter(({ failure }) => failure !== undefined);
  const worlds = results.reduce((sum, result) => sum + result.worlds, 0);
  say(
    options,
    `\n${results.length} suites, ${worlds} worlds, ${failed.length} failed; ${tellTolerated(total.tolerated)}`,
  );
  sayReasons(options, total.tolerated);
  for (const { suite, seed, worlds } of failed) {
    const which =
      seed === undefined ? `--from ${seeds.from} --seeds ${worlds + 1}` : `--from ${seed} --seeds 1`;
    say(options, `repeat: npm run simulate -- ${suite} ${which}${seeds.twice ? " --twice" : ""}`);
  }
  if (failed.length > 0) process.exitCode = 1;
}

type Hunt = Awaited<ReturnType<typeof hunt>>;

/** Runs the seeds with a progress bar, and prints the number of worlds, events and virtual hours. */
async function hunt(protocol: string, workers: readonly Worker[], options: Options) {
  const began = performance.now();
  const sum = { worlds: 0, events: 0, virtualMs: 0 };
  const tally = new Tally();
  const seconds = (): number => (performance.now() - began) / 1000;
  const bar = new SingleBar({
    format: " {bar} {value}/{total} worlds | {rate} worlds/s | {events} events/s | {eta_formatted} left",
    stream: process.stderr,
    clearOnComplete: true,
    hideCursor: true,
  });
  const seeds = seedsOf(options);
  if (options.minutes !== undefined) say(options, `${protocol}, from seed ${seeds.from}`);
  else if (process.stderr.isTTY && !options.json) bar.start(seeds.count, 0, { rate: 0, events: 0 });
  const failure = await runSeeds(workers, seeds, (answer) => {
    sum.worlds++;
    sum.events += answer.events;
    tally.add(answer);
    if (options.keepGoing && answer.kind !== undefined)
      say(options, `seed ${answer.seed}: ${answer.kind}: ${answer.message?.split("\n")[0]}`);
    sum.virtualMs += answer.virtualMs;
    const rates = { rate: (sum.worlds / seconds()).toFixed(1), events: Math.round(sum.events / seconds()) };
    bar.update(sum.worlds, rates);
  });
  bar.stop();
  const summary = {
    suite: protocol,
    worlds: sum.worlds,
    worldsPerSecond: Math.round((sum.worlds / seconds()) * 10) / 10,
    events: sum.events,
    eventsPerSecond: Math.round(sum.events / seconds()),
    virtualHours: Math.round((sum.virtualMs / 3_600_000) * 1000) / 1000,
    seconds: Math.round(seconds() * 10) / 10,
    ...tally.counts,
    overlaps: tally.overlaps,
    ...tally.tolerated,
    failedSeeds: tally.failedSeeds,
  };
  say(
    options,
    `${protocol}: ${summary.worlds} worlds (${summary.worldsPerSecond}/s), ${summary.events} events (${summary.eventsPerSecond}/s), ` +
      `${summary.virtualHours} virtual hours in ${summary.seconds} s on ${workers.length} cores; ` +
      `${summary.failedSeeds.length} failed; ${tellTolerated(summary)}`,
  );
  sayReasons(options, summary);
  say(options, `${tally}`);
  say(options, tellOverlaps(tally.overlaps));
  return { failure, summary, tally };
}

/** Shrinks a failing world, prints its story, and saves a replay file and diagrams. Sets the exit code. */
async function explain(
  protocol: string,
  worker: Worker,
  world: { readonly seed: number; readonly plan?: unknown },
  options: Options,
  summary?: Hunt["summary"],
): Promise<void> {
  const task = { ...world, twice: options.twice, shrink: options.shrink, draw: true };
  const answer = await worker.run(task, (runs, steps) => {
    if (process.stderr.isTTY && !options.json)
      process.stderr.write(`\rshrinking: ${steps} steps after ${runs} runs `);
  });
  if (process.stderr.isTTY && !options.json) process.stderr.write("\r\x1b[K");
  mkdirSync(options.out, { recursive: true });
  const path = (ending: string): string => join(options.out, `${protocol}-${answer.seed}.${ending}`);
  writeFileSync(path("json"), `${JSON.stringify(answer.plan, undefined, 1)}\n`);
  writeFileSync(path("html"), answer.diagram ?? "");
  writeFileSync(path("shiviz.log"), answer.shiviz ?? "");
  say(options, `\n${answer.story}\n`);
  say(options, `replay:  npm run simulate -- ${protocol} --replay ${path("json")}`);
  say(options, `diagram: ${path("html")}`);
  if (options.json) {
    const violation = answer.kind && {
      seed: answer.seed,
      kind: answer.kind,
      story: answer.story,
      replay: path("json"),
    };
    console.log(JSON.stringify({ ...(summary ?? { suite: protocol, events: answer.events }), violation }));
  }
  if (answer.kind !== undefined) process.exitCode = 1;
}

/** Decodes a plan, which may be UTF-16 after it was saved by an editor or a shell. */
function textOf(bytes: Buffer): string {
  const utf16 = { "255 254": "utf-16le", "254 255": "utf-16be" }[bytes.subarray(0, 2).join(" ")];
  return new TextDecoder(utf16 ?? "utf-8").decode(bytes);
}

async function replay(protocol: string, worker: Worker, source: string, options: Options): Promise<void> {
  const plan = parsePlan(textOf(readFileSync(source)), source);
  if (plan.suite !== protocol)
    throw new Error(`${source} is a plan of the suite "${plan.suite}", not of "${protocol}"`);
  await explain(protocol, worker, { seed: plan.seed, plan }, options);
}

/** Looks for planted bugs. The closing lines count the results, and have a command that repeats each failure. */
async function findPlanted(name: string, options: Options): Promise<void> {
  const bugs = (await listBugs(name)).filter((bug) => (options.plant ?? bug.name) === bug.name);
  if (bugs.length === 0) throw new Error(`${name} has no planted bug ${options.plant ?? "at all"}`);
  const seeds = seedsOf(options);
  const tell = ({ owner, bug, result, detail }: Finding): string => `${owner} ${bug}: ${result}: ${detail}`;
  const findings: Finding[] = [];
  say(options, `planted bugs of ${name}, from seed ${seeds.from}`);
  await findBugs(bugs, { ...seeds, jobs: options.jobs }, (finding) => {
    findings.push(finding);
    console.log(options.json ? JSON.stringify(finding) : tell(finding));
  });
  const table = new Table({ head: ["result", "bugs"], style: { head: [] } });
  for (const result of new Set(findings.map((each) => each.result)))
    table.push([result, findings.filter((each) => each.result === result).length]);
  if (findings.length < bugs.length) table.push(["not run: in notFoundYet", bugs.length - findings.length]);
  say(options, table.toString());
  for (const failure of findings.filter(({ result }) => result !== "found")) {
    const which = `${failure.owner} --planted --plant ${failure.bug} --from ${seeds.from}`;
    say(options, `${tell(failure)}\n  repeat: npm run simulate -- ${which}`);
    process.exitCode = 1;
  }
}

await new Command("simulate")
  .description(
    "Runs seeded worlds of a protocol: faulty network, faulty disks, crashes. Exit code 1 on a violation.",
  )
  .argument("<protocol>", `all, or one of: ${[...suites.keys()].join(", ")}`)
  .option("--seeds <n>", "how many worlds", wholeNumber, 100)
  .addOption(
    new Option("--minutes <n>", "run worlds for this long instead; all suites share the time")
      .argParser(positiveNumber)
      .conflicts(["seeds", "replay"]),
  )
  .option("--from <seed>", "the first seed (default: 1, or a fresh seed with --minutes)", wholeNumber)
  .option("--replay <file>", "run a saved plan instead")
  .option("--shrink", "make a failing plan smaller (the default)", true)
  .option("--no-shrink", "leave a failing plan as it is")
  .option("--twice", "run every world twice and compare", false)
  .option("--keep-going", "go on after a violation, and list all failing seeds without shrinking", false)
  .option("--plant <bug>", "with this planted bug")
  .option(
    "--planted",
    "check the texts of the planted bugs of a package, a suite or all, and look for each bug",
    false,
  )
  .option("--jobs <n>", "processes", wholeNumber, availableParallelism())
  .option("--out <folder>", "where replay files and diagrams go", "out/simulate")
  .option("--json", "one JSON object instead of text", false)
  .action((protocol: string, options: Options) => main(protocol, options))
  .parseAsync()
  .catch((error: Error) => {
    console.error(`simulate: ${error.message}`);
    process.exitCode = 2;
  });
