// The rules for the callers' own ids, and for replacing.
import {
  attemptsOf,
  type Call,
  deliveredAfter,
  type History,
  isGivenUp,
  type Job,
  mayBeRetried,
  never,
  reactionMs,
  type Verdict,
  wasHeld,
} from "./history.ts";

export function checkIds(history: History, verdict: Verdict): void {
  const withId = history.calls.filter(({ options }) => options?.id !== undefined);
  for (const adds of Map.groupBy(withId, ({ name, options }) => `${name} ${options!.id}`).values()) {
    const { replace, rememberMs } = adds[0]!.options!;
    if (replace) checkReplacing(history, verdict, adds);
    else if (rememberMs === 0) checkFreeId(history, verdict, adds);
    else
      verdict.expect(
        new Set(adds.flatMap(({ output }) => output ?? [])).size <= 1,
        "a remembered id has one job",
        ...adds,
      );
    checkLookups(history, verdict, adds);
  }
}

function checkReplacing(history: History, { expect, reach }: Verdict, adds: readonly Call[]): void {
  for (const add of adds) {
    const later = adds.filter(({ invokedAt }) => invokedAt >= add.completedAt);
    const replacedAt = Math.min(...later.map(({ completedAt }) => completedAt));
    for (const attempt of attemptsOf(history, add)) {
      expect(
        deliveredAfter(history, attempt) <= replacedAt,
        "a superseded job never starts again",
        attempt,
        later[0],
      );
      const early = later
        .flatMap((one) => attemptsOf(history, one))
        .find(({ startedAt }) => startedAt < attempt.heldUntil);
      expect(!early || !wasHeld(attempt), "a successor waits for the superseded attempt", attempt, early);
      if (attempt.heldUntil > replacedAt && attempt.ending !== "effect")
        reach("superseded attempt did not succeed");
    }
  }
  const jobs = jobsOf(history, adds);
  const last = jobs.at(-1);
  if (last === undefined) return;
  const winner = adds.find(({ input }) => input!.label === last.input.label)!;
  const newer = adds.find(({ invokedAt, output }) => output && invokedAt >= winner.completedAt);
  expect(!newer && ["completed", "failed"].includes(last.status), "the last input wins", last, newer);
}

function checkFreeId(history: History, { expect, reach }: Verdict, adds: readonly Call[]): void {
  for (const job of jobsOf(history, adds)) {
    if (mayBeRetried(history, job)) continue;
    const addedAt = Math.min(...adds.filter(({ output }) => output === job.id).map((one) => one.completedAt));
    const results = history.calls.filter(({ op, target }) => op === "result" && target === job.id);
    const endedAt = Math.min(...results.map(({ completedAt }) => completedAt));
    const heldUntil =
      job.status === "cancelled" ? 0 : (attemptsOf(history, job).findLast(wasHeld)?.heldUntil ?? 0);
    for (const add of adds.filter(({ output }) => output)) {
      if (add.invokedAt >= endedAt) {
        expect(add.output !== job.id, "an id is free once its job has ended", add, job);
        reach("free id used again");
      } else if (add.invokedAt >= addedAt && add.completedAt < heldUntil) {
        expect(add.output === job.id, "an unfinished job keeps its id", add, job);
        reach("id was still taken");
      }
    }
  }
}

function checkLookups(history: History, { expect, reach }: Verdict, adds: readonly Call[]): void {
  const { name, options } = adds[0]!;
  const jobs = jobsOf(history, adds);
  const isRetried = jobs.some((job) => mayBeRetried(history, job));
  for (const call of history.calls) {
    if (call.name !== name || call.target !== options!.id || call.completedAt === never) continue;
    const before = adds.filter(({ completedAt }) => completedAt <= call.invokedAt);
    if (before.length === 0) continue;
    const possible = jobs.filter(({ id }) => isRetried || before.every(({ output }) => id >= Number(output)));
    if (call.output === true) {
      expect(possible.some(isGivenUp), "cancel finds the latest job of an id", call, ...possible);
      reach("cancelled by own id");
    }
    if (call.op !== "get") continue;
    const found = call.output as Job | null;
    expect(
      possible.some(({ id }) => id === found?.id),
      "get finds the latest job of an id",
      call,
      ...possible,
    );
    const first = before.find(({ output }) => output === found?.id);
    if (!first?.options?.delayMsMax || first.invokedAt < history.calmFrom) continue;
    const isOverdue = call.invokedAt > first.completedAt + first.options.delayMsMax + reactionMs;
    expect(
      !isOverdue || found!.status !== "delayed" || found!.attempts.length > 0,
      "a debounce ends at its longest wait",
      first,
      call,
    );
  }
}

/** The jobs that these calls have added, oldest first. */
function jobsOf({ jobs }: History, adds: readonly Call[]): Job[] {
  const labels = new Set(adds.map(({ input }) => input!.label));
  return [...jobs.values()].filter(({ input }) => labels.has(input.label)).sort((a, b) => a.id - b.id);
}
