// Compares `Waiting` with a list of callers, in random sequences of answers, timeouts and aborts.
import { getEventListeners } from "node:events";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { seededRandom, Waiting } from "../../src/index.ts";

/** A clock that the test advances. Alarms run in the order of their times. */
class HandClock {
  time = 0;
  alarms = new Set();
  now = () => this.time;
  wake(at, fn) {
    const alarm = { at, fn };
    this.alarms.add(alarm);
    return () => this.alarms.delete(alarm);
  }
  pass(ms) {
    const until = this.time + ms;
    for (;;) {
      const [next] = [...this.alarms].filter(({ at }) => at <= until).sort((a, b) => a.at - b.at);
      if (next === undefined) break;
      this.alarms.delete(next);
      this.time = Math.max(this.time, next.at);
      next.fn();
    }
    this.time = until;
  }
}

/** Random steps. Each case leaves out some kinds of steps, and ends all waits only rarely. */
function drawSteps(random) {
  const ends = ["answer", "answerUpTo", "refuse", "abort", "pass", "pass"].filter(() => random.float() < 0.7);
  const kinds = ["wait", "wait", "wait", "wait", ...ends];
  return Array.from({ length: 50 }, (_, i) => ({
    do: random.float() < 0.02 ? "refuseAll" : kinds[random.between(0, kinds.length - 1)],
    id: random.between(0, Math.ceil(i / 2)),
    ms: random.between(1, 20),
    bytes: random.between(0, 9),
    signal: random.between(0, 2),
  }));
}

test("each caller gets its own result exactly once, and nothing is left of callers that are no longer waiting", async (t) => {
  const situations = new Situations("answer", "answerUpTo", "refuse", "abort", "pass", "refuseAll", "wait");
  for (let run = 0; run < 50; run++) {
    const steps = drawSteps(seededRandom(`${process.env.FC_SEED ?? 1}/${run}`));
    const clock = new HandClock();
    clock.time = (run % 2) * 2 ** 32;
    const waiting = new Waiting(clock);
    const controllers = [0, 1, 2].map(() => new AbortController());
    const cancelled = [];
    const failures = {
      timedOut: (id, timeoutMs) => new Error(`${id} after ${timeoutMs} ms`),
      aborted: (id) => cancelled.push(id),
    };
    /** Callers that are still waiting, and the expected and actual results of all callers. */
    let callers = [];
    const expected = [];
    const results = [];
    const end = (isEnded, result) => {
      for (const caller of callers.filter(isEnded)) expected[caller.id] = result(caller);
      callers = callers.filter((caller) => !isEnded(caller));
    };
    for (const one of steps) {
      const before = callers.length + Number(one.do === "wait");
      if (one.do === "wait") {
        const id = expected.length;
        const { signal } = controllers[one.signal];
        expected.push("waits");
        results.push("waits");
        callers.push({ id, at: clock.time + one.ms, ms: one.ms, bytes: one.bytes, signal });
        waiting.wait(id, { signal }, one.ms, failures, one.bytes).then(
          (answer) => {
            results[id] = answer;
          },
          ({ message }) => {
            results[id] = message;
          },
        );
        end(
          (caller) => caller.signal.aborted,
          () => "aborted",
        );
      } else if (one.do === "answer") {
        waiting.answer(one.id, `answer ${one.id}`);
        end(
          ({ id }) => id === one.id,
          ({ id }) => `answer ${id}`,
        );
      } else if (one.do === "answerUpTo") {
        waiting.answerUpTo(one.id, "up to");
        end(
          ({ id }) => id <= one.id,
          () => "up to",
        );
      } else if (one.do === "refuse") {
        waiting.refuse(one.id, new Error("refused"));
        end(
          ({ id }) => id === one.id,
          () => "refused",
        );
      } else if (one.do === "abort") {
        const { signal } = controllers[one.signal];
        controllers[one.signal].abort(new Error("aborted"));
        if (one.ms > 4) controllers[one.signal] = new AbortController();
        end(
          (caller) => caller.signal === signal,
          () => "aborted",
        );
      } else if (one.do === "pass") {
        clock.pass(one.ms);
        // Deadlines within a millisecond may be handled together, and all of these are whole milliseconds.
        end(
          ({ at }) => at <= clock.time,
          ({ id, ms }) => `${id} after ${ms} ms`,
        );
      } else {
        waiting.refuseAll(() => new Error("stopped"));
        end(
          () => true,
          () => "stopped",
        );
        t.is(clock.alarms.size, 0);
      }
      await new Promise((resolve) => setImmediate(resolve));
      // Each kind of step ends a wait at some time.
      situations.reach(one.do, callers.length < before);
      t.is(results.join(), expected.join());
      t.is(waiting.size, callers.length);
      t.is(
        waiting.bytes,
        callers.reduce((sum, { bytes }) => sum + bytes, 0),
      );
      t.true(clock.alarms.size <= 1);
      for (const { signal } of controllers)
        t.is(
          getEventListeners(signal, "abort").length,
          Number(callers.some((caller) => caller.signal === signal)),
        );
    }
    t.deepEqual(
      cancelled.sort(),
      expected.flatMap((result, id) => (result === "aborted" ? [id] : [])).sort(),
    );
  }
  t.deepEqual(situations.missed, []);
});
