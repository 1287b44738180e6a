import test from "ava";
import { FailureDetector, nextInstant } from "../../src/groups/failure-detector.ts";

const options = { epoch: 7, intervalMs: 100, timeoutMs: 1_000 };

/** The effects of a detector as text. */
function wants(detector: FailureDetector): string[] {
  return detector.drain().map((effect) => {
    if (effect.type === "peer") return `${effect.id} ${effect.isAlive ? "found" : "lost"}`;
    return effect.type === "send" ? `beat ${effect.to} ${effect.message.epoch}` : effect.type;
  });
}

test("sends heartbeats to all peers at the same instants, and none without peers", (t) => {
  const detector = new FailureDetector(options);
  t.is(detector.deadline, Number.POSITIVE_INFINITY);
  detector.watch("b", 30);
  detector.watch("c", 35);
  detector.advance(40);
  t.deepEqual(wants(detector), ["beat b 7", "beat c 7"]);
  t.is(detector.deadline, 100);
  detector.advance(100);
  t.deepEqual(wants(detector), ["beat b 7", "beat c 7"]);
  detector.unwatch("b");
  detector.unwatch("c");
  t.is(detector.deadline, Number.POSITIVE_INFINITY);
});

test("a peer that is silent for the timeout is reported lost once, and found when it is heard again", (t) => {
  const detector = new FailureDetector(options);
  detector.watch("b", 0);
  detector.receive("b", { epoch: 3 }, 500.25);
  for (let now = 0; now < 1_500; now += 100) detector.advance(now);
  t.false(wants(detector).includes("b lost"));
  t.true(detector.deadline <= 1_500.25);
  detector.advance(1_500.25);
  detector.advance(1_700);
  t.is(wants(detector).filter((want) => want === "b lost").length, 1);
  t.false(detector.isAlive("b"));
  detector.receive("b", { epoch: 3 }, 1_800);
  t.deepEqual(wants(detector), ["b found"]);
});

test("a restarted peer is reported lost and found, and late messages of its earlier process are ignored", (t) => {
  const detector = new FailureDetector(options);
  detector.watch("b", 0);
  detector.receive("b", { epoch: 3 }, 100);
  detector.receive("b", { epoch: 4 }, 200);
  t.deepEqual(wants(detector), ["b lost", "b found"]);
  detector.advance(1_200);
  t.true(wants(detector).includes("b lost"));
  detector.receive("b", { epoch: 3 }, 1_300);
  t.deepEqual(wants(detector), []);
});

test("a peer that counts its starts from 1 again, because its disk is empty, is found after a timeout", (t) => {
  const detector = new FailureDetector(options);
  detector.watch("b", 0);
  detector.receive("b", { epoch: 3 }, 100);
  detector.advance(1_100);
  detector.receive("b", { epoch: 1 }, 2_000);
  detector.receive("b", { epoch: 1 }, 2_999);
  t.false(detector.isAlive("b"));
  detector.receive("b", { epoch: 1 }, 3_000);
  t.true(detector.isAlive("b"));
});

test("peers that are not watched are not reported", (t) => {
  const detector = new FailureDetector(options);
  detector.receive("x", { epoch: 1 }, 5);
  detector.advance(2_000);
  t.deepEqual(wants(detector), []);
});

test("the next instant is always later, whatever the rounding", (t) => {
  for (const interval of [0.1, 1 / 3, 33.3, 50, 100])
    for (let i = 1; i < 1_000; i++) {
      const now = i * interval;
      const next = nextInstant(now, interval);
      t.true(next > now && next <= now + 2 * interval, `${now} ${interval} ${next}`);
    }
});

test("after advance, the deadline is always in the future", (t) => {
  const detector = new FailureDetector({ ...options, timeoutMs: 500.1 });
  for (let i = 0; i < 1_000; i++) {
    const heardAt = 11_000 + i * 0.1234567;
    detector.watch(`p${i}`, heardAt);
    detector.receive(`p${i}`, { epoch: 1 }, heardAt);
  }
  let now = 0;
  while (now < 12_000) {
    t.true(detector.deadline > now || now === 0);
    now = Math.max(now, detector.deadline);
    detector.advance(now);
    detector.drain();
  }
});
