import { checkMiddleware } from "@coterie/node-kit/internal";
import { refuseUnknown } from "@coterie/options";
import type { World } from "@coterie/simulation";
import { ClusterOptionError } from "../../errors.ts";
import { demandRealTimers } from "../real.ts";
import { criticalPlaces } from "./fault-plan.ts";
import { Series } from "./series.ts";
import type { Simulation, SimulationOptions, SimulationSummary } from "./simulation.ts";

const optionNames: Readonly<Record<keyof SimulationOptions, true>> = {
  nodes: true,
  runs: true,
  seed: true,
  timeoutMs: true,
  signal: true,
  coordination: true,
  queues: true,
  documents: true,
  middleware: true,
};

const defaultRunsMax = 100;

/**
 * Runs a test many times on simulated nodes: first without faults, then with crashes and partitions. Needs the package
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
  refuseUnknown("simulateCluster", given, optionNames, ClusterOptionError);
  checkOptions(given);
  checkMiddleware(given.middleware);
  const { seed: only, nodes, runs, timeoutMs = 1_800_000 } = given;
  const parts = { World: await loadWorld(), test, options: { ...given, timeoutMs } };
  const summary = { runs: 0, crashes: 0, partitions: 0, repeats: 0 };
  const run = async (series: Series, seed: number): Promise<void> => {
    const { nemesis, story } = await series.run(seed);
    summary.runs++;
    summary.repeats += story.repeats.size;
    for (const { kind } of nemesis.caused) summary[kind === "crash" ? "crashes" : "partitions"]++;
  };

  const single = new Series({ ...parts, nodeIds: ["a"] });
  const main = nodes === 1 || (only ?? 0) < 0 ? single : new Series({ ...parts, nodeIds: ["a", "b", "c"] });
  const error = await main.begin();
  if (error) throw error;
  const last = only ?? runs ?? Math.min(defaultRunsMax, criticalPlaces(main.visits).length + 10);
  for (let seed = only || 1; seed <= last; seed++) await run(main, seed);
  if ((nodes ?? only ?? runs) !== undefined) return summary;

  // Among three nodes, the others hide that a restarted process cannot do its work alone.
  if (await single.begin()) {
    process.emitWarning(
      "simulateCluster skips its runs on a single node, where the test fails without any fault. Pass { nodes: 1 } to see why, or { nodes: 3 } if the test needs three nodes.",
    );
    return summary;
  }
  const places = Math.min(defaultRunsMax, criticalPlaces(single.visits).length);
  for (let place = 1; place <= places; place++) await run(single, -place);
  return summary;
}

function checkOptions({ nodes, seed, runs, timeoutMs }: SimulationOptions): void {
  if (nodes !== undefined && nodes !== 1 && nodes !== 3)
    throw new ClusterOptionError(`nodes must be the number 1 or 3, not ${String(nodes)}.`);
  const mayBeNegative = nodes !== 3 && Number.isSafeInteger(seed);
  for (const [name, value] of Object.entries({ runs, timeoutMs, ...(!mayBeNegative && { seed }) }))
    if (value !== undefined && !(Number.isSafeInteger(value) && value >= 0))
      throw new ClusterOptionError(`${name} must be a whole number from 0, not ${String(value)}.`);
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
