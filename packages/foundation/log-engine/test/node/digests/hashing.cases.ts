import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { Hashing } from "../../../src/node/digests/hashing.ts";

test("a program's slow digest is sampled rarely, and a quick one often", async (t) => {
  const counts = [];
  for (const digestMs of [0, 100]) {
    const manual = new ManualClock();
    let [calls, blockedMs] = [0, 0];
    const clock = {
      now: () => manual.now() + blockedMs,
      wake: (at, run) => manual.wake(at - blockedMs, run),
    };
    const digest = () => {
      blockedMs += digestMs;
      return `${++calls}`;
    };
    const applier = { position: undefined, isIdle: true, isRestoring: false };
    const replica = { digest, version: 0 };
    const hashing = new Hashing({ clock, applier, replica, isWanted: () => true, made() {} });
    for (let index = 1; index <= 60; index++) {
      applier.position = { index, term: 1, time: 2_000 * index };
      hashing.applied(applier.position);
      hashing.soon();
      await manual.pass(2_000);
    }
    counts.push(calls);
  }
  t.is(counts[0], 120);
  t.true(counts[1] >= 5 && counts[1] <= 8, `${counts}`);
});
