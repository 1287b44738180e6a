import type { Bench } from "@coterie/bench";
import { compareMany, type ManyCase, type ManyOptions } from "./many.ts";

/** Each step includes the earlier ones. */
const steps = { open: "open and read", event: "and a first event", encode: "and encode" };

const cases: readonly ManyCase[] = [
  { name: "size", task: "bytes", unit: "B" },
  ...Object.entries(steps).flatMap(([step, name]) => [
    { name: `${name}, CPU time`, task: `time ${step}`, unit: "ms" },
    { name: `${name}, memory`, task: `memory ${step}`, unit: "B" },
  ]),
];

/** A board on which most cards have been deleted. Its size is the number of past writers. */
export async function agedCases(bench: Bench, options: ManyOptions): Promise<void> {
  const title = "aged board with rich text";
  await compareMany(
    bench,
    { title, worker: "aged-worker.ts", cases, peers: ["yjs"], slow: [], first: "bytes" },
    options,
  );
}
