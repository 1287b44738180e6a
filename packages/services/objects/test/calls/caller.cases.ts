// The node that makes a call. The test plays the other nodes and the clock.
import { deepEqual, equal } from "node:assert/strict";
import { BusyError, TimeoutError } from "@coterie/host";
import test from "ava";
import { isMessage } from "../../src/core/calls/messages.ts";
import { failed, returned } from "../../src/core/calls/outcome.ts";
import { Counters } from "../../src/core/counters.ts";
import { Placement } from "../../src/core/placement.ts";
import { ObjectLimitError } from "../../src/index.ts";
import { Caller } from "../../src/node/calls/caller.ts";
import { InnerCalls } from "../../src/node/calls/inner-calls.ts";
import { manualClock, settled } from "../support/clock.ts";

const member = (id, session = id, version = 1, isLeaving = false) => ({
  ...{ id, session, isLeaving, seen: 0, workflows: new Set(), held: new Set() },
  versions: new Map([["box", version]]),
});

function scene(options = {}, queued = undefined) {
  const [clock, sent, stop, store] = [manualClock(), [], new AbortController(), { revision: 5 }];
  const registry = {
    crashed: [],
    revision: 3,
    knows: () => true,
  };
  const parts = {
    ...{ host: { clock }, store, stopped: stop.signal, session: "own", counters: new Counters(), warn() {} },
    wiring: { demand() {} },
    types: new Map([["box", { version: 1 }]]),
    options: { timeoutMs: 30_000, queueMax: 9, callsMax: 9, leaseMs: 3_000, ...options },
  };
  const caller = new Caller(parts, registry, (node, message, how) => {
    if (queued) how?.watcher.queued(queued);
    equal(isMessage(message), true);
    sent.push({ ...message, node });
  });
  const place = (...members) => {
    registry.placement = new Placement(new Map(members.map((one) => [one.id, one])));
    caller.onPlacement();
  };
  place(member("a"));
  const requests = () => sent.filter(({ kind }) => kind === "call");
  const answer = (verdict, { attempt } = requests().at(-1)) =>
    caller.receive({ session: "own", attempt, ...verdict });
  /** Returns a function that tells how the call has ended. */
  const call = (name = "x", wait = {}, origin = undefined) => {
    let ending = "waiting";
    caller.call("box", name, "add", [1], wait, origin).then(
      (value) => (ending = value),
      (error) => (ending = `${error.name} ${error.mayCommit}`),
    );
    return () => settled().then(() => ending);
  };
  return { clock, sent, stop, store, registry, caller, place, requests, answer, call };
}

const done = (value, revision = 1) => ({ kind: "done", outcome: returned(0, `${value}`), revision });
const rejected = (error) => ({ kind: "rejected", outcome: failed(error) });

