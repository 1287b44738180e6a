// A failed call, a lost attempt and a repeated effect each need a fault that has hindered a process that took part.
import {
  type Cause,
  type Effect,
  type History,
  leaseMs,
  type Mishap,
  never,
  outcomeOf,
  type Verdict,
} from "./history.ts";

const mishaps: Record<Mishap, string> = {
  "failed-call": "A call failed or got no answer",
  "lost-attempt": "An attempt was lost",
  repeat: "An effect was repeated with the same idempotency key",
};
const victims: Record<Cause, string> = {
  process: "a process that took part",
  gateway: "the client's gateway, or the link to it",
  leader: "the leader, or the link to it",
  majority: "the leader's majority",
};

/** The time in which a healthy cluster stores an outcome. */
const storeMs = 1_000;

/** One exception for each mishap and cause. */
export const excuses: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(mishaps).flatMap(([mishap, what]) =>
    Object.entries(victims).map(([cause, victim]) => [
      `${mishap}-by-${cause}`,
      `${what}, after a fault of ${victim}.`,
    ]),
  ),
);

export function checkExcuses(history: History, verdict: Verdict): void {
  checkCalls(history, verdict);
  checkAttempts(history, verdict);
  for (const [run, own] of Map.groupBy(history.cleanups, (one) => one.run))
    if (!history.calls.some(({ op, name }) => name === run && op === "rewind run"))
      checkRepeats(own, verdict);
}

/** Takes the effects of one job or step, oldest first. */
export function checkRepeats(effects: readonly Effect[], { expect, excuse }: Verdict): void {
  for (const [i, again] of effects.slice(1).entries()) {
    const first = effects[i]!;
    expect(first.idempotencyKey === again.idempotencyKey, "work keeps its idempotency key", first, again);
    // After a pause, the later effect may be that of the earlier attempt. In both cases, the fault began before the first was stored.
    const until = Math.min(again.at, first.at + storeMs);
    excuse("repeat", [first.machine, again.machine], [first.at - leaseMs, until], first, again);
  }
}

function checkCalls({ calls, runners }: History, { excuse }: Verdict): void {
  for (const call of calls) {
    const { name, machine, invokedAt, completedAt, failedAt = never } = call;
    if (completedAt === never)
      excuse("failed-call", [machine, ...(runners.get(name) ?? [])], [invokedAt, failedAt], call);
  }
}

function checkAttempts(history: History, verdict: Verdict): void {
  for (const job of history.jobs.values()) {
    const attempts = history.attempts.filter(({ id }) => id === job.id);
    const effects = attempts
      .filter(({ ending }) => ending === "effect")
      .map((one) => ({ ...one, at: one.endedAt }));
    effects.sort((a, b) => a.at - b.at);
    // A job that replaces a waiting one keeps the id, but is new work with a new key.
    for (const own of Map.groupBy(effects, ({ input }) => input.label).values()) checkRepeats(own, verdict);
    for (const one of attempts)
      if (outcomeOf(history, one) === "lost")
        verdict.excuse(
          "lost-attempt",
          [one.machine],
          [one.startedAt - leaseMs, one.heldUntil + leaseMs],
          one,
          job,
        );
    for (const { attempt, outcome } of job.attempts) {
      if (outcome !== "lost" || attempts.some((one) => one.attempt === attempt)) continue;
      // No handler has seen this attempt, so it may have been on its way to any worker.
      const add = history.calls.find(
        ({ name, input }) => name === job.input.run || input?.label === job.input.label,
      );
      const next = attempts.find((one) => one.attempt > attempt);
      verdict.excuse(
        "lost-attempt",
        history.workers,
        [add!.invokedAt - leaseMs, next?.startedAt ?? never],
        job,
      );
    }
  }
}
