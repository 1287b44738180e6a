import { Deadline } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Clock, Wait } from "@coterie/ports";
import {
  type Attempt,
  type ErrorInfo,
  type History,
  type MessageLife,
  NoMessageError,
  type Queues,
} from "@coterie/queue";
import { abortableStream, type StreamEvent, traceIdIn } from "@coterie/service-kit/internal";
import { type AnyTaskDefinition, nameOf } from "../definition.ts";
import { errorOf, TaskNotFoundError } from "../errors.ts";
import { knownOptions } from "../known-options.ts";
import { checkOptions } from "../options.ts";
import {
  isTaskMessage,
  runIn,
  type TaskMessage,
  type TaskReadOptions,
  type TaskState,
} from "../stored-tasks.ts";
import type { TaskOutcomes } from "./task-outcomes.ts";

/** The status of a job that is queued or has ended. */
export type TaskStatus = TaskState | "completed" | "cancelled" | "expired";

/** One delivery of a job to a worker. */
export type TaskAttempt = Attempt;

/** All that the cluster knows about a job. A release may add members. */
export interface FoundTask<Input = unknown, Output = unknown> {
  readonly id: number;
  /** The option `id` with which the job was added. */
  readonly customId?: string;
  readonly name: string;
  readonly status: TaskStatus;
  readonly input: Input;
  /** What the handler has returned, once the job has completed. */
  readonly output: Output | undefined;
  /** The latest report of `progress`. */
  readonly progress: unknown;
  /** Why the latest attempt has failed. For a job that has completed: why its output was not kept. */
  readonly error: string | undefined;
  /** What the handler has thrown in that attempt, with its stack and causes. */
  readonly cause: ErrorInfo | undefined;
  /** The latest 20 attempts, oldest first. */
  readonly attempts: readonly TaskAttempt[];
  readonly tags: readonly string[];
  readonly key: string | undefined;
  readonly priority: number;
  /** The job that waits for this job. */
  readonly parent: number | undefined;
  readonly addedAt: Date | undefined;
  readonly endedAt: Date | undefined;
  /** The run of a workflow that has added the job with `run.task`. */
  readonly run?: { readonly prefix: string; readonly type: string; readonly id: string };
  /** The id of the job's OpenTelemetry trace, if it has one. */
  readonly traceId?: string;
  /** For a delayed job: the remaining delay. */
  readonly dueInMs?: number;
  /** For a queued job with children: how many it still waits for. */
  readonly childrenLeft?: number;
}

/** Options of `search`. A job must match all of them. */
export interface SearchTasksOptions<Definition = AnyTaskDefinition> extends TaskReadOptions {
  /** A name or a definition. Default: all jobs. */
  readonly name?: string | Definition | undefined;
  /** Only jobs with this status, or with one of these. */
  readonly status?: TaskStatus | readonly TaskStatus[] | undefined;
  /** The job must have each of these tags. */
  readonly tags?: readonly string[] | undefined;
  /** Finds only jobs that were added at or after this time. */
  readonly since?: Date | undefined;
  /** Finds only jobs that were added before this time. */
  readonly until?: Date | undefined;
  /** `next` of the previous page. */
  readonly after?: string | undefined;
  /** The maximum number of jobs in the page, up to 1,000. Default: 100. */
  readonly limit?: number | undefined;
}

/** A page of `search`. */
export interface FoundTasks<Input = unknown, Output = unknown> {
  readonly tasks: readonly FoundTask<Input, Output>[];
  /** Pass this cursor as `after` to get the next page. Undefined on the last page. */
  readonly next: string | undefined;
}

export interface StreamOptions extends Pick<Wait, "signal"> {
  /** The cursor of the last event that the reader has. Default: the stream's beginning. */
  readonly after?: string | null | undefined;
}

/** The arguments of a call that takes an id, perhaps after a name or definition. */
export type Lookup<Options> =
  | [id: number, options?: Options | undefined]
  | [task: string | AnyTaskDefinition, id: number | string, options?: Options | undefined];

const statuses = ["waiting", "delayed", "running", "completed", "failed", "cancelled", "expired"];
const isQueued = ({ state }: MessageLife): boolean => ["waiting", "delayed", "held"].includes(state);

/** Reads the queues' history as jobs. */
export class TaskHistory {
  readonly #clock: Clock;
  readonly #history: History;
  readonly #outcomes: TaskOutcomes;

  constructor(clock: Clock, queues: Queues, outcomes: TaskOutcomes) {
    this.#outcomes = outcomes;
    this.#clock = clock;
    this.#history = queues.history;
  }

