import { type Host, nextOpening, withoutContext } from "@coterie/node-kit";
import { jsonCodec } from "@coterie/node-kit/wire";
import { OptionError, syncResult } from "@coterie/options";
import type { Cancel, Channel, NodeId } from "@coterie/ports";
import { type Consumer, type Delivery, type Queue, type Queues, reasonOf } from "@coterie/queue";
import { Batcher } from "@coterie/service-kit/internal";
import { isPolicy, type WorkOptions } from "../options.ts";
import { AssignedWorker } from "./assigned-worker.ts";
import { Controller, checkedPolicy, type Report } from "./controller.ts";
import { oneQueue, type Policy } from "./policies.ts";

/** Identifies a worker: the name of its jobs, and a number that is unique on its node. */
interface WorkerAddress {
  readonly task: string;
  readonly worker: number;
}

/** A worker's report, or a controller's reply. The field names are part of the protocol. */
type Message = WorkerAddress & (Report | { readonly reign: number; readonly turns: number });

const tickMs = 1_000;
/** After this many ticks without a message from a controller, workers take jobs without turns. */
const silentTicksMax = 10;

/** The controller for jobs with one name, and their queue once it is open. */
interface Assigned {
  readonly controller: Controller;
  queue?: Queue;
}

/**
 * Assigns jobs to workers. Manages the workers of this process. While this process is the leader of the queues' log, it also
 * runs the controllers of all jobs, because the leader sees each new job first.
 */
export class Assigner implements Disposable {
  readonly #host: Host;
  readonly #queues: Queues;
  readonly #assign: (name: string) => Policy;
  readonly #channel: Channel<Message>;
  readonly #workers: Map<number, AssignedWorker<unknown>> = new Map();
  readonly #controllers: Map<string, Assigned> = new Map();
  /** Changes that arrive during an update are combined into one further update. */
  readonly #changes: Batcher<true> = new Batcher({ send: () => this.#updateControllers() });
  readonly #unwatch: () => void;
  #cancel: Cancel = () => {};
  #last: number;
  /** Ticks since the last message from a controller. */
  #silentTicks = 0;
  #isClosed = false;

  constructor(host: Host, queues: Queues, assign: (name: string) => Policy) {
    this.#host = host;
    this.#queues = queues;
    this.#assign = assign;
    // The epoch begins again with an empty disk, and stays the same if the tasks are created again.
    this.#last = nextOpening(host, "tasks/assigner")
      .random.fork(`assigner ${host.clock.now()}`)
      .between(0, 2 ** 29);
    this.#channel = host.transport.open(`tasks:${queues.log.status().group}`, jsonCodec<Message>());
    this.#channel.receive((from, message) => this.#receive(from, message));
    this.#unwatch = queues.onChange(() => this.#changes.add(true));
    this.#tick();
  }

