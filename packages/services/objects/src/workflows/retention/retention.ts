// How long an ended run stays.
import { infoOf, workflowTable } from "../limits.ts";
import { readRun } from "../search/run-index.ts";
import type { RunObject, RunState } from "../state.ts";

const keepMsDefault: number = workflowTable.keepMs.default!;

export const expiryOf = ({ endedAt }: RunState, keepMs: number = keepMsDefault): number => endedAt! + keepMs;

/** When `start` may replace a failed run. `keepMs` is undefined in a process that does not know the workflow. */
export const idFreeAt = (run: RunState, keepMs: number | undefined): number =>
  expiryOf(run, keepMs ?? Math.max(run.keepMs ?? 0, keepMsDefault));

/** A cancelled child continues if its parent is retried. */
export const mayBeRetried = ({ status, parent }: RunState): boolean =>
  status === "failed" || (status === "cancelled" && parent !== undefined);

/** Deletes a run whose time has passed. One that stays for a retry looks again later, because a release may add `keepMs`. */
export async function expire(object: RunObject, keepMs: number | undefined): Promise<void> {
  if (keepMs !== undefined || !(await awaitsRetry(object.objects, object.state.run!))) return object.delete();
  object.state.run!.keepMs = undefined;
  object.setAlarm({ afterMs: keepMsDefault });
}

/** Whether a retry of this run or of its parent would continue from the run's record. */
export async function awaitsRetry(
  objects: Parameters<typeof readRun>[0],
  { status, parent }: RunState,
): Promise<boolean> {
  if (status !== "cancelled" || parent === undefined) return status === "failed";
  const found = await readRun(objects, parent.type, parent.id, {}).catch((error: unknown) => {
    if (infoOf(error).code !== "COTERIE_ACCESS_DENIED") throw error;
  });
  return found?.run.key === parent.runKey && mayBeRetried(found.run);
}
