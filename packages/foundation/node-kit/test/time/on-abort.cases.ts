import { getEventListeners } from "node:events";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { onAbort } from "../../src/time/on-abort.ts";
import { sleep, within } from "../../src/time/time-limits.ts";
import { Waiting } from "../../src/time/waiting.ts";

test("waits that share a signal add one listener to it, and all end with it", async (t) => {
  const [clock, controller] = [new ManualClock(), new AbortController()];
  const { signal } = controller;
  const waiting = new Waiting(clock);
  const waits = [1, 2, 3].flatMap((id) => [
    waiting.wait(id, { signal }, 1_000, {}),
    sleep(clock, 1_000, signal),
    within(clock, new Promise(() => {}), { signal }),
  ]);
  t.is(getEventListeners(signal, "abort").length, 1);
  controller.abort("stop");
  for (const { reason } of await Promise.allSettled(waits)) t.is(reason, "stop");
  t.is(getEventListeners(signal, "abort").length, 0);
});

test("the last cancelled callback frees the signal, which can be used again", (t) => {
  const controller = new AbortController();
  const called = [];
  const watch = (name) => onAbort(controller.signal, () => called.push(name));
  watch("first")();
  t.is(getEventListeners(controller.signal, "abort").length, 0);
  const [cancel] = ["second", "third"].map(watch);
  cancel();
  controller.abort();
  t.deepEqual(called, ["third"]);
});
