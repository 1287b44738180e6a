import { Deadline, type Host, type Random } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import type { Flow, PutOptions, Queues } from "@coterie/queue";
import {
  activeTracer,
  drawKey,
  keyOption,
  rawInput,
  type Span,
  type TraceContext,
} from "@coterie/service-kit/internal";
import {
  type AnyTaskDefinition,
  checkInput,
  hasInputSchema,
  type NewTask,
  nameOf,
  withDefaults,
} from "../definition.ts";
import type { AddAwaited, ProgressListener, TaskOutcomes } from "../outcomes/task-outcomes.ts";
import type { TaskMessage } from "../stored-tasks.ts";
import { endSend, failWith, startSend, withTrace } from "../task-spans.ts";
import { type AddedTask, addedTasksOf, type Converted, flowsOf, orderOf } from "./flows.ts";
import { type Adding, JobLine } from "./job-line.ts";

/** Options of `addAll` and `addFlow`. */
export type AddAllOptions = Wait & Pick<PutOptions, "whenFull">;

/** The context that a call continues instead of the active one. */
type Parent = TraceContext | undefined;

/** Puts jobs into their queues, and creates the queues. A delayed job does not hold back the other jobs with its key. */
export class TaskProducer {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #queues: Queues;
  readonly #outcomes: TaskOutcomes;
  readonly #line: JobLine;

  constructor({ clock, random }: Host, queues: Queues, outcomes: TaskOutcomes) {
    this.#clock = clock;
    this.#random = random;
    this.#queues = queues;
    this.#outcomes = outcomes;
    this.#line = new JobLine(queues);
  }

  add(
    task: string | AnyTaskDefinition,
    input: unknown,
    options: PutOptions,
    parent: Parent,
  ): Promise<number> {
    const span = startSend(nameOf(task), parent);
    const idempotencyKey = keyOption(options) ?? drawKey(this.#random);
    return endSend(
      span,
      this.#add(task, withTrace({ input, idempotencyKey }, span?.context ?? parent), options),
    );
  }

  async #add(
    task: string | AnyTaskDefinition,
    body: TaskMessage<unknown>,
    options: PutOptions,
  ): Promise<number> {
    const time = new Deadline(this.#clock, options);
    return this.#line.send(oneJob(task, body, options), time, ([job]) => this.#put(job!, time));
  }

  /** The span ends when the job is stored, so that it is exported even if this process is killed while it waits. */
  async run(
    task: string | AnyTaskDefinition,
    input: unknown,
    options: PutOptions,
    onProgress: ProgressListener,
  ): Promise<unknown> {
    const time = new Deadline(this.#clock, options);
    const span = startSend(nameOf(task), undefined);
    const body = withTrace({ input, idempotencyKey: drawKey(this.#random) }, span?.context);
    return failWith(span, () =>
      this.#run(oneJob(task, body, options), onProgress, time, (job) => endSend(span, this.#put(job, time))),
    );
  }

  async addAll(
    tasks: readonly NewTask[],
    { ...options }: AddAllOptions,
    parent: Parent,
  ): Promise<AddedTask[]> {
    const time = new Deadline(this.#clock, options);
    const { span, ...converted } = tracedFlowsOf(tasks, parent, this.#random);
    const ids = await failWith(span, () =>
      this.#line.send(converted, time, (flows) =>
        endSend(span, this.#queues.putFlow(flows, { ...options, ...time.left })),
      ),
    );
    return addedTasksOf(converted.flows, ids.values());
  }

  async runFlow(task: NewTask, options: AddAllOptions, onProgress: ProgressListener): Promise<unknown> {
    const time = new Deadline(this.#clock, options);
    const { span, ...converted } = tracedFlowsOf([task], undefined, this.#random);
    const put = async (root: Flow): Promise<number> =>
      (await endSend(span, this.#queues.putFlow(root, { ...options, ...time.left })))[0]!;
    return failWith(span, () => this.#run(converted, onProgress, time, put));
  }

  #run(
    adding: Adding,
    onProgress: ProgressListener,
    time: Deadline,
    put: (root: Flow) => Promise<number>,
  ): Promise<unknown> {
    return this.#line.send(adding, time, ([root]) => {
      const add: AddAwaited = (replyTo, awaited) =>
        put({ ...root!, ...awaited, body: { ...(root!.body as TaskMessage<unknown>), replyTo } });
      return this.#outcomes.run(root!.queue, add, onProgress, time);
    });
  }

  #put({ queue, body, ...options }: Flow, time: Deadline): Promise<number> {
    return this.#queues.existing(queue).put(body, Object.assign(options, time.left));
  }
}

/** All jobs of one call share one span. */
function tracedFlowsOf(
  tasks: readonly NewTask[],
  parent: Parent,
  random: Random,
): Converted & { span?: Span | undefined } {
  const converted = flowsOf(tasks, parent !== undefined || activeTracer() !== undefined, random);
  const { traced } = converted;
  if (traced.length === 0) return converted;
  const { name } = traced[0]!;
  const span = startSend(traced.every((one) => one.name === name) ? name : undefined, parent, traced.length);
  const trace = span?.context ?? parent;
  if (trace) for (const { body } of traced) Object.assign(body, { trace });
  return { ...converted, span };
}

/** Throws `InvalidInputError`. */
function oneJob(task: string | AnyTaskDefinition, body: TaskMessage<unknown>, own: PutOptions): Adding {
  const [queue, check, options] = [nameOf(task), checkInput(task, body.input), withDefaults(task, own)];
  // A relay adds all jobs by name, so only their writers know of a schema.
  const isRaw = keyOption(own) === undefined ? !hasInputSchema(task) : Reflect.get(own, rawInput);
  if (isRaw) Object.assign(body, { raw: true });
  const job = {
    ...options,
    keep: options.keep ?? true,
    ...orderOf(options.keyOrder ?? undefined),
    queue,
    body,
  };
  return { flows: [job], names: [queue], checks: check ? [check] : [] };
}
