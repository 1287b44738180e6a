// How a node receives messages when its session, its commands or its copy of the state fail it.
import { StoppedError } from "@coterie/host";
import test from "ava";
import { endOf, laggingNodes, lowerLimits, never } from "../support/lagging-nodes.ts";
import { testOnNodes } from "../support/roles.ts";

/** A process takes the next message of a queue, and dies. */
async function crashWith({ member, until, clock }, queue) {
  const [session] = (await until(member.propose({ type: "open", client: "x", epoch: 1, leaseMs: 10 })))
    .values;
  const wanted = { queue, prefetch: 1, wants: 1, mayWait: false };
  await until(member.propose({ type: "consume", session, consumer: 1, ...wanted }));
  await clock.pass(20);
}

test("a message that has crashed too many processes starts no handler, and its dead letter is kept", async (t) => {
  for (const take of [(queue) => queue.get(), (queue) => new Promise((resolve) => queue.notify(resolve))]) {
    const scene = await laggingNodes({ lostAttemptsMax: 2, attemptsMax: 9 });
    const { a, queue, until, warnings } = scene;
    const [id] = await until(queue.putAll(["deadly", "harmless"]));
    for (const _ of [1, 2]) await crashWith(scene, "q");
    const { body, acknowledge } = await until(take(queue));
    t.is(body, "harmless");
    await until(acknowledge());
    await scene.clock.pass(300);
    t.like(await a.inspect(id), { queue: "q.dead", death: { attempts: 3 } });
    t.regex((await a.find(id)).death.reason, /its process has crashed/);
    const dead = await until(a.open("q.dead", { lostAttemptsMax: 2 }));
    for (const _ of [1, 2]) await crashWith(scene, "q.dead");
    t.is(await until(dead.poll()), null);
    t.like(await a.inspect(id), { queue: "q.dead", state: "delayed", dueInMs: 3_600_000 });
    t.regex(warnings.join(), /stays in q\.dead/);
  }
});

test("a message is delivered until it reaches the limit of lost attempts, and is then deleted if there are no dead letters", async (t) => {
  const scene = await laggingNodes({ lostAttemptsMax: 2, attemptsMax: 9, deadLetters: null });
  const { a, queue, until, clock } = scene;
  const id = await until(queue.put("x"));
  await crashWith(scene, "q");
  await until((await until(queue.get())).requeue());
  await crashWith(scene, "q");
  const since = clock.now();
  scene.log.delayMs = () => 50;
  const ending = await until(queue.get({ timeoutMs: 500 }).catch(({ name }) => [name, clock.now() - since]));
  t.deepEqual([ending, await a.inspect(id)], [["TimeoutError", 500], null]);
});

testOnNodes.serial(
  "a node that the group has no session for says so, and tries again at the next call",
  async (t) => {
    const { queue, b, until, clock, sent } = await laggingNodes();
    lowerLimits(t, { sessionsMax: 1 });
    await until(b.existing("q").poll());
    const calls = [queue.get(), queue.notify(never).closed].map(endOf);
    t.deepEqual(await until(Promise.all(calls)), ["GroupLimitError", "GroupLimitError"]);
    await clock.pass(5_000);
    t.is(sent("open").length, 2);
    await until(b[Symbol.asyncDispose]());
    t.is(await until(queue.poll()), null);
  },
);

test.serial("beyond the limit of consumers, a get waits for its turn, and a worker fails", async (t) => {
  const { queue, until } = await laggingNodes();
  lowerLimits(t, { consumersMax: 1 });
  const gets = [queue.get(), queue.get()];
  t.is(await until(endOf(queue.notify(never).closed)), "GroupLimitError");
  await until(queue.putAll([1, 2]));
  t.like(await until(Promise.all(gets)), [{ body: 1 }, { body: 2 }]);
});

testOnNodes(
  "a node whose copy of the state lacks its session or its deliveries takes nothing, and lets its lease end",
  async (t) => {
    const { queue, until, log, clock, sent, state } = await laggingNodes();
    log.before = ({ type }) => type === "open" && { values: [77] };
    const waiting = queue.get();
    await clock.pass(500);
    t.deepEqual(sent("consume"), []);
    log.before = () => {};
    await until(queue.put("x"));
    const { signal } = await until(waiting);
    log.before = ({ type }) => type === "renew" && { values: [state.turn + 1] };
    const before = sent("renew").length;
    await clock.pass(4_000);
    t.deepEqual([sent("renew").length - before, signal.aborted], [1, true]);
  },
);

