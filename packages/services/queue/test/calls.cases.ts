// The calls that put, change and read messages: their limits, and what they do when a step fails.
import { TimeoutError } from "@coterie/host";
import test from "ava";
import { limits } from "../src/core/limits.ts";
import { endOf, laggingNodes, lowerLimits, never } from "./support/lagging-nodes.ts";
import { testOnNodes, throughClients } from "./support/roles.ts";

const leaf = { queue: "q", body: 0 };
const flowOf = (id, count) => ({ ...leaf, id, children: Array(count).fill(leaf) });

test.serial("each argument is accepted at its limit, and refused beyond it without a command", async (t) => {
  const { a, queue, until, log } = await laggingNodes();
  lowerLimits(t, { putMax: 3, stepMax: 3 });
  await until(queue.put(0));
  const message = await until(queue.get());
  const [names, wrongNames] = [["x".repeat(255)], ["", "x".repeat(256), "\ud800", 5]];
  const put = (name) => (value) => queue.put(0, { [name]: value });
  const infinity = Number.POSITIVE_INFINITY;
  for (const [call, valid, invalid] of [
    [put("key"), names, wrongNames],
    [put("id"), names, wrongNames],
    [put("priority"), [-(2 ** 53 - 1)], [0.5, 2 ** 53, Number.NaN, "1"]],
    [put("delayMs"), [0, -1], [-infinity, infinity, Number.NaN]],
    [put("ttlMs"), [0.5, infinity], [0, Number.NaN, "1"]],
    [put("at"), [new Date(0)], [5, new Date(Number.NaN)]],
    [put("whenFull"), ["refuse"], ["drop"]],
    [put("keyOrder"), ["put", "due", "priority"], ["time"]],
    [put("delayMsMax"), [], [5]],
    [(delayMsMax) => queue.put(0, { id: "page", replace: true, delayMsMax }), [0, infinity], [-1, "5"]],
    [(delayMs) => queue.put(0, { at: new Date(0), delayMs }), [undefined], [0]],
    [(count) => queue.putAll(Array(count).fill(0)), [0, 3], [4]],
    [(options) => queue.putAll([0], options), [{}], [{ id: "x" }]],
    [
      (flow) => a.putFlow(flow),
      [[], flowOf("x", 2), [leaf, leaf, leaf]],
      [flowOf("x", 3), [flowOf("y", 1), leaf, leaf], null],
    ],
    [
      (children) => a.putFlow({ ...leaf, children }),
      [[]],
      [leaf, [null], [{ ...leaf, id: "x" }], [{ body: 0 }], [{ ...leaf, priority: 0.5 }]],
    ],
    [(id) => a.putFlow([leaf], { id }), [undefined], ["x"]],
    [(subject) => a.publish(subject, 0), [...names, "a*.#b"], [...wrongNames, "a.*", "#"]],
    [(name) => a.open(name, { deadLetters: null }), names, wrongNames],
    [
      (options) => a.open("q", options),
      [{ attemptsMax: infinity }],
      [{ attemptsMax: 0 }, { deadLetters: "" }, { subjects: [""] }, { rateMax: 0.5 }],
    ],
    [(name) => a.existing(name), names, wrongNames],
    [(name) => queue.moveTo(name), ["q"], wrongNames],
    [(name) => queue.move([], name), ["q"], wrongNames],
    [(ids) => queue.delete(ids), [[97, 98, 99]], [[96, 97, 98, 99], [0], [1.5]]],
    [(id) => Promise.all([a.find(id), a.inspect(id)]), [1], [0, "1"]],
    [(limit) => queue.peek({ limit }), [1, 1_000], [0, 1_001, 1.5]],
    [(key) => queue.list({ key }), [""], [5]],
    [(keyOrder) => queue.reschedule(1, 0, { keyOrder }), ["due"], ["time"]],
    [(timeoutMs) => a.close({ timeoutMs }), [], [-1, "1", Number.NaN]],
    [(handler) => queue.notify(handler), [], [undefined]],
    [
      (options) => queue.notify(never, options),
      [],
      [{ retryAfterMs: 5 }, { concurrency: 0 }, { prefetch: 10_001 }],
    ],
    [
      (options) => message.reject(options),
      [],
      [{ retryAfterMs: -1 }, { retryAfterMs: Number.NaN }, { reason: 5 }, { delayMs: 5 }],
    ],
    [(options) => message.requeue(options), [], [{ delay: 5 }]],
    [(options) => message.interrupt(options), [], [{ timeout: 5 }]],
  ]) {
    for (const value of valid) await t.notThrowsAsync(until((async () => call(value))()), String(call));
    const { length } = log.proposed;
    for (const value of invalid)
      await t.throwsAsync(async () => call(value), { name: "OptionError" }, String(call));
    t.is(log.proposed.length, length);
  }
  t.deepEqual([message.isSettled, message.signal.aborted], [false, false]);
});

