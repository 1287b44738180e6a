// A report waits while the run has no worker, and the run's alarm may then overtake it. So before a child or job times out, the run
// looks up when it has ended.
import { errorText } from "@coterie/node-kit";
import { runtimeOf } from "../../core/runtime.ts";
import { tasksOf } from "../jobs/tasks.ts";
import { readRun } from "../search/run-index.ts";
import { aliasOf, hasEnded, mayBeSent, type OpenStep, type RunObject, stepKeyOf } from "../state.ts";

const wait = { timeoutMs: 2_000 };
/** A worker that starts has its runs before it has its tasks. */
const unsureMsMax = 30_000;
/** After an outage, a report may wait behind many others. It may also be lost. */
const reportMsMax = 300_000;

interface JobHistory {
  get?(id: number, wait: object): Promise<{ readonly endedAt?: Date } | null>;
}

/** Work that has ended in time does not time out while its report may still arrive. */
export async function reviewTimeLimits(object: RunObject, now: number): Promise<void> {
  const putOff = (step: OpenStep, msMax: number, why: string): void => {
    step.unsureSince ??= now;
    if (now - step.unsureSince < msMax) return;
    step.unsureSince = undefined;
    runtimeOf(object).warn(
      `In run "${object.name}" of ${object.type}, "${step.name}" times out, but may have ended in time: ${why}`,
    );
  };
  const review = async (step: OpenStep): Promise<void> => {
    try {
      const at = await endOf(object, step);
      if (at !== undefined && at <= step.until!) {
        if (!step.report) return putOff(step, reportMsMax, "Its report has not arrived.");
        step.report = { ...step.report, at };
      }
      step.unsureSince = undefined;
    } catch (error) {
      putOff(step, unsureMsMax, errorText(error));
    }
  };
  const isOverdue = ({ until = Number.POSITIVE_INFINITY, report, stop }: OpenStep): boolean =>
    !stop && until <= now && !(report && report.at <= until);
  await Promise.all(object.state.run!.open.filter((step) => mayBeSent(step) && isOverdue(step)).map(review));
}

/** Undefined if the work has not ended. */
async function endOf({ objects, state }: RunObject, step: OpenStep): Promise<number | undefined> {
  if (step.childType !== undefined) {
    const child = (await readRun(objects, step.childType, stepKeyOf(state.run!, step), wait))?.run;
    return child?.parent?.step === aliasOf(step) && hasEnded(child) ? child.endedAt : undefined;
  }
  if (step.taskId === undefined) return undefined;
  const job = await (tasksOf(objects) as JobHistory).get?.(step.taskId, wait);
  // The job has ended, and its queue has kept no time. A timeout would deny what the job has done.
  return job === null ? step.until : job?.endedAt?.getTime();
}