test("a call that finds its session ended continues in the next one at once", async (t) => {
  const { a, member, queue, until, clock, state } = await laggingNodes();
  const closeSession = () => until(member.propose({ type: "close", session: [...state.sessions.keys()][0] }));
  await until(queue.putAll(["x", "y"]));
  const first = await until(queue.get());
  const [, second] = await Promise.all([closeSession(), queue.get()]);
  t.deepEqual([first.signal.aborted, second.attempt], [true, 2]);
  const third = await until(queue.get());
  await closeSession();
  t.is(await until(endOf(second.acknowledge())), "DeliveryLostError");
  t.deepEqual([third.signal.aborted, a.metrics().heldHere, clock.now()], [true, 0, 0]);
});

test("a message for a caller that has given up goes back, even if the group never heard of that", async (t) => {
  const { queue, until, log, clock } = await laggingNodes();
  log.fails = ({ type }) => type === "cancel";
  const consumer = queue.notify(() => t.fail());
  await clock.pass(0);
  await until(consumer.close());
  log.fails = () => false;
  await until(queue.put("x"));
  t.like(await queue.counts(), { ready: 1, held: 0, consumers: 0, refused: 0 });
});

test("a delivery during a lapsed lease waits for the next renewal, and counts only if it still holds", async (t) => {
  for (const [holdMsMax, attempt] of [
    [60_000, 1],
    [200, 2],
  ]) {
    const { queue, until, log, clock } = await laggingNodes({ holdMsMax, backoffMs: 0 });
    const seen = [];
    queue.notify((message) => seen.push(message.attempt));
    // The group gets the renewals, but the node gets no answers.
    log.after = ({ type }) => type === "renew" && never();
    await clock.pass(2_750);
    await until(queue.put("x"));
    await clock.pass(240);
    t.deepEqual(seen, []);
    log.after = () => {};
    await clock.pass(100);
    t.deepEqual(seen, [attempt]);
  }
});

testOnNodes(
  "a member that catches up by a snapshot learns which of its messages were taken back",
  async (t) => {
    const { a, b, queue, until, clock } = await laggingNodes({ holdMsMax: 500, backoffMs: 60_000 });
    await until(queue.putAll(["done", "early", "late"]));
    const done = await until(b.existing("q").get());
    await until(done.acknowledge());
    const early = await until(b.existing("q").get());
    await clock.pass(300);
    const late = await until(b.existing("q").get());
    b.log.isHeld = true;
    await clock.pass(300);
    await b.log.machine.restore(a.log.machine.snapshot());
    t.deepEqual(
      [...[done, early, late].map(({ signal }) => signal.aborted), b.metrics().heldHere],
      [false, true, false, 1],
    );
  },
);

test("the end of one attempt does not affect another attempt of the same message", async (t) => {
  const { b, queue, until, clock } = await laggingNodes({ holdMsMax: 500, backoffMs: 0 });
  await until(queue.put("x"));
  const first = await until(queue.get());
  await until(first.requeue());
  const overdue = await until(b.existing("q").get());
  await clock.pass(600);
  const current = await until(b.existing("q").get());
  t.is(await endOf(overdue.acknowledge()), "DeliveryLostError");
  t.deepEqual([first.signal.aborted, current.signal.aborted, b.metrics().heldHere], [false, false, 1]);
});

test("an acknowledgement fails if the time limit has ended its delivery on the way, even if the message is gone", async (t) => {
  const { queue, until, log, clock } = await laggingNodes({
    holdMsMax: 500,
    attemptsMax: 1,
    deadLetters: null,
  });
  await until(queue.put("x"));
  const message = await until(queue.get());
  log.before = ({ type }) => type === "settle" && new Promise((resolve) => clock.wake(600, resolve));
  t.is(await until(endOf(message.acknowledge())), "DeliveryLostError");
});

test("an interrupted message is requeued whatever its listeners do, and a settled one is not interrupted", async (t) => {
  const { queue, until } = await laggingNodes({ attemptsMax: 1 });
  await until(queue.putAll(["interrupted", "settled"]));
  const [first, second] = await until(Promise.all([queue.get(), queue.get()]));
  first.signal.addEventListener("abort", () => void first.reject());
  await until(Promise.all([first.interrupt(), second.acknowledge(), second.interrupt()]));
  t.deepEqual([await endOf(first.acknowledge()), second.signal.aborted], ["DeliveryLostError", false]);
  t.like(await queue.counts(), { ready: 1, acknowledged: 1, refused: 0 });
});

