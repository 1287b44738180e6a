import { type Chosen, chooseOptions, OptionError } from "@coterie/host";
import { workflowTable } from "./limits.ts";
import type { WorkflowFunction, WorkflowSettings } from "./types.ts";

/** A definition that was checked. */
export interface Workflow extends Omit<Chosen<WorkflowSettings>, "earlier"> {
  readonly functions: ReadonlyMap<number, WorkflowFunction<never, unknown>>;
}

/** Throws `OptionError`. */
export function workflowOf(
  definition: WorkflowSettings & { readonly run: WorkflowFunction<never, unknown> },
): Workflow {
  if (typeof definition?.run !== "function")
    throw new OptionError("defineWorkflow needs a function: defineWorkflow({ async run(run, input) {} }).");
  const { run, ...given } = definition;
  const { earlier, ...options } = chooseOptions("defineWorkflow", given, workflowTable);
  const functions = new Map([[options.version, run]]);
  for (const [version, old] of Object.entries(earlier)) {
    if (!/^[1-9]\d*$/.test(version) || Number(version) >= options.version || typeof old !== "function")
      throw new OptionError(
        `earlier must map versions below ${options.version} to functions; "${version}" does not.`,
      );
    functions.set(Number(version), old);
  }
  return { ...options, functions };
}