test("reject, requeue and interrupt may serve as the handler of a promise's error", async (t) => {
  const { queue, until } = await laggingNodes();
  for (const method of ["reject", "requeue", "interrupt"]) {
    const [, message] = await until(Promise.all([queue.put(0), queue.get()]));
    await until(Promise.reject(Object.assign(new Error("gone"), { code: "ENOENT" })).catch(message[method]));
    t.true(message.isSettled);
  }
});

test("every way to read a message shows all that it was put with", async (t) => {
  const { a, queue, until, clock } = await laggingNodes({ subjects: ["s"] });
  await clock.pass(500);
  const given = { key: "k", priority: -3 };
  const [[id], [parent, child]] = await until(
    Promise.all([
      a.publish("s", "news", given),
      a.putFlow({ ...leaf, children: [{ ...leaf, ...given, key: "c" }] }),
    ]),
  );
  const shown = { id, body: "news", subject: "s", ...given, death: undefined };
  t.like(await queue.peek({ limit: 1 }), [shown]);
  t.like(await a.inspect(id), { ...shown, putAt: new Date(clock.wall()), dueInMs: undefined });
  t.like(await until(Promise.all([queue.get(), queue.get()])), [
    { ...shown, parent: undefined },
    { id: child, parent },
  ]);
  t.like(await a.inspect(child), { parent, state: "held" });
  t.regex((await a.inspect(child)).heldBy, throughClients.isOn ? /^a\./ : /^a$/);
  const ofGroup = !throughClients.isOn && { queues: 1, messages: 3, put: 3, held: 2, sessions: 1 };
  t.like(a.metrics(), { heldHere: 2, ...ofGroup });
  const none = a.existing("none");
  t.deepEqual(await Promise.all([none.peek(), none.options()].map(endOf)), ["NoQueueError", "NoQueueError"]);
});

test("a flow that repeats an id with another shape fails, and says whether other flows were added", async (t) => {
  const { a, b, until, log, state } = await laggingNodes();
  const endings = (node, flows) =>
    until(node.putFlow(flows).catch(({ name, mayCommit }) => [name, mayCommit]));
  const conflict = (mayCommit) => ["FlowConflictError", mayCommit];
  t.deepEqual(await endings(a, [flowOf("x", 1), flowOf("x", 1), flowOf("y", 2)]), [1, 2, 1, 2, 3, 4, 5]);
  t.deepEqual(await endings(a, [leaf, flowOf("x", 2)]), conflict(false));
  t.deepEqual(await endings(a, [flowOf("z", 1), flowOf("z", 0), flowOf("z", 2)]), conflict(false));
  t.deepEqual(await endings(a, [flowOf("x", 0)]), [1]);
  t.is(state.lastId, 5);
  for (const others of [[], [flowOf(undefined, 1)]]) {
    const id = `race ${others.length}`;
    const [, second] = await until(
      Promise.all([a.putFlow(flowOf(id, 1)), b.putFlow([...others, flowOf(id, 2)]).catch((error) => error)]),
    );
    t.deepEqual([second.name, second.mayCommit], conflict(others.length > 0));
  }
  if (throughClients.isOn) return;
  // A node without a vote may have the result before the command.
  log.before = (command, member) => member === b.log && a.log.propose(command);
  b.log.isHeld = true;
  const late = b
    .putFlow(flowOf("late", 1), { timeoutMs: 100 })
    .catch(({ name, mayCommit }) => [name, mayCommit]);
  t.deepEqual(await until(late), ["TimeoutError", true]);
});