test("a body that cannot be decoded fails only its own handler, and the next attempt sees the cause", async (t) => {
  const { a, queue, until, clock } = await laggingNodes({ attemptsMax: 2, backoffMs: 0 });
  const seen = [];
  queue.notify((message) => seen.push([message.failures, typeof message.cause?.stack]) && message.body, {
    onError() {},
  });
  await until(a.log.propose({ type: "put", queue: "q", messages: [{ body: Uint8Array.of(255) }] }));
  await clock.pass(10);
  t.deepEqual(seen, [
    [0, "undefined"],
    [1, "string"],
  ]);
  t.like(await queue.counts(), { died: 1 });
});

test("a worker leaves a message to the handler that has settled it, and starts none after it was stopped", async (t) => {
  const { a, queue, until, clock, sent } = await laggingNodes({ backoffMs: 60_000 });
  const seen = [];
  const handle = async ({ body, reject, acknowledge }) => {
    seen.push(body);
    if (body === "rejects") await reject();
    if (body === "throws") throw await acknowledge();
  };
  const consumer = queue.notify(handle, { onError() {} });
  await until(queue.putAll(["rejects", "throws"]));
  t.is(sent("settle").flatMap(({ endings }) => endings).length, 2);
  t.like(await queue.counts(), { acknowledged: 1, refused: 1 });
  // The worker stops between the delivery and the start of the handler.
  const ignore = a.onChange(() => consumer.stop());
  await until(queue.put("late"));
  ignore();
  await clock.pass(10);
  t.deepEqual(seen, ["rejects", "throws"]);
  t.like(await queue.counts(), { ready: 1, held: 0 });
});

test("a worker takes no more than it can start if its queue has a limit, and otherwise its prefetch", async (t) => {
  for (const [options, held] of [
    [{}, 5],
    [{ holdMsMax: 9_000 }, 2],
    [{ concurrencyMax: 9 }, 2],
    [{ rateMax: 9 }, 2],
  ]) {
    const { queue, until } = await laggingNodes(options);
    queue.notify(never, { concurrency: 2, prefetch: 5 });
    await until(queue.putAll(Array(9).fill(0)));
    t.like(await queue.counts(), { held });
  }
});

test("a closing node finishes its work first, unless its signal is aborted, and its last endings arrive", async (t) => {
  for (const isAborted of [false, true]) {
    const { a, b, queue, until, clock, log } = await laggingNodes();
    await until(queue.putAll(["taken", "handled"]));
    const [taken, gate, stop] = [await until(queue.get()), Promise.withResolvers(), new AbortController()];
    const consumer = queue.notify(() => gate.promise);
    await clock.pass(0);
    const closed = a.close({ signal: stop.signal });
    t.is(await until(endOf(queue.get())), "StoppedError");
    await clock.pass(500);
    log.delayMs = () => 20;
    if (isAborted) stop.abort();
    else gate.resolve(void taken.acknowledge());
    await until(Promise.all([closed, consumer.closed]));
    t.true(clock.now() < 1_000);
    t.like(await b.existing("q").counts(), { acknowledged: isAborted ? 0 : 2, held: 0, refused: 0 });
    t.is([...log.members.values()][1].machine.state.sessions.size, 0);
  }
});

test("disposing interrupts the handlers that a closing consumer waits for", async (t) => {
  const { a, queue, until, clock } = await laggingNodes();
  await until(queue.put("x"));
  const signals = [];
  const consumer = queue.notify(({ signal }) => signals.push(signal) && never());
  await clock.pass(0);
  await until(Promise.all([consumer.close(), a[Symbol.asyncDispose]()]));
  t.is(signals[0].reason.name, "StoppedError");
});

testOnNodes(
  "when the log has stopped, waiting calls, later calls and a loop end with its error",
  async (t) => {
    const { queue, until, log } = await laggingNodes();
    await until(queue.put("x"));
    const loop = queue[Symbol.asyncIterator]();
    await until(loop.next());
    const waiting = endOf(queue.get());
    log.before = () => Promise.reject(new StoppedError());
    const ends = [await until(endOf(loop.next())), await until(waiting), await until(endOf(queue.get()))];
    t.deepEqual(ends, Array(3).fill("StoppedError"));
  },
);

