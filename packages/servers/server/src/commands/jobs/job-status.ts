import { Option } from "commander";
import { SettingsError } from "../../errors.ts";

export interface StatusOptions {
  readonly status?: string;
  readonly state?: string;
}

/** The older name of `--status`. */
export const stateOption = (): Option => new Option("--state <state>").hideHelp();

/** Nodes of earlier releases know only `state`, which says "done" for "completed". */
export const statusOf = (state: string): string => (state === "done" ? "completed" : state);

/** The value of either flag, as nodes of all releases understand it. Throws `SettingsError`. */
export function wantedState({ state, status = state }: StatusOptions): string | undefined {
  if (state !== undefined && statusOf(state) !== statusOf(status!))
    throw new SettingsError("--status replaces --state, and the two disagree. Remove --state.");
  return status === "completed" ? "done" : status;
}
