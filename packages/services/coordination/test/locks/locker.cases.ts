// How a node gets and loses locks when commands and their answers are late, lost or refused.
import { deepEqual, ok } from "node:assert/strict";
import { BusyError, StoppedError, TimeoutError } from "@coterie/host";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { sleep } from "@coterie/simulation/test/waiting";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { endOf, laggingNodes, lowerLimits, never } from "../support/lagging-nodes.ts";

const forever = { timeoutMs: Number.POSITIVE_INFINITY };
const untilAborted = ({ signal }) => new Promise((resolve) => signal.addEventListener("abort", resolve));

/** Holds a lock until `release` is called. */
function hold(node, name, options) {
  const { promise, resolve } = Promise.withResolvers();
  const held = { release: resolve };
  held.ending = endOf(node.withLock(name, (holding) => Object.assign(held, holding) && promise, options));
  return held;
}

test("work runs only while the group counts its node as the holder, and every lock becomes free", async (t) => {
  const situations = new Situations(
    "done",
    "LockBusyError",
    "LockTimeoutError",
    "LockLostError",
    "AbortError",
  );
  await forEachSeed(20, async ({ pick, isLikely }) => {
    const { clock, log, a, b, until } = await laggingNodes();
    const [running, faults] = [new Set(), []];
    const late = () => isLikely(0.15) && sleep({ clock }, pick([10, 400, 1_900]));
    Object.assign(log, {
      delayMs: () => pick([0, 0, 20]),
      fails: () => isLikely(0.05),
      before: late,
      after: late,
    });
    const work = async (holding) => {
      const { name, token, signal } = holding;
      for (const other of running)
        if (other.name === name && !other.signal.aborted)
          faults.push(`${token} has begun during ${other.token}`);
      if (signal.aborted) faults.push(`${token} has begun after its end`);
      running.add(holding);
      await sleep({ clock }, pick([1, 100, 1_500]));
      running.delete(holding);
    };
    const use = async (node) => {
      for (let i = 0; i < 5; i++) {
        const stop = new AbortController();
        if (isLikely(0.2)) void sleep({ clock }, pick([1, 300])).then(() => stop.abort());
        if (isLikely(0.15)) node.endSession(pick([a, b]).session ?? 0).catch(() => {});
        const options = { signal: stop.signal, timeoutMs: pick([undefined, undefined, 0, 500]) };
        situations.reach(await endOf(node.withLock(pick(["x", "x", "y"]), work, options)));
      }
    };
    await until(Promise.all([a, a, b, b].map(use)));
    Object.assign(log, { fails: () => false, before() {}, after() {} });
    await clock.pass(7_000);
    deepEqual([faults, (await until(a.locks())).locks], [[], []]);
    ok((await until(a.sessions())).sessions.length === 2);
  });
  t.deepEqual(situations.missed, []);
});

test("a grant that arrives after its session has ended is not used, as an answer or from the log", async (t) => {
  const { a, b, log, clock, expire } = await laggingNodes();
  const answer = Promise.withResolvers();
  // Like a client, this node has only the answer.
  const { granted } = a.listener;
  a.listener.granted = () => {};
  log.after = ({ type }, member) => type === "acquire" && member === a.log && answer.promise;
  const [first, { session }] = [hold(a, "x"), a];
  await clock.pass(0);
  const second = hold(b, "x");
  await expire(a);
  await clock.pass(1_000);
  answer.resolve();
  granted({ session, request: 1, token: 1 });
  await clock.pass(0);
  t.deepEqual([a.session > session, first.token, second.token], [true, undefined, 2]);
  second.release();
  await clock.pass(1_000);
  t.is(first.token, 3, "the next renewal reports the grant");
});

