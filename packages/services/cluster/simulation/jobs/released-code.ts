// The part of the application that changes between its releases.

import type { Clock } from "@coterie/host";
import { sleep } from "@coterie/host";
import { defineWorkflow, type WorkflowDefinition, type WorkflowRun } from "@coterie/objects/workflows";
import type { Release } from "@coterie/simulation";
import { defineTask, type ScheduleOptions, type TaskDefinition, type TasksHandle } from "@coterie/tasks";
import type { Effect } from "./history.ts";
import { patient, type ReleaseHistory, releases } from "./release-history.ts";

interface Notice {
  readonly label: string;
  readonly template: string;
}

export class ReleasedCode {
  readonly release: Release;
  readonly notify: TaskDefinition<Notice>;
  /** Takes the time to sleep, and returns the names of its steps. */
  readonly onboarding: WorkflowDefinition<number, string[]>;
  readonly #history: ReleaseHistory;
  readonly #machine: string;
  readonly #now: () => number;

  constructor(release: Release, machine: string, history: ReleaseHistory, now: () => number) {
    this.release = release;
    this.#history = history;
    this.#machine = machine;
    this.#now = now;
    this.notify = defineTask<Notice>("notify", {
      ...releases[release].settings.notify,
      input: {
        "~standard": { version: 1, vendor: "suite", validate: (value) => this.#validate(value as Notice) },
      },
    });
    this.onboarding = defineWorkflow({
      version: release,
      run: this.#onboard.bind(this, release),
      ...(release === 2 && { earlier: { 1: this.#onboard.bind(this, 1) } }),
    });
  }

  async work(tasks: TasksHandle, clock: Clock, options: ScheduleOptions): Promise<void> {
    const { settings, trialJob, schedules } = releases[this.release];
    await Promise.all([
      tasks.work(this.notify, async ({ input, idempotencyKey }) => {
        // A refusal is quicker than the work, so old workers take most jobs.
        await sleep(clock, 200);
        this.#noteEffect(input.label, idempotencyKey);
      }),
      tasks.work(defineTask<string>(trialJob, patient), (job) =>
        this.#noteEffect(job.input, job.idempotencyKey),
      ),
      ...Object.entries(schedules).map(async ([name, seconds]) => {
        const task = defineTask<Release | null>(name, name === "digest" ? settings.digest : {});
        const id = name === "sync" ? name : undefined;
        tasks.every(task, `*/${seconds} * * * * *`, id ? this.release : null, {
          ...options,
          timeZone: "UTC",
          id,
        });
        await tasks.work(task, (job) => {
          // A run's own id ends with its time.
          const scheduledAt = Date.parse(job.customId!.slice(-24));
          this.#history.firings.set(job.id, {
            name,
            customId: job.customId!,
            effects: [
              ...(this.#history.firings.get(job.id)?.effects ?? []),
              this.#effect(job.idempotencyKey),
            ],
            release: job.input,
            scheduledAt,
            madeUpAt: job.scheduledAt && clock.wall(),
          });
        });
      }),
    ]);
  }

  #validate(value: Notice): { value: Notice } | { issues: { message: string }[] } {
    if (releases[this.release].templates.includes(value.template)) return { value };
    this.#history.refused.add(value.label);
    return { issues: [{ message: "Unknown template" }] };
  }

  async #onboard(version: Release, run: WorkflowRun, sleepMs: number): Promise<string[]> {
    const done: string[] = [];
    for (const name of releases[version].steps) {
      if (name === "bill") await run.sleep("trial", sleepMs);
      const step = ({ idempotencyKey }: { readonly idempotencyKey: string }): string => {
        if (name === "bill") this.#noteEffect(run.id, idempotencyKey);
        return name;
      };
      done.push(await run.step(name, step));
    }
    return done;
  }

  #noteEffect(label: string, idempotencyKey: string): void {
    this.#history.works.get(label)!.effects.push({ release: this.release, ...this.#effect(idempotencyKey) });
  }

  #effect(idempotencyKey: string): Effect {
    return { machine: this.#machine, at: this.#now(), idempotencyKey };
  }
}
