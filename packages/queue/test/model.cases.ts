import { checkStateMachine } from "@coterie/log-engine/testing";
import test from "ava";
import { limits } from "../src/core/limits.ts";
import { Machine } from "../src/core/machine.ts";
import { NamedQueue } from "../src/node/named-queue.ts";
import { QueuesModel } from "./model.ts";
import { Scene } from "./scene.ts";

/** Lowers the limits during a test, so that drawn commands reach them. */
function lowerLimits(t) {
  const before = { ...limits };
  Object.assign(limits, {
    bytesMax: 24 * limits.messageBytes,
    queuesMax: 4,
    sessionsMax: 4,
    consumersMax: 3,
    originsMax: 2,
    reasonLengthMax: 5,
    stepMax: 6,
  });
  t.teardown(() => Object.assign(limits, before));
}

const defaults = {
  attemptsMax: 3,
  backoffMs: 50,
  backoffMsMax: 150,
  holdMsMax: Number.POSITIVE_INFINITY,
  ttlMs: Number.POSITIVE_INFINITY,
  bytesMax: 10 * limits.messageBytes,
  deadLetters: "dead",
  rememberMs: 1e9,
};

const names = ["q", "q", "q", "r", "r", "r", "s", "dead", "far@berlin"];

/** With `isNew`, also draws commands of version 3. */
function drawCommand(random, machine, { index, time }, isNew) {
  const pick = (items) => items[random.between(0, items.length - 1)];
  const isLikely = (probability) => random.float() < probability;
  const { state } = machine;
  // The model does not know which deliveries of a command come before its effect: those when leases and timers end.
  if (state.nextDue <= time) return { type: "tick" };
  const queue = pick(names);
  const session = isLikely(0.95) ? (pick([...state.sessions.keys()]) ?? 1) : random.between(1, index);
  const put = () => ({
    body: new Uint8Array(random.between(0, 3)).fill(index),
    ...(isLikely(0.4) && { key: pick(["k", "l"]) }),
    ...(isLikely(0.3) && { priority: random.between(0, 2) }),
    ...(isLikely(0.2) && { delayMs: random.between(0, 200) }),
    ...(isLikely(0.2) && { ttlMs: random.between(1, 400) }),
    ...(isLikely(0.2) && { id: `${random.between(1, 20)}` }),
    ...(isNew && isLikely(0.5) && { isAside: true }),
  });
  const several = (draw, max) => Array.from({ length: random.between(1, max) }, draw);
  const held = [...state.messages.values()].filter((message) => message.session !== 0);
  const holder = isLikely(0.95) ? (pick(held)?.session ?? session) : session;
  const ending = () => {
    const { id, attempt } = pick(held.filter((one) => one.session === holder || isLikely(0.05))) ?? {
      id: 1,
      attempt: 1,
    };
    return {
      id,
      attempt: isLikely(0.95) ? attempt : attempt - 1,
      ...(isNew && isLikely(0.5) && { result: Uint8Array.of(id % 100) }),
      how: pick(["acknowledged", "acknowledged", "refused", "released"]),
      ...(isLikely(0.3) && {
        retryAfterMs: pick([null, 0, 80, Number.POSITIVE_INFINITY]),
        reason: pick(["no", "not now"]),
      }),
    };
  };
  const own = {
    ...defaults,
    ...(queue === "dead" && { deadLetters: null }),
    ...(queue.includes("@") && { forwards: `paris ${queue}` }),
  };
  const openQueue = () => ({
    type: "open-queue",
    queue,
    settings: {
      ...(isLikely(0.3) && { attemptsMax: random.between(1, 3) }),
      ...(isLikely(0.2) && { holdMsMax: 300 }),
      ...(isLikely(0.2) && { ttlMs: 600 }),
      ...(isLikely(0.2) && { bytesMax: random.between(2, 12) * limits.messageBytes }),
      ...(isLikely(0.3) && queue !== "dead" && { deadLetters: pick(["dead", "far@berlin", null]) }),
      ...(isLikely(0.5) && { subjects: several(() => pick(["a.*", "a.#", "#.b", "a.b"]), 3) }),
      ...(isNew && isLikely(0.3) && { concurrencyMax: pick([1, 2, Number.POSITIVE_INFINITY]) }),
      ...(isNew && isLikely(0.3) && { rateMax: pick([1, 3, Number.POSITIVE_INFINITY]), rateWindowMs: 200 }),
      ...(isNew && isLikely(0.4) && { ageingMs: pick([20, 100, Number.POSITIVE_INFINITY]) }),
    },
    ...(isNew && { version: 3 }),
    defaults: own,
  });
  const settle = () => ({
    type: "settle",
    session: holder,
    endings: several(ending, 4),
    ...(isNew && { tellsLate: true }),
  });
  const renew = () => ({ type: "renew", session });
  const consume = () => ({
    type: "consume",
    session,
    consumer: isLikely(0.9) ? index : (pick([...(state.sessions.get(session)?.consumers.keys() ?? [])]) ?? 1),
    queue,
    ...pick([
      { prefetch: 1, wants: 1 },
      { prefetch: random.between(1, 4), wants: Number.POSITIVE_INFINITY },
    ]),
    mayWait: isLikely(0.8),
  });
  const puts = () => ({
    type: "put",
    queue,
    messages: several(put, 3),
    at: 1_000 + time,
    ...(isNew && isLikely(0.7) && { version: 3 }),
  });
  const flow = () =>
    several(put, 4).map(({ id, ...message }, i) => ({
      ...message,
      queue: pick([...state.queues.keys(), queue]),
      ...(i > 0 ? { parent: random.between(0, i - 1) } : id && { id }),
    }));
  const addition = () => {
    const some = () => pick([...state.messages.values()]) ?? { id: 1, queue, availableAt: 1 };
    const shortened = ({ id, availableAt }) => [id, isLikely(0.9) ? availableAt || 1 : 1, pick([0, 30, 900])];
    const { id, queue: own } = some();
    const drawn = pick([
      { type: "put-flows", flows: several(flow, 2), at: 1_000 + time },
      { type: "put-flows", flows: [flow()], at: 1_000 + time },
      { type: "set-aside", queue: own, id, delayMs: pick([0, 70, 300]), at: 1_000 + time },
      { type: "shorten-delays", delays: several(some, 4).map(shortened) },
    ]);
    return { ...drawn, version: 3 };
  };
  const operation = () => {
    const own = [...state.messages.values()].filter((one) => one.queue === queue || isLikely(0.1));
    const ids = several(() => pick(own)?.id ?? 1, 3);
    const drawn = pick([
      { type: "pause", isPaused: isLikely(0.4) },
      { type: "pause", isPaused: false },
      { type: "delete-messages", ids },
      { type: "move-messages", ids, to: pick(names) },
      { type: "reschedule", ids, delayMs: pick([0, 0, 70, 300]) },
    ]);
    return { ...drawn, queue, version: 2 };
  };
  const openSession = () => ({
    type: "open",
    client: pick(["x", "y", "z"]),
    epoch: random.between(1, 4),
    leaseMs: pick([300, 1_000, 5_000]),
  });
  if (!state.queues.has(queue) && isLikely(0.8)) return openQueue();
  if (state.sessions.size < 2 && isLikely(0.5)) return openSession();
  const first = random.between(0, 20);
  const consumers = [...(state.sessions.get(session)?.consumers.keys() ?? [])];
  const rare = [
    openQueue,
    openSession,
    () => ({ type: "publish", message: { ...put(), subject: pick(["a.b", "a.c", "a", "a.x.b"]) } }),
    () => ({ type: "purge", queue, version: 1 }),
    () => ({ type: "remove-queue", queue }),
    () => ({ type: "move", queue, to: pick(names), version: 1 }),
    () => ({ type: "close", session }),
    () => ({ type: "cancel", session, consumer: pick(consumers) ?? 1 }),
    () => ({
      type: "receive",
      queue,
      defaults: own,
      origin: pick(["rome", "rome", "oslo", "bonn"]),
      messages: several(put, 3).map(({ id: _, ...message }, i) => ({
        number: first + i,
        put: message,
        hops: pick([0, 0, 15]),
        ...(isLikely(0.3) && { death: { queue: "far", reason: "no", attempts: 2 } }),
      })),
    }),
    () => {
      const [outgoing] = state.outgoing;
      if (outgoing === undefined) return { type: "tick" };
      return { type: "forwarded", queue: outgoing.name, upTo: random.between(0, state.lastId) };
    },
  ];
  const usual = [puts, puts, settle, settle, settle, consume, consume, renew, operation];
  if (isNew) usual.push(addition, addition);
  return pick(isLikely(0.25) ? rare : usual)();
}