testOnNodes(
  "a suspect that goes to a session which ends in the same command gets a failure, as before version 5, but starts no handler",
  async (t) => {
    const { a, b, queue, until, clock, state } = await laggingNodes({ attemptsMax: 9 });
    for (const { machine } of [a.log, b.log])
      Object.assign(machine.state, { hasManyJudges: false, isVersion8: false });
    const propose = (command) => until(a.log.propose(command));
    const id = await until(queue.put("x"));
    await crashWith({ member: a.log, until, clock }, "q");
    const [judge] = (await propose({ type: "open", client: "y", epoch: 1, leaseMs: 3_000 })).values;
    await propose({
      type: "consume",
      session: judge,
      consumer: 1,
      queue: "q",
      prefetch: 1,
      wants: 1,
      mayWait: true,
    });
    const attempts = [];
    b.existing("q").notify(({ attempt }) => attempts.push(attempt));
    await clock.pass(0);
    // The clock of the node has stood still, so it believes in its lease.
    for (const { machine } of [a.log, b.log]) machine.apply({ type: "tick" }, { index: 99, time: 9_000 });
    await Promise.resolve();
    await Promise.resolve();
    t.deepEqual(attempts, []);
    t.like(state.messages.get(id), { attempt: 3, failures: 3, session: 0 });
  },
);

test("a handler that hangs beyond its time limit gives up its slot, and is reported until it ends", async (t) => {
  const { a, queue, until, clock, warnings } = await laggingNodes({ holdMsMax: 1_000, attemptsMax: 3 });
  const [hang, done] = [Promise.withResolvers(), []];
  const consumer = queue.notify(({ body }) => (body === "bad" ? hang.promise : done.push(body)));
  await until(queue.putAll(["bad", "good"]));
  await clock.pass(10_000);
  t.deepEqual([done, consumer.running], [[], 1], "a handler gets some time to stop");
  t.regex(warnings.at(-1), /message 1 has ended\. It keeps its slot for up to 5 more seconds/);
  t.is(a.metrics().abandonedHandlers, 1);
  await clock.pass(3_000);
  t.deepEqual(done, ["good"], "but its retry does not");
  await clock.pass(30_000);
  t.deepEqual([done, consumer.running, a.metrics().abandonedHandlers], [["good"], 0, 3]);
  t.regex(
    warnings.join(),
    /message 1 has ended\. It is abandoned.*concurrency, so further handlers exceed that limit/,
  );
  await until(consumer.close());
  hang.resolve();
  await clock.pass(0);
  t.is(a.metrics().abandonedHandlers, 0);
});

test("a hung message without a time limit keeps one slot, however often its session ends", async (t) => {
  const { queue, until, clock, member, state } = await laggingNodes();
  const consumer = queue.notify(never, { concurrency: 3 });
  await until(queue.put("bad"));
  for (const _ of [1, 2, 3, 4]) {
    await until(member.propose({ type: "close", session: [...state.sessions.keys()][0] }));
    await clock.pass(10_000);
  }
  t.is(consumer.running, 3, "the handlers may only be slow");
  await clock.pass(700_000);
  t.is(consumer.running, 1);
});

for (const [what, holdMsMax, endsSession] of [
  ["exceed their time limit", 3_000, false],
  ["lose their lease", 3_000, true],
  ["lose their lease and have no time limit", undefined, true],
])
  test(`slow handlers that ${what} stay within concurrency`, async (t) => {
    const { a, queue, until, clock, member, state } = await laggingNodes({ holdMsMax, attemptsMax: 2 });
    let [running, most] = [0, 0];
    const done = new Set();
    const handle = async ({ body }) => {
      most = Math.max(most, ++running);
      await new Promise((resolve) => clock.wake(clock.now() + 27_000, resolve));
      running--;
      done.add(body);
    };
    queue.notify(handle, { concurrency: 2 });
    await until(queue.put(1));
    await clock.pass(500);
    if (endsSession) await until(member.propose({ type: "close", session: [...state.sessions.keys()][0] }));
    await until(queue.putAll([2, 3]));
    await clock.pass(130_000);
    t.deepEqual([most, done.size, a.metrics().abandonedHandlers], [2, 3, 0]);
  });

test("closing waits only seconds for a handler that hangs beyond its time limit", async (t) => {
  const { queue, until, clock } = await laggingNodes({ holdMsMax: 10_000, attemptsMax: 1 });
  const consumer = queue.notify(never);
  await until(queue.put("bad"));
  await clock.pass(20_000);
  t.is(consumer.running, 1);
  const closed = consumer.close();
  await clock.pass(5_000);
  t.is(consumer.running, 0);
  await closed;
});
