// Calls, streams and pipelines with small limits, on a network that loses and delays messages, between nodes that restart.
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { depth, isShort } from "@coterie/test-support";
import { origins, Situations, swarm } from "@coterie/test-support/situations";
import { createPusher, createRpc, createStreams, createWorker } from "@coterie/transport";
import test from "ava";
import * as fc from "fast-check";
import { fault, flow, HandNetwork, settled, step, time } from "../support/hand-network.ts";
import { text, textMethod } from "../support/text.ts";

/** Both clients count their ids from 1. */
const who = fc.constantFrom("a", "b");
const which = fc.nat();
const small = (max) => fc.integer({ min: 1, max });
const take = (list, index) => list.splice(index % list.length, 1)[0];

async function play(network, plan, actions, check) {
  for (const next of plan) {
    if (next.name in actions) await actions[next.name](next);
    else network[next.name](next);
    await settled();
    check();
  }
}

test("each call ends in time with its own answer, and a method that is served once runs once", async (t) => {
  const situations = new Situations(
    ...["answered", "ERR_CALL_TIMEOUT", "ERR_UNREACHABLE", "ERR_TOO_MANY_CALLS", "ERR_TRANSPORT_CLOSED"],
    ...["ERR_OVERLOADED", "ERR_MINE", "aborted", "executed twice", "a stored answer", "a handler is aborted"],
    "a request of an earlier process",
  );
  const call = step("call", {
    who,
    method: fc.constantFrom("once", "often"),
    style: fc.constantFrom("now", "later", "later"),
    fails: fc.boolean(),
    timeoutMs: fc.constantFrom(undefined, 100, 130),
    retryMs: fc.constantFrom(undefined, 30),
  });
  const rare = fc.oneof(step("abort", { which }), step("restart", { who }), step("overtake", { who }));
  const steps = swarm([call, call, flow, flow, time, fault, step("finish", { which }), rare], 60);
  const limits = fc.record({ callsMax: small(6), servingMax: small(6), timeoutMs: fc.constant(700) });
  const property = fc.property(steps, limits, origins, async (plan, options, origin) => {
    const network = new HandNetwork(origin);
    const { clock } = network;
    const nodes = Object.fromEntries(["a", "b", "s"].map((id) => [id, createRpc(network.host(id), options)]));
    const [calls, running, restarted] = [[], [], new Set()];
    const handler = (request, serving) => {
      const made = calls[request];
      made.ranAt.push(clock.now());
      assert.equal(serving.from, made.who);
      const answer = () => {
        made.answeredAt ??= clock.now();
        if (made.fails) throw Object.assign(new Error(request), { code: "ERR_MINE" });
        return request;
      };
      if (made.style === "now") return answer();
      const { signal } = serving;
      return new Promise((finish) => running.push({ made, signal, finish, at: clock.now() })).then(answer);
    };
    for (const name of ["once", "often"]) nodes.s.serve(textMethod(name), handler, { once: name === "once" });
    const pending = (id) => calls.filter((made) => made.who === id && made.outcome === undefined);
    const actions = {
      call({ timeoutMs, retryMs, ...how }) {
        const request = `${calls.length}`;
        const isTooMany = pending(how.who).length >= options.callsMax;
        const waitMs = timeoutMs ?? options.timeoutMs;
        const made = {
          ...how,
          retryMs,
          request,
          isTooMany,
          waitMs,
          at: clock.now(),
          ranAt: [],
          stop: new AbortController(),
        };
        calls.push(made);
        const end = (outcome, result) => Object.assign(made, { outcome, result, endedAt: clock.now() });
        nodes[how.who]
          .call("s", textMethod(how.method), request, { timeoutMs, retryMs, signal: made.stop.signal })
          .then(
            (response) => end("answered", response),
            (error) => end(error.remoteCode ?? error.code, error),
          );
      },
      finish: (next) => take(running, next.which)?.finish(),
      abort: (next) => calls[next.which % calls.length]?.stop.abort({ code: "aborted" }),
      restart({ who: id }) {
        nodes[id][Symbol.dispose]();
        restarted.add(id);
        clock.pass(1);
        nodes[id] = createRpc(network.host(id), options);
      },
    };
    /** A new process calls, and then the last request of the process before it arrives. */
    actions.overtake = async ({ who: id }) => {
      const how = { who: id, method: "often", style: "later", fails: false };
      const runningCall = async () => {
        await network.calm();
        return running.find(({ made, signal }) => made === calls.at(-1) && !signal.aborted);
      };
      await network.calm();
      actions.call(how);
      const first = await runningCall();
      actions.call(how);
      actions.restart({ who: id });
      await settled();
      actions.call(how);
      network.hadFault = true;
      network.flying.reverse();
      await network.calm();
      const latest = running.find(({ made }) => made === calls.at(-1));
      if (first === undefined || latest === undefined) return;
      situations.reach("a request of an earlier process");
      assert.ok(!latest.signal.aborted, "a late request has ended the calls of the new process");
    };
    const check = () => {
      for (const { outcome, result, request, at, waitMs, endedAt, ranAt, ...made } of calls) {
        if (made.method === "once") assert.ok(ranAt.length <= 1, "executed twice");
        situations.reach("executed twice", ranAt.length > 1);
        assert.equal(outcome === "ERR_TOO_MANY_CALLS", made.isTooMany);
        if (outcome === undefined) assert.ok(clock.now() < at + waitMs + 4 && !made.stop.signal.aborted);
        else situations.reach(outcome);
        assert.equal(getEventListeners(made.stop.signal, "abort").length, outcome === undefined ? 1 : 0);
        if (outcome === "ERR_CALL_TIMEOUT") assert.ok(endedAt >= at + waitMs);
        if (outcome === "answered") assert.ok(result === request && !made.fails && ranAt.length > 0);
        if (outcome === "ERR_MINE") assert.ok(made.fails && result.remoteMessage === request);
        situations.reach(
          "a stored answer",
          made.method === "once" && outcome === "answered" && endedAt > made.answeredAt,
        );
      }
      for (const { made, signal, at } of running) {
        situations.reach("a handler is aborted", signal.aborted);
        if (clock.now() >= at + made.waitMs) assert.ok(signal.aborted);
        else if (made.outcome === undefined) assert.ok(!signal.aborted || restarted.has(made.who));
        else if (!network.hadFault && network.flying.length === 0 && made.ranAt.length === 1)
          assert.ok(signal.aborted || made.outcome === "ERR_OVERLOADED", "the handler works for no caller");
      }
      for (const id of ["a", "b"]) assert.equal(nodes[id].metrics().calls, pending(id).length);
      assert.ok(running.filter(({ signal }) => !signal.aborted).length <= options.servingMax);
      // The gauge includes waiting answers. They take no handler's place, or one slow caller could shut out all others.
      if (!network.isClogged) assert.ok(nodes.s.metrics().serving <= options.servingMax);
    };
    await play(network, plan, actions, check);
    // A call that is repeated gets an answer once the network works.
    const due = calls.filter(
      (made) =>
        !made.outcome &&
        (made.retryMs || !network.hadFault) &&
        !restarted.has(made.who) &&
        made.at + made.waitMs > clock.now() + 40,
    );
    for (const ms of [35, 800]) {
      await network.calm();
      for (const { finish } of running.splice(0)) finish();
      await network.calm();
      clock.pass(ms);
    }
    await network.calm();
    for (const { finish } of running.splice(0)) finish();
    clock.pass(800);
    await settled();
    check();
    assert.deepEqual(
      due.filter(({ outcome }) => outcome === "ERR_CALL_TIMEOUT"),
      [],
    );
    assert.deepEqual([nodes.s.metrics().serving, clock.waiting], [0, 0]);
    // The ids of a new process count from 1 again.
    await network.calm();
    actions.restart({ who: "a" });
    actions.call({ who: "a", method: "once", style: "now", fails: false });
    await network.calm();
    assert.equal(calls.at(-1).outcome, "answered");
    actions.call({ who: "a", method: "often", style: "later" });
    await network.calm();
    nodes.s[Symbol.dispose]();
    assert.ok(running.at(-1).signal.aborted, "a handler outlives its server");
  });
  await fc.assert(property, { numRuns: depth(100) });
  t.deepEqual(isShort ? [] : situations.missed, []);
});

