// Runs many suites, which share the time.
import { type Answer, runSeeds, type Seeds, Worker } from "./pool.ts";
import { type Overlaps, Tally, type Tolerated } from "./tally.ts";

/** What the worlds of one suite have shown. */
export interface SuiteResult extends Tolerated {
  readonly suite: string;
  readonly worlds: number;
  readonly events: number;
  readonly overlaps: Overlaps;
  /** What went wrong. Undefined if nothing did. */
  readonly failure?: string;
  /** The lowest seed of a world with a violation. */
  readonly seed?: number;
  readonly failedSeeds: readonly number[];
}

/**
 * Runs the seeds in each suite, with one process for each suite and `jobs` processes at a time. With `seeds.untilMs`, each suite
 * gets an equal share of the time that is left when it begins, and runs at least one world.
 */
export async function runAll(
  suites: ReadonlyMap<string, string>,
  seeds: Seeds,
  jobs: number,
  onSuite: (result: SuiteResult) => void,
  onWorld: (answer: Answer) => void = () => {},
): Promise<readonly SuiteResult[]> {
  const { untilMs = Number.POSITIVE_INFINITY } = seeds;
  const waiting = [...suites];
  const results: SuiteResult[] = [];
  const work = async (): Promise<void> => {
    while (waiting.length > 0) {
      const now = performance.now();
      const shareMs = (untilMs - now) / Math.ceil(waiting.length / jobs);
      const [suite, file] = waiting.shift()!;
      const result = await runSuite(suite, file, { ...seeds, untilMs: now + shareMs }, onWorld);
      results.push(result);
      onSuite(result);
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
  return results;
}

async function runSuite(
  suite: string,
  file: string,
  seeds: Seeds,
  onWorld: (answer: Answer) => void,
): Promise<SuiteResult> {
  using worker = new Worker(file, undefined);
  const sum = { suite, worlds: 0, events: 0 };
  const tally = new Tally();
  const counts = (): SuiteResult => ({
    ...sum,
    ...tally.tolerated,
    overlaps: tally.overlaps,
    failedSeeds: tally.failedSeeds,
  });
  try {
    const failed = await runSeeds([worker], seeds, (answer) => {
      sum.worlds++;
      sum.events += answer.events;
      tally.add(answer);
      onWorld(answer);
    });
    if (failed)
      return { ...counts(), seed: failed.seed, failure: `VIOLATION, seed ${failed.seed}: ${failed.kind}` };
    return tally.unchecked === undefined ? counts() : { ...counts(), failure: tally.unchecked };
  } catch (error) {
    return { ...counts(), failure: `BROKEN, ${(error as Error).message}` };
  }
}
