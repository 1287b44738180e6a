import type { Bench } from "@coterie/bench";
import { inProcess } from "./process.ts";

/** One measurement with many elements. */
export interface ManyCase {
  readonly name: string;
  readonly task: string;
  readonly unit: string;
  /** Whether it makes many separate changes. */
  readonly oneByOne?: boolean;
}

export interface ManyOptions {
  readonly cache: string;
  /** Only cases whose title contains this word. */
  readonly only: string;
  readonly rounds: number;
  readonly size: number;
}

/** What to measure: the worker and the libraries. */
export interface Many {
  readonly title: string;
  readonly worker: string;
  readonly cases: readonly ManyCase[];
  readonly peers: readonly string[];
  /** Libraries that take tens of milliseconds per change and are excluded from cases with many separate changes. */
  readonly slow: readonly string[];
  /** The task that creates the input of the others. */
  readonly first: string;
}

const patienceMs = 180_000;

/** Compares each case, with each figure from a separate process: `WORKER LOADER LIBRARY TASK SIZE CACHE`. */
export async function compareMany(
  bench: Bench,
  { title, worker, cases, peers, slow, first }: Many,
  { cache, only, rounds, size }: ManyOptions,
): Promise<void> {
  const titled = cases
    .map((one) => ({ ...one, title: `${title}: ${one.name}` }))
    .filter((one) => one.title.includes(only));
  if (titled.length === 0) return;
  const run = (library: string, task: string): Promise<number> =>
    inProcess(bench, worker, [library, task, String(size), cache], patienceMs);
  // The first run creates the input of the others. Libraries that cannot finish it in time are excluded.
  const fit: string[] = [];
  for (const library of ["@coterie/crdt", ...peers])
    await run(library, first).then(
      () => fit.push(library),
      () => bench.note(`${library} did not make ${title} within ${patienceMs / 1_000} s.`),
    );
  for (const { title: name, task, unit, oneByOne } of titled) {
    const contender = (library: string) => (): Promise<number> => run(library, task);
    const against = fit.filter((library) => peers.includes(library) && !(oneByOne && slow.includes(library)));
    await bench.compare({
      case: name,
      unit,
      better: "lower",
      ours: contender("@coterie/crdt"),
      peers: Object.fromEntries(against.map((library) => [library, contender(library)])),
      rounds: unit === "ms" ? rounds : 1,
    });
  }
}
