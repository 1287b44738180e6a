// The rules for runs and their jobs.
import { type History, type Job, reactionMs, type Verdict, wasHeld } from "./history.ts";

export function checkRuns(history: History, verdict: Verdict): void {
  for (const { op, name, output } of history.calls) {
    if (op !== "start run") continue;
    verdict.expect(!output || history.runs.has(name), "a started run exists", name);
    if (history.runs.has(name))
      for (const check of [checkCleanup, checkCancellation, checkSteps, checkEnd])
        check(partOf(history, name), verdict, name);
  }
}

/** The history of one run, without its cleanup job. */
function partOf(history: History, run: string): History {
  const jobs = new Map([...history.jobs].filter(([, { input }]) => input.run === run && !input.isCleanup));
  return {
    ...history,
    jobs,
    calls: history.calls.filter(({ name, target }) => name === run || jobs.has(Number(target))),
    attempts: history.attempts.filter(({ input }) => input.run === run && !input.isCleanup),
    cleanups: history.cleanups.filter((one) => one.run === run),
  };
}

function checkCleanup({ calls, attempts, cleanups }: History, { expect, reach }: Verdict): void {
  const rewind = calls.find(({ op, output }) => op === "rewind run" && output !== false);
  for (const cleanup of cleanups) {
    for (const attempt of attempts) {
      // The operator has asked to do the work again.
      if (rewind && cleanup.at < rewind.completedAt && attempt.startedAt > rewind.invokedAt) continue;
      if (attempt.ending !== "effect" && !wasHeld(attempt)) continue;
      const activeUntil = attempt.ending === "effect" ? attempt.endedAt : attempt.heldUntil;
      expect(activeUntil <= cleanup.at, "no effect follows its cleanup", cleanup, attempt, ...calls);
      if (activeUntil > attempt.heldUntil) reach("cleanup waited for a late effect");
    }
    if (calls.some(({ op, invokedAt }) => op === "retry" && invokedAt > cleanup.at))
      reach("job retried after its cleanup");
  }
}

function checkCancellation({ calls, attempts, calmFrom }: History, { expect }: Verdict): void {
  const cancel = calls.find(({ op, output }) => op === "cancel run" && output);
  if (cancel === undefined || cancel.invokedAt < calmFrom) return;
  const late = attempts.find(({ heldUntil }) => heldUntil > cancel.completedAt + reactionMs);
  expect(!late, "a cancellation reaches the run's jobs", late, ...calls);
}

function checkSteps({ calls, attempts, jobs }: History, { expect, except, reach }: Verdict): void {
  if (calls.some(({ op, output }) => op === "rewind run" && output !== false)) return;
  for (const own of Map.groupBy(attempts, ({ input }) => input.label).values())
    expect(
      new Set(own.map((one) => one.idempotencyKey)).size === 1,
      "a step has one idempotency key",
      ...own,
    );
  const isRetried = calls.some(({ op, output }) => op.startsWith("retry") && output !== false);

  const mayStopWaiting =
    new Set([...jobs.values()].map(({ name }) => name)).size > 1 ||
    attempts.some(({ input }) => input.timeoutMs);
  // A cancelled job cannot come back, so a retry needs a new one.
  const isCancelled = ({ id, status }: Job): boolean =>
    status === "cancelled" ||
    calls.some(({ op, target, output }) => op === "abort" && target === id && output !== false);
  const counted = [...jobs.values()].filter((job) => !isRetried || !isCancelled(job));
  for (const own of Map.groupBy(counted, ({ input }) => input.label).values())
    if (own.length === 2 && isRetried && mayStopWaiting && own.some(({ status }) => status === "failed"))
      except("job-failed-unseen");
    else expect(own.length === 1, "a step has one job", ...own, ...calls);
  if (isRetried && ["retry", "retry run"].every((op) => calls.some((call) => call.op === op)))
    reach("job and run both retried");
}

function checkEnd({ calls, jobs, runs, cleanups }: History, { expect, reach }: Verdict, id: string): void {
  const run = runs.get(id)!;
  const mayHave = (...ops: string[]): boolean =>
    calls.some(({ op, output }) => ops.includes(op) && output !== false);
  const outputs = [...jobs.values()].map(({ output }) => output);
  if (run.status === "completed")
    expect(
      (run.output as string[]).every((one) => outputs.includes(one)),
      "a run gets the outputs of its jobs",
      run,
      outputs,
    );
  if (run.status === "cancelled") expect(mayHave("cancel run"), "only a caller cancels a run", run);
  for (const call of calls) {
    if (call.op === "cancel run" && call.output)
      expect(run.status !== "completed", "a cancelled run does not complete", run, call);
    if (call.op !== "await run") continue;
    const isTrue =
      (call.output === undefined || String(call.output) === String(run.output)) &&
      (call.error !== "WORKFLOW_CANCELLED" || run.status === "cancelled") &&
      (call.error !== "WORKFLOW_FAILED" ||
        run.status === "failed" ||
        mayHave("retry", "retry run", "rewind run"));
    expect(isTrue, "a caller gets the true outcome of its run", call, run);
  }
  const isMended = calls.some(({ op, output }) => op === "retry" && output) && outputs.every(Boolean);
  if (
    !isMended ||
    cleanups.length > 0 ||
    mayHave("cancel run") ||
    [...jobs.values()].some(({ input }) => input.timeoutMs)
  )
    return;
  expect(run.status === "completed", "a retried job continues its run", run, ...calls);
  reach("retried job continued its run");
}