test("a lock whose lease ends between its grant and its work is given back", async (t) => {
  const { a, clock, until } = await laggingNodes();
  const { granted } = a.listener;
  a.listener.granted = (grant) => {
    granted(grant);
    clock.time += 2_800;
  };
  t.is(await until(endOf(a.withLock("x", () => t.fail()))), "LockLostError");
  await clock.pass(0);
  t.deepEqual((await a.locks()).locks, []);
});

test("a lock that was lost with its session is not requested again while its work is stopping", async (t) => {
  const { a, b, clock, until, expire, sent } = await laggingNodes();
  const held = hold(a, "x");
  await clock.pass(0);
  await expire(a);
  await clock.pass(2_000);
  t.deepEqual([held.signal.reason.name, sent("acquire").length], ["LockLostError", 1]);
  t.is(await until(endOf(b.withLock("x", () => {}, { timeoutMs: 0 }))), "done");
  held.release();
  t.is(await until(held.ending), "LockLostError");
});

test("a request that finds its session ended is sent in the next one at once, with its options", async (t) => {
  const { a, clock, expire, sent } = await laggingNodes();
  await expire(a);
  const held = hold(a, "x", { holders: Number.POSITIVE_INFINITY, delayMs: 70 });
  await clock.pass(0);
  t.is(held.token, 1);
  t.like(sent("acquire")[1], { session: a.session, places: Number.MAX_SAFE_INTEGER, delayMs: 70 });
});

test.serial("requests beyond the limits wait for room, unless they may not wait", async (t) => {
  lowerLimits(t, { manyRequestsMax: 2 });
  const { a, clock, until } = await laggingNodes();
  const all = [..."xyz"].map((name) => hold(a, name));
  t.is(await until(endOf(a.withLock("w", never, { timeoutMs: 0 }))), "FullError");
  t.deepEqual(
    all.map(({ token }) => token),
    [1, 2, undefined],
  );
  // The default timeout starts again with each grant, also of another lock.
  const last = hold(a, "last");
  for (const i of [0, 1]) {
    await clock.pass(4_000);
    all[i].release();
  }
  await clock.pass(1_000);
  t.deepEqual([all[2].token, last.token], [3, 4]);
});

test.serial("a request that was given up before its refusal is not sent again", async (t) => {
  lowerLimits(t, { manyRequestsMax: 0 });
  const { a, until, sent } = await laggingNodes();
  const stop = new AbortController();
  const { ending } = hold(a, "x", { signal: stop.signal });
  stop.abort();
  t.deepEqual([await until(ending), sent("acquire").length], ["AbortError", 1]);
});

test("grants of other locks do not extend the wait for a busy lock, and a call that may not wait has a timeout", async (t) => {
  const { a, b, clock, log, until } = await laggingNodes();
  hold(b, "x");
  const waiting = hold(a, "x").ending.then((ending) => [ending, clock.now()]);
  await clock.pass(5_000);
  await until(a.withLock("y", () => {}));
  t.deepEqual(await until(waiting), ["LockTimeoutError", 6_000]);
  log.before = ({ type }) => type === "acquire" && never();
  const since = clock.now();
  const hasty = hold(a, "y", { timeoutMs: 0 }).ending.then((ending) => [ending, clock.now() - since]);
  t.deepEqual(await until(hasty), ["LockTimeoutError", 2_000]);
});

test("a renewal ends a request whose release was lost, but none that was made after the renewal", async (t) => {
  const { a, log, clock, until } = await laggingNodes();
  log.fails = ({ type }) => type === "release";
  await until(a.withLock("lost", () => {}));
  log.before = ({ type }) => type === "keep-alive" && sleep({ clock }, 100);
  await clock.pass(1_050);
  hold(a, "new");
  await clock.pass(100);
  t.deepEqual((await a.locks()).names, ["new"]);
});

