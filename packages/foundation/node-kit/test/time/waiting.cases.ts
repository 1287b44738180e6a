import test from "ava";
import { type Clock, TimeoutError, Waiting } from "../../src/index.ts";

/** A clock that the test advances. */
class HandClock implements Clock {
  #now = 0;
  readonly #alarms = new Set<{ readonly at: number; readonly fn: () => void }>();
  now = () => this.#now;
  wall = () => this.#now;
  wake(at: number, fn: () => void) {
    const alarm = { at, fn };
    this.#alarms.add(alarm);
    return () => void this.#alarms.delete(alarm);
  }
  pass(ms: number) {
    this.#now += ms;
    for (const alarm of [...this.#alarms])
      if (alarm.at <= this.#now) {
        this.#alarms.delete(alarm);
        alarm.fn();
      }
  }
}

const without = {
  timedOut: (number: number, timeoutMs: number) =>
    new TimeoutError(`${number} had no answer in ${timeoutMs} ms.`),
};

/** A signal that counts its listeners. */
function watchedSignal() {
  const controller = new AbortController();
  const { signal } = controller;
  let listeners = 0;
  const { addEventListener, removeEventListener } = signal;
  signal.addEventListener = (...args: Parameters<typeof addEventListener>) => {
    listeners++;
    addEventListener.apply(signal, args);
  };
  signal.removeEventListener = (...args: Parameters<typeof removeEventListener>) => {
    listeners--;
    removeEventListener.apply(signal, args);
  };
  return { controller, signal, listeners: () => listeners };
}

test("a wait ends with its answer, its deadline or its signal, and leaves no listener behind", async (t) => {
  const clock = new HandClock();
  const waiting = new Waiting<string>(clock);
  const { controller, signal, listeners } = watchedSignal();
  const answered = waiting.wait(1, { signal }, 100, without, 10);
  const late = waiting.wait(2, { signal }, 50, without);
  const called = waiting.wait(3, { signal }, 100, without);
  t.deepEqual([waiting.size, waiting.bytes, listeners()], [3, 10, 1]);
  waiting.answer(1, "yes");
  waiting.answer(1, "again");
  t.is(await answered, "yes");
  clock.pass(50);
  await t.throwsAsync(late, { instanceOf: TimeoutError, message: "2 had no answer in 50 ms." });
  t.is(listeners(), 1);
  controller.abort(new Error("enough"));
  await t.throwsAsync(called, { message: "enough" });
  t.deepEqual([waiting.size, waiting.bytes], [0, 0]);
  await t.throwsAsync(waiting.wait(4, { signal }, 100, without), { message: "enough" });
  t.is(listeners(), 0);
});

test("waits are answered up to a number, and the rest end when the node does", async (t) => {
  const waiting = new Waiting<null>(new HandClock());
  const waits = [1, 2, 3].map((number) => waiting.wait(number, {}, 100, without));
  waiting.answerUpTo(2, null);
  t.deepEqual(await Promise.all(waits.slice(0, 2)), [null, null]);
  waiting.refuseAll(() => new Error("stopped"));
  await t.throwsAsync(waits[2]!, { message: "stopped" });
});
