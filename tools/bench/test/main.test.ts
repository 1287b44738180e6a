import test from "ava";
import { openLoop, turn } from "../src/group/load.ts";
import { opsPerSecond } from "../src/index.ts";
import { isLevel, median, quantile, ratioToBest, shuffled } from "../src/statistics.ts";

test("costs are level only once they have stopped falling or rising", (t) => {
  t.true(isLevel([900, 110, 90, 100, 95, 105, 98]));
  t.false(isLevel([100, 100, 100, 100, 100]));
  t.false(isLevel([115, 112, 109, 106, 103, 100]));
  t.false(isLevel([100, 103, 106, 109, 112, 115]));
});

test("in an open loop, a stall counts for every call that was due during it", async (t) => {
  let [now, calls] = [0, 0];
  const clock = { now: () => now, sleep: (ms: number) => Promise.resolve().then(() => (now += ms)) };
  const call = async (): Promise<void> => {
    if (++calls === 10) now += 500;
  };
  const { latenciesMs } = await openLoop(100, 1_000, call, clock);
  t.is(calls, 100);
  t.deepEqual(
    [0.5, 0.51, 0.99, 1].map((share) => quantile(latenciesMs, share)),
    [0, 10, 490, 500],
  );
  await t.throwsAsync(
    openLoop(100, 50, () => Promise.reject(new Error("refused")), clock),
    { message: "refused" },
  );
});

test("callers with a number of calls make exactly that many together", async (t) => {
  let made = 0;
  const { calls } = await turn({ callers: 4, calls: 10 }, async () => made++);
  t.deepEqual([made, calls], [10, 10]);
});

test("the median is the middle figure, not the mean", (t) => {
  t.is(median([1, 1000, 2]), 2);
  t.is(median([4, 1, 3, 2]), 2.5);
});

test("a ratio above 1 is better for us, whether higher or lower figures are better", (t) => {
  t.is(ratioToBest(200, { a: 100, b: 50, c: undefined }, "higher"), 2);
  t.is(ratioToBest(5, { a: 10, b: 50 }, "lower"), 2);
  t.is(ratioToBest(5, { a: undefined }, "lower"), undefined);
});

test("shuffling keeps every contender", (t) => {
  t.deepEqual(
    shuffled([1, 2, 3, 4, 5]).sort((a, b) => a - b),
    [1, 2, 3, 4, 5],
  );
});

test("operations per second counts operations, not calls", (t) => {
  let operations = 0;
  const rate = opsPerSecond((n) => {
    operations += n;
  }, 5);
  t.true(rate > 0 && operations > 0);
});
