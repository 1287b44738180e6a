import { type Chosen, chooseOptions, OptionError } from "@coterie/options";
import { type WorkflowChoices, workflowTable } from "./limits.ts";
import type { WorkflowFunction, WorkflowSettings } from "./types.ts";

/** A definition that was checked. */
export interface Workflow extends Omit<Chosen<WorkflowChoices>, "earlier" | "keepMs"> {
  /** Undefined unless the definition has it. */
  readonly keepMs: number | undefined;
  readonly functions: ReadonlyMap<number, WorkflowFunction<never, unknown>>;
}

/** Throws `OptionError`. */
export function workflowOf(
  definition: WorkflowSettings & { readonly types?: unknown; readonly run: WorkflowFunction<never, unknown> },
): Workflow {
  if (typeof definition?.run !== "function")
    throw new OptionError("defineWorkflow needs a function: defineWorkflow({ async run(run, input) {} }).");
  const { run, types: _, ...given } = definition;
  const { earlier, ...options } = chooseOptions<WorkflowChoices>(
    "defineWorkflow",
    given as WorkflowChoices,
    workflowTable,
  );
  const functions = new Map([[options.version, run]]);
  for (const [version, old] of Object.entries(earlier)) {
    if (!/^[1-9]\d*$/.test(version) || Number(version) >= options.version || typeof old !== "function")
      throw new OptionError(
        `earlier must map versions below ${options.version} to functions; "${version}" does not.`,
      );
    functions.set(Number(version), old);
  }
  return { ...options, keepMs: given.keepMs, functions };
}

/** Whether a run with this key needs a slot for its work. */
export function isLimited(workflow: Workflow, key: string | undefined): boolean {
  const { concurrencyMax, rateMax, keyConcurrencyMax, keyRateMax } = workflow;
  return Number.isFinite(Math.min(concurrencyMax, rateMax, ...(key ? [keyConcurrencyMax, keyRateMax] : [])));
}

/** Whether each slot of such a run counts towards a rate. */
export const limitsRate = ({ rateMax, keyRateMax }: Workflow, key: string | undefined): boolean =>
  Number.isFinite(rateMax) || (!!key && Number.isFinite(keyRateMax));

/** Whether a slot that such a run keeps can hold back other runs. */
export const limitsConcurrency = (
  { concurrencyMax, keyConcurrencyMax }: Workflow,
  key: string | undefined,
): boolean => Number.isFinite(concurrencyMax) || (!!key && Number.isFinite(keyConcurrencyMax));
