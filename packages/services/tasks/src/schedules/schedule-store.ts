import type { Cancel, Wait } from "@coterie/ports";
import type { Declaration } from "./declaration.ts";
import type { Progress } from "./records/record-kinds.ts";

/** `store`: stores the schedule. `release`: retires it. */
export type Action = "store" | "release";

export interface ListQuery {
  readonly name?: string | undefined;
  /** Empty, or `next` of the previous page. */
  readonly after: string;
  /** Includes the schedules that end with their processes. */
  readonly all?: boolean | undefined;
}

export interface ListedSchedule extends Pick<Progress, "lastRun" | "skippedSince"> {
  readonly identity: string;
  readonly declaration: Declaration;
  readonly at: number;
  readonly isHeld?: boolean;
  readonly undeclaredSince?: number | undefined;
}

export interface ListedPage {
  readonly schedules: readonly ListedSchedule[];
  readonly next: string | undefined;
}

/** The result of a change. */
export interface Changed {
  /** Descriptions of the first schedules without an `id` that were replaced. */
  readonly replaced: readonly string[];
  /** The identities that were not stored, each with the reason. */
  readonly refused: readonly (readonly [identity: string, reason: string])[];
}

/** The identities that a process declares. Each has its version, or an empty text if the process does not store it. */
export type Versions = ReadonlyMap<string, string>;

/** The most identities in one call of `declare`. */
export const declaredMax = 500;
/** The most declarations in one call of `change`. */
export const changesMax = 100;

/** How one process reaches the stored schedules: through the scheduler of its own node, or through a gateway. */
export interface ScheduleStore {
  /**
   * Tells the node that this process declares these schedules, until the returned function is called. `onReturn` gets those whose
   * successors have stopped. The process must then call `declare` again, and store them.
   */
  declare(versions: Versions, onReturn: (identities: readonly string[]) => void): Cancel;
  /** Safe to repeat. */
  change(action: Action, declarations: readonly Declaration[], wait: Wait): Promise<Changed>;
  /** Lists by name and id. See `ListQuery`. */
  list(name: string | undefined, after: string, wait: Wait, all?: boolean): Promise<ListedPage>;
  remove(name: string, id: string, wait: Wait): Promise<boolean>;
  /** Keeps the process running until the returned function is called. `change` does not do so. */
  keepAlive?(): Cancel;
}
