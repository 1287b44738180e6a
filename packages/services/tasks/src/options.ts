import type { Host } from "@coterie/node-kit";
import { type Chosen, chooseOptions, OptionError, type OptionTable } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { Delivery, NotifyOptions, Queues } from "@coterie/queue";
import { checkTags } from "@coterie/service-kit/internal";
import type { Policy } from "./assignment/policies.ts";
import type { TaskFailedError } from "./errors.ts";

export const isPolicy = (value: unknown): boolean => typeof (value as Policy | null)?.choose === "function";

export interface TasksOptions {
  /**
   * A function that creates the controller's assignment policy, such as `leastLoaded`. All processes must use the same
   * policy. Default: none; any free worker takes the next job.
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
  /** How long `work` waits for a majority if it must create the queue, and for a thread's module. Default: 10,000. */
  readonly startTimeoutMs?: number;
}

/** A failed job, as the library passes it to `onFailure`. A release may add members. */
export interface FailedTaskContext<Input = unknown> {
  readonly id: number;
  /** The value that was added. If the schema has refused it, it may have any shape. */
  readonly input: Input;
  /** What `run` would throw. Its `cause` is a copy of the handler's last error. */
  readonly error: TaskFailedError;
  /** The option `id` with which the job was added. */
  readonly customId?: string;
  /** The key that the job's handler has got. For a request of the hook itself, such as a refund, add a suffix. */
  readonly idempotencyKey: string;
}

/** A completed job, as `onCompleted` gets it. A release may add members. */
export interface CompletedTask<Input = unknown, Output = unknown> {
  readonly id: number;
  /** The option `id` with which the job was added. */
  readonly customId?: string;
  readonly name: string;
  /** The value that was added. */
  readonly input: Input;
  readonly output: Output;
  readonly attempt: number;
}

/** Options of a worker, with its hook. */
export interface TaskWorkOptions<Input = unknown, Output = unknown> extends WorkOptions {
  /** Called at most once for each job of this worker, when the cluster has recorded it as completed. Default: none. */
  readonly onCompleted?: ((job: CompletedTask<Input, Output>) => unknown) | undefined;
}

export interface ScheduleOptions {
  /** For example `Europe/Vienna`. Default: the time zone of the process. */
  readonly timeZone?: string | undefined;
  /**
   * Distinguishes this schedule from others with the same name. By default, its pattern, input, `timeZone` and `key`
   * identify it.
   */
  readonly id?: string | undefined;
  /** What to do if the previous run has not finished: start anyway, `wait` for it, or `skip` this run. Default: `allow`. */
  readonly overlap?: "allow" | "wait" | "skip" | undefined;
  /** Which missed runs to add later, even if all processes were down. `all` adds up to 1,000. Default: those of the last five minutes, or else the latest. */
  readonly catchUp?: "none" | "latest" | "all" | undefined;
  /** The key of each job. Jobs with the same key run one at a time. Default: none. */
  readonly key?: string | undefined;
  /** The priority of each job. Default: 0. */
  readonly priority?: number | undefined;
  /** How long each job may wait before it is deleted. Default: the queue's `ttlMs`. */
  readonly ttlMs?: number | undefined;
  /** The tags of each job, by which `search` finds it. Default: none. */
  readonly tags?: readonly string[] | undefined;
  /** Whether the cluster keeps the schedule, and fires it after this process has ended. Default: only in a client. */
  readonly stored?: boolean | undefined;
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
  tags: { default: [], is: [Array.isArray, "be a list of strings"] },
  stored: { default: false },
};

/** Throws `OptionError`. */
export function chooseScheduleOptions(given: ScheduleOptions): ChosenSchedule {
  const { timeZone, id, key, tags, ...chosen } = chooseOptions(
    "every",
    { ...given, timeZone: given.timeZone ?? undefined },
    scheduleTable,
  );
  checkTags(tags);
  const texts = { timeZone: timeZone || undefined, id: id || undefined, key: key || undefined };
  return {
    ...chosen,
    ...texts,
    ...(tags.length > 0 && { tags: [...tags] }),
    ttlMs: given.ttlMs,
    stored: given.stored,
  };
}

/** For a call of `every` without options. Throws `OptionError` if all properties of the input are named like options. */
export function checkScheduleInput(name: string, input: unknown): void {
  if (typeof input !== "object" || input === null || ArrayBuffer.isView(input)) return;
  const names = Object.keys(input);
  const { id = "", key = "" } = input as ScheduleOptions;
  // Many inputs have only tags, or the number of a record.
  if (names.every((one) => one === "tags") || typeof id !== "string" || typeof key !== "string") return;
  if (names.every((one) => Object.hasOwn(scheduleTable, one)))
    throw new OptionError(
      `The input of the schedule of ${name} looks like options. Options are the fourth argument: every(name, pattern, null, options). If the input is correct, pass {} as the options.`,
    );
}

export interface BalancerOptions {
  /** The policy that chooses a worker for each call, which is `oneQueue()` by default. */
  readonly policy?: Policy;
  /** The maximum number of calls waiting for a worker. Additional calls fail. Default: 100,000. */
  readonly waitingMax?: number;
}

export const balancerTable: OptionTable<BalancerOptions> = {
  policy: { is: [isPolicy, "be a policy, such as `oneQueue()` or `twoChoices()`"] },
  waitingMax: { default: 100_000, min: 1, max: 10_000_000, whole: true },
};

export interface WorkerOptions {
  /** The number of calls that the worker handles concurrently. Additional calls wait in the balancer. Default: 1. */
  readonly concurrency?: number;
  /**
   * The worker's relative speed, used by `weightedRoundRobin`. A weight of 2 means twice as fast as a weight of 1. Default:
   * 1.
   */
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
  if (typeof handler !== "function" && typeof (handler as URL | undefined)?.href !== "string")
    throw new OptionError(
      `work needs a handler for ${JSON.stringify(name)}: work(name, ({ input }) => …). For a thread, pass new URL("./handler.js", import.meta.url).`,
    );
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