test("work that ends after the lease fails with its own error as the cause, and does not wait for the release", async (t) => {
  const own = new Error("own");
  for (const [end, cause] of [
    [() => "result", undefined],
    [() => Promise.reject(own), own],
  ]) {
    const { a, log, clock, until } = await laggingNodes();
    const work = async (holding) => {
      log.before = never;
      await untilAborted(holding);
      return end();
    };
    const error = await until(
      a.withLock("x", work).catch((thrown) => Object.assign(thrown, { at: clock.now() })),
    );
    t.deepEqual([error.name, error.cause, error.at], ["LockLostError", cause, 2_700]);
  }
  // A suspended process has not seen its timer yet.
  const { a, clock, until } = await laggingNodes();
  t.is(await until(endOf(a.withLock("x", () => (clock.time += 2_700)))), "LockLostError");
});

test("a lock is free when its call has ended, and the caller's signal reaches the work", async (t) => {
  const { a, log, until } = await laggingNodes();
  log.delayMs = () => 10;
  const stop = new AbortController();
  const work = ({ signal }) => {
    stop.abort(new RangeError("enough"));
    signal.throwIfAborted();
  };
  const call = endOf(a.withLock("x", work, { signal: stop.signal }));
  t.deepEqual(
    await until(
      call.then((ending) => [ending, a.log.machine.query({ type: "locks", after: "", limit: 1 }).names]),
    ),
    ["RangeError", []],
  );
});

test("a leader starts again after a loss unless it was aborted, and warns only of errors of its own", async (t) => {
  const { a, clock, until, expire, warnings } = await laggingNodes();
  const stop = new AbortController();
  const errors = [(reason) => reason, (cause) => new Error("wrapped", { cause }), () => new Error("own")];
  const work = async (holding) => {
    await untilAborted(holding);
    if (errors.length === 1) stop.abort(new RangeError("enough"));
    throw errors.shift()(holding.signal.reason);
  };
  const leading = endOf(a.lead("x", work, { signal: stop.signal }));
  for (const _ of [1, 2, 3])
    await clock
      .pass(10)
      .then(() => expire(a))
      .then(() => clock.pass(1_000));
  t.deepEqual([await until(leading), errors, warnings.length], ["RangeError", [], 1]);
  t.regex(warnings[0], /Error: own/);
});

test("only a final error of the log stops a node, and then all its calls end", async (t) => {
  for (const [error, isFinal] of [
    [new BusyError("busy"), false],
    [new TimeoutError("late", { mayCommit: false }), false],
    [Object.assign(new Error("unknown"), { mayCommit: true }), false],
    [new StoppedError("stopped", { mayCommit: true }), true],
    [new RangeError("refused"), true],
  ]) {
    const { a, b, log, clock, until } = await laggingNodes();
    hold(b, "busy");
    const held = hold(a, "x");
    const calls = [a.withLock("busy", never, forever), a.files.watch("/").next()].map(endOf);
    log.before = ({ type }, member) => type === "keep-alive" && member === a.log && Promise.reject(error);
    await clock.pass(1_500);
    t.is(held.signal.reason, isFinal ? error : undefined);
    if (isFinal)
      t.deepEqual(
        await until(Promise.all([...calls, endOf(a.lead("busy", never))])),
        Array(3).fill(error.name),
      );
  }
});

test("a closing node keeps its locks until their work or its lease has ended, and begins no more", async (t) => {
  for (const [workMs, closedAt] of [
    [500, 500],
    [60_000, 2_700],
  ]) {
    const { a, b, clock, until } = await laggingNodes();
    const held = hold(a, "x");
    await clock.pass(0);
    void sleep({ clock }, workMs).then(held.release);
    const next = b.withLock("x", () => clock.now());
    const closed = Promise.all([a[Symbol.asyncDispose](), a[Symbol.asyncDispose]()]);
    t.deepEqual(
      [held.signal.reason.name, await endOf(a.withLock("y", never))],
      ["StoppedError", "StoppedError"],
    );
    t.is((await until(Promise.all([next, closed])))[0], closedAt);
    t.true(a.log.isClosed);
  }
});
