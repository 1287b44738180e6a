import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { Admission } from "../../../src/blocks/index.ts";

function begin() {
  const clock = new ManualClock();
  const timedOut = () => new Error("timeout");
  const admission = new Admission(clock, {
    countMax: 2,
    bytesMax: 10,
    waitingMax: 3,
    timeoutMs: 100,
    timedOut,
  });
  const seen = [];
  const run = (name, ms, bytes = 1, wait = {}) => {
    const work = () => {
      seen.push(`${name} at ${clock.now()}`);
      return new Promise((resolve) => clock.wake(clock.now() + ms, resolve));
    };
    admission
      .run(work, bytes, wait)
      .catch((error) => seen.push(`${name}: ${error.code ?? error.message} at ${clock.now()}`));
  };
  return { clock, admission, seen, run };
}

test("calls start in order when their count and size fit, and a large call runs alone", async (t) => {
  const { clock, seen, run } = begin();
  run("a", 90, 5);
  run("large", 90, 50);
  for (const name of ["b", "c", "too many"]) run(name, 10);
  await clock.pass(1_000);
  t.deepEqual(seen, ["a at 0", "too many: COTERIE_BUSY at 0", "large at 90", "b at 180", "c at 180"]);
  t.is(clock.alarms.size, 0);
});

test("a waiting call ends with its own timeout, its signal, or once no call has succeeded for too long", async (t) => {
  const { clock, seen, run } = begin();
  const stop = new AbortController();
  run("a", 50, 10);
  run("hangs", 900, 10);
  run("own", 1, 1, { timeoutMs: 120 });
  run("default", 1);
  await clock.pass(500);
  run("aborted", 1, 1, { signal: stop.signal });
  stop.abort(new Error("stop"));
  await clock.pass(1_000);
  t.deepEqual(seen.slice(2), ["own: timeout at 120", "default: timeout at 150", "aborted: stop at 500"]);
});

test("a pause holds calls back, and closing rejects them", async (t) => {
  const { clock, admission, seen, run } = begin();
  admission.pause();
  run("a", 50, 10);
  run("b", 1);
  await clock.pass(10);
  admission.resume();
  admission.close(() => new Error("closed"));
  await clock.pass(1_000);
  t.deepEqual(seen, ["a at 10", "b: closed at 10"]);
});