test("caller: after any responses, a call is a retry exactly if an attempt may have had an effect, and its error says so", async (t) => {
  const events = ["unknown", "redirected", "busy", "limit", "restart", "stale", "foreign", "done"];
  const stories = events.flatMap((a) => events.flatMap((b) => events.map((c) => [a, b, c])));
  for (const story of stories) {
    const { clock, caller, place, requests, answer, call } = scene();
    const ending = call("x", { id: "mine", ageMs: 7, timeoutMs: 9_000 });
    let [isRetry, wanted, count, session, passedMs] = [false, undefined, 1, "a", 0];
    for (const event of story) {
      if (event === "restart") session += "'";
      if (event === "stale")
        for (const old of requests().slice(0, -1)) answer(rejected(new ObjectLimitError("")), old);
      else if (event === "foreign") answer({ ...done(0), session: "earlier" });
      else if (event === "restart") place(member("a", session));
      else if (event === "done") answer(done(42));
      else if (event === "busy") answer(rejected(new BusyError("")));
      else if (event === "limit") answer(rejected(new ObjectLimitError("")));
      else answer({ kind: event, version: 1 });
      const before = passedMs;
      clock.pass(100);
      passedMs += 100;
      if (session === "a'''") wanted ??= "OutcomeUnknownError true";
      if (event === "done") wanted ??= 42;
      if (event === "limit") wanted ??= isRetry ? "OutcomeUnknownError true" : "ObjectLimitError false";
      if (event === "busy" && !isRetry) wanted ??= "BusyError false";
      const repeats = wanted === undefined && event !== "stale" && event !== "foreign";
      isRetry ||= event === "unknown" || event === "restart";
      count += Number(repeats);
      equal(requests().length, count, `${story}`);
      if (!repeats) continue;
      const { timeoutMs, ...last } = requests().at(-1);
      deepEqual(
        [last.isRetry, last.attempt, last.number, last.to, last.id, last.ageMs, last.since],
        [isRetry, count, 1, session, "mine", 7, 5],
      );
      equal(timeoutMs <= 9_000 - before && timeoutMs >= 9_000 - passedMs, true);
    }
    if (wanted === undefined) {
      // The time runs out between two attempts.
      answer({ kind: "redirected", version: 1 });
      place();
      clock.pass(9_000);
    }
    deepEqual([await ending(), caller.size], [wanted ?? `TimeoutError ${isRetry}`, 0], `${story}`);
  }
  t.is(stories.length, 512);
});

test("caller: a request has the lowest waiting number of its object, and the highest revision from before its call", (t) => {
  const { clock, store, registry, requests, answer, call } = scene();
  for (const name of "xyxx") call(name);
  const [first, other, second, third] = requests();
  answer(done(1, 20), second);
  answer(done(1, 8), other);
  call("x");
  answer({ kind: "unknown" }, third);
  clock.pass(10);
  answer(done(1), first);
  store.revision = 30;
  call("x");
  registry.revision = 40;
  call("y");
  t.deepEqual(
    requests().map(({ name, number, floor, since }) => `${name} ${number} ${floor} ${since}`),
    ["x 1 1 5", "y 2 2 5", "x 3 1 5", "x 4 1 5", "x 5 1 20", "x 4 1 5", "x 6 4 30", "y 7 7 40"],
  );
});

test("caller: each waiting call is probed, and leaves a listed node only after it was misplaced at two probes in a row", async (t) => {
  const { clock, sent, place, answer, call } = scene();
  const tell = () =>
    sent
      .splice(0)
      .map(({ kind, node, attempt, isRetry }) => `${kind} ${node} ${attempt}${isRetry ? "!" : ""}`);
  const [staying, leaving] = [[member("a")], [member("a", "a", 1, true), member("b")]];
  call("x");
  clock.pass(200);
  const ending = call("y");
  tell();
  for (const members of [staying, leaving, staying, leaving]) {
    place(...members);
    clock.pass(500);
    t.deepEqual(tell(), ["probe a 1", "probe a 2"]);
  }
  clock.pass(500);
  clock.pass(500);
  t.deepEqual(tell(), ["probe a 1", "probe a 2", "call b 3!", "call b 4!"]);
  answer(done(1), { attempt: 2 });
  place(member("a"), member("b", "b", 1, true));
  clock.pass(500);
  t.deepEqual([tell(), await ending()], [["probe b 3", "probe b 4"], "waiting"]);
});

test("caller: a call waits for a node with the version of the state, and a timeout says what is known", async (t) => {
  const { clock, place, requests, answer, call } = scene();
  const sent = call("x", { timeoutMs: 1_000 });
  const refused = call("y", { timeoutMs: 1_000 });
  answer({ kind: "redirected", version: 2 });
  const unsure = call("z", { timeoutMs: 1_000 });
  answer({ kind: "unknown" });
  clock.pass(10);
  answer({ kind: "redirected", version: 2 });
  const patient = call("w", { timeoutMs: 1e9 });
  t.is(requests().at(-1).timeoutMs, 600_000);
  answer({ kind: "redirected", version: 2 });
  clock.pass(1_000);
  t.deepEqual(
    [await sent(), await refused(), await unsure()],
    ["TimeoutError true", "ObjectVersionError false", "TimeoutError true"],
  );
  place(member("a"), member("b", "b", 2));
  answer({ kind: "redirected", version: 1 });
  clock.pass(500);
  t.like(requests().slice(-2), Array(2).fill({ name: "w", node: "b", version: 2, isRetry: false }));
  answer(done(3));
  t.is(await patient(), 3);
});

