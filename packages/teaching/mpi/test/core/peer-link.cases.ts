import test from "ava";
import { PeerLink } from "../../src/core/peer-link.ts";

const kind = (value) => ({ $case: "complete", value });
const numbersOf = (frames) => frames.map(({ number }) => number);
const never = Number.POSITIVE_INFINITY;

/** A link whose peer has sent it one frame, and has not got a confirmation. */
function receiving(isReliable = false) {
  const link = new PeerLink(isReliable);
  link.arrive({ number: 1, arrived: 0, taken: 0, kind: kind(1) }, 0, 0);
  return link;
}

test("an unconfirmed frame is sent again after 200 ms, until it is confirmed", (t) => {
  const link = new PeerLink(false);
  t.is(link.deadline, never);
  t.deepEqual(link.drain(0, 0), []);
  link.push(kind(7), 0);
  t.true(link.isBusy);
  t.deepEqual(link.drain(5, 0), [{ number: 1, arrived: 0, taken: 5, kind: kind(7) }]);
  for (const now of [200, 400]) {
    t.is(link.deadline, now);
    t.deepEqual(link.drain(0, now - 1), []);
    t.deepEqual(link.drain(6, now), [{ number: 1, arrived: 0, taken: 6, kind: kind(7) }]);
  }
  link.arrive({ number: 0, arrived: 1, taken: 0, kind: undefined }, 0, 410);
  t.false(link.isBusy);
  t.is(link.deadline, never);
  t.deepEqual(link.drain(0, 1_000), []);
});

test("a confirmation of some frames postpones the repetition of the others", (t) => {
  const link = new PeerLink(false);
  for (const value of [1, 2, 3]) link.push(kind(value), 0);
  t.deepEqual(numbersOf(link.drain(0, 0)), [1, 2, 3]);
  link.arrive({ number: 0, arrived: 2, taken: 0, kind: undefined }, 0, 150);
  t.true(link.isBusy);
  t.is(link.deadline, 350);
  link.push(kind(4), 0);
  t.deepEqual(numbersOf(link.drain(0, 160)), [4]);
  t.deepEqual(numbersOf(link.drain(0, 350)), [3, 4]);
  // A repeated confirmation has no effect.
  link.arrive({ number: 0, arrived: 1, taken: 0, kind: undefined }, 0, 360);
  t.is(link.deadline, 550);
});

test("received frames are confirmed with the next frame, or after 5 ms", (t) => {
  const alone = receiving();
  t.is(alone.deadline, 5);
  t.deepEqual(alone.drain(9, 4), []);
  t.deepEqual(alone.drain(9, 5), [{ number: 0, arrived: 1, taken: 9, kind: undefined }]);
  t.is(alone.deadline, never);
  t.deepEqual(alone.drain(9, 100), []);

  for (const push of ["push", "sendOnce"]) {
    const link = receiving();
    link[push](kind(2), 0);
    t.deepEqual(
      link.drain(0, 1).map(({ arrived }) => arrived),
      [1],
    );
    t.deepEqual(link.drain(0, 5), [], "no separate confirmation");
  }
  const asked = receiving();
  asked.confirmNow();
  t.is(asked.drain(0, 0).length, 1);
  t.is(asked.drain(0, 5).length, 0);
});

test("after 512 KiB, received frames are confirmed at once", (t) => {
  const link = new PeerLink(false);
  const receive = (number, bytes) => link.arrive({ number, arrived: 0, taken: 0, kind: kind(1) }, bytes, 0);
  for (const round of [0, 2]) {
    receive(round + 1, 2 ** 18 - 64);
    t.deepEqual(link.drain(0, 0), []);
    receive(round + 2, 2 ** 18 - 64);
    t.is(link.drain(0, 0).length, 1);
  }
});

test("frames that are repeated or out of order are ignored, and the last one in order is confirmed at once", (t) => {
  const link = receiving();
  const receive = (number) => link.arrive({ number, arrived: 0, taken: 0, kind: kind(number) }, 0, 0);
  link.drain(0, 5);
  for (const number of [1, 3]) {
    t.is(receive(number), undefined);
    t.deepEqual(
      link.drain(0, 5).map(({ arrived }) => arrived),
      [1],
    );
  }
  t.deepEqual(receive(2), kind(2));
  t.deepEqual(receive(3), kind(3));
  t.deepEqual(link.arrive({ number: 0, arrived: 0, taken: 0, kind: kind(9) }, 0, 0), kind(9), "sent once");
});

test("at most 4 MiB are unconfirmed, unless a single frame is larger", (t) => {
  const link = new PeerLink(false);
  const bytes = 2 ** 21 - 64;
  for (let i = 0; i < 3; i++) link.push(kind(i), bytes);
  link.push(kind(3), 2 ** 23);
  t.deepEqual(numbersOf(link.drain(0, 0)), [1, 2]);
  t.deepEqual(numbersOf(link.drain(0, 1)), []);
  link.arrive({ number: 0, arrived: 1, taken: 0, kind: undefined }, 0, 2);
  t.deepEqual(numbersOf(link.drain(0, 2)), [3]);
  t.deepEqual(numbersOf(link.drain(0, 202)), [2, 3], "repeated within the same limit");
  link.arrive({ number: 0, arrived: 3, taken: 0, kind: undefined }, 0, 210);
  t.deepEqual(numbersOf(link.drain(0, 210)), [4]);
});

test("once the peer has ended, nothing is sent again", (t) => {
  const link = new PeerLink(false);
  link.push(kind(1), 2 ** 22);
  link.drain(0, 0);
  link.close();
  t.false(link.isBusy);
  t.is(link.deadline, never);
  t.deepEqual(link.drain(0, 500), []);
});

test("over a reliable transport, frames are sent once, and confirmed", (t) => {
  const link = new PeerLink(true);
  for (let i = 0; i < 3; i++) link.push(kind(i), 2 ** 22);
  t.deepEqual(numbersOf(link.drain(0, 0)), [1, 2, 3], "without a limit");
  t.is(link.deadline, never);
  t.deepEqual(link.drain(0, 1_000), []);
  t.true(link.isBusy);
  link.arrive({ number: 0, arrived: 2, taken: 0, kind: undefined }, 0, 0);
  t.is(link.deadline, never);
  link.push(kind(4), 0);
  t.deepEqual(numbersOf(link.drain(0, 0)), [4]);
  link.arrive({ number: 0, arrived: 4, taken: 0, kind: undefined }, 0, 0);
  t.false(link.isBusy);
  t.is(receiving(true).drain(0, 5).length, 1);
});
