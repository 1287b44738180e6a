import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { GcCredit } from "../src/gc-credit.ts";

const mebibyte = 2 ** 20;

function scene(isWorthwhile = () => true) {
  const clock = new ManualClock();
  const credit = new GcCredit(clock, isWorthwhile);
  /** Spends this many mebibytes in each period of five seconds. Returns the most that the credit held. */
  async function flow(periods, mebibytes) {
    let most = 0;
    for (let period = 0; period < periods; period++) {
      for (let i = 0; i < mebibytes; i++) {
        credit.spend(mebibyte);
        most = Math.max(most, credit.bytes / mebibyte);
      }
      await clock.pass(5_000);
    }
    return most;
  }
  return { clock, credit, flow };
}

test("the credit holds buffers and a timer only while large commands flow", async (t) => {
  const { clock, credit, flow } = scene();
  t.is(clock.alarms.size, 0);
  t.is(await flow(10, 14), 0, "a trickle needs no credit");
  t.is(await flow(1, 36), 64);
  t.is(credit.bytes, 44 * mebibyte);
  await flow(1, 44);
  t.is(credit.bytes, 0);
  credit.spend(2 * mebibyte);
  t.is(credit.bytes, 64 * mebibyte, "the credit is refilled at once");
  await flow(3, 50);
  await flow(1, 1);
  t.deepEqual([credit.bytes, clock.alarms.size], [0, 0]);
  t.is(await flow(1, 18), 64);
  credit.release();
  t.deepEqual([credit.bytes, clock.alarms.size], [0, 0]);
});

test("a process that would not gain gets no credit", async (t) => {
  t.is(await scene(() => false).flow(2, 100), 0);
});
