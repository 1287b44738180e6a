// The rules for how jobs end, and for what their callers learn.
import {
  attemptsMax,
  attemptsOf,
  type Call,
  deliveredAfter,
  type History,
  isGivenUp,
  type Job,
  mayBeRetried,
  never,
  outcomeOf,
  outputOf,
  reactionMs,
  type Verdict,
} from "./history.ts";

export function checkOutcomes(history: History, verdict: Verdict): void {
  for (const job of history.jobs.values()) checkJob(history, verdict, job);
  for (const call of history.calls) checkCall(history, verdict, call);
  for (const own of Map.groupBy(history.attempts, (one) => one.idempotencyKey).values())
    verdict.expect(
      new Set(own.map(({ input }) => input.label)).size === 1,
      "an idempotency key belongs to one input",
      ...own,
    );
}

function checkJob(history: History, { expect, reach }: Verdict, job: Job): void {
  const attempts = attemptsOf(history, job)
    .filter(({ id }) => id === job.id)
    .sort((a, b) => a.attempt - b.attempt);
  const last = attempts.at(-1);
  expect(
    new Set(attempts.map((one) => one.idempotencyKey)).size <= 1,
    "a job has one idempotency key",
    ...attempts,
  );
  if (attempts.some(({ ending }) => ending === undefined)) reach("worker crashed in a job");
  if (job.status === "completed")
    expect(
      last?.ending === "effect" && job.output === outputOf(last),
      "a job has the output of its last attempt",
      job,
      last,
    );
  else if (job.status !== "failed" && !job.input.run) {
    const { id, replace } = history.calls.find(({ input }) => input?.label === job.input.label)!.options!;
    const isAsked = history.calls.some(
      ({ op, name, target, output }) =>
        (op === "cancel" || op === "abort") &&
        name === job.name &&
        [id, job.id].includes(target) &&
        output !== false,
    );
    expect(replace || isAsked, "only a caller cancels a job", job);
  }
  if (mayBeRetried(history, job)) return;
  const failures = attempts.filter((one) => outcomeOf(history, one) === "failed");
  const final = failures.find(({ ending }, i) => ending === "fatal" || i + 1 === attemptsMax);
  expect(!final || final === last, "a job that has failed for good does not start again", job, final, last);
  const wasLost = job.attempts.some(({ outcome }) => outcome === "lost");
  expect(
    job.status !== "failed" || final !== undefined || wasLost,
    "a job gets all its attempts",
    job,
    ...attempts,
  );
  if (final?.ending === "fatal") reach("job failed without a retry");
}

function checkCall(history: History, { expect, reach }: Verdict, call: Call): void {
  const { op, target, input, output, error, invokedAt, completedAt } = call;
  const isCalm = invokedAt > history.calmFrom;
  expect(!isCalm || completedAt !== never, "a healthy cluster answers", call);
  const jobs = [...history.jobs.values()].filter(
    (one) => one.id === target || one.input.label === input?.label,
  );
  const [job] = jobs;
  expect(jobs.length <= 1, "a call adds at most one job", call, ...jobs);
  if (completedAt === never) return;
  if (op === "add")
    expect(call.options!.id ? history.jobs.has(Number(output)) : job?.id === output, "no job is lost", call);
  if ((op === "cancel" || op === "abort") && output && job) {
    const late = history.attempts.find(
      (one) => one.id === job.id && deliveredAfter(history, one) > completedAt,
    );
    expect(isGivenUp(job) && !late, "a cancelled job never starts again", call, job, late);
  }
  if (op !== "run" && op !== "result") return;
  const told =
    error === undefined ? "completed" : { TASK_FAILED: "failed", TASK_CANCELLED: "cancelled" }[error];
  if (job && told === "failed" && mayBeRetried(history, job)) return;
  expect(
    job !== undefined && job.status === told && job.output === output,
    "a caller gets the true outcome",
    call,
    job,
  );
  reach(`${op} ${told}`);
  if (!job || !isCalm || told === "cancelled") return;
  const endedAt = Math.max(invokedAt, attemptsOf(history, job).at(-1)?.heldUntil ?? 0);
  expect(completedAt <= endedAt + reactionMs, "a caller learns the outcome at once", call, endedAt);
}
