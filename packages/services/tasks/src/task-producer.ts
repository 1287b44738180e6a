import { type Clock, Deadline, type Wait } from "@coterie/host";
import type { Flow, PutOptions, Queue, Queues } from "@coterie/queue";
import { type AnyTaskDefinition, checkInput, type NewTask, nameOf, withDefaults } from "./definition.ts";
import { type AddedTask, addedTasksOf, flowsOf } from "./flows.ts";
import { openQueue } from "./open-queue.ts";
import type { Replies, ReplyTo } from "./replies.ts";
import type { TaskMessage } from "./stored-tasks.ts";

/** Options of `addAll` and `addFlow`. */
export type AddAllOptions = Wait & Pick<PutOptions, "whenFull">;

type Listener = ((progress: unknown) => void) | undefined;

/** Puts tasks into their queues, and creates the queues. A delayed task does not hold back the other tasks with its key. */
export class TaskProducer {
  readonly #clock: Clock;
  readonly #queues: Queues;
  readonly #replies: Replies;

  constructor(clock: Clock, queues: Queues, replies: Replies) {
    this.#clock = clock;
    this.#queues = queues;
    this.#replies = replies;
  }

  async add(task: string | AnyTaskDefinition, input: unknown, options: PutOptions): Promise<number> {
    const time = new Deadline(this.#clock, options);
    return put(await this.#open(task, input, time), { input }, withDefaults(task, options), time);
  }

  async run(
    task: string | AnyTaskDefinition,
    input: unknown,
    options: PutOptions,
    onProgress: Listener,
  ): Promise<unknown> {
    const time = new Deadline(this.#clock, options);
    const queue = await this.#open(task, input, time);
    return this.#replies.ask(
      nameOf(task),
      (replyTo) => put(queue, { input, replyTo }, withDefaults(task, options), time),
      onProgress,
      time,
    );
  }

  /** Checks the input, and opens the task's queue. */
  #open(task: string | AnyTaskDefinition, input: unknown, time: Deadline): Promise<Queue> {
    const open = (): Promise<Queue> => openQueue(time, this.#queues, nameOf(task));
    const check = checkInput(task, input);
    return check ? awaitSchema(time, check).then(open) : open();
  }

  async addAll(tasks: readonly NewTask[], options: AddAllOptions): Promise<AddedTask[]> {
    const time = new Deadline(this.#clock, options);
    const flows = await this.#prepare(tasks, time);
    const ids = await this.#queues.putFlow(flows, { ...options, ...time.left });
    return addedTasksOf(flows, ids.values());
  }

  async runFlow(task: NewTask, options: AddAllOptions, onProgress: Listener): Promise<unknown> {
    const time = new Deadline(this.#clock, options);
    const root = (await this.#prepare([task], time))[0]!;
    const putFlow = async (replyTo: ReplyTo): Promise<number> => {
      const body = { ...(root.body as TaskMessage<unknown>), replyTo };
      return (await this.#queues.putFlow({ ...root, body }, { ...options, ...time.left }))[0]!;
    };
    return this.#replies.ask(task.name, putFlow, onProgress, time);
  }

  async #prepare(tasks: readonly NewTask[], time: Deadline): Promise<Flow[]> {
    const { flows, names, checks } = flowsOf(tasks);
    if (checks.length > 0) await awaitSchema(time, Promise.all(checks));
    await Promise.all([...names].map((name) => openQueue(time, this.#queues, name)));
    return flows;
  }
}

function awaitSchema(time: Deadline, check: Promise<unknown>): Promise<unknown> {
  return time.race(
    check,
    `The schema has not checked the input within ${time.timeoutMs} ms. No task was added.`,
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
