// What a process can do with a run although no worker has the workflow's code.
import { limiterName } from "../../core/runtime.ts";
import { alarmDue, decodeRecord } from "../../core/storage/record.ts";
import { WorkflowCancelledError } from "../errors.ts";
import { infoOf } from "../limits.ts";
import { expire, expiryOf } from "../retention/retention.ts";
import { jobsOf } from "../running-work.ts";
import { runIn } from "../search/run-index.ts";
import { hasEnded, leftOf, type RunObject, type RunState, tellParent } from "../state.ts";
import { Steps } from "../steps/steps.ts";

/** What an overdue entry of the index of alarms waits for. */
export type Need = "code" | "deletion" | "nothing";

/** `text` is the object's record. */
export function needOf(name: string, text: string | undefined, now: number): Need {
  if (text === undefined) return "code";
  try {
    const record = decodeRecord(text);
    if (record.state === null) return "deletion";
    if (name === limiterName || (alarmDue(record) ?? Number.POSITIVE_INFINITY) > now) return "nothing";
    const run = runIn(record);
    return typeof run?.digest === "string" ? needOfRun(run, now) : "code";
  } catch {
    return "code";
  }
}

function needOfRun(run: RunState, now: number): Need {
  if (!hasEnded(run)) return "code";
  // The alarm is then at the end of `keepMs`.
  if (run.outbox.length === 0 && !run.hook) return "deletion";
  // A worker that returns must still call `onFailure`, however short `keepMs` is.
  if (now < Math.max(expiryOf(run), expiryOf(run, run.keepMs)))
    return run.status === "cancelled" ? "nothing" : "code";
  return run.status === "failed" && run.keepMs === undefined ? "nothing" : "deletion";
}

/** Handles the alarm of a run that needed only its deletion. It may have been retried since. */
export async function expireWithoutCode(object: RunObject): Promise<void> {
  const { run } = object.state;
  if (run && needOfRun(run, object.now) === "deletion") await expire(object, run.keepMs);
  else object.setAlarm({ afterMs: 0 });
}

/** A cancellation with `force`. Its caller delivers the outbox, and so does a worker that returns. */
export function endWithoutCode(object: RunObject, reason: string): void {
  const run = object.state.run!;
  const thrown = new WorkflowCancelledError(reason);
  const steps = new Steps(object, jobsOf(object), 0);
  if (run.parent) run.left = leftOf(run);
  for (const step of run.open) steps.stop(step, thrown);
  steps.messages.releaseSlot();
  const error = { ...infoOf(thrown), stack: undefined };
  Object.assign(run, { status: "cancelled", error, endedAt: object.now, open: [], events: [] });
  tellParent(run, "report");
  object.broadcast(run.status);
  object.setAlarm({ at: run.outbox.length > 0 || run.hook ? object.now : expiryOf(run, run.keepMs) });
}