test("a reader gets each byte once and in order, at any pace, and a stream leaves nothing behind", async (t) => {
  const situations = new Situations(
    "complete",
    "resumed",
    "stopped halfway",
    "interrupted",
    "refused",
    "aborted",
  );
  const content = Buffer.from(Array.from({ length: 700 }, (_, i) => (i * 7_919) >>> 3));
  const fetch = step("fetch", { who, offset: fc.constantFrom(0, 0, 333, 700) });
  const read = step("read", { which, pieces: small(6) });
  const rare = step("stop", { which, aborts: fc.boolean() });
  const steps = swarm([fetch, read, read, flow, step("rest"), time, fault, rare], 50);
  const limits = fc.record({
    windowBytes: fc.constantFrom(100, 130, 400),
    chunkBytes: fc.constantFrom(50, 20),
    silenceMs: fc.constant(100),
    resumesMax: fc.constantFrom(1, 2, 5),
    outgoingMax: fc.constantFrom(2, 64, 64),
  });
  const property = fc.property(
    steps,
    limits,
    origins,
    fc.constantFrom(7, 21, 33, 39, 40, 44, 50, 200),
    async (drawn, options, origin, pieceBytes) => {
      // A third of the networks have no faults at all.
      const plan = drawn.filter(
        ({ name }) => pieceBytes % 3 > 0 || !["lose", "delay", "clog", "pass"].includes(name),
      );
      const network = new HandNetwork(origin);
      const nodes = Object.fromEntries(
        ["a", "b", "s"].map((id) => [id, createStreams(network.host(id), options)]),
      );
      let [sources, opened] = [0, 0];
      nodes.s.offer("x", function* (offset) {
        sources++;
        situations.reach("resumed", ++opened > readers.length);
        try {
          for (let at = offset; at < content.length; at += pieceBytes)
            yield content.subarray(at, at + pieceBytes);
        } finally {
          sources--;
        }
      });
      const readers = [];
      const readOn = async (reader, pieces) => {
        if (reader === undefined || reader.outcome || reader.isReading) return;
        reader.isReading = true;
        try {
          for (let i = 0; i < pieces && !reader.outcome; i++) {
            const { done, value } = await reader.stream.next();
            if (done) reader.outcome = reader.at === content.length ? "complete" : "cut off";
            else if (!content.subarray(reader.at, reader.at + value.length).equals(value))
              reader.outcome = "wrong bytes";
            else reader.at += value.length;
          }
        } catch (error) {
          // A stream is interrupted only after all its attempts at one offset have failed. They begin an overlap before it.
          const attempts = network.sent.filter(
            ({ message }) =>
              message.name === "x" &&
              message.offset <= reader.at &&
              reader.at - message.offset <= Math.ceil(options.windowBytes / 8),
          );
          const isGivenUp = network.hadFault && attempts.length >= options.resumesMax;
          if (error.code === "ERR_STREAM_INTERRUPTED" && isGivenUp && error.offset === reader.at)
            reader.outcome = "interrupted";
          else
            reader.outcome =
              error.remoteCode === "ERR_OVERLOADED" && options.outgoingMax === 2 ? "refused" : `${error}`;
        }
        reader.isReading = false;
      };
      const actions = {
        fetch({ who: id, offset }) {
          if (readers.length === 4) return;
          const stop = new AbortController();
          readers.push({
            at: offset,
            stop,
            stream: nodes[id].fetch("s", "x", { offset, signal: stop.signal }),
          });
          void readOn(readers.at(-1), 1);
        },
        read: (next) => void readOn(readers[next.which % readers.length], next.pieces),
        async stop(next) {
          const reader = readers[next.which % readers.length];
          if (next.aborts) return reader?.stop.abort("aborted");
          if (reader === undefined || reader.outcome || reader.isReading) return;
          reader.outcome = "stopped halfway";
          await reader.stream.return();
        },
        /** Time passes while the network works, so that only the readers are slow. */
        async rest() {
          for (let round = 0; round < 7; round++) {
            await network.calm();
            network.clock.pass(50);
          }
          await network.calm();
        },
      };
      const check = () => {
        for (const { outcome } of readers) if (outcome) situations.reach(outcome);
        assert.ok(sources <= options.outgoingMax);
      };
      await play(network, plan, actions, check);
      // Some networks go on to lose a message now and then.
      for (let count = 1; count <= 60 && pieceBytes % 2 === 0; count++) {
        for (const reader of readers) void readOn(reader, Infinity);
        if (count % 6 === 0) network.lose({ which: 0 });
        network.deliver({ count: 1 });
        await settled();
      }
      for (let round = 0; round < 12; round++) {
        for (const reader of readers) void readOn(reader, Infinity);
        await network.calm();
        network.pass({ ms: 50 });
      }
      check();
      assert.ok(
        readers.every(({ outcome, stop }) => outcome && getEventListeners(stop.signal, "abort").length === 0),
      );
      const left = Object.values(nodes).flatMap((node) => Object.values(node.metrics()));
      assert.deepEqual([sources, network.clock.waiting, ...left], [0, 0, 0, 0, 0, 0, 0, 0]);
    },
  );
  await fc.assert(property, { numRuns: 80 });
  t.deepEqual(isShort ? [] : situations.missed, []);
});

