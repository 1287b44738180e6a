import { withoutContext } from "@coterie/host";
import type { Objects } from "../definition.ts";
import type { Ending, RunObject } from "./state.ts";

export interface Job {
  readonly controller: AbortController;
  readonly createdAt: number;
  hasStarted: boolean;
  /** It stays here until a call to the run stores it, so a failed call does not repeat the work. */
  ending?: Ending & { readonly at: number };
}

/** The background work of one run on this node: attempts of steps, and messages to other runs and to tasks. */
export class Jobs {
  readonly #jobs: Map<string, Job> = new Map();
  /** A call to `resume` is on its way, and will see all endings. */
  #isResuming = false;

  get(key: string): Job | undefined {
    return this.#jobs.get(key);
  }

  /** Starts the work after the current call is durable. */
  start(object: RunObject, key: string, work: (signal: AbortSignal, objects: Objects) => unknown): void {
    const job: Job = { controller: new AbortController(), createdAt: object.now, hasStarted: false };
    const { type, name } = object;
    const { clock } = object.objects.host;
    const { signal } = job.controller;
    this.#jobs.set(key, job);
    object.background(async (leaving, objects) => {
      if (signal.aborted || leaving.aborted) return this.drop(key, job);
      job.hasStarted = true;
      const leave = (): void => this.drop(key, job, leaving.reason);
      leaving.addEventListener("abort", leave);
      const ending = await new Promise<Ending | undefined>((resolve) => {
        // Work that ignores its signal must not keep the object awake.
        signal.addEventListener("abort", () => resolve(undefined));
        (async () => work(signal, objects))().then(
          (value) => resolve({ value }),
          (thrown) => resolve({ thrown }),
        );
      });
      leaving.removeEventListener("abort", leave);
      if (ending === undefined) return;
      job.ending = { ...ending, at: clock.wall() };
      if (this.#isResuming) return;
      this.#isResuming = true;
      await resume(objects, type, name, leaving);
    });
  }

  /** A call to the run has begun. It may miss work that ends from now on. */
  noteCall(): void {
    this.#isResuming = false;
  }

  drop(key: string, job: Job | undefined = this.#jobs.get(key), reason?: unknown): void {
    if (this.#jobs.get(key) === job) this.#jobs.delete(key);
    if (job?.ending === undefined) withoutContext(() => job?.controller.abort(reason));
  }
}

/** If this call fails, the run's alarm does the same later. */
export async function resume(
  objects: Objects,
  type: string,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  await objects.call(type, name, "_resume", [], { signal }).catch(() => {});
}
