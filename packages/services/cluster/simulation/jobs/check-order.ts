// The rules for when a job starts: order, fairness, delays and limits.
import type { JobsSettings } from "./application.ts";
import {
  type Attempt,
  attemptsOf,
  backlogNames,
  backoffMs,
  type Call,
  deliveredAfter,
  type History,
  liveNames,
  mayBeRetried,
  outcomeOf,
  postponeMs,
  reactionMs,
  type Verdict,
  wasHeld,
} from "./history.ts";

/** The log's clock and the world's clock may differ by this much. */
const skewMs = 30;

export function checkOrder(history: History, verdict: Verdict, settings: JobsSettings): void {
  checkLimits(history, verdict, settings);
  checkKeys(history, verdict, settings);
  checkDelays(history, verdict);
  checkBackoffs(history, verdict, settings);
  checkKeyTurns(history, verdict);
  checkNameTurns(history, verdict);
}

/** The priority within a key. */
const priorityOf = ({ options }: Call): number => (options?.keyOrder && options.priority) ?? 0;

function checkLimits(history: History, { expect, reach }: Verdict, settings: JobsSettings): void {
  const held = history.attempts.filter((one) => wasHeld(one) && liveNames.includes(one.name));
  for (const [i, { name, id, key, process, startedAt }] of held.entries()) {
    const running = held.slice(0, i + 1).filter(({ heldUntil }) => heldUntil > startedAt);
    const check = (limit: string, max: number, counts: (one: Attempt) => boolean): void => {
      const counted = running.filter(counts);
      expect(counted.length <= max, `the ${limit} holds`, max, ...counted);
      if (counted.length === max && max > 1) reach(`${limit} reached`);
    };
    check("limit of one worker for a job", 1, (one) => one.id === id);
    if (key)
      check("limit of a key", settings.keyConcurrencyMax || 1, (one) => one.name === name && one.key === key);
    if (settings.concurrencyMax)
      check("limit of a name", settings.concurrencyMax, (one) => one.name === name);
    const shared = history.limits.findLast(
      (one) => one.process === process && one.at <= startedAt,
    )?.concurrency;
    if (shared)
      check(
        shared === settings.sharedConcurrency ? "shared limit" : "changed limit",
        shared,
        (one) => one.process === process,
      );
  }
}

/** Compares the first deliveries of all pairs of jobs with the same key. */
function checkKeys(history: History, { expect, reach }: Verdict, { keyConcurrencyMax }: JobsSettings): void {
  const started = history.calls.flatMap((add) => {
    const attempts =
      add.op === "add" && add.options!.key && !add.options!.replace ? attemptsOf(history, add) : [];
    const [first] = attempts;
    return first?.attempt === 1 && wasHeld(first) ? { add, attempts, first } : [];
  });
  for (const line of Map.groupBy(started, ({ first }) => `${first.name} ${first.key}`).values()) {
    const isSerial = keyConcurrencyMax < 2 || backlogNames.includes(line[0]!.add.name);
    for (const a of line.filter(({ add }) => !add.options!.delayMs))
      for (const b of line.filter((one) => one !== a)) {
        const isAhead =
          (isSerial ? a.first.startedAt : deliveredAfter(history, a.first)) <= b.first.startedAt;
        if (a.add.completedAt <= b.add.invokedAt && priorityOf(a.add) >= priorityOf(b.add)) {
          expect(isAhead, "the jobs of a key start in order", a, b);
          if (!isSerial || mayBeRetried(history, a.first)) continue;
          const isPassed = a.attempts.findLast(wasHeld)!.startedAt > b.first.startedAt;
          expect(
            !isPassed ||
              (a.add.options!.keyOrder !== undefined && a.first.input.endings.includes("postpone")),
            "a job keeps its key between attempts",
            a,
            b,
          );
          if (isPassed) reach("postponed job let its key go on");
        } else if (
          priorityOf(a.add) > priorityOf(b.add) &&
          a.add.completedAt < deliveredAfter(history, b.first)
        ) {
          expect(isAhead, "a higher priority goes first within a key", a, b);
          reach("urgent job passed its key");
        }
      }
  }
}

