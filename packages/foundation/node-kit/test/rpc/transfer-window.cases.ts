import test from "ava";
import { TransferWindow } from "../../src/rpc/streams/transfer-window.ts";

const MiB = 2 ** 20;

/** One window for each letter, which names its peer. `run` consumes at a rate for two seconds, and returns the sizes in MiB. */
function scene(peers: string, roundTripMs: number | undefined, inFlightBytesMax?: number) {
  const transport = { link: () => ({ roundTripMs, inFlightBytesMax }) };
  const windows = [...peers].map((peer) => new TransferWindow(transport, peer, MiB));
  let now = 0;
  const run = (mibPerSecond: number): number[] => {
    for (const end = now + 2_000; now < end; now += 10)
      for (const window of windows) window.consumed(Math.ceil((mibPerSecond * MiB) / 100), now);
    return windows.map(({ bytes }) => Math.round((10 * bytes) / MiB) / 10);
  };
  return { windows, run };
}

test("a transfer's window follows the consumer's pace, between its limits", (t) => {
  t.deepEqual([5, 20, 500, 20, 5].flatMap(scene("a", 60).run), [1, 2.4, 4, 2.4, 1]);
});

test("a transfer's window does not grow on a short or unmeasured link", (t) => {
  for (const roundTripMs of [0.3, undefined]) t.deepEqual(scene("a", roundTripMs).run(1_000), [1]);
});

test("the transfers of one peer share its link", (t) => {
  t.deepEqual(scene("aab", 60).run(500), [2, 2, 4]);
  t.deepEqual(scene("aaaaaaaa", 60).run(500), Array(8).fill(1));
});

test("all transfers share one budget, and an ended one returns its part", (t) => {
  const { windows, run } = scene("abcdef", 60);
  t.deepEqual(run(500), [4, 4, 4, 4, 1, 1]);
  windows.shift()!.close();
  t.deepEqual(run(500), [4, 4, 4, 4, 1]);
});

test("a transfer's window leaves room in a small outbox", (t) => {
  t.deepEqual(
    [0.5, 2, 64].flatMap((limit) => scene("a", 60, limit * MiB).run(500)),
    [1, 2, 4],
  );
});
