import { refuseUnknown } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { WorldOptionsError } from "../errors.ts";
import type { NodeStep } from "../machine.ts";
import { type GivenScene, type Place, type StepFault, type SteppedOperation, TrialRun } from "./trial.ts";

/** What `faultAtEveryStep` has tried. A test uses it to prove that the faults had an effect. */
export interface StepCounts {
  /** The steps of the operation without a fault. */
  readonly steps: number;
  /** The different kinds of these steps, such as "caller: sync log/#.wal". */
  readonly kinds: readonly string[];
  /** The runs with a fault. */
  readonly trials: number;
  /** The trials in which the first outcome was an error. */
  readonly failed: number;
  /** The trials in which the first outcome was unknown. */
  readonly unknown: number;
  /** The trials of each fault. */
  readonly faults: Readonly<Partial<Record<StepFault, number>>>;
}

/** The faults that a sampled run leaves out, because the same fault at the next sync has nearly the same effect. */
const leftOut: Readonly<Record<NodeStep["type"], readonly StepFault[]>> = {
  write: ["kill", "power", "blackout", "slow", "cut", "twice", "meanwhile"],
  name: ["power", "slow", "cut", "twice", "meanwhile"],
  message: ["power", "blackout"],
  sync: [],
  outside: ["power"],
};

/**
 * Runs an operation once to record its steps: the writes, syncs and messages of all nodes. Then repeats it in a new world for
 * each step, with one fault at that step. The caller retries until the operation succeeds, and `check` must then pass. Throws an
 * error that names the fault and the step.
 *
 * Tries each kind of step, and samples its repeats. `EVERY_PLACE=1` tries every fault at every step.
 */
export async function faultAtEveryStep<Node, Prepared, Value>(
  given: SteppedOperation<Node, Prepared, Value, GivenScene<Node>>,
): Promise<StepCounts> {
  const operation = given as SteppedOperation<Node, Prepared, Value>;
  checkOptions(operation);
  const scene = await operation.prepare();
  const { at } = scene;
  const first = new TrialRun(operation, scene);
  await named("without a fault", first);
  const { steps } = first;
  const kinds = Map.groupBy(steps.keys(), (index) => kindOf(steps[index]!, at));
  const { faults = ["kill", "power", "blackout", "error", "slow"], repeats = 4 } = operation;
  const wanted = [...new Set<StepFault>(operation.meanwhile ? [...faults, "meanwhile"] : faults)];
  const tried: Partial<Record<StepFault, number>> = {};
  const counts = {
    steps: steps.length,
    kinds: [...kinds.keys()],
    trials: 0,
    failed: 0,
    unknown: 0,
    faults: tried,
  };
  const places = [...kinds.values()].flatMap((indices) =>
    placesOf(steps[indices[0]!]!.type, indices, wanted, repeats),
  );
  if (places.length === 0)
    throw new WorldOptionsError(
      `faultAtEveryStep would try no fault: the call has ${steps.length} steps that \`only\` selects, and the faults are [${wanted}].`,
    );
  for (const place of sample(places, operation.trialsMax)) {
    const { node, text } = steps[place.index]!;
    const name = `${place.fault} at step ${place.index + 1} of ${steps.length} (${node}: ${text})`;
    const trial = new TrialRun(operation, await operation.prepare(), place);
    await named(name, trial);
    if (trial.steps[place.index]?.text !== text)
      throw new Error(`${name}: the step did not happen. Let prepare() build the same world each time.`);
    counts.trials++;
    tried[place.fault] = (tried[place.fault] ?? 0) + 1;
    if (trial.outcomes[0]?.is === "error") counts.failed++;
    if (trial.outcomes[0]?.is === "unknown") counts.unknown++;
  }
  return counts;
}

const allFaults: readonly StepFault[] = [
  "kill",
  "power",
  "blackout",
  "error",
  "slow",
  "cut",
  "twice",
  "meanwhile",
];
const required = ["prepare", "call", "check"] as const;
const minimums = { repeats: 1, trialsMax: 1, downMs: 0, slowMs: 0, timeoutMs: 0 };
const optionNames = [
  ...required,
  "atOnce",
  "failed",
  "meanwhile",
  "faults",
  "only",
  ...Object.keys(minimums),
];

/** A test with a wrong option could pass without a single fault. */
function checkOptions<Node, Prepared, Value>(operation: SteppedOperation<Node, Prepared, Value>): void {
  const refuse = (why: string): never => {
    throw new WorldOptionsError(`faultAtEveryStep: ${why}.`);
  };
  refuseUnknown("faultAtEveryStep", operation, optionNames, WorldOptionsError);
  const { faults = [], meanwhile } = operation;
  for (const name of required)
    if (typeof operation[name] !== "function") refuse(`${name} must be a function`);
  if (!Array.isArray(faults) || faults.some((fault) => !allFaults.includes(fault)))
    refuse(`faults must be a list of ${allFaults.join(", ")}, not ${JSON.stringify(faults)}`);
  if (faults.includes("meanwhile") && !meanwhile) refuse("the fault meanwhile needs a function of that name");
  for (const [name, min] of Object.entries(minimums)) {
    const value = operation[name as keyof typeof minimums] ?? min;
    if (!(value >= min)) refuse(`${name} must be at least ${min}, not ${value}`);
  }
}

function kindOf({ node, text }: NodeStep, caller: NodeId): string {
  return `${node === caller ? "caller" : "peer"}: ${text.replace(/[\da-f]{8,}|\d+/g, "#")}`;
}

/** Chooses the faults for the steps of one kind. Each fault gets other steps, spread over the whole operation. */
function placesOf(
  type: NodeStep["type"],
  indices: readonly number[],
  wanted: readonly StepFault[],
  repeats: number,
): Place[] {
  if (globalThis.process?.env.EVERY_PLACE)
    return wanted.flatMap((fault) => indices.map((index) => ({ fault, index })));
  const faults = wanted.filter((fault) => !leftOut[type].includes(fault));
  const count = Math.min(indices.length, type === "sync" || type === "outside" ? repeats : 1);
  return faults.flatMap((fault, turn) =>
    Array.from({ length: count }, (_, i) => {
      const share = (i + (turn + 0.5) / faults.length) / count;
      return { fault, index: indices[Math.floor(share * indices.length)]! };
    }),
  );
}

function sample(places: readonly Place[], trialsMax = places.length): readonly Place[] {
  if (globalThis.process?.env.EVERY_PLACE || places.length <= trialsMax) return places;
  // Sorted by fault, so that each fault keeps its share.
  const sorted = places.toSorted((a, b) => a.fault.localeCompare(b.fault));
  return Array.from(
    { length: trialsMax },
    (_, i) => sorted[Math.floor(((i + 0.5) * sorted.length) / trialsMax)]!,
  );
}

async function named(name: string, trial: { run(): Promise<void> }): Promise<void> {
  try {
    await trial.run();
  } catch (error) {
    throw new Error(`${name}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
}