  async get(args: Lookup<TaskReadOptions>): Promise<FoundTask | null> {
    const { name, id, options } = lookupOf("get", args);
    const life = await this.#find(name, id, options);
    return life && recordOf(life);
  }

  async result(args: Lookup<Wait>): Promise<unknown> {
    const { name, id, options } = lookupOf("result", args);
    const time = new Deadline(this.#clock, options);
    const found = await this.#find(name, id, time.left);
    const life = found && isQueued(found) ? await this.#outcomes.waitFor(found.queue, found.id, time) : found;
    if (life === null) throw new TaskNotFoundError(id, name);
    const error = errorOf(life);
    if (error) throw error;
    return life.result;
  }

  async search(given: SearchTasksOptions): Promise<FoundTasks> {
    checkOptions("search", given, '{ status: "failed" }');
    const { name, status, ...options } = knownOptions("search", given);
    const { messages, next } = await this.#history.search({
      ...options,
      queue: name && nameOf(name),
      state: status === undefined ? undefined : [status].flat().map(lifeStateOf),
    });
    return { tasks: messages.filter(({ body }) => isTaskMessage(body)).map(recordOf), next };
  }

  stream(args: Lookup<StreamOptions>): AsyncIterable<StreamEvent> {
    const { name, id, options } = lookupOf("stream", args);
    return abortableStream(
      (signal) => this.#read(name, id, options.after || undefined, signal),
      options.signal,
      this.#clock,
    );
  }

  async *#read(
    name: string | undefined,
    id: number | string,
    after: string | undefined,
    signal: AbortSignal,
  ): AsyncIterable<StreamEvent> {
    const number = name === undefined ? id : (await this.#find(name, id, { signal }))?.id;
    if (typeof number !== "number") throw new TaskNotFoundError(id, name);
    try {
      return yield* this.#history.read(number, { after, signal });
    } catch (error) {
      throw error instanceof NoMessageError ? new TaskNotFoundError(id, name) : error;
    }
  }

  async #find(
    name: string | undefined,
    id: number | string,
    read: TaskReadOptions,
  ): Promise<MessageLife | null> {
    const life = await (typeof id === "string"
      ? this.#history.find(name!, id, read)
      : this.#history.get(id, read));
    return life && isTaskMessage(life.body) && (name ?? life.queue) === life.queue ? life : null;
  }
}

export function lookupOf<Options extends object>(
  call: "get" | "result" | "stream" | "cancel" | "retry" | "reschedule",
  args: Lookup<Options>,
): { name: string | undefined; id: number | string; options: Options } {
  const isNamed = typeof args[0] !== "number" && args.length > 1 && typeof args[1] !== "object";
  const [task, id, options = {}] = isNamed ? args : [undefined, ...args];
  if (
    !(isNamed && typeof id === "string") &&
    !(typeof id === "number" && Number.isSafeInteger(id) && id >= 1)
  )
    throw new OptionError(
      `${call} needs the number that add has returned, not ${typeof id === "string" ? JSON.stringify(id) : String(id)}. For an id of your own, call ${call}(name, id).`,
    );
  checkOptions(call, options, call === "cancel" ? "{ running: true }" : "{ signal }");
  const name = isNamed ? nameOf(task as string | AnyTaskDefinition) : undefined;
  if (isNamed && typeof name !== "string")
    throw new OptionError(`${call} takes a definition or a name before the id, not ${String(task)}.`);
  return { name, id, options: knownOptions(call, options as Options) };
}

/** Throws `OptionError`. */
function lifeStateOf(status: TaskStatus): MessageLife["state"] {
  if (!statuses.includes(status))
    throw new OptionError(`status must be one of ${statuses.join(", ")}, not ${String(status)}.`);
  return status === "running" ? "held" : status === "completed" ? "done" : status;
}

function recordOf(life: MessageLife): FoundTask {
  const { id, state, progress, cause, attempts, tags, key, priority, parent, endedAt } = life;
  return {
    id,
    ...(life.customId && { customId: life.customId }),
    name: life.queue,
    status: state === "held" ? "running" : state === "done" ? "completed" : state,
    input: (life.body as TaskMessage<unknown>).input,
    output: life.result,
    progress,
    error: life.reason,
    cause,
    attempts,
    tags,
    key,
    priority,
    parent,
    ...(life.dueInMs !== undefined && { dueInMs: life.dueInMs }),
    ...(life.childrenLeft !== undefined && { childrenLeft: life.childrenLeft }),
    addedAt: life.putAt,
    endedAt,
    ...runIn(life.body),
    ...traceIdIn((life.body as TaskMessage<unknown>).trace),
  };
}
