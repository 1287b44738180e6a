// A process that runs no objects can still start a workflow, or send it an event, while no worker is up. It then runs the call
// itself, with methods that only store it and set the run's alarm. The commit is the usual one, so a retry is applied once.
import type { Member } from "../../core/placement.ts";
import { isReading } from "../../core/runtime.ts";
import { isTypeName, type ObjectType } from "../../core/types.ts";
import type { Ownership } from "../placement/registry.ts";

/** The address of a process's own stand-in. */
export const standInAddress = "";

/** A worker that was killed stays in the list until its lease ends. */
const workerPatienceMs = 2_000;

export const canStandIn = (method: string): boolean =>
  isReading(method) || ["start", "send", "cancel", "_cancelChild"].includes(method);

/** How long a call waits for a listed worker. Only that worker can abort the steps of a run that is cancelled with `force`. */
export const patienceOf = (method: string, values: readonly string[], timeoutMs: number): number =>
  method === "cancel" && values[2] ? Number.POSITIVE_INFINITY : Math.min(workerPatienceMs, timeoutMs / 2);

export const standInMember = (session: string): Pick<Member, "id" | "session"> => ({
  id: standInAddress,
  session,
});

/** A stand-in takes every run, whatever its version. */
export const standInOwnership: Ownership = {
  placement: { members: new Map(), isWorkflow: () => true, newest: () => 0 },
  isLeaving: false,
  isListed: true,
  owns: () => true,
  takes: () => true,
  isHome: () => true,
  hold() {},
  onMissingMethod() {},
};

/** Has a workflow for every valid name. */
export class AnyWorkflow extends Map<string, ObjectType> {
  readonly #typeOf: (type: string) => ObjectType;

  constructor(typeOf: (type: string) => ObjectType) {
    super();
    this.#typeOf = typeOf;
  }

  override has(type: string): boolean {
    return isTypeName(type);
  }

  override get(type: string): ObjectType | undefined {
    return isTypeName(type) ? this.#typeOf(type) : undefined;
  }
}
