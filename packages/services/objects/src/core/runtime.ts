// What workflows and the node know of each other, beyond the public types.
import { describeError, StoppedError } from "@coterie/node-kit";
import { shareClass } from "@coterie/options";
import { type StandardSchema, type TraceContext, validateInput } from "@coterie/service-kit/internal";
import type { AnyDefinition, ObjectContext } from "../definition.ts";
import type { OuterKeys } from "./connections.ts";
import type { Counters } from "./counters.ts";
import { errorLengthMax } from "./limits.ts";
import { copy } from "./values/json.ts";

/** Why the node has aborted work that it could not wait for any longer. The work is not at fault. */
export class InterruptedError extends StoppedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InterruptedError,
    "objects.InterruptedError",
  );
}

/** After this many losses, a step or an alarm is suspected of causing them. */
export const suspectFrom = 2;

export interface Suspect {
  /** The same in each attempt. */
  readonly id: string;
  readonly losses: number;
  /** Ends the wait. */
  readonly signal: AbortSignal;
}

/** What the node offers a run during one call. */
export interface Runtime {
  /** Set while the run waits for its work to end before it moves to another node. With `soon`, new work still has time to end. */
  readonly moving: "soon" | "now" | undefined;
  readonly lostAttemptsMax: number;
  readonly methodTimeoutMs: number;
  readonly keys: OuterKeys;
  /** See `ObjectRecord`. */
  readonly takenUntil: number;
  /** The caller's span. */
  readonly trace: TraceContext | undefined;
  /** Calls `act` once the call is durable. */
  afterCommit(act: () => void): void;
  /** Counts and warns once the call is durable. */
  report(counter: keyof Counters, warning?: string): void;
  warn(text: string): void;
  /** Must be called when the run ends. After a final end, the run cannot be retried. */
  onEnd(isFinal: boolean): void;
  /** Continues the run from its background work, with that work's signal. After `false`, the run's alarm does the same later. */
  resume(signal: AbortSignal): Promise<boolean>;
  /** Waits until the suspect may run. Call the result when the work has ended. */
  isolate(suspect: Suspect): Promise<() => void>;
}

/** What a workflow's definition tells the node. */
export interface WorkflowHooks {
  /** The methods that create a run. They need a node with at least the caller's version. */
  readonly starts: readonly string[];
  /** The schema of the input. */
  readonly input?: StandardSchema | null;
  /** The option of the workflow, if it is set. */
  readonly keepMs?: number | undefined;
  /** Runs instead of `onAlarm` once too many attempts of the alarm were lost. */
  onAlarmLost(object: ObjectContext, lostAttempts: number): unknown;
}

/** Starts a run whose input the worker's schema has refused, although the caller's schema accepts it. */
export const startAccepted = "_startAccepted";

/** Whether this process has a schema for the workflow's input, and that schema accepts the value. */
export async function accepts(hooks: WorkflowHooks | undefined, value: unknown): Promise<boolean> {
  if (!hooks?.input) return false;
  return validateInput(hooks.input, copy(value), "The input").then(
    () => true,
    () => false,
  );
}

export const isInvalidInput = (thrown: unknown): boolean =>
  describeError(thrown, errorLengthMax).code === "COTERIE_INVALID_INPUT";

export const isReading = (method: string): boolean => method === "inspect" || method === "_summary";

/**
 * Whether a call of `_summary` may wait for the end of its run. `values` are the caller and the arguments.
 */
export const awaitsEnd = (method: string, values: readonly string[]): boolean =>
  method === "_summary" && values[2] === "true";

/** Whether a call is a worker's check of a run against its code. `values` are the caller and the arguments. */
export const onlyReplays = (method: string, values: readonly string[]): boolean =>
  method === "inspect" && values[1] === '{"before":0}';

/** Lets a run look at the work that has ended. A repeated call does no harm, so the record keeps no outcome for it. */
export const resumeMethod = "_resume";

/** The object of a workflow that hands out the slots of its limits. */
export const limiterName = "\x01limits";

export const runAttributes = ({
  type,
  name,
}: Pick<ObjectContext, "type" | "name">): Record<string, string> => ({
  "coterie.workflow.name": type,
  "coterie.run.id": name,
});

export const runtimeKey: unique symbol = Symbol.for("coterie.objects.runtime");
export const hooksKey: unique symbol = Symbol.for("coterie.objects.workflow");

export const runtimeOf = (object: object): Runtime => (object as { [runtimeKey]: Runtime })[runtimeKey];

export const hooksOf = (definition: AnyDefinition): WorkflowHooks | undefined =>
  (definition as { [hooksKey]?: WorkflowHooks })[hooksKey];
