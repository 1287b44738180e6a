// `--planted`: checks that tests and worlds find each planted bug.
import { type ListedBug, type SimulatedBug, whyOutdated } from "./bug-tables.ts";
import { runSeeds, Worker } from "./pool.ts";
import { fileOf } from "./suites.ts";
import { tryBug } from "./tested.ts";

interface Verdict {
  readonly result: "found" | "NOT FOUND" | "OUTDATED" | "OUT OF TIME" | "BROKEN";
  readonly detail: string;
}

/** The result for one bug. */
export interface Finding extends Verdict {
  readonly owner: string;
  readonly bug: string;
}

interface Search {
  /** The first seed. */
  readonly from: number;
  /** When to stop, as a time of `performance.now()`. Default: no limit. */
  readonly untilMs?: number;
  readonly jobs: number;
}

/** Reports all outdated bugs first, and then looks for the others. No failure stops the run. */
export async function findBugs(
  bugs: readonly ListedBug[],
  { from, untilMs = Number.POSITIVE_INFINITY, jobs }: Search,
  onFinding: (finding: Finding) => void,
): Promise<void> {
  const report = ({ owner, name }: ListedBug, verdict: Verdict): void =>
    onFinding({ owner, bug: name, ...verdict });
  const waiting: ListedBug[] = [];
  for (const bug of bugs) {
    const detail = whyOutdated(bug);
    if (detail !== undefined) report(bug, { result: "OUTDATED", detail });
    else if ("test" in bug || bug.isExpected) waiting.push(bug);
  }
  const work = async (): Promise<void> => {
    for (let bug = waiting.shift(); bug !== undefined; bug = waiting.shift()) {
      // Most bugs take seconds and a few take minutes, so equal shares would be too small.
      const timeoutMs = (untilMs - performance.now()) / Math.min(4, waiting.length + 1);
      const broken = (error: Error): Verdict => ({ result: "BROKEN", detail: error.message });
      report(bug, await findBug(bug, from, timeoutMs).catch(broken));
    }
  };
  await Promise.all(Array.from({ length: Math.max(1, jobs) }, work));
}

async function findBug(bug: ListedBug, from: number, timeoutMs: number): Promise<Verdict> {
  if (timeoutMs <= 0) return { result: "OUT OF TIME", detail: "it was not tried" };
  if (!("test" in bug)) return findInWorlds(bug, from, performance.now() + timeoutMs);
  const { failed, isStopped } = await tryBug(bug.owner, bug, timeoutMs);
  if (isStopped) return { result: "OUT OF TIME", detail: `${bug.test} was stopped` };
  if (failed === undefined) return { result: "NOT FOUND", detail: `${bug.test} passed (${bug.what})` };
  return { result: "found", detail: failed };
}

async function findInWorlds(bug: SimulatedBug, from: number, untilMs: number): Promise<Verdict> {
  // Any change of a protocol changes the world of each seed. With this margin, a miss is not bad luck.
  const count = Math.max(200, 10 * bug.withinSeeds);
  using worker = new Worker(fileOf(bug.suite), bug.name);
  let worlds = 0;
  const failure = await runSeeds([worker], { from, count, untilMs, twice: false }, () => worlds++);
  if (failure === undefined)
    return {
      result: worlds < count ? "OUT OF TIME" : "NOT FOUND",
      detail: `${worlds} worlds of ${bug.suite} passed (${bug.what})`,
    };
  if (/ReferenceError|SyntaxError/.test(`${failure.kind} ${failure.message}`))
    return { result: "BROKEN", detail: `the changed code does not run: ${failure.message}` };
  const late = worlds > bug.withinSeeds ? `, expected within ${bug.withinSeeds}` : "";
  return {
    result: "found",
    detail: `${bug.suite}, seed ${failure.seed} (world ${worlds}${late}): ${failure.kind}`,
  };
}
