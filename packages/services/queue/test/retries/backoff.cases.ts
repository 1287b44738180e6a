// The state machine retries a rejected message, until it becomes a dead letter.
import test from "ava";
import { Scene } from "../support/scene.ts";

test("a rejected message waits twice as long after each failure, and finally becomes a dead letter", (t) => {
  const scene = new Scene();
  const x = scene.session("x");
  scene.consume(x, 1);
  scene.put("a");
  scene.end("a", "refused", { reason: "first" });
  scene.pass(99);
  t.deepEqual(scene.taken(), [`a>${x}`]);
  scene.pass(1);
  t.deepEqual(scene.taken(), [`a>${x}`]);
  scene.end("a", "refused");
  scene.pass(199);
  t.deepEqual(scene.taken(), []);
  scene.pass(1);
  t.deepEqual(scene.taken(), [`a>${x}`]);
  scene.end("a", "refused", { reason: "no such address" });
  t.deepEqual(scene.waiting("q.dead"), ["a"]);
  const [dead] = scene.machine.query({ type: "peek", queue: "q.dead", limit: 1 }) as never[];
  t.like(dead, { death: { queue: "q", reason: "no such address", attempts: 3 } });
  scene.do({ type: "move", queue: "q.dead", to: "q" });
  t.deepEqual(scene.taken(), [`a>${x}`], "moved back, it is tried again");
});

test("a message can be rejected for now, rejected for good, or requeued", (t) => {
  const scene = new Scene({ attemptsMax: 2 });
  const x = scene.session("x");
  scene.consume(x, 1);
  scene.put("a");
  for (let i = 0; i < 5; i++) scene.end("a", "released");
  scene.end("a", "refused", { retryAfterMs: 0 });
  t.is(scene.taken().length, 7);
  scene.end("a", "released");
  scene.put("b");
  scene.end("a");
  scene.end("b", "refused", { retryAfterMs: Number.POSITIVE_INFINITY });
  t.deepEqual([scene.waiting(), scene.waiting("q.dead")], [[], ["b"]]);
});

test("dead letters are deleted if the queue keeps none, or if they are rejected for good again", (t) => {
  const scene = new Scene({ deadLetters: null, attemptsMax: 1 });
  const x = scene.session("x");
  scene.consume(x, 1);
  scene.put("a");
  scene.end("a", "refused");
  t.is(scene.machine.state.messages.size, 0);
  scene.open("r", { deadLetters: "r.dead", attemptsMax: 1 });
  scene.consume(x, 1, "r", 2);
  scene.put("b", {}, "r");
  scene.end("b", "refused");
  scene.consume(x, 1, "r.dead", 3);
  for (let i = 0; i < 5; i++) scene.end("b", "refused", { retryAfterMs: 0 });
  t.deepEqual(scene.held.length, 1);
  scene.end("b", "refused", { retryAfterMs: Number.POSITIVE_INFINITY });
  t.is(scene.machine.state.messages.size, 0);
});

test("a message that is held for too long counts as failed", (t) => {
  const scene = new Scene({ holdMsMax: 500 });
  const x = scene.session("x");
  scene.consume(x, 1);
  scene.put("a");
  scene.pass(499);
  t.is(scene.held.length, 1);
  scene.pass(1);
  t.is(scene.held.length, 0);
  scene.pass(100);
  t.like(scene.held[0], { attempt: 2, failures: 1 });
});
