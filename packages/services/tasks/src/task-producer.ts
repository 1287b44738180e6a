import { type Clock, Deadline, type Host, type Random, type Wait } from "@coterie/host";
import type { Flow, PutOptions, Queue, Queues } from "@coterie/queue";
import {
  activeTracer,
  drawKey,
  keyOption,
  type Span,
  type TraceContext,
} from "@coterie/service-blocks/internal";
import { type AnyTaskDefinition, checkInput, type NewTask, nameOf, withDefaults } from "./definition.ts";
import { type AddedTask, addedTasksOf, type Converted, flowsOf } from "./flows.ts";
import { openQueue } from "./open-queue.ts";
import type { TaskMessage } from "./stored-tasks.ts";
import type { AddAwaited, ProgressListener, TaskOutcomes } from "./task-outcomes.ts";
import { endSend, failWith, startSend, withTrace } from "./task-spans.ts";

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

  constructor({ clock, random }: Host, queues: Queues, outcomes: TaskOutcomes) {
    this.#clock = clock;
    this.#random = random;
    this.#queues = queues;
    this.#outcomes = outcomes;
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
    return put(await this.#open(task, body.input, time), body, withDefaults(task, options), time);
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
    const queue = await failWith(span, () => this.#open(task, input, time));
    const idempotencyKey = drawKey(this.#random);
    const send: AddAwaited = (replyTo, awaited) =>
      endSend(
        span,
        put(
          queue,
          withTrace({ input, idempotencyKey, replyTo }, span?.context),
          { ...withDefaults(task, options), ...awaited },
          time,
        ),
      );
    return failWith(span, () => this.#outcomes.run(nameOf(task), send, onProgress, time));
  }

  /** Checks the input, and opens the job's queue. */
  #open(task: string | AnyTaskDefinition, input: unknown, time: Deadline): Promise<Queue> {
    const open = (): Promise<Queue> => openQueue(time, this.#queues, nameOf(task));
    const check = checkInput(task, input);
    return check ? awaitSchema(time, check).then(open) : open();
  }

  async addAll(tasks: readonly NewTask[], options: AddAllOptions, parent: Parent): Promise<AddedTask[]> {
    const time = new Deadline(this.#clock, options);
    const { span, ...converted } = tracedFlowsOf(tasks, parent, this.#random);
    const flows = await failWith(span, () => this.#prepare(converted, time));
    const ids = await endSend(span, this.#queues.putFlow(flows, { ...options, ...time.left }));
    return addedTasksOf(flows, ids.values());
  }

  async runFlow(task: NewTask, options: AddAllOptions, onProgress: ProgressListener): Promise<unknown> {
    const time = new Deadline(this.#clock, options);
    const { span, ...converted } = tracedFlowsOf([task], undefined, this.#random);
    const root = (await failWith(span, () => this.#prepare(converted, time)))[0]!;
    const putFlow: AddAwaited = async (replyTo, awaited) => {
      const body = { ...(root.body as TaskMessage<unknown>), replyTo };
      return (
        await endSend(span, this.#queues.putFlow({ ...root, ...awaited, body }, { ...options, ...time.left }))
      )[0]!;
    };
    return failWith(span, () => this.#outcomes.run(task.name, putFlow, onProgress, time));
  }

  async #prepare({ flows, names, checks }: Converted, time: Deadline): Promise<Flow[]> {
    if (checks.length > 0) await awaitSchema(time, Promise.all(checks));
    await Promise.all([...names].map((name) => openQueue(time, this.#queues, name)));
    return flows;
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

function awaitSchema(time: Deadline, check: Promise<unknown>): Promise<unknown> {
  return time.race(
    check,
    `The schema has not checked the input within ${time.timeoutMs} ms. No job was added.`,
  );
}

function put(queue: Queue, body: TaskMessage<unknown>, options: PutOptions, time: Deadline): Promise<number> {
  return queue.put(body, {
    ...options,
    keep: options.keep ?? true,
    keyOrder: options.keyOrder ?? "due",
    ...time.left,
  });
}
