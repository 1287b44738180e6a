import { SimulationFailedError } from "../errors.ts";
import { drawFaults, type Fault, type Visit } from "./fault-plan.ts";
import { type RunParts, SimulatedRun } from "./simulated-run.ts";
import { causedByFaults } from "./stuck-work.ts";

/** The runs of a test on one number of nodes. */
export class Series {
  /** The places that the run without faults has passed. */
  visits: readonly Visit[] = [];
  readonly #parts: Pick<RunParts, "World" | "test" | "options" | "nodeIds">;
  /** A run without faults that has lasted long enough to list all its stuck work. */
  #patient: SimulatedRun | undefined;

  constructor(parts: Pick<RunParts, "World" | "test" | "options" | "nodeIds">) {
    this.#parts = parts;
  }

  /** Makes the run without faults, and returns its error if it fails. */
  async begin(): Promise<Error | undefined> {
    const calm = await this.#run(0, [], true);
    this.visits = calm.nemesis.visits;
    return calm.failure && errorOf(calm, 0, "The test fails without any fault.");
  }

  /** Makes a run with faults. Throws `SimulationFailedError`. */
  async run(seed: number): Promise<SimulatedRun> {
    const faults = drawFaults(Math.abs(seed), this.visits, this.#parts.nodeIds);
    const ended = await this.#run(seed, faults);
    if (ended.failure) throw await this.#explain(seed, faults);
    return ended;
  }

  async #run(seed: number, faults: readonly Fault[], watchesIo = false): Promise<SimulatedRun> {
    const parts = { ...this.#parts, seed: Math.abs(seed), faults, watchesIo };
    for (let shift = 0; ; shift++) {
      const ended = await new SimulatedRun({ ...parts, shift }).run();
      await this.#judgeProgress(ended);
      // A job cannot crash the node on which the test waits for it.
      const { hasMissed, caused } = ended.nemesis;
      if (ended.failure || !hasMissed || caused.length > 0 || shift === parts.nodeIds.length - 1)
        return ended;
    }
  }

  async #judgeProgress(ended: SimulatedRun): Promise<void> {
    if (ended.stuck.length === 0) return;
    const calm = { ...this.#parts, seed: 0, faults: [], watchesIo: false, shift: 0 };
    this.#patient ??= await new SimulatedRun({ ...calm, isPatient: true }).run();
    const texts = causedByFaults(ended.stuck, this.#patient.stuck, this.visits).map(({ text }) => text);
    if (texts.length > 0)
      ended.failure = { text: ["Work is stuck, although all nodes are healthy again.", ...texts].join("\n") };
  }

  /** Repeats a run that has failed, and removes the faults that the failure does not need. */
  async #explain(seed: number, drawn: readonly Fault[]): Promise<Error> {
    let faults = drawn;
    let smallest = await this.#run(seed, faults, true);
    if (smallest.failure?.isMisuse) return errorOf(smallest, seed, "");
    if (!smallest.failure || (await this.#run(0, [])).failure)
      return new SimulationFailedError(
        `Seed ${seed} has failed, but the same run does not always end in the same way. Create your fakes inside the test function, and keep no state in modules: each run must begin afresh.`,
        seed,
      );
    for (const fault of drawn) {
      const fewer = faults.filter((other) => other !== fault);
      const tried = await this.#run(seed, fewer);
      if (tried.failure) [faults, smallest] = [fewer, tried];
    }
    const { length } = smallest.nemesis.caused;
    const count =
      length === 0 ? "without any fault" : length === 1 ? "after one fault" : `after ${length} faults`;
    const where = this.#parts.nodeIds.length === 1 ? " on a single node" : "";
    return errorOf(smallest, seed, `The test fails${where} with seed ${seed}, ${count}.`);
  }
}

function errorOf({ failure, story }: SimulatedRun, seed: number, headline: string): Error {
  const { text, cause, isMisuse } = failure!;
  if (isMisuse) return new SimulationFailedError(text, seed);
  const repeats = [...story.repeats.values()].slice(0, 5);
  const advice =
    "Work runs at least once, so it must be safe to repeat. Give outside systems an idempotency key that is the same in every attempt, such as the idempotencyKey of the job or step. Put writes to the store that belong together into one txn.";
  const paragraphs = [
    headline,
    text.trim(),
    repeats.length > 0 ? [...repeats, advice].join("\n") : "",
    String(story) && `What happened:\n${story}`,
    `To replay this run, pass the option { seed: ${seed} } to simulateCluster.`,
  ];
  return new SimulationFailedError(paragraphs.filter(Boolean).join("\n\n"), seed, { cause });
}
