import test from "ava";
import * as fc from "fast-check";
import { Window } from "../../src/link/window.ts";

const limits = { bytes: 1_000, frames: 8 };

test("no more is sent than the window allows, and an answer acknowledges what was sent before its question", (t) => {
  const window = new Window(limits);
  for (const bytes of [400, 400, 400]) {
    t.true(window.open);
    window.sent(bytes, 0);
    if (window.bytes === 800) window.asked(1);
  }
  t.false(window.open);
  window.answered(10);
  t.true(window.open);
  t.deepEqual([window.bytes, window.frames], [400, 1]);
});

test("the window limits frames and bytes, but a frame of any length may be sent if none is in flight", (t) => {
  const window = new Window(limits);
  for (let i = 0; i < limits.frames; i++) window.sent(1, 0);
  t.false(window.open);
  const other = new Window(limits);
  other.sent(1_000_000, 0);
  t.false(other.open);
  other.asked(1);
  other.answered(10);
  t.true(other.open);
});

test("a question is due after each quarter of the window", (t) => {
  const window = new Window(limits);
  window.sent(200, 0);
  t.false(window.questionDue);
  window.sent(50, 0);
  t.true(window.questionDue);
  window.asked(5);
  t.false(window.questionDue);
  for (let i = 0; i < limits.frames / 4; i++) window.sent(1, 0);
  t.true(window.questionDue);
});

test("the oldest question shows since when the peer is silent", (t) => {
  const window = new Window(limits);
  t.is(window.askedAt, undefined);
  window.asked(5);
  window.asked(7);
  t.is(window.askedAt, 5);
  window.answered(10);
  t.is(window.askedAt, 7);
  window.answered(10);
  window.answered(10);
  t.is(window.askedAt, undefined, "an answer too many does no harm");
});

test("a quiet link keeps sending if a heartbeat's answer comes late during a burst", (t) => {
  const window = new Window({ bytes: 2 ** 22, frames: 1_000 });
  for (let now = 0; now <= 3_000; now += 1_000) {
    window.asked(now);
    window.answered(now + 2);
  }
  window.asked(4_000);
  for (const bytes of [8_000, 9_000]) {
    window.sent(bytes, 4_001);
    window.asked(4_001);
  }
  for (const now of [4_300, 4_301, 4_302]) window.answered(now);
  t.deepEqual([window.bytes, window.open], [0, true]);
});

test("whatever the timing, links that have delivered everything are open", async (t) => {
  const step = fc.record({
    link: fc.nat(1),
    afterMs: fc.constantFrom(0, 1, 30, 300, 6_000),
    act: fc.constantFrom("sent", "asked", "answered", "answered with a clock"),
    bytes: fc.constantFrom(100, 9_000, 200_000),
  });
  const staysOpen = (steps) => {
    const siblings = {};
    const windows = [0, 1].map(() => new Window({ bytes: 2 ** 22, frames: 1_000 }, 0, siblings));
    let now = 0;
    for (const { link, afterMs, act, bytes } of steps) {
      now += afterMs;
      if (act === "sent") windows[link].sent(bytes, now);
      else if (act === "asked") windows[link].asked(now);
      else windows[link].answered(now, act === "answered" ? undefined : now);
    }
    return windows.every((window) => {
      for (window.asked(now); window.askedAt !== undefined;) window.answered(now);
      return window.open && window.pieceBytes > 0;
    });
  };
  const steps = fc.array(step, { maxLength: 100, size: "max" });
  await t.notThrowsAsync(fc.assert(fc.property(steps, staysOpen), { numRuns: 300 }));
});

test("a link whose route has become longer while it was idle keeps a wide window under load", (t) => {
  const window = new Window({ bytes: 2 ** 22, frames: 1_000 });
  let now = 0;
  for (; now < 12_000; now += 1_000) {
    window.sent(300, now);
    window.asked(now);
    window.answered(now + (now === 0 ? 1 : 1_000));
  }
  // The link carries 250 bytes a millisecond, and 250 KB in a round trip.
  const answers = [];
  const sizes = [];
  for (let freeAt = now; now < 32_000; now += 20) {
    for (; answers[0] <= now; answers.shift()) window.answered(now, now);
    while (window.open) {
      window.sent(5_000, now);
      window.asked(now);
      freeAt = Math.max(freeAt, now) + 20;
      answers.push(freeAt + 1_000);
    }
    if (now >= 20_000) sizes.push(window.pace.windowBytes);
  }
  t.true(Math.min(...sizes) < 0.6 * Math.max(...sizes), "the link has drained its queue");
  t.true(Math.min(...sizes) > 150_000);
});