test("caller: only three nodes that have failed and stayed away end a call", async (t) => {
  for (const [sessions, afterMs, wanted] of [
    [["a1", "a2", "a3"], 0, "OutcomeUnknownError true"],
    [["b1", "c1", "d1"], 1_500, "OutcomeUnknownError true"],
    [["b1", "c1", "d1", "e1"], 1_499, "waiting"],
    [["b1", "a", "b1", "a", "b1"], 1_500, "waiting"],
    [["own", "b1", "c1"], 1_500, "waiting"],
    [["b1", "a c1", "a d1"], 1_500, "waiting"],
  ]) {
    const { clock, place, call } = scene();
    const ending = call();
    for (const list of sessions) {
      clock.pass(afterMs);
      // All nodes but the last are leaving, so they get no call.
      place(...list.split(" ").map((one, i, all) => member(one[0], one, 1, i < all.length - 1)));
    }
    t.is(await ending(), wanted, `${sessions}`);
  }
});

test("caller: each way in which a call ends frees its place", async (t) => {
  const { clock, stop, caller, requests, answer, call } = scene({ queueMax: 2, callsMax: 3 });
  for (const end of [
    (abort) => abort.abort(),
    () => clock.pass(100),
    (_, request) => answer(done(1), request),
    (_, request) => {
      answer({ kind: "unknown" }, request);
      clock.pass(10);
      answer(rejected(new ObjectLimitError("")));
    },
  ]) {
    const abort = new AbortController();
    const count = requests().length;
    for (const name of "xxy") call(name, { signal: abort.signal, timeoutMs: 100 });
    t.deepEqual([await call("x")(), await call("z")()], Array(2).fill("BusyError false"));
    const own = requests().slice(count);
    t.deepEqual([own.length, own[1].floor], [3, own[0].number]);
    for (const request of own) end(abort, request);
    for (const request of own) answer(done(1), request);
    t.is(caller.size, 0);
  }
  const count = requests().length;
  t.is(await call("x", { signal: AbortSignal.abort(new RangeError()) })(), "RangeError undefined");
  const [open] = [call("x"), call("x")];
  t.is(await call("x")(), "BusyError false");
  stop.abort();
  caller.close();
  t.deepEqual([await open(), await call("x")()], ["StoppedError true", "StoppedError false"]);
  t.deepEqual([caller.size, clock.timers.size, requests().length], [0, 0, count + 2]);
});

test("caller: a withdrawn call of a method is never sent again, and tells whether it may have had an effect", async (t) => {
  for (const [before, after, wanted] of [
    [undefined, rejected(new TimeoutError("")), "TimeoutError false"],
    [undefined, { kind: "redirected", version: 1 }, "TimeoutError false"],
    [undefined, { kind: "redirected", version: 2 }, "TimeoutError false"],
    [undefined, { kind: "unknown" }, "TimeoutError true"],
    [undefined, done(4), 4],
    [{ kind: "redirected", version: 1 }, undefined, "TimeoutError false"],
    [{ kind: "unknown" }, undefined, "TimeoutError true"],
  ]) {
    const { clock, sent, stop, requests, answer, call } = scene();
    const origin = new InnerCalls(clock, "box/outer", undefined, clock.now() + 10_000);
    const ending = call("x", {}, origin);
    if (before) answer(before);
    void origin.withdraw(stop.signal);
    if (after) {
      // The first probe may be lost.
      clock.pass(500);
      t.deepEqual(
        sent.slice(1).map(({ withdraw }) => withdraw),
        [true, true],
      );
      answer(after);
    }
    clock.pass(after ? 500 : 0);
    t.deepEqual(
      [await ending(), requests().length, origin.mayCommit, origin.returned],
      [wanted, 1, wanted === "TimeoutError true", Number(wanted === 4)],
    );
  }
});

