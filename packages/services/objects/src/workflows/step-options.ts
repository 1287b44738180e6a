import { type Chosen, chooseOptions } from "@coterie/options";
import { stepTable } from "./limits.ts";
import type { StepOptions } from "./types.ts";

export type ChosenStep = Chosen<StepOptions>;

/** For names whose most similar option would mislead. */
export const stepHints: ReadonlyMap<string, string> = new Map([
  ["retries", "Use attemptsMax, which is one higher."],
  ["timeoutMs", "Use holdMsMax."],
  ["key", "The work of a step gets its key as idempotencyKey."],
]);

const defaults: ChosenStep = chooseOptions<Partial<ChosenStep>>("step", {}, stepTable);

/** Throws `OptionError`. */
export function chooseStepOptions(given: StepOptions | undefined): ChosenStep {
  return given === undefined ? defaults : chooseOptions<Partial<ChosenStep>>("step", given, stepTable);
}