test.serial(
  "a call of several steps that fails after its first one says that it has had an effect",
  async (t) => {
    const { queue, until, log, a } = await laggingNodes();
    lowerLimits(t, { stepMax: 2 });
    await until(a.open("other"));
    for (const [call, count, failing, mayCommit] of [
      [() => queue.purge(), 3, 1, false],
      [() => queue.purge(), 3, 2, true],
      [() => queue.moveTo("other"), 3, 2, true],
      [() => queue.remove(), 0, 2, false],
      [() => queue.remove(), 1, 2, true],
    ]) {
      await until(queue.purge().then(() => queue.putAll(Array(count).fill(0))));
      let step = 0;
      log.before = () =>
        ++step === failing && Promise.reject(new TimeoutError("Not sent.", { mayCommit: false }));
      t.like(await t.throwsAsync(until(call())), { mayCommit }, String(call));
    }
    await until(queue.putAll([1, 2, 3, 4]));
    t.is(await until(queue.moveTo("other")), 4);
    await until(queue.put(5));
    queue.notify(never);
    await until(queue.pause());
    t.is(await until(endOf(queue.remove())), "QueueInUseError");
  },
);

test.serial(
  "a put waits while the group is full, and fails at once if its queue goes or it can never fit",
  async (t) => {
    const { a, queue, until, clock } = await laggingNodes({ bytesMax: 700 });
    lowerLimits(t, { bytesMax: 1_000 });
    const other = await until(a.open("other"));
    await until(other.putAll([1, 2, 3]));
    const waiting = queue.put("x");
    const tooLarge = [
      other.putAll([1, 2, 3, 4]),
      a.putFlow({ ...leaf, children: Array(3).fill({ ...leaf, queue: "other" }) }),
    ];
    t.deepEqual(await until(Promise.all(tooLarge.map(endOf))), ["QueueFullError", "QueueFullError"]);
    await until(other.purge());
    await until(Promise.all([waiting, queue.put("y")]));
    limits.bytesMax = 9_000;
    // Only its own messages count against a queue.
    const flow = a.putFlow({ ...leaf, children: Array(3).fill({ ...leaf, queue: "other" }) });
    await clock.pass(0);
    await until(queue.purge());
    t.is((await until(flow)).length, 4);
    const orphan = endOf(queue.put("x".repeat(300)));
    await clock.pass(0);
    await until(
      Promise.all(["purge", "remove-queue"].map((type) => a.log.propose({ type, queue: "q", version: 1 }))),
    );
    t.not(await until(orphan), "QueueFullError");
    t.is(clock.now(), 0);
  },
);

test("a put uses room that has come while its refusal was on the way", async (t) => {
  const { queue, until, log, sent } = await laggingNodes({ bytesMax: 400 });
  await until(queue.put("x"));
  log.after = ({ type }) => type === "put" && sent("put").length === 2 && queue.purge();
  t.is(await until(queue.put("y")), 2);
});