  get #leader(): NodeId | null {
    return this.#queues.log.status().leader;
  }

  /** Starts a worker, which takes a job whenever the controller gives it a turn. Throws `OptionError`. */
  work<Body>(
    queue: Queue<Body>,
    handler: (message: Delivery<Body>) => unknown,
    options: WorkOptions,
  ): Consumer {
    const task = queue.name;
    if (options.concurrencyLimit !== undefined)
      throw new OptionError("concurrencyLimit does not work with the option assign. Use concurrency.");
    this.#policyOf(task);
    const number = this.#nextNumber();
    const onError = options.onError ?? this.#warnOfErrors(task);
    const worker = new AssignedWorker(this.#host.clock, queue, handler, { ...options, onError }, (report) => {
      const leader = this.#leader;
      if (leader !== null) this.#send(leader, { task, worker: number, ...report });
    });
    this.#workers.set(number, worker as AssignedWorker<unknown>);
    worker.report(true);
    return worker;
  }

  /** Warns only once about a handler that keeps failing in the same way. */
  #warnOfErrors(task: string): (error: unknown, message: Delivery) => void {
    let warned: string | undefined;
    return (error, { id }) => {
      const reason = reasonOf(error);
      if (reason === warned) return;
      warned = reason;
      this.#host.warn(
        `The handler of ${task} threw an error for job ${id}. Pass onError to work to handle each error. ${reason}`,
      );
    };
  }

  #policyOf(task: string): Policy {
    const policy = syncResult("assign", this.#assign(task));
    if (isPolicy(policy)) return policy;
    throw new OptionError(
      `assign must be a function that creates a policy, such as leastLoaded. It has returned ${String(policy)}.`,
    );
  }

  /** The leader may not know the policy of jobs that only other processes work on. */
  #policyHere(task: string): Policy {
    try {
      return this.#policyOf(task);
    } catch (error) {
      this.#host.warn(`${task}: any free worker takes the next job. ${(error as Error).message}`);
      return oneQueue();
    }
  }

  /** Numbers are unique across restarts of this node. */
  #nextNumber(): number {
    return this.#host.epoch * 2 ** 30 + ++this.#last;
  }

  #send(to: NodeId, message: Message): void {
    if (to !== this.#host.id) this.#channel.send(to, message);
    // Delivered after the current call, like messages from other nodes.
    else void Promise.resolve().then(() => withoutContext(() => this.#receive(to, message)));
  }

  #receive(from: NodeId, message: Message): void {
    if (this.#isClosed || !isMessage(message)) return;
    if ("turns" in message) this.#receiveTurns(from, message);
    else if (this.#leader === this.#host.id) {
      this.#controllerOf(message.task).receive(`${message.worker} ${from}`, message, this.#host.clock.now());
      this.#changes.add(true);
    }
  }

  #receiveTurns(
    from: NodeId,
    { task, worker, reign, turns }: Extract<Message, { readonly turns: number }>,
  ): void {
    const known = this.#workers.get(worker);
    if (known === undefined) this.#send(from, { task, worker, ...finalReport });
    else if (from === this.#leader) {
      this.#silentTicks = 0;
      known.receive(reign, turns);
    }
  }

  #controllerOf(task: string): Controller {
    const known = this.#controllers.get(task);
    if (known !== undefined) return known.controller;
    const controller = new Controller(
      checkedPolicy(this.#policyHere(task), (what) =>
        this.#host.warn(`${task}: any free worker takes the next job, as ${what}`),
      ),
      this.#host.random.fork(`assign ${task}`),
      () => this.#nextNumber(),
      (name, reign, turns) => {
        const at = name.indexOf(" ");
        this.#send(name.slice(at + 1), { task, worker: Number(name.slice(0, at)), reign, turns });
      },
    );
    this.#controllers.set(task, { controller });
    return controller;
  }

  /** Tells the controllers how many jobs are waiting. */
  async #updateControllers(): Promise<void> {
    for (const [task, assigned] of this.#controllers)
      try {
        assigned.queue ??= await this.#queues.open(task);
        const { ready } = await assigned.queue.counts({ consistency: "stale" });
        assigned.controller.update(ready);
      } catch {
        // There is no majority now, or the queue was removed. The next tick tries again.
      }
  }

  #tick(): void {
    const { clock, id } = this.#host;
    this.#cancel = clock.wake(clock.now() + tickMs, () => this.#tick());
    if (this.#leader !== id) this.#controllers.clear();
    for (const { controller } of this.#controllers.values()) controller.advance(clock.now());
    this.#changes.add(true);
    for (const [number, worker] of this.#workers) {
      worker.report(true);
      if (worker.isOver) this.#workers.delete(number);
    }
    // A controller does not answer workers that are closed.
    const isWaiting = [...this.#workers.values()].some((worker) => !worker.isClosed);
    if (!isWaiting || ++this.#silentTicks <= silentTicksMax) return;
    if (this.#silentTicks === silentTicksMax + 1)
      this.#host.warn(
        `No process assigns jobs: the leader of the queues, ${this.#leader ?? "of which there is none"}, has no controller. Call createTasks with assign on all voters of the queues. Until then, any free worker takes the next job.`,
      );
    for (const worker of this.#workers.values()) worker.workUnassigned();
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#changes.close();
    this.#cancel();
    this.#unwatch();
    this.#channel[Symbol.dispose]();
  }
}

/** A worker's last report, after which the controller removes the worker. */
const finalReport: Report = {
  number: Number.MAX_SAFE_INTEGER,
  concurrency: 0,
  weight: 1,
  reign: 0,
  heard: 0,
  used: 0,
  busy: 0,
  asks: false,
};

/** Validates a message from another node. */
function isMessage(message: Message): boolean {
  const { task, asks, weight = 1, ...numbers } = message as WorkerAddress & Report;
  return (
    typeof task === "string" &&
    weight > 0 &&
    Object.values(numbers).every((value) => Number.isSafeInteger(value) && value >= 0) &&
    (!("busy" in message) || message.busy <= 2_000_000)
  );
}
