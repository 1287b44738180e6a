import { shareClass } from "@coterie/options";

/**
 * A test of `simulateCluster` has failed. The message tells which faults have led to the failure, and how to replay it.
 * - May have happened: not applicable
 * - What to do: Read the story in the message. Usually, a job or a step must be made safe to run twice.
 */
export class SimulationFailedError extends Error {
  readonly code = "SIMULATION_FAILED";
  override readonly name = "SimulationFailedError";
  /** Pass it as the option `seed` to repeat the run. The run without faults has seed 0. */
  readonly seed: number;

  constructor(message: string, seed: number, options?: ErrorOptions) {
    super(message, options);
    this.seed = seed;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    SimulationFailedError,
    "cluster.SimulationFailedError",
  );
}
