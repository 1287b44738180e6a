// `plant` loads this file, and could not change a package that was imported here.
import { shareClass } from "@coterie/options";

/**
 * Code in a simulation used the real clock or a global source of randomness, which would make the run unrepeatable.
 * - May have happened: not applicable
 * - What to do: Use `host.clock` for time and `host.random` for random numbers.
 */
export class AmbientUseError extends Error {
  readonly code = "AMBIENT_USE";
  override readonly name = "AmbientUseError";
  constructor(what: string) {
    super(
      `${what} was used inside a simulated world, which would make runs of one seed differ. ` +
        "Use host.clock and host.random.",
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    AmbientUseError,
    "simulation.AmbientUseError",
  );
}

/**
 * The options, fault models or plan of a simulation are invalid.
 * - May have happened: not applicable
 * - What to do: Correct the value named in the message.
 */
export class WorldOptionsError extends Error {
  readonly code = "WORLD_OPTIONS";
  override readonly name = "WorldOptionsError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    WorldOptionsError,
    "simulation.WorldOptionsError",
  );
}

/**
 * The simulated world has no node with this id.
 * - May have happened: not applicable
 * - What to do: Use one of the ids listed in the message.
 */
export class UnknownNodeError extends Error {
  readonly code = "UNKNOWN_NODE";
  override readonly name = "UnknownNodeError";
  constructor(id: string, known: readonly string[]) {
    super(`There is no node ${JSON.stringify(id)} in this world. Its nodes are ${known.join(", ")}.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UnknownNodeError,
    "simulation.UnknownNodeError",
  );
}

/**
 * A saved plan is invalid.
 * - May have happened: not applicable
 * - What to do: Correct the file or field named in the message, or save the plan again.
 */
export class PlanError extends Error {
  readonly code = "PLAN";
  override readonly name = "PlanError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(PlanError, "simulation.PlanError");
}

/**
 * A deliberate bug cannot be injected, because the source text to be replaced does not occur exactly once.
 * - May have happened: not applicable
 * - What to do: Update the bug's definition so that the text to be replaced matches the current source.
 */
export class PlantError extends Error {
  readonly code = "PLANT";
  override readonly name = "PlantError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(PlantError, "simulation.PlantError");
}

/** The values of `warning.code` in the simulator's process warnings. */
export type WarningCode =
  /**
   * Code in a simulation met an `AmbientUseError` at the named line. The run may pass although the rest of that code was skipped.
   * - May have happened: not applicable
   * - What to do: Use `host.clock` and `host.random` there, also for the timestamps of a logger.
   */
  | "SIMULATION_AMBIENT_USE"
  /**
   * A simulated node looked for a peer at a `tcp://` address, where no simulated node listens.
   * - May have happened: not applicable
   * - What to do: Use `nodes.map(simulatedAddress)` as the seeds in a simulation.
   */
  | "SIMULATION_REAL_ADDRESS";
