// The order in which every deployment replaces its nodes.
import { type Release, say } from "../trial.ts";

export const ids = ["a", "b", "c"] as const;
export type Id = (typeof ids)[number];

export interface Step {
  readonly id: Id;
  /** How the node's process ends. `empty` also deletes its folder. */
  readonly ending: "close" | "kill" | "empty";
  /** The release that starts in its place. */
  readonly release: Release;
}

export interface Deployment extends AsyncDisposable {
  /** Starts all nodes with the last release, and begins the load. */
  begin(): Promise<void>;
  /** Replaces a node under load, and resolves once it is ready. */
  replace(step: Step): Promise<void>;
  /** Waits for work of each kind, and judges the nodes. Resolves with a summary of the work so far. */
  check(): Promise<string>;
  /** Ends the load, judges the outcome, and closes the nodes. */
  end(): Promise<void>;
}

/** In both directions, a folder is closed, killed and emptied. An empty node gets its data from the other release. */
const steps: readonly Step[] = [
  // The upgrade.
  { id: "a", ending: "close", release: "today" },
  { id: "b", ending: "kill", release: "today" },
  { id: "c", ending: "empty", release: "last" },
  { id: "c", ending: "close", release: "today" },
  // The rollback.
  { id: "b", ending: "close", release: "last" },
  { id: "a", ending: "kill", release: "last" },
  { id: "c", ending: "empty", release: "today" },
  { id: "c", ending: "close", release: "last" },
  // The second upgrade.
  { id: "c", ending: "kill", release: "today" },
  { id: "b", ending: "close", release: "today" },
  { id: "a", ending: "kill", release: "today" },
];

export async function roll(title: string, deployment: Deployment): Promise<void> {
  await using _running = deployment;
  await deployment.begin();
  say(`      ${title}: began with the last release; ${await deployment.check()}`);
  for (const step of steps) {
    const name = `${step.ending} ${step.id}, start ${step.release}`;
    try {
      await deployment.replace(step);
      say(`      ${title}: ${name}; ${await deployment.check()}`);
    } catch (cause) {
      throw new Error(`The step "${name}" has failed.`, { cause });
    }
  }
  await deployment.end();
}
