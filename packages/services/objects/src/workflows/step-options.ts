import { type Chosen, chooseOptions, type OptionTable } from "@coterie/node-kit";
import { eitherName } from "@coterie/service-blocks/internal";
import { stepTable } from "./limits.ts";
import type { StepOptions } from "./types.ts";

export type ChosenStep = Chosen<Pick<StepOptions, keyof typeof stepTable>>;

const olderTable: OptionTable<{ retries?: number | undefined; timeoutMs?: number | undefined }> = {
  retries: { ...stepTable.attemptsMax, min: 0 },
  timeoutMs: stepTable.holdMsMax,
};

const defaults: ChosenStep = chooseOptions<Partial<ChosenStep>>("step", {}, stepTable);

/** Translates the older names, and fills in defaults. Throws `OptionError`. */
export function chooseStepOptions(given: StepOptions | undefined): ChosenStep {
  if (given === undefined) return defaults;
  if (given?.retries === undefined && given?.timeoutMs === undefined)
    return chooseOptions<Partial<ChosenStep>>("step", given, stepTable);
  const { retries, timeoutMs, ...others } = given;
  chooseOptions("step", { retries, timeoutMs }, olderTable);
  // A program may pass the highest whole number to retry without end.
  const attempts = retries === undefined || retries >= Number.MAX_SAFE_INTEGER ? retries : retries + 1;
  return chooseStepOptions({
    ...others,
    attemptsMax: eitherName("attemptsMax", given.attemptsMax, "retries", attempts),
    holdMsMax: eitherName("holdMsMax", given.holdMsMax, "timeoutMs", timeoutMs),
  } as StepOptions);
}
