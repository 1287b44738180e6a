import type { NoFaults, Storable } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { PutOptions, QueueOptions } from "@coterie/queue";
import { isStandardSchema, parseInput, type StandardSchema } from "@coterie/service-kit/internal";
import { knownOptions } from "./known-options.ts";
import { checkOptions, type FailedTaskContext, type ScheduleOptions } from "./options.ts";

/** The options that each job gets unless its call sets them. */
export type TaskDefaults = Pick<PutOptions, "key" | "keyOrder" | "priority" | "ttlMs">;

/** Options of `defineTask`: schemas, the options of the queue, and defaults for each job. */
export interface DefineTaskOptions<In = unknown, Out = unknown, Parsed = In>
  extends Omit<QueueOptions, "ttlMs">,
    TaskDefaults {
  /** Checks the input when a job is added, and again in the worker. The handler gets the schema's output. */
  readonly input?: StandardSchema<In, Parsed> | undefined;
  /** Checks what the handler returns. The schema's output is the job's output. */
  readonly output?: StandardSchema<Out> | undefined;
  /** A worker calls it at least once for each job that has failed permanently, and again if it throws. Default: none. */
  readonly onFailure?: FailureHook<NoInfer<In>> | undefined;
}

/** The compiler compares methods loosely, so that each definition still fits `AnyTaskDefinition`. */
type FailureHook<In> = { hook(job: FailedTaskContext<In>): unknown }["hook"];

/** A job for `addAll`, `addFlow` or `runFlow`, with the options of `add`. A child cannot have an `id`. */
export interface NewTask extends Omit<PutOptions, keyof Wait | "whenFull"> {
  readonly name: string;
  readonly input?: unknown;
  /** The job starts when all these jobs have ended, and gets their outputs. */
  readonly children?: readonly NewTask[] | undefined;
  /** If a child fails, is cancelled or expires, the job can `fail` without starting, or `continue`. Default: `fail`. */
  readonly onChildFailure?: "fail" | "continue" | undefined;
}

/** A job for `addAll`, `addFlow` or `runFlow`, as `with` of a definition returns it. */
export interface DefinedTask<Out = unknown> extends NewTask {
  readonly definition: TaskDefinition<unknown, Out>;
}

/** The result of `defineTask`. Callers pass `In`, the handler gets `Parsed`, and returns `Out`. */
export interface TaskDefinition<In = unknown, Out = unknown, Parsed = In> {
  readonly name: string;
  readonly input?: StandardSchema<In, Parsed> | undefined;
  readonly output?: StandardSchema<Out> | undefined;
  readonly onFailure?: FailureHook<In> | undefined;
  /** `work` and `configure` set these options of the queue. */
  readonly queueOptions: QueueOptions;
  readonly defaults: TaskDefaults;
  /** Describes one job for `addAll`, `addFlow` or `runFlow`. Adds nothing by itself. */
  with<Check = NoFaults>(
    input: Storable<In, Check>,
    options?: Omit<NewTask, "name" | "input">,
  ): DefinedTask<Out>;
  /** Exists only for the compiler. */
  readonly types?: { readonly input: In; readonly output: Out; readonly parsed: Parsed };
}

/** Any definition, whatever its types. */
export interface AnyTaskDefinition extends Omit<TaskDefinition, "with"> {}

/** What the callers of a defined job pass: `TaskInput<typeof email>`. */
export type TaskInput<Definition extends AnyTaskDefinition> = NonNullable<Definition["types"]>["input"];
/** What the handler of a defined job returns: `TaskOutput<typeof email>`. */
export type TaskOutput<Definition extends AnyTaskDefinition> = NonNullable<Definition["types"]>["output"];
export type ParsedInput<Definition extends AnyTaskDefinition> = NonNullable<Definition["types"]>["parsed"];

/**
 * Defines a kind of job once, for the processes that add it and those that work on it. Pass the result in place of the name. The
 * types come from the schemas, or from `defineTask<Input, Output>(name)`. Throws `OptionError`.
 */
export function defineTask<In = unknown, Out = unknown, Parsed = In>(
  name: string,
  options: DefineTaskOptions<In, Out, Parsed> = {},
): TaskDefinition<In, Out, Parsed> {
  if (typeof name !== "string" || name === "")
    throw new OptionError(`defineTask needs a name, as in defineTask("email"), not ${String(name)}.`);
  checkOptions("defineTask", options, "{ attemptsMax: 3 }");
  const { input, output, onFailure, key, keyOrder, priority, ...queueOptions } = knownOptions(
    "defineTask",
    options,
  );
  if (onFailure !== undefined && typeof onFailure !== "function")
    throw new OptionError(`onFailure must be a function, not ${String(onFailure)}.`);
  for (const [option, schema] of Object.entries({ input, output }))
    if (schema !== undefined && !isStandardSchema(schema))
      throw new OptionError(
        `The ${option} of ${name} must be a Standard Schema, such as z.object({ … }) of Zod. To give only types, call defineTask<Input, Output>(name).`,
      );
  const definition: TaskDefinition<In, Out, Parsed> = Object.freeze({
    name,
    input,
    output,
    ...(onFailure && { onFailure }),
    queueOptions: setOptions(queueOptions),
    defaults: setOptions({ key, keyOrder, priority, ttlMs: options.ttlMs }),
    with: (value: unknown, own = {}) =>
      ({ ...withDefaults(definition, own), name, input: value, definition }) as DefinedTask<Out>,
  });
  return definition;
}

type Given<Options> = { [Name in keyof Options]: Exclude<Options[Name], undefined> };

function setOptions<Options extends object>(options: Options): Given<Options> {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as never;
}

// A definition may come from another copy of this package, so the functions below use only its public fields.

export function isDefinition(task: unknown): task is AnyTaskDefinition {
  return typeof (task as AnyTaskDefinition | null | undefined)?.queueOptions === "object";
}

/** The queues check the name. */
export function nameOf(task: string | AnyTaskDefinition): string {
  return isDefinition(task) ? task.name : task;
}

export function withDefaults<Options extends object>(
  task: string | AnyTaskDefinition,
  own: Options,
): Options {
  if (!isDefinition(task)) return own;
  // Until a worker has set the queue's options, the queue would remember the id, and drop the next job that has it.
  const freesId = task.queueOptions.rememberMs === 0 && (own as PutOptions).id !== undefined;
  return { ...task.defaults, ...(freesId && { rememberMs: 0 }), ...setOptions(own) } as Options;
}

/** A schedule takes only some of the defaults, and its `id` is not that of a job. */
export function withScheduleDefaults(
  task: string | AnyTaskDefinition,
  own?: ScheduleOptions,
): ScheduleOptions | undefined {
  if (!isDefinition(task)) return own;
  const { keyOrder: _, ...defaults } = task.defaults;
  return Object.keys(defaults).length > 0 ? { ...setOptions(defaults), ...setOptions(own ?? {}) } : own;
}

export function hasInputSchema(task: string | AnyTaskDefinition | undefined): boolean {
  return isDefinition(task) && task.input !== undefined;
}

/** Throws `InvalidInputError`. Returns a promise only for an asynchronous schema, so that other calls keep their order. */
export function checkInput(task: string | AnyTaskDefinition, input: unknown): Promise<unknown> | undefined {
  if (!isDefinition(task) || task.input === undefined) return undefined;
  const parsed = parseInput(task.input, input, `The input of ${task.name}`);
  return parsed instanceof Promise ? parsed : undefined;
}
