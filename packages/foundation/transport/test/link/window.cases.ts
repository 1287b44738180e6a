import test from "ava";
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