function checkDelays(history: History, { expect, reach }: Verdict): void {
  for (const add of history.calls) {
    const { delayMs, delayMsMax } = add.options ?? {};
    const [first] = attemptsOf(history, add);
    if (!delayMs || !first || first.startedAt + skewMs >= add.invokedAt + delayMs) continue;
    const oldest = history.calls.find(
      ({ name, options, output = first.id }) =>
        name === add.name && options?.id === add.options!.id && output === first.id,
    );
    expect(
      delayMsMax !== undefined && first.startedAt + skewMs >= oldest!.invokedAt + delayMsMax,
      "no job starts before it is due",
      add,
      first,
    );
    reach("longest wait ended a debounce");
  }
}

function checkBackoffs(history: History, { expect, reach }: Verdict, { jitter }: JobsSettings): void {
  for (const attempt of history.attempts) {
    const next = attemptsOf(history, attempt).find(
      (one) => one.id === attempt.id && one.attempt === attempt.attempt + 1,
    );
    if (!next || mayBeRetried(history, attempt)) continue;
    const waitedMs = next.startedAt - attempt.endedAt + skewMs;
    if (attempt.ending === "postpone" && attempt.startedAt > history.calmFrom)
      expect(waitedMs >= postponeMs, "a postponed job waits", attempt, next);
    if (attempt.ending !== "fail" || outcomeOf(history, attempt) !== "failed") continue;
    expect(waitedMs >= backoffMs * (1 - jitter), "a retry waits for its backoff", attempt, next);
    if (waitedMs < backoffMs) reach("jitter shortened a backoff");
  }
}

/** Between two turns of a key, each other key has a turn, if it has a job that is as urgent. */
function checkKeyTurns({ attempts, calls }: History, { expect, reach }: Verdict): void {
  for (const name of backlogNames) {
    const turns = attempts
      .filter((one) => one.name === name)
      .map(({ id, key, input, startedAt }) => {
        const adds = calls.filter(
          (one) => one.op === "add" && (one.output === id || one.input!.label === input.label),
        );
        return {
          id,
          key,
          startedAt,
          addedAt: adds[0]!.completedAt,
          priority: priorityOf(adds[0]!),
          isReplaced: adds.length > 1,
        };
      });
    for (const [i, turn] of turns.entries()) {
      const previous = turns.slice(0, i).findLastIndex(({ key }) => key === turn.key);
      if (previous < 0) continue;
      const round = turns.slice(previous, i + 1);
      const waiting = turns.slice(i + 1).filter(({ addedAt }) => addedAt + skewMs < round[0]!.startedAt);
      const skipped = waiting.find(
        ({ key, priority }) =>
          priority > turn.priority || (priority === turn.priority && !round.some((one) => one.key === key)),
      );
      expect(!skipped, "the keys take turns", skipped, round);
      if (turn.isReplaced && waiting.length > 0) reach("replaced job kept its turn");
    }
  }
}

/** No name gets the shared slot three times in a row while the other one has a backlog. */
function checkNameTurns({ attempts }: History, { expect, reach }: Verdict): void {
  const turns = attempts.filter(({ name }) => backlogNames.includes(name));
  for (const [i, turn] of turns.entries()) {
    expect(i === 0 || turns[i - 1]!.endedAt <= turn.startedAt, "the shared limit holds", turns[i - 1], turn);
    const isContested = turns.slice(i).some(({ name, key }) => name !== turn.name && key !== "restless");
    if (i < 2 || !isContested || turn.startedAt < turns[0]!.startedAt + reactionMs) continue;
    const latest = turns.slice(i - 2, i + 1);
    expect(
      latest.some(({ name }) => name !== turn.name),
      "the names take turns",
      ...latest,
    );
    reach("names competed for a slot");
  }
}
