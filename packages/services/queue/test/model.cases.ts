import { depth } from "@coterie/test-support";
import test from "ava";
import { isSameFlow } from "../src/core/flows/shapes.ts";
import { limits } from "../src/core/limits.ts";
import { checkModel } from "./support/check-model.ts";
import { situations } from "./support/model.ts";
import { Scene } from "./support/scene.ts";

const usualLimits = { ...limits };
const restoreLimits = (t) => t.teardown(() => Object.assign(limits, usualLimits));

function lowerLimits(t) {
  restoreLimits(t);
  Object.assign(limits, { stepMax: 6 });
}

test.serial(
  "drawn commands: messages are delivered once at a time, in order, and none is lost",
  async (t) => {
    restoreLimits(t);
    await t.notThrowsAsync(checkModel({ seeds: depth(100), situations }));
  },
);

test.serial("a session that was to try the suspects of a queue continues when that queue is removed", (t) => {
  const scene = new Scene();
  const lost = scene.session("lost", 100);
  scene.consume(lost, 2);
  scene.put("a");
  scene.put("b");
  scene.open("other");
  const session = scene.session("x");
  scene.consume(session, 2, "other", 1);
  scene.put("c", {}, "other");
  scene.pass(102);
  scene.consume(session, 2, "q", 2);
  scene.do({ type: "purge", queue: "q", version: 1 });
  scene.do({ type: "cancel", session, consumer: 2 });
  t.deepEqual(scene.do({ type: "remove-queue", queue: "q" }), { values: [] });
  scene.taken();
  scene.put("d", {}, "other");
  scene.end("c");
  t.deepEqual(scene.taken(), [`d>${session}`]);
});

test.serial(
  "a restored member learns of all deliveries in their order, and requeues them like other members",
  async (t) => {
    const scene = new Scene();
    scene.open("other");
    scene.put("a");
    scene.put("b", {}, "other");
    const [x, y] = [scene.session("x"), scene.session("y")];
    // In the order of the consumers, not of the puts.
    for (const session of [x, y]) {
      scene.consume(session, 1, "other", 1);
      scene.consume(session, 1, "q", 2);
    }
    const delivered = scene.taken();
    await scene.restore();
    t.deepEqual(scene.taken(), delivered);
    scene.do({ type: "close", session: x });
    t.deepEqual(scene.taken(), [`b>${y}`, `a>${y}`]);
  },
);

test.serial("purging and moving take several steps, and messages with the same key do not reappear", (t) => {
  lowerLimits(t);
  const scene = new Scene();
  scene.open("other");
  const steps = (command) => {
    const counts = [];
    do counts.push(scene.do({ version: 1, ...command }).values[0]);
    while (counts.at(-1) === limits.stepMax);
    return counts;
  };
  const put = () => {
    for (let i = 0; i < limits.stepMax + 2; i++) scene.put(`${i}`, { key: "k" });
  };
  put();
  t.deepEqual(steps({ type: "move", queue: "q", to: "other" }), [limits.stepMax, 2]);
  put();
  t.deepEqual(steps({ type: "purge", queue: "q" }), [limits.stepMax, 2]);
  const session = scene.session("x");
  scene.consume(session, 1, "q", 1);
  t.deepEqual(scene.taken(), []);
  scene.consume(session, 1, "other", 2);
  for (let i = 0; i < limits.stepMax + 2; i++) {
    t.deepEqual(scene.taken(), [`${i}>${session}`]);
    scene.end(`${i}`);
  }
  t.is(scene.machine.state.messages.size, 0);
});

test.serial("expired messages of a lost process are not delivered, even if many others expire first", (t) => {
  lowerLimits(t);
  const scene = new Scene();
  const lost = scene.session("lost", 50);
  scene.consume(lost, 2);
  for (const text of ["a", "b"]) scene.put(text, { ttlMs: 100 });
  scene.pass(51);
  scene.open("other");
  for (let i = 0; i < limits.stepMax; i++) scene.put(`${i}`, { ttlMs: 1 }, "other");
  scene.taken();
  scene.time += 100;
  scene.consume(scene.session("x"), 1);
  t.deepEqual(scene.taken(), []);
  t.is(scene.machine.state.messages.size, 0);
});

