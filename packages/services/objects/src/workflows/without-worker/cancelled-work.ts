// Without the workflow's code, a cancellation is only stored. So its caller stops the run's jobs and children. The run's next
// worker repeats that, and waits for their reports.

import { errorText, type Host } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { ObjectKeys } from "../../core/keys.ts";
import { decodeRecord } from "../../core/storage/record.ts";
import { decode } from "../../core/values/json.ts";
import type { Objects } from "../../definition.ts";
import type { WorkflowTasks } from "../jobs/tasks.ts";
import { readRun } from "../search/run-index.ts";
import {
  aliasOf,
  awaitsCancellation,
  hasEnded,
  keyOf,
  mayBeSent,
  type OpenStep,
  type RunState,
  type StoredRun,
  stepKeyOf,
} from "../state.ts";
import { readSteps } from "../stored-steps.ts";

type OpenTasks = (wait: Wait) => Promise<Pick<WorkflowTasks, "cancel">>;

type Reach = Pick<Objects, "call" | "host" | "prefix" | "store">;

const tasksByHost: WeakMap<Host, OpenTasks> = new WeakMap();

/** Lets the objects on this host cancel the jobs of runs that have no worker. */
export function reachJobs(host: Host, open: OpenTasks): void {
  tasksByHost.set(host, open);
}

/** A failure is only a warning, because the cancellation itself has succeeded. */
export async function stopCancelledWork(
  objects: Reach,
  type: string,
  id: string,
  wait: Wait,
  hasWorker: boolean,
): Promise<void> {
  const { host, store, prefix } = objects;
  const warn = (error: unknown): void =>
    host.warn(
      `Run "${id}" of ${type} is cancelled, but its jobs may continue until a worker of ${type} runs: ${errorText(error)}`,
    );
  const stop = async (run: RunState, step: OpenStep): Promise<void> => {
    if (step.childType !== undefined) {
      const parent = { type, id, runKey: run.key, step: aliasOf(step) };
      await objects.call(step.childType, stepKeyOf(run, step), "_cancelChild", [parent], wait);
    } else if (step.taskId !== undefined) await cancelJob(host, step.taskId, wait);
  };
  try {
    const entry = await store.get(new ObjectKeys(prefix, type, id).record, wait);
    const state = entry && decodeRecord(entry.value).state;
    const run = state && readSteps((decode(state) as StoredRun).run);
    if (!run) return;
    if (hasEnded(run) && !hasWorker) return await deliverOutbox(objects, type, id, wait);
    const steps = run.open.filter((step) => awaitsCancellation(run, step) && mayBeSent(step));
    const outcomes = await Promise.allSettled(steps.map((step) => stop(run, step)));
    const failure = outcomes.find((outcome) => outcome.status === "rejected");
    if (failure) warn(failure.reason);
  } catch (error) {
    warn(error);
  }
}

async function cancelJob(host: Host, id: number, wait: Wait): Promise<void> {
  const tasks = await tasksByHost.get(host)?.(wait);
  if (tasks === undefined) throw new Error("These objects do not belong to a cluster.");
  await tasks.cancel(id, { running: true, ...wait });
}

/** Sends the notices of an ended run that has no worker. They stay in its outbox, and may be repeated. */
export async function deliverOutbox(objects: Reach, type: string, id: string, wait: Wait): Promise<void> {
  const run = (await readRun(objects, type, id, wait))?.run;
  if (!run || !hasEnded(run)) return;
  for (const notice of run.outbox) {
    if (notice.kind === "cancel-task" && notice.taskId !== undefined)
      await cancelJob(objects.host, notice.taskId, wait);
    else if (notice.kind === "cancel-child") {
      const parent = { type, id, runKey: run.key, step: notice.step };
      await objects.call(
        notice.type,
        notice.id ?? keyOf(run.key, notice.step),
        "_cancelChild",
        [parent],
        wait,
      );
    } else if (notice.kind === "report") {
      const parent = run.parent!;
      const waiting = (await readRun(objects, parent.type, parent.id, wait))?.run;
      const outcome = { value: run.result, error: notice.error ?? run.error };
      if (waiting && !hasEnded(waiting))
        await objects.call(parent.type, parent.id, "_report", [parent, outcome], wait);
    }
  }
}
