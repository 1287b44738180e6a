import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import {
  defineTask,
  NonRetryableError,
  type TaskContext,
  type TasksHandle,
  TaskTimeoutError,
} from "@coterie/cluster";
import { until } from "@coterie/test-support";
import { type Behaviors, codeOf, fail } from "./behavior.ts";

/** Works on "job", and resolves with the inputs of the first jobs that complete. */
async function completed(
  tasks: TasksHandle,
  count: number,
  handler?: (job: TaskContext<unknown>) => unknown,
): Promise<unknown[]> {
  const inputs: unknown[] = [];
  await tasks.work("job", async (job) => {
    await handler?.(job);
    inputs.push(job.input);
  });
  await until(() => inputs.length >= count);
  return inputs;
}

export const jobs: Behaviors = {
  "jobs start by priority, and then in order": {
    promised: [2, 0, 1],
    async run({ tasks }) {
      for (const [i, priority] of [0, 0, 5].entries()) await tasks.add("job", i, { priority });
      return completed(tasks, 3);
    },
  },
  "a retried job keeps its turn within its key": {
    promised: [1, 2, 3],
    async run({ tasks }) {
      for (const i of [1, 2, 3]) await tasks.add("job", i, { key: "ada" });
      return completed(tasks, 3, ({ input, attempt }) => input === 1 && attempt === 1 && fail());
    },
  },
  "a postponed job keeps its turn within its key": {
    promised: [1, 2, 3],
    async run({ tasks }) {
      for (const i of [1, 2, 3]) await tasks.add("job", i, { key: "ada" });
      return completed(
        tasks,
        3,
        ({ input, attempt, postpone }) => input === 1 && attempt === 1 && postpone(1_000),
      );
    },
  },
  "a delayed job does not hold up its key": {
    promised: ["now"],
    async run({ tasks }) {
      await tasks.add("job", "later", { key: "ada", delayMs: 3_600_000 });
      await tasks.add("job", "now", { key: "ada" });
      return completed(tasks, 1);
    },
  },
  "a worker runs as many jobs as its concurrency": {
    promised: 2,
    async run({ tasks }) {
      let started = 0;
      for (const i of [1, 2, 3]) await tasks.add("job", i);
      await tasks.work(
        "job",
        ({ signal }) => {
          started++;
          return once(signal, "abort");
        },
        { concurrency: 2 },
      );
      await until(() => started >= 2);
      await sleep(300);
      return started;
    },
  },
  "a handler that outlasts holdMsMax keeps its slot": {
    promised: ["slow", "next"],
    async run({ tasks }) {
      await tasks.configure("job", { holdMsMax: 1_000, attemptsMax: 1 });
      for (const input of ["slow", "next"]) await tasks.add("job", input);
      return completed(tasks, 2, ({ input }) => input === "slow" && sleep(8_000));
    },
  },
  "a job fails after five attempts with one idempotency key": {
    promised: ["TASK_FAILED", 5, 1],
    async run({ tasks }) {
      const keys: string[] = [];
      await tasks.work(
        "job",
        ({ idempotencyKey }) => {
          keys.push(idempotencyKey);
          fail();
        },
        { retryAfterMs: () => 0 },
      );
      return [await codeOf(tasks.run("job", null)), keys.length, new Set(keys).size];
    },
  },
  "NonRetryableError fails a job at once": {
    promised: ["TASK_FAILED", 1],
    async run({ tasks }) {
      let attempts = 0;
      await tasks.work("job", () => {
        attempts++;
        throw new NonRetryableError("The card is invalid.");
      });
      return [await codeOf(tasks.run("job", null)), attempts];
    },
  },
  "a known id adds no job, and replace changes a waiting one": {
    promised: [1, "first", "third"],
    async run({ tasks }) {
      const first = await tasks.add("job", "first", { id: "7" });
      const second = await tasks.add("job", "second", { id: "7" });
      const before = await tasks.get(first);
      const third = await tasks.add("job", "third", { id: "7", replace: true });
      return [new Set([first, second, third]).size, before?.input, (await tasks.get(first))?.input];
    },
  },
  "a running job that is replaced is cancelled instead of retried": {
    promised: "TASK_CANCELLED",
    async run({ tasks }) {
      const id = await tasks.add("job", "old", { id: "7" });
      await tasks.work("job", async ({ input, attempt }) => {
        if (input !== "old" || attempt > 1) return;
        await tasks.add("job", "new", { id: "7", replace: true });
        fail();
      });
      return codeOf(tasks.result(id));
    },
  },
  "an override by configure outlasts the start of a worker": {
    promised: 2,
    async run({ tasks }) {
      const job = defineTask("job", { attemptsMax: 4, backoffMs: 1 });
      await (await tasks.work(job, fail)).close();
      await tasks.configure("job", { attemptsMax: 2 });
      await tasks.work(job, fail);
      const id = await tasks.add(job, null);
      await codeOf(tasks.result(id));
      return (await tasks.get(id))?.attempts.length;
    },
  },
  "run reports a purged job as cancelled": {
    promised: "TASK_CANCELLED",
    async run({ tasks, queues }) {
      const queue = await queues.open("job");
      const code = codeOf(tasks.run("job", null));
      await until(async () => (await queue.peek()).length > 0);
      await queue.purge();
      return code;
    },
  },
  "a job still runs after run has timed out": {
    promised: [true, "done"],
    async run({ tasks }) {
      const error = (await tasks
        .run("job", null, { timeoutMs: 2_000 })
        .catch((error) => error)) as TaskTimeoutError;
      await tasks.work("job", () => "done");
      return [error instanceof TaskTimeoutError, await tasks.result(error.id)];
    },
  },
  "an unknown job has no record and no result": {
    promised: [null, false, "TASK_NOT_FOUND"],
    run: ({ tasks }) => Promise.all([tasks.get(999), tasks.cancel(999), codeOf(tasks.result(999))]),
  },
};
