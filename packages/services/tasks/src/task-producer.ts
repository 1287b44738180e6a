import { type Clock, Deadline, type Wait } from "@coterie/host";
import type { Flow, PutOptions, Queue, Queues } from "@coterie/queue";
import { type AddedTask, addedTasksOf, flowsOf, type NewTask } from "./flows.ts";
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

  async add(name: string, input: unknown, options: PutOptions): Promise<number> {
    const time = new Deadline(this.#clock, options);
    return put(await openQueue(time, this.#queues, name), { input }, options, time);
  }

  async run(name: string, input: unknown, options: PutOptions, onProgress: Listener): Promise<unknown> {
    const time = new Deadline(this.#clock, options);
    const queue = await openQueue(time, this.#queues, name);
    return this.#replies.ask(
      name,
      (replyTo) => put(queue, { input, replyTo }, options, time),
      onProgress,
      time,
    );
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
    const { flows, names } = flowsOf(tasks);
    await Promise.all([...names].map((name) => openQueue(time, this.#queues, name)));
    return flows;
  }
}

function put(queue: Queue, body: TaskMessage<unknown>, options: PutOptions, time: Deadline): Promise<number> {
  return queue.put(body, { ...options, keyOrder: options.keyOrder ?? "due", ...time.left });
}
