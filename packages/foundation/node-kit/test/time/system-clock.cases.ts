import { performance } from "node:perf_hooks";
import { setTimeout as sleep, setImmediate as turn } from "node:timers/promises";
import test from "ava";
import { systemClock } from "../../src/index.ts";

const clock = systemClock();

test("a wake-up comes once, not early and not within the call", async (t) => {
  const woken: number[] = [];
  const at = clock.now() + 5;
  clock.wake(at, () => woken.push(clock.now()));
  clock.wake(0, () => woken.push(clock.now()));
  t.deepEqual(woken, []);
  while (woken.length < 2) await turn();
  t.true(woken[1]! >= at);
  await sleep(10);
  t.is(woken.length, 2);
});

test("a cancelled wake never comes, and cancelling twice is harmless", async (t) => {
  const cancels = [0, 1].map((ms) => clock.wake(clock.now() + ms, () => t.fail()));
  for (const cancel of [...cancels, ...cancels]) cancel();
  const { promise, resolve } = Promise.withResolvers<void>();
  const late = clock.wake(clock.now() + 5, resolve);
  await promise;
  late();
  t.pass();
});

test("a wake-up beyond the range of a timer does not come at once", async (t) => {
  const cancels = [2 ** 31, 2 ** 40, Infinity].map((ms) => clock.wake(clock.now() + ms, () => t.fail()));
  await sleep(10);
  for (const cancel of cancels) cancel();
  t.pass();
});

test("messages that arrived before the time of a wake-up are delivered before it", async (t) => {
  const order: string[] = [];
  const { port1, port2 } = new MessageChannel();
  port2.on("message", () => order.push("message"));
  clock.wake(clock.now() + 2, () => order.push("wake"));
  port1.postMessage("probe answer");
  // A stall: both are due when the event loop continues.
  const until = performance.now() + 20;
  while (performance.now() < until);
  while (order.length < 2) await turn();
  port2.close();
  t.deepEqual(order, ["message", "wake"]);
});

test("the wall clock is that of the system", (t) => {
  const before = Date.now();
  const wall = clock.wall();
  t.true(wall >= before && wall <= Date.now());
});

test("a pending wake-up keeps the process running, unless the clock was told not to", (t) => {
  const active = () => process.getActiveResourcesInfo().length;
  for (const keepAlive of [undefined, false]) {
    const [clock, before] = [systemClock({ keepAlive }), active()];
    const cancels = [0, 60_000].map((ms) => clock.wake(clock.now() + ms, () => {}));
    t.is(
      active() - before,
      keepAlive === false ? 1 : 2,
      "a wake-up that is due must keep the event loop awake",
    );
    for (const cancel of cancels) cancel();
    t.is(active(), before);
  }
});
