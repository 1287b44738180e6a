import {
  type Chosen,
  chooseOptions,
  type Host,
  OptionError,
  type OptionTable,
  type Wait,
} from "@coterie/host";
import type { Delivery, NotifyOptions, Queues } from "@coterie/queue";
import type { Policy } from "./assignment/policies.ts";

export const isPolicy = (value: unknown): boolean => typeof (value as Policy | null)?.choose === "function";

export interface TasksOptions {
  /**
   * Creates the policy by which a controller assigns tasks to workers: `leastLoaded`, for instance. All processes must use the
   * same policy. Default: none; any free worker takes the next task.
   */
  readonly assign?: ((name: string) => Policy) | null;
}

export const tasksTable: OptionTable<TasksOptions> = {
  assign: {
    default: null,
    is: [
      (value) => value === null || typeof value === "function",
      "be a function that creates a policy, such as `leastLoaded`, without parentheses",
    ],
  },
};

/** Options of a worker. `weight`: its speed compared with other workers, for `assign: weightedRoundRobin`. */
export interface WorkOptions extends NotifyOptions<Delivery> {
  readonly weight?: number;
  /** How long `work` waits for a majority if it must create the queue. Default: the `timeoutMs` of the queues. */
  readonly startTimeoutMs?: number;
}

export interface ScheduleOptions {
  /** For example `Europe/Vienna`. Default: the time zone of the process. */
  readonly timeZone?: string | undefined;
  /** Identifies the schedule among those with the same name. Default: its pattern, input, `timeZone` and `key` do. */
  readonly id?: string | undefined;
  /** What a run does while an earlier run is not done: start anyway, `wait` for it, or `skip`. Default: `allow`. */
  readonly overlap?: "allow" | "wait" | "skip" | undefined;
  /** Which missed runs are added later, also if all processes were down. `all`: at most 1,000. Default: `none`. */
  readonly catchUp?: "none" | "latest" | "all" | undefined;
  /** The key of each task. Tasks with the same key are done one after another. Default: none. */
  readonly key?: string | undefined;
  /** The priority of each task. Default: 0. */
  readonly priority?: number | undefined;
  /** How long each task may wait before it is deleted. Default: the queue's `ttlMs`. */
  readonly ttlMs?: number | undefined;
}

export type ChosenSchedule = ScheduleOptions &
  Pick<Chosen<ScheduleOptions>, "overlap" | "catchUp" | "priority">;

const isText = (value: unknown): boolean =>
  typeof value === "string" && value !== "" && value.length <= 255 && value.isWellFormed();

const optionalText = {
  default: "",
  is: [(value: unknown) => value === "" || isText(value), "be a string of at most 255 characters"],
} as const;

const scheduleTable: OptionTable<ScheduleOptions> = {
  timeZone: optionalText,
  id: optionalText,
  overlap: { default: "allow", oneOf: ["allow", "wait", "skip"] },
  catchUp: { default: "none", oneOf: ["none", "latest", "all"] },
  key: optionalText,
  priority: { default: 0, is: [Number.isSafeInteger, "be a whole number"] },
  ttlMs: { default: Number.POSITIVE_INFINITY },
};

/** Warns about unknown options. Throws `OptionError`. */
export function chooseScheduleOptions(given: ScheduleOptions): ChosenSchedule {
  const { timeZone, id, key, ...chosen } = chooseOptions(
    "every",
    { ...given, timeZone: given.timeZone ?? undefined },
    scheduleTable,
  );
  const texts = { timeZone: timeZone || undefined, id: id || undefined, key: key || undefined };
  return { ...chosen, ...texts, ttlMs: given.ttlMs };
}

export interface BalancerOptions {
  /** Chooses a worker for each call. Default: `oneQueue()`. */
  readonly policy?: Policy;
  /** How many calls may wait for a worker; further calls fail. Default: 100,000. */
  readonly waitingMax?: number;
}

export const balancerTable: OptionTable<BalancerOptions> = {
  policy: { is: [isPolicy, "be a policy, such as `oneQueue()` or `twoChoices()`"] },
  waitingMax: { default: 100_000, min: 1, max: 10_000_000, whole: true },
};

export interface WorkerOptions {
  /** How many calls the worker processes at a time. Further calls wait in the balancer. Default: 1. */
  readonly concurrency?: number;
  /** The worker's speed compared with other workers, for `weightedRoundRobin`: 2 is twice as fast as 1. Default: 1. */
  readonly weight?: number;
}

export const workerTable: OptionTable<WorkerOptions> = {
  concurrency: { default: 1, min: 1, max: 1_000_000, whole: true },
  weight: { default: 1, min: 0.001, max: 1_000_000 },
};

// The functions below throw `OptionError`.

export function checkParts(host: Host, queues: Queues): void {
  if (typeof host?.clock?.now !== "function" || typeof queues?.open !== "function")
    throw new OptionError(
      "createTasks needs a host and the queues that createQueues resolves with: is an await missing?",
    );
}

export function checkHandler(name: string, handler: unknown): void {
  if (typeof handler !== "function")
    throw new OptionError(`work needs a handler for ${JSON.stringify(name)}: work(name, ({ input }) => …).`);
}

export function checkOptions(call: string, options: unknown, example: string): void {
  if (typeof options !== "object" || options === null)
    throw new OptionError(
      `The last argument of ${call} must be options such as ${example}, not ${String(options)}.`,
    );
  const { timeoutMs = 0 } = options as Wait;
  if (Number.isNaN(Number(timeoutMs)))
    throw new OptionError(`timeoutMs must be a number, not ${String(timeoutMs)}.`);
}

export function checkedListener(onProgress: unknown): ((progress: unknown) => void) | undefined {
  if (onProgress !== undefined && typeof onProgress !== "function")
    throw new OptionError(`onProgress must be a function, not ${String(onProgress)}.`);
  return onProgress as ((progress: unknown) => void) | undefined;
}
