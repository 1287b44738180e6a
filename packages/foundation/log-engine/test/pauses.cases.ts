import type { Clock } from "@coterie/host";
import test from "ava";
import { withPauses } from "../src/node/pauses.ts";

test("long tasks leave a third of the time to others, however many there are", async (t) => {
  let now = 0;
  let resting: { readonly at: number; readonly fn: () => void }[] = [];
  const clock: Clock = {
    now: () => now,
    wall: () => now,
    wake: (at, fn) => {
      resting.push({ at, fn });
      return () => {};
    },
  };
  const items = async function* (): AsyncIterable<number> {
    for (let i = 0; i < 10; i++) yield i;
  };
  let worked = 0;
  let done = 0;
  const work = async (): Promise<void> => {
    for await (const _ of withPauses(clock, items())) {
      now += 4;
      worked += 4;
    }
    done++;
  };
  for (let i = 0; i < 3; i++) void work();
  while (done < 3) {
    await new Promise((resolve) => setImmediate(resolve));
    const due = Math.min(...resting.map(({ at }) => at));
    if (due === Number.POSITIVE_INFINITY) continue;
    now = Math.max(now, due);
    const woken = resting.filter(({ at }) => at <= now);
    resting = resting.filter(({ at }) => at > now);
    for (const { fn } of woken) fn();
  }
  t.is(worked, 120);
  // Tasks may begin at once, and none has to wait at the end.
  t.true(now >= 1.5 * (worked - 12));
});
