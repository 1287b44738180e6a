import type { Random } from "@coterie/node-kit";
import type { WorkerOptions } from "../options.ts";
import type { Policy, WorkerView } from "./policies.ts";

/** A queue of distinct tasks. All calls except `putFirst` take constant time. */
class Line<Task> {
  #tasks: Set<Task> = new Set();
  /** The iterator is kept between calls, because a new iterator would have to skip all removed tasks again. */
  #next: Iterator<Task> = this.#tasks.values();

  get length(): number {
    return this.#tasks.size;
  }

  put(task: Task): void {
    this.#tasks.add(task);
  }

  putFirst(line: Line<Task>): void {
    this.#tasks = new Set([...line.#tasks, ...this.#tasks]);
    this.#next = this.#tasks.values();
  }

  take(): Task | undefined {
    // An iterator that has reached the end would not return tasks that are added later, so `next` is not called now.
    if (this.#tasks.size === 0) return undefined;
    const task = this.#next.next().value as Task;
    this.#tasks.delete(task);
    return task;
  }

  remove(task: Task): boolean {
    return this.#tasks.delete(task);
  }
}

class AssignedWorker<Task> implements WorkerView {
  readonly name: string;
  readonly weight: number;
  readonly concurrency: number;
  readonly waiting: Line<Task> = new Line();
  readonly running: Set<Task> = new Set();
  /** The number of the worker's tasks from other callers, according to its last report. */
  others = 0;

  constructor(name: string, weight: number, concurrency: number) {
    this.name = name;
    this.weight = weight;
    this.concurrency = concurrency;
  }

  get held(): number {
    return this.waiting.length + this.running.size;
  }

  get load(): number {
    return this.held + this.others;
  }
}

/** Assigns tasks to workers according to a policy. Calls `begin` for each task that starts. Tasks must be distinct values. */
export class Assignment<Task> {
  readonly #policy: Policy;
  readonly #random: Random;
  readonly #begin: (task: Task, worker: string) => void;
  readonly #workers: Map<string, AssignedWorker<Task>> = new Map();
  /** The same workers, as a list for policies. */
  #list: readonly AssignedWorker<Task>[] = [];
  /** Tasks for which no worker has room. */
  readonly #waiting: Line<Task> = new Line();

  constructor(policy: Policy, random: Random, begin: (task: Task, worker: string) => void) {
    this.#policy = policy;
    this.#random = random;
    this.#begin = begin;
  }

  /** How many tasks have not started. */
  get waiting(): number {
    return this.#list.reduce((sum, worker) => sum + worker.waiting.length, this.#waiting.length);
  }

  /** Adds a worker, unless there is one with this name. `begun` are the tasks that the worker is already working on. */
  join(name: string, { weight = 1, concurrency = 1 }: WorkerOptions = {}, begun: Iterable<Task> = []): void {
    if (this.#workers.has(name)) return;
    const worker = new AssignedWorker<Task>(name, weight, concurrency);
    for (const task of begun) worker.running.add(task);
    this.#workers.set(name, worker);
    this.#list = [...this.#workers.values()];
    this.#place();
    this.#fill(worker);
  }

  /** Removes a worker, and gives its waiting tasks to others. Returns its running tasks. Adding them again may repeat work. */
  leave(name: string): readonly Task[] {
    const worker = this.#workers.get(name);
    if (worker === undefined) return [];
    this.#workers.delete(name);
    this.#list = [...this.#workers.values()];
    this.#waiting.putFirst(worker.waiting);
    this.#place();
    return [...worker.running];
  }

  /** Sets the number of tasks that a worker has reported, including tasks from this assignment. */
  report(name: string, load: number): void {
    const worker = this.#workers.get(name);
    if (worker !== undefined) worker.others = Math.max(0, load - worker.held);
  }

  /** The number of tasks that were assigned to a worker and have not ended. */
  held(name: string): number {
    return this.#workers.get(name)?.held ?? 0;
  }

  add(task: Task): void {
    this.#waiting.put(task);
    this.#place();
  }

  /** Removes a task that has not started. Returns false if the task has started, or is unknown. */
  remove(task: Task): boolean {
    return this.#waiting.remove(task) || this.#list.some(({ waiting }) => waiting.remove(task));
  }

  /** Must be called when a task has ended, successfully or not. */
  done(task: Task, name: string): void {
    const worker = this.#workers.get(name);
    if (!worker?.running.delete(task)) return;
    this.#place();
    this.#fill(worker);
  }

  #place(): void {
    while (this.#waiting.length > 0 && this.#list.length > 0) {
      const worker = this.#policy.choose(this.#list, this.#random);
      if (worker === undefined) return;
      worker.waiting.put(this.#waiting.take()!);
      this.#fill(worker);
    }
  }

  #fill(worker: AssignedWorker<Task>): void {
    while (worker.running.size < worker.concurrency) {
      const from = worker.waiting.length > 0 ? worker : this.#victim();
      if (from === undefined) return;
      const task = from.waiting.take()!;
      worker.running.add(task);
      this.#begin(task, worker.name);
    }
  }

  /** The worker from which an idle worker steals a task. */
  #victim(): AssignedWorker<Task> | undefined {
    if (this.#policy.steals !== true) return undefined;
    const loaded = this.#list.filter(({ waiting }) => waiting.length > 0);
    return loaded[Math.floor(this.#random.float() * loaded.length)];
  }
}