test("caller: the call of a method must begin in time, unless that method has returned", async (t) => {
  const { clock, sent, requests, answer, call } = scene();
  const origin = new InnerCalls(
    clock,
    "box/outer",
    { chain: ["box/first"], session: "s", number: 1 },
    clock.now() + 1_000,
  );
  const abort = new AbortController();
  call("x", { signal: abort.signal }, origin);
  abort.abort();
  t.like(sent, [
    { startMs: 900, chain: ["box/first", "box/outer"] },
    { kind: "probe", attempt: 1, withdraw: true },
  ]);
  const ending = call("x", {}, origin);
  answer({ kind: "redirected", version: 1 });
  clock.pass(10);
  origin.hasSucceeded = true;
  answer(rejected(new TimeoutError("")));
  t.deepEqual(
    requests().map(({ startMs, isRetry }) => [startMs, isRetry]),
    [900, 900, 890, undefined].map((ms) => [ms, false]),
  );
  const refused = call("x", {}, origin);
  answer(rejected(new ObjectLimitError("")));
  call("x", { timeoutMs: 5 }, origin);
  clock.pass(5);
  t.deepEqual(
    [await ending(), await refused(), sent.at(-1).kind],
    ["waiting", "ObjectLimitError false", "call"],
  );
  const deep = (length) =>
    call("x", {}, new InnerCalls(clock, "box/a", { chain: Array(length).fill("box/b") }, 0))();
  t.deepEqual([await deep(30), await deep(31)], ["waiting", "CallCycleError false"]);
});

test("caller: the calls of a method have the same ids when it runs again, and no two calls share an id", (t) => {
  const idsOf = (object, request) => {
    const { clock, requests, call } = scene();
    const origin = new InnerCalls(clock, object, { chain: [], ...request }, 0);
    for (const [name, wait] of [["x"], ["x"], ["y"], ["x", { caller: 1 }]]) call(name, wait, origin);
    call("x", { id: "chosen" }, origin);
    t.is(requests().at(-1).id, "chosen");
    return requests()
      .slice(0, -1)
      .map(({ id }) => id);
  };
  const outers = [
    ["box/a", { session: "s", number: 1 }],
    ["box/a", { session: "s", number: 2 }],
    ["box/a", { session: "t", number: 1 }],
    ["box/a", { session: "s", number: 1, id: "one" }],
    ["box/a", { session: "s", number: 1, id: "two" }],
    ["box/b", { session: "s", number: 1, id: "one" }],
  ];
  t.is(new Set(outers.flatMap((outer) => idsOf(...outer))).size, 24);
  t.deepEqual(idsOf(...outers[0]), idsOf(...outers[0]));
  t.deepEqual(idsOf(...outers[3]), idsOf("box/a", { session: "t", number: 9, id: "one" }));
});

test("caller: a node limits the size of the arguments of its waiting calls [slow]", async (t) => {
  const { caller, sent, clock } = scene({ queueMax: 99, callsMax: 99 });
  const [large, errors] = ["x".repeat(4_000_000), []];
  const call = (argument) =>
    caller.call("box", "a", "add", [argument]).catch(({ name }) => errors.push(name));
  for (let i = 0; i < 68; i++) void call(large);
  await call(large + large.slice(0, 194_302));
  t.deepEqual([sent.length, errors], [67, ["BusyError", "ObjectLimitError"]]);
  clock.pass(30_000);
  void call(large);
  t.is(caller.size, 1);
});

test("caller: a call that ends in the outbox is taken back, and had no effect", async (t) => {
  for (const isUnsent of [true, false]) {
    const { clock, call } = scene({}, { withdraw: () => isUnsent });
    const ending = call("x", { timeoutMs: 100 });
    clock.pass(200);
    t.is(await ending(), `TimeoutError ${!isUnsent}`);
  }
});