for (const version of [2, 3])
  test.serial(
    `drawn commands up to version ${version}: messages are delivered once at a time, in order, and none is lost`,
    async (t) => {
      lowerLimits(t);
      await t.notThrowsAsync(
        checkStateMachine({
          create(emit) {
            const machine = new Machine();
            const deliveries = [];
            machine.onDelivered = ({ id, session, consumer, attempt }) => {
              deliveries.push({ id, session, consumer, attempt });
              emit(deliveries.at(-1));
            };
            return Object.assign(machine, { deliveries, model: new QueuesModel() });
          },
          isRefused: (result) => result.refused !== undefined,
          inspect: (machine, command, result) =>
            machine.model.follow(machine, machine.deliveries.splice(0), command, result),
          draw: (random, machine, at) => drawCommand(random, machine, at, version === 3),
          pauseMsMax: 40,
          seeds: version === 3 ? 5 : 3,
        }),
      );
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

test.serial("a queue can be purged while a member that may have an earlier release is down", async (t) => {
  const proposed = [];
  const log = {
    async propose(command) {
      proposed.push(command);
      if (command.version === 1)
        throw Object.assign(new Error("b is behind"), { name: "MembersBehindError" });
      return { values: [proposed.length === 2 ? limits.stepMax : 3] };
    },
  };
  const queue = new NamedQueue("q", { log, timeoutMs: 1_000 });
  t.is(await queue.purge(), limits.stepMax + 3);
  const purge = { type: "purge", queue: "q" };
  t.deepEqual(proposed, [{ ...purge, version: 1 }, purge, purge]);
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
