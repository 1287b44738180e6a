import type { Clock } from "@coterie/host";
import test from "ava";
import { inPieces, inTurns, withPauses } from "../src/long-tasks.ts";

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

test("a large chunk is used in pieces, and the event loop runs after each few milliseconds of work", async (t) => {
  let [now, turns] = [0, [0]];
  const clock = { now: () => now, wake: (_, fn) => setImmediate(() => turns.push(0) && fn()) };
  const [chunk, pieces] = [Uint8Array.from({ length: 200_000 }, (_, i) => i % 251), []];
  for await (const piece of inTurns(clock, inPieces([chunk]))) {
    pieces.push(piece);
    now += 2;
    turns[turns.length - 1] += 2;
  }
  t.deepEqual(turns, [4, 4, 4, 2]);
  t.true(Buffer.concat(pieces).equals(chunk));
});