testOnNodes("opening a queue sends a command only for a change", async (t) => {
  const { a, until, log, queue, sent } = await laggingNodes({ attemptsMax: 7, subjects: ["a"] });
  const commandsOf = async (options) => {
    const { length } = sent("open-queue");
    await until(a.open("q", options));
    return sent("open-queue")
      .slice(length)
      .map(({ settings }) => Object.keys(settings).join());
  };
  const unlimited = Number.POSITIVE_INFINITY;
  t.deepEqual(await commandsOf({ attemptsMax: 7, subjects: ["a"], rateMax: unlimited }), []);
  t.deepEqual(await commandsOf({ subjects: ["b"], rateMax: unlimited }), ["subjects,rateMax"]);
  t.deepEqual(await commandsOf({ holdMsMax: 5 }), ["holdMsMax"]);
  t.deepEqual(await commandsOf({ holdMsMax: unlimited }), ["holdMsMax"]);
  t.deepEqual(await commandsOf({ rateMax: 5 }), ["rateMax"]);
  t.deepEqual(await commandsOf({ rateMax: unlimited }), ["rateMax"]);
  t.deepEqual(await commandsOf({ deadLetters: null }), ["deadLetters"]);
  t.like(await queue.options(), { attemptsMax: 7, rateMax: unlimited, deadLetters: null });
  log.before = () => Promise.reject(new RangeError());
  t.is(await until(endOf(a.open("new"))), "RangeError");
  log.before = never;
  const stop = new AbortController();
  const calls = [{}, { timeoutMs: 100 }, { signal: stop.signal }].map((wait) => endOf(a.open("new", wait)));
  stop.abort();
  t.deepEqual(await until(Promise.all(calls.slice(1))), ["TimeoutError", "AbortError"]);
  t.true(log.members.get("a").host.clock.now() < 200);
});

test("a queue of another cluster refuses what works only here, and so does its dead-letter queue", async (t) => {
  const clusters = { berlin: { nodes: ["b1"] }, loop: "round", round: "loop" };
  const { a, until, state, warnings, clock } = await laggingNodes(
    { deadLetters: "dead@berlin" },
    { clusters },
  );
  const far = await until(a.open("far@loop"));
  const calls = [
    far.get(),
    far.pause(),
    far.reschedule(1, 1),
    a.open("far@loop", { rateMax: 1 }),
    a.putFlow({ ...leaf, children: [{ ...leaf, queue: "far@loop" }] }),
  ];
  t.deepEqual(await until(Promise.all(calls.map(endOf))), Array(5).fill("QueueElsewhereError"));
  await until(Promise.all(["user@example.org", "@berlin", "x@constructor"].map((name) => a.open(name))));
  const origins = [...state.outgoing].map(({ name, settings }) => [name, settings.forwards]);
  t.deepEqual(
    origins.map(([name]) => name),
    ["dead@berlin", "far@loop"],
  );
  t.not(origins[0][1], origins[1][1]);
  const id = await until(far.put("x", { key: "k", priority: 4, delayMs: 900 }));
  await clock.pass(400);
  t.like(await a.inspect(id), { key: "k", priority: 4, dueInMs: 500 });
  t.regex(
    warnings.join(),
    /^a(-node)?: Messages for far@loop cannot be forwarded: The route to loop is a loop: loop, round\.$/,
  );
});

test.serial("moveTo passes over the dead letters that must stay, a few in each command", async (t) => {
  const { a, queue, until } = await laggingNodes({ attemptsMax: 1 });
  lowerLimits(t, { stepMax: 2 });
  for (const id of ["a", "a", "a", "a", "a", "b", "c"]) {
    await until(queue.put(0, { id, replace: true, rememberMs: 0 }));
    await until((await until(queue.get())).reject());
  }
  const { log } = a;
  const [propose, counts] = [log.propose.bind(log), [] as number[]];
  log.propose = async (command, wait) => {
    const result = await propose(command, wait);
    if (command.type === "move") counts.push(result.values[0]);
    return result;
  };
  t.is(await until(a.existing("q.dead").moveTo("q")), 3);
  t.deepEqual(counts, [0, 0, 2, 1]);
});