test("each task ends, runs at most attemptsMax times, and counts as done only if it has run", async (t) => {
  const situations = new Situations(
    ...["done", "ERR_MINE", "ERR_QUEUE_FULL", "ERR_WORKER_LOST", "ERR_TASK_LOST", "ERR_TRANSPORT_CLOSED"],
    "executed twice",
  );
  const push = step("push", { who, fails: fc.boolean() });
  const restart = step("restart", { id: fc.constantFrom("a", "v", "w") });
  const steps = swarm([push, push, flow, step("calm"), time, fault, step("finish", { which }), restart], 60);
  const limits = fc.record({
    policy: fc.constantFrom("fair", "least-loaded"),
    attemptsMax: small(3),
    queueMax: small(5),
    credit: small(3),
    leaseMs: fc.constant(300),
  });
  const property = fc.property(steps, limits, origins, async (plan, options, origin) => {
    const network = new HandNetwork(origin);
    const [tasks, running] = [[], []];
    const handler = (id) => async (number, from) => {
      const task = tasks[number];
      task.runs++;
      await new Promise((finish) => running.push({ id, from, finish }));
      task.hasRun = from === task.who;
      if (task.fails) throw Object.assign(new Error(number), { code: "ERR_MINE" });
    };
    const start = (id) =>
      id < "v"
        ? createPusher(network.host(id), text, options)
        : createWorker(network.host(id), text, ["a", "b"], handler(id), options);
    const nodes = Object.fromEntries(["a", "b", "v", "w"].map((id) => [id, start(id)]));
    const actions = {
      push(next) {
        const task = {
          ...next,
          runs: 0,
          isTooMany: nodes[next.who].metrics().tasksWaiting >= options.queueMax,
        };
        nodes[next.who].push(`${tasks.push(task) - 1}`).then(
          () => Object.assign(task, { outcome: "done" }),
          (error) => Object.assign(task, { outcome: error.remoteCode ?? error.code }),
        );
      },
      finish: (next) => take(running, next.which)?.finish(),
      calm: () => network.calm(),
      async pass({ ms }) {
        for (let left = ms; left > 0; left -= 100) {
          if (options.queueMax % 2 === 0 && !network.isClogged) await network.calm();
          network.pass({ ms: Math.min(left, 100) });
        }
      },
      async restart({ id }) {
        await (nodes[id][Symbol.asyncDispose] ?? nodes[id][Symbol.dispose])();
        running.push(...running.splice(0).filter((one) => one.id !== id));
        network.hadFault = true;
        network.clock.pass(1);
        nodes[id] = start(id);
      },
    };
    const check = () => {
      for (const { outcome, runs, hasRun, fails, isTooMany } of tasks) {
        if (outcome) situations.reach(outcome);
        situations.reach("executed twice", runs > 1);
        assert.ok(runs <= (network.hadFault ? options.attemptsMax : 1));
        assert.equal(outcome === "ERR_QUEUE_FULL", isTooMany);
        if (outcome === "done" || outcome === "ERR_MINE")
          assert.ok(hasRun && fails === (outcome === "ERR_MINE"));
        if (outcome?.endsWith("_LOST")) assert.ok(network.hadFault, "a slow task counts as lost");
      }
      for (const id of ["a", "b"]) {
        const { tasksWaiting, tasksHandedOut } = nodes[id].metrics();
        assert.equal(
          tasksWaiting + tasksHandedOut,
          tasks.filter((task) => task.who === id && !task.outcome).length,
        );
        const held = running.filter((one) => one.from === id && one.id === "v");
        assert.ok(network.hadFault || held.length <= options.credit);
      }
    };
    await play(network, plan, actions, check);
    for (let round = 0; tasks.some(({ outcome }) => !outcome); round++) {
      assert.ok(round < 30, "a task never ends");
      await network.calm();
      for (const { finish } of running.splice(0)) finish();
      await network.calm();
      network.pass({ ms: 100 });
      await settled();
      check();
    }
    for (const node of Object.values(nodes)) await (node[Symbol.asyncDispose] ?? node[Symbol.dispose])();
    assert.equal(network.clock.waiting, 0);
  });
  await fc.assert(property, { numRuns: 80 });
  t.deepEqual(isShort ? [] : situations.missed, []);
});
