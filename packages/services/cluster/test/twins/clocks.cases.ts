import { sleep, systemClock } from "@coterie/host";
import test from "ava";
import { simulated } from "./simulated.ts";

async function checkClock(t, clock) {
  const calls = [];
  const start = clock.now();
  const delays = [-5, 0, ...Array.from({ length: 40 }, (_, i) => 0.1 + i / 4)];
  const wake = (ms, then) =>
    clock.wake(start + ms, () => {
      calls.push(clock.now() >= start + ms ? ms : "early");
      then?.();
    });
  for (const ms of delays) wake(ms)();
  const cancels = [2 ** 31 + 1_000, 2 ** 40, Number.POSITIVE_INFINITY].map((ms) => wake(ms));
  const woken = delays.map((ms) => new Promise((resolve) => cancels.push(wake(ms, resolve))));
  await Promise.resolve();
  t.deepEqual(calls, [], "No call comes in the same turn.");
  await Promise.all(woken);
  await sleep(clock, 5);
  for (const cancel of [...cancels, ...cancels]) cancel();
  t.deepEqual(calls.toSorted(), delays.toSorted(), "Each call comes once, and not early.");

  let count = 0;
  const at = clock.now() + 2;
  await new Promise((resolve) => {
    const cancelBoth = () => {
      count++;
      for (const cancel of both) cancel();
      resolve();
    };
    const both = [clock.wake(at, cancelBoth), clock.wake(at, cancelBoth)];
  });
  await sleep(clock, 5);
  t.is(count, 1, "A call that is due can still be cancelled.");
}

test.serial("the real clock keeps the contract", (t) => checkClock(t, systemClock()));
test.serial("the simulated clock keeps the contract", (t) => simulated(({ clock }) => checkClock(t, clock)));
