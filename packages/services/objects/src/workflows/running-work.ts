import { errorText, withoutContext } from "@coterie/node-kit";
import { InterruptedError, type Runtime, runtimeOf } from "../core/runtime.ts";
import type { Objects } from "../definition.ts";
import type { Ending, RunObject, Written } from "./state.ts";

export interface JobOptions {
  /** For a step's attempt: its number, and what it has written so far. */
  readonly written?: Written;
  /** Called when the job is over. `left` is what the run could not store on this node. */
  readonly onOver?: (left: Ending | "interrupted" | undefined, objects: Objects) => Promise<unknown>;
}

export class Job {
  readonly createdAt: number;
  readonly written: Written | undefined;
  hasStarted = false;
  /** Whether the work has started and not returned, even if it was abandoned. */
  isWorking = false;
  /** It stays here until a call to the run has stored it, so a failed call does not repeat the work. */
  ending: (Ending & { readonly at: number }) | undefined;
  readonly #controller: AbortController = new AbortController();
  readonly signal: AbortSignal = this.#controller.signal;
  #stopWaiting: (() => void) | undefined;

  constructor(createdAt: number, written: Written | undefined) {
    this.createdAt = createdAt;
    this.written = written;
  }

  /** Resolves with undefined after `abandon`. Work that ignores its signal must not keep the object awake. */
  run(work: (signal: AbortSignal) => unknown): Promise<Ending | undefined> {
    this.hasStarted = true;
    this.isWorking = true;
    return new Promise((resolve) => {
      this.#stopWaiting = () => resolve(undefined);
      const end = (ending: Ending): void => {
        this.isWorking = false;
        resolve(ending);
      };
      (async () => work(this.signal))().then(
        (value) => end({ value }),
        (thrown) => end({ thrown: isInspectable(thrown) ? thrown : new Error(errorText(thrown)) }),
      );
    });
  }

  /** Asks the work to stop. */
  abort(reason: unknown): void {
    if (this.ending === undefined) withoutContext(() => this.#controller.abort(reason));
  }

  /** Also ignores how the work ends. */
  abandon(reason: unknown): void {
    this.#stopWaiting?.();
    this.abort(reason);
  }
}

/** The background work of one run on this node: attempts of steps, and messages to other runs and to tasks. */
export class Jobs {
  readonly #jobs: Map<string, Job> = new Map();
  readonly #overdue: Map<Job, number> = new Map();
  /** A call to the run that is on its way, and will see all endings. */
  #resuming: Promise<boolean> | undefined;

  get(key: string): Job | undefined {
    return this.#jobs.get(key);
  }

  get areRunning(): boolean {
    for (const { hasStarted, ending } of this.#jobs.values())
      if (hasStarted && ending === undefined) return true;
    return false;
  }

  /** Gives up an attempt that has timed out, and remembers until `until` whether its work still runs. */
  timeOut(job: Job, thrown: Error, at: number, until: number): void {
    job.abandon(thrown);
    job.ending = { thrown, at };
    for (const [other, end] of this.#overdue) if (!other.isWorking || end <= at) this.#overdue.delete(other);
    this.#overdue.set(job, until);
  }

  hasOverdue(now: number): boolean {
    return [...this.#overdue].some(([job, until]) => job.isWorking && now < until);
  }

  /** Starts the work after the current call is durable. It replaces the job with this key. */
  start(
    object: RunObject,
    key: string,
    work: (signal: AbortSignal, objects: Objects) => unknown,
    { written, onOver }: JobOptions = {},
  ): void {
    const job = new Job(object.now, written);
    const { resume } = runtimeOf(object);
    this.#drop(key, this.#jobs.get(key));
    this.#jobs.set(key, job);
    object.background(async (leaving, objects) => {
      if (job.signal.aborted || leaving.aborted) return this.#drop(key, job);
      const leave = (): void => this.#drop(key, job, leaving.reason);
      leaving.addEventListener("abort", leave);
      const ending = await job.run((signal) => work(signal, objects));
      leaving.removeEventListener("abort", leave);
      let left: Ending | "interrupted" | undefined;
      if (ending === undefined) left = leaving.reason instanceof InterruptedError ? "interrupted" : undefined;
      else {
        job.ending ??= { ...ending, at: objects.host.clock.wall() };
        const isResumed = await this.#resume(resume, leaving);
        if (!isResumed && this.#jobs.get(key) === job && !job.signal.aborted) left = ending;
      }
      // The run's alarm makes up for a message that fails.
      await onOver?.(left, objects).catch(() => {});
    });
  }

  #resume(resume: Runtime["resume"], signal: AbortSignal): Promise<boolean> {
    if (this.#resuming) return this.#resuming;
    const resuming = resume(signal).finally(() => {
      if (this.#resuming === resuming) this.#resuming = undefined;
    });
    this.#resuming = resuming;
    return resuming;
  }

  /** A call to the run has begun. It may miss work that ends from now on. */
  noteCall(): void {
    this.#resuming = undefined;
  }

  /** Forgets a job, and abandons its work, once the current call is durable. */
  drop(object: RunObject, key: string, reason?: unknown): void {
    const job = this.#jobs.get(key);
    if (job) runtimeOf(object).afterCommit(() => this.#drop(key, job, reason));
  }

  #drop(key: string, job: Job | undefined, reason?: unknown): void {
    if (this.#jobs.get(key) === job) this.#jobs.delete(key);
    job?.abandon(reason);
  }
}

export function jobsOf({ memory }: RunObject): Jobs {
  if (!memory.has(Jobs)) memory.set(Jobs, new Jobs());
  return memory.get(Jobs) as Jobs;
}

/** False for a revoked Proxy, for which even `instanceof` throws. */
function isInspectable(thrown: unknown): boolean {
  try {
    return Object.getPrototypeOf(Object(thrown)) !== undefined;
  } catch {
    return false;
  }
}