test.serial("hundreds of sessions, consumers and messages leave nothing behind", (t) => {
  const scene = new Scene({ attemptsMax: 1, deadLetters: null });
  const cycle = () => {
    const session = scene.session("x", 10);
    scene.consume(session, 2);
    for (const text of ["done", "failed", "held"]) scene.put(text, { key: text, ttlMs: 20 });
    scene.end("done");
    scene.end("failed", "refused");
    scene.pass(11);
    scene.pass(20);
  };
  const size = () => Buffer.concat([...scene.machine.snapshot()]).length;
  for (let i = 0; i < 10; i++) cycle();
  const before = size();
  for (let i = 0; i < 300; i++) cycle();
  t.true(size() < before + 20, "only numbers have grown");
});

test.serial("a paused queue does not deliver the next suspect of a lost process", (t) => {
  const scene = new Scene();
  const pause = (isPaused) => scene.do({ type: "pause", queue: "q", isPaused, version: 2 });
  scene.consume(scene.session("lost", 50), 2);
  for (const text of ["a", "b"]) scene.put(text);
  scene.pass(52);
  const session = scene.session("x");
  scene.consume(session, 2);
  scene.taken();
  pause(true);
  scene.end("a");
  t.deepEqual(scene.taken(), []);
  pause(false);
  t.deepEqual(scene.taken(), [`b>${session}`]);
});

test.serial("the suspects of a lost process are delivered at the rate of their queue", (t) => {
  const scene = new Scene({ rateMax: 2, rateWindowMs: 1_000 });
  scene.consume(scene.session("lost", 50), 2);
  for (const text of ["a", "b"]) scene.put(text);
  scene.taken();
  const session = scene.session("x");
  scene.consume(session, 2);
  scene.pass(999);
  t.deepEqual([scene.taken(), scene.machine.state.nextDue], [[], 1_000]);
  scene.pass(1);
  t.deepEqual(scene.taken(), [`a>${session}`]);
});

test.serial(
  "limited queues that open together deliver in the order of their names, also after a rate was lowered",
  (t) => {
    const scene = new Scene({ rateMax: 3, rateWindowMs: 100 });
    scene.open("p", { rateMax: 1, rateWindowMs: 120 });
    const session = scene.session("x");
    for (const [i, queue] of ["q", "p"].entries()) scene.consume(session, 9, queue, i + 1);
    for (const text of ["p1", "p2"]) scene.put(text, {}, "p");
    for (const text of ["q1", "q2", "q3", "q4"]) {
      scene.put(text);
      scene.pass(10);
    }
    scene.taken();
    scene.open("q", { rateMax: 1 });
    scene.pass(79);
    t.deepEqual(scene.taken(), []);
    scene.pass(1);
    t.deepEqual(scene.taken(), [`p2>${session}`, `q4>${session}`]);
  },
);

test.serial("a flow without a stored shape is recognized by its messages, even if a child has died", (t) => {
  const scene = new Scene({ attemptsMax: 1 });
  const flowOf = (...parents) =>
    [undefined, ...parents].map((parent) => ({ queue: "q", parent, body: Buffer.from("x") }));
  scene.do({ type: "put-flows", version: 3, flows: [flowOf(0, 0)], at: 1 });
  scene.consume(scene.session("x"), 1);
  scene.end("x", "refused");
  const { state } = scene.machine;
  state.shapesAfter = state.lastId;
  const elsewhere = flowOf(0, 0).with(1, { queue: "other", parent: 0 });
  const flows = [flowOf(0, 0), flowOf(0, 1), flowOf(0, 0, 0), elsewhere];
  t.deepEqual(
    flows.map((flow) => isSameFlow(state, flow, 1)),
    [true, false, false, false],
  );
});
