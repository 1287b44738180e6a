import { warnOfUnknown } from "@coterie/host";
import type { World } from "@coterie/simulation";
import { ClusterOptionError } from "../errors.ts";
import { SimulationFailedError } from "./errors.ts";
import { criticalPlaces, drawFaults, type Fault } from "./fault-plan.ts";
import { demandRealTimers } from "./real.ts";
import { SimulatedRun } from "./simulated-run.ts";
import type { Simulation, SimulationOptions, SimulationSummary } from "./simulation.ts";

const optionNames: Readonly<Record<keyof SimulationOptions, true>> = {
  runs: true,
  seed: true,
  timeoutMs: true,
  signal: true,
  coordination: true,
  queues: true,
  documents: true,
};

type Run = (seed: number, faults: readonly Fault[], watchesIo?: boolean) => Promise<SimulatedRun>;

/**
 * Runs a test many times on three simulated nodes: first without faults, then with crashes and partitions. Needs the package
 * `@coterie/simulation`. Throws `SimulationFailedError` for the first run that fails, `ClusterOptionError`, or the signal's reason.
 */
export async function simulateCluster(
  test: (simulation: Simulation) => unknown,
  given: SimulationOptions = {},
): Promise<SimulationSummary> {
  demandRealTimers("simulateCluster");
  if (typeof test !== "function")
    throw new ClusterOptionError(
      "simulateCluster takes a function: simulateCluster(async (simulation) => {}).",
    );
  warnOfUnknown("simulateCluster", given, optionNames);
  const { seed: only, runs, timeoutMs = 1_800_000 } = given;
  for (const [name, value] of Object.entries({ seed: only, runs, timeoutMs }))
    if (value !== undefined && !(Number.isSafeInteger(value) && value >= 0))
      throw new ClusterOptionError(`${name} must be a whole number from 0, not ${String(value)}.`);
  const parts = { World: await loadWorld(), test, options: { ...given, timeoutMs } };
  const run: Run = async (seed, faults, watchesIo = false) => {
    for (let shift = 0; ; shift++) {
      const ended = await new SimulatedRun({ ...parts, seed, faults, watchesIo, shift }).run();
      // A job cannot crash the node on which the test waits for it.
      const { hasMissed, caused } = ended.nemesis;
      if (ended.failure || !hasMissed || caused.length > 0 || shift === 2) return ended;
    }
  };

  const calm = await run(0, [], true);
  if (calm.failure) throw errorOf(calm, 0, "The test fails without any fault.");
  const { visits } = calm.nemesis;
  const last = only ?? runs ?? Math.min(100, criticalPlaces(visits).length + 10);
  const summary = { runs: 0, crashes: 0, partitions: 0, repeats: 0 };
  for (let seed = only || 1; seed <= last; seed++) {
    const faults = drawFaults(seed, visits);
    const { failure, nemesis, story } = await run(seed, faults);
    if (failure) throw await explain(run, seed, faults);
    summary.runs++;
    summary.repeats += story.repeats.size;
    for (const { kind } of nemesis.caused) summary[kind === "crash" ? "crashes" : "partitions"]++;
  }
  return summary;
}

async function loadWorld(): Promise<typeof World> {
  try {
    return (await import("@coterie/simulation")).World;
  } catch (cause) {
    throw new ClusterOptionError(
      "simulateCluster cannot load the simulator. Install it: npm install --save-dev @coterie/simulation",
      { cause },
    );
  }
}

/** Repeats a run that has failed, and removes the faults that the failure does not need. */
async function explain(run: Run, seed: number, drawn: readonly Fault[]): Promise<Error> {
  let faults = drawn;
  let smallest = await run(seed, faults, true);
  if (smallest.failure?.isMisuse) return errorOf(smallest, seed, "");
  if (!smallest.failure || (await run(0, [])).failure)
    return new SimulationFailedError(
      `Seed ${seed} has failed, but the same run does not always end in the same way. Create your fakes inside the test function, and keep no state in modules: each run must begin afresh.`,
      seed,
    );
  for (const fault of drawn) {
    const fewer = faults.filter((other) => other !== fault);
    const tried = await run(seed, fewer);
    if (tried.failure) [faults, smallest] = [fewer, tried];
  }
  const { length } = smallest.nemesis.caused;
  const count =
    length === 0 ? "without any fault" : length === 1 ? "after one fault" : `after ${length} faults`;
  return errorOf(smallest, seed, `The test fails with seed ${seed}, ${count}.`);
}

function errorOf({ failure, story }: SimulatedRun, seed: number, headline: string): Error {
  const { text, cause, isMisuse } = failure!;
  if (isMisuse) return new SimulationFailedError(text, seed);
  const repeats = [...story.repeats.values()].slice(0, 5);
  const advice =
    "Work runs at least once, so it must be safe to repeat. Give outside systems an idempotency key that is the same in every attempt, such as the idempotencyKey of the task or step. Put writes to the store that belong together into one txn.";
  const paragraphs = [
    headline,
    text.trim(),
    repeats.length > 0 ? [...repeats, advice].join("\n") : "",
    String(story) && `What happened:\n${story}`,
    `To replay this run, pass the option { seed: ${seed} } to simulateCluster.`,
  ];
  return new SimulationFailedError(paragraphs.filter(Boolean).join("\n\n"), seed, { cause });
}
