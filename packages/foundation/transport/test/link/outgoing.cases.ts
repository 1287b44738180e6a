import test from "ava";
import { OutgoingLink, type OutgoingSettings } from "../../src/link/outgoing.ts";

const settings: OutgoingSettings = {
  window: { bytes: 1_000, frames: 8 },
  connectMs: 2_000,
  openingMs: 5_000,
  askEveryMs: 1_000,
  silenceMs: 10_000,
  pauseMs: 100,
  pauseMsMax: 400,
};

/** Runs a link in virtual time up to `until`, and returns the tasks that it requested. */
function driven() {
  const link = new OutgoingLink(settings);
  const done: [number, string][] = [];
  return {
    link,
    done,
    until(end: number, answers: boolean) {
      while (link.deadline <= end) {
        const now = Math.max(0, link.deadline);
        const task = link.advance(now);
        if (task === undefined) continue;
        done.push([now, task]);
        if (task === "break") link.broken(now, 1);
        if (task === "ask") {
          link.window.asked(now);
          if (answers) link.window.answered(now);
        }
      }
    },
  };
}

test("a peer that answers keeps its connection, and one that falls silent gets a new one", (t) => {
  const { link, done, until } = driven();
  until(0, true);
  t.deepEqual(done, [[0, "connect"]]);
  link.admitted(50);
  until(60_000, true);
  t.true(done.slice(1).every(([, task]) => task === "ask"));
  const asked = done.at(-1)![0];
  until(asked + settings.askEveryMs + settings.silenceMs, false);
  t.deepEqual(done.at(-1), [asked + settings.askEveryMs + settings.silenceMs, "break"]);
  t.is(link.phase, "pause");
});

test("links that were admitted at about the same time ask together, and never later than the interval", (t) => {
  const times = [10, 240, 260].map((admittedAt) => {
    const { link, done, until } = driven();
    until(0, true);
    link.admitted(admittedAt);
    until(2_500, true);
    return done.slice(1).map(([at]) => at);
  });
  t.deepEqual(times.map(String), ["1000,2000", "1000,2000", "1250,2250"]);
});

test("a connection that the peer refuses is closed, and the next one follows soon", (t) => {
  const { done, until } = driven();
  until(20_000, true);
  const connects = done.filter(([, task]) => task === "connect").map(([at]) => at);
  t.deepEqual(connects, [0, 5_100, 10_200, 15_300]);
});

test("while connections fail, pauses double up to their limit, and a success resets them", (t) => {
  const link = new OutgoingLink(settings);
  let now = 0;
  const pauses = Array.from({ length: 5 }, () => {
    link.advance(now);
    link.broken(now, 1);
    const pause = link.deadline - now;
    now = link.deadline;
    return pause;
  });
  t.deepEqual(pauses, [100, 200, 400, 400, 400]);
  link.advance(now);
  link.admitted(now);
  link.broken(now, 1);
  t.is(link.deadline, now + 100);
});

test("a pause is shortened randomly, by half at most", (t) => {
  const pauses = [0, 0.5, 1].map((chance) => {
    const link = new OutgoingLink(settings);
    link.advance(0);
    link.broken(0, chance);
    return link.deadline;
  });
  t.deepEqual(pauses, [50, 75, 100]);
});

test("records are sent only while a connection is up, and within its window; the next one begins with an empty window", (t) => {
  const link = new OutgoingLink(settings);
  t.false(link.ready);
  link.advance(0);
  t.false(link.ready);
  link.admitted(1);
  t.true(link.ready);
  link.window.sent(2_000, 1);
  t.true(link.ready, "small messages may still pass");
  link.window.sent(200, 1);
  t.false(link.ready);
  link.broken(2, 0);
  link.advance(1_000);
  link.admitted(1_001);
  t.true(link.ready);
  t.is(link.window.bytes, 0);
});

test("a new address ends the pause", (t) => {
  const link = new OutgoingLink(settings);
  link.advance(0);
  link.broken(0, 1);
  t.is(link.advance(1), undefined);
  link.retryNow();
  t.is(link.advance(1), "connect");
});
