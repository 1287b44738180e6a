// A client's connection: sending again, silence, outcomes, and what keeps the process running.
import { AsyncLocalStorage } from "node:async_hooks";
import { getEventListeners } from "node:events";
import { StoppedError, sleep, TimeoutError } from "@coterie/host";
import { DiskFullError } from "@coterie/storage";
import test from "ava";
import { Access } from "../../../src/client-protocol/gateway/index.ts";
import { AccessDeniedError } from "../../../src/client-protocol/index.ts";
import { echo, gatewaysOf, never } from "../support/gateways.ts";

const numbers = (count) => Array.from({ length: count }, (_, i) => i);

test("open calls go to the next gateway in their order, also those beyond the window", async (t) => {
  const ran = [[], []];
  const { client, until, clock } = gatewaysOf(
    (_, i) => ({ note: { run: (n, call) => ran[i].push(n) && (i === 0 ? never(n, call) : n) } }),
    { count: 2 },
  );
  const one = client();
  const calls = Promise.all(numbers(700).map((n) => one.link.call("test.note", n)));
  await clock.pass(100);
  one.wire.cut();
  t.deepEqual(await until(calls), numbers(700));
  t.deepEqual(ran, [numbers(512), numbers(700)]);
});

test("mayCommit is false only if no gateway can have run the change", async (t) => {
  const refuse = () => Promise.reject(new TimeoutError("No leader.", { mayCommit: false }));
  const { client, failure, until, clock } = gatewaysOf({
    echo,
    refuse: { run: refuse },
    never: { run: never },
  });
  const change = { isChange: true, timeoutMs: 1_000 };
  const one = client();
  one.isDown = true;
  t.like(await failure(one.link.call("test.echo", 1, change)), { name: "TimeoutError", mayCommit: false });
  one.isDown = false;
  await until(one.link.call("ping", null));
  t.like(await failure(one.link.call("test.refuse", 1, change)), { message: "No leader.", mayCommit: false });
  t.like(await failure(one.link.call("test.never", 1, change)), { name: "TimeoutError", mayCommit: true });
  t.like(await failure(one.link.call("test.never", 1, { timeoutMs: 50 })), { mayCommit: false });

  // The first gateway's answer is lost, so the second one's refusal proves nothing.
  one.wire.loses = "answers";
  const resent = failure(one.link.call("test.refuse", 1, { isChange: true }));
  t.like(await resent, { message: "No leader.", mayCommit: true });

  const ends = numbers(513).map(() => one.link.call("test.never", 1, change).catch((error) => error));
  await clock.pass(10);
  one.link[Symbol.dispose]();
  const errors = await Promise.all(ends);
  t.like(errors[511], { name: "StoppedError", mayCommit: true });
  t.like(errors[512], { name: "StoppedError", mayCommit: false });
});

test("a client leaves a silent or stopping gateway, but not a slow one", async (t) => {
  const { client, until, clock } = gatewaysOf(
    (_, i) => ({
      echo,
      slow: { run: () => sleep(clock, 8_000) },
      stops: { run: () => (i === 1 ? Promise.reject(new StoppedError()) : i) },
    }),
    { count: 3 },
  );
  const one = client();
  await until(one.link.call("test.slow", null));
  t.is(one.link.node, "g0");
  one.wire.loses = "calls";
  t.is(await until(one.link.call("test.echo", 7)), 7);
  t.is(one.link.node, "g1");
  t.is(await until(one.link.call("test.stops", null)), 2);
});

test("a client leaves a gateway whose disk fails", async (t) => {
  const full = new DiskFullError("The disk is full.");
  const { client, until } = gatewaysOf(
    (_, i) => ({ read: { run: () => (i === 0 ? Promise.reject(full) : i) } }),
    { count: 2 },
  );
  t.is(await until(client().link.call("test.read", null)), 1);
});

test("a client that was blocked does not blame its gateway", async (t) => {
  const { client, until, clock } = gatewaysOf({ slow: { run: () => sleep(clock, 20_000) } });
  let blockedMs = 0;
  const late = {
    wall: () => 0,
    now: () => clock.now() + blockedMs,
    wake: (at, act) => clock.wake(at - blockedMs, act),
  };
  const one = client({ clock: late });
  const call = one.link.call("test.slow", null, { timeoutMs: 60_000 });
  await clock.pass(100);
  blockedMs = 10_000;
  await until(call);
  t.is(one.wires.length, 1);
});

test("a call outlasts the gateway's longest call, and an abort reaches the gateway", async (t) => {
  const limits = [];
  const signals = [];
  const { client, until, failure, clock } = gatewaysOf({
    wait: {
      async run(_, { timeoutMs }) {
        if (limits.push(timeoutMs) === 3) return "done";
        await sleep(clock, timeoutMs);
        throw new TimeoutError("Too late.");
      },
    },
    poll: { isPoll: true, run: (_, call) => signals.push(call.signal) && never(_, call) },
  });
  const { link } = client();
  t.is(await until(link.call("test.wait", null, { timeoutMs: 200_000 })), "done");
  const controller = new AbortController();
  const poll = link.call("test.poll", null, { isPoll: true, signal: controller.signal });
  await clock.pass(200_000);
  t.like(link.metrics(), { connections_total: 1, calls_open: 1 });
  controller.abort(new Error("enough"));
  t.like(await failure(poll), { message: "enough" });
  await clock.pass(5);
  t.deepEqual(
    signals.map(({ aborted }) => aborted),
    [true],
  );
});

test("only calls in the foreground and holds keep the process running", async (t) => {
  const { client, until } = gatewaysOf({ echo, poll: { isPoll: true, run: never } });
  const one = client();
  one.link.call("test.poll", null, { isPoll: true, isBackground: true }).catch(() => {});
  t.false(one.isAlive);
  const call = one.link.call("test.echo", 1);
  t.true(one.isAlive);
  await until(call);
  t.false(one.isAlive);
  const [first, second] = [one.link.hold(), one.link.hold()];
  first();
  first();
  t.true(one.isAlive);
  one.link[Symbol.dispose]();
  t.false(one.isAlive);
  second();
  one.link.hold();
  t.false(one.isAlive);
});

test("a token that ends stops its clients, and nothing is left behind", async (t) => {
  const { client, until, failure, clock, gateways } = gatewaysOf({
    echo,
    poll: { isPoll: true, run: never },
  });
  const [token, caller] = [new AbortController(), new AbortController()];
  const one = client({ access: new Access("token", "all", token.signal) });
  for (let i = 0; i < 3; i++) {
    await until(one.link.call("test.echo", i, { signal: caller.signal }));
    one.wire.cut();
  }
  const poll = one.link.call("test.poll", null, { isPoll: true, signal: caller.signal });
  await clock.pass(100);
  t.is(getEventListeners(token.signal, "abort").length, 1);
  token.abort(new AccessDeniedError("The token was revoked."));
  t.true((await failure(poll)) instanceof AccessDeniedError);
  t.like(await failure(one.link.call("test.echo", 1)), { code: "COTERIE_ACCESS_DENIED", mayCommit: false });
  for (const signal of [token.signal, caller.signal, one.link.stopped])
    t.deepEqual(getEventListeners(signal, "abort"), []);
  t.is(gateways[0].size, 0);
  gateways[0][Symbol.dispose]();
  await clock.pass(5);
  t.is(clock.alarms.size, 0);
});

test("a caller keeps its context, and neither the connection nor a method sees it", async (t) => {
  const request = new AsyncLocalStorage();
  const seen = [];
  const { client, until, connect } = gatewaysOf({ look: { run: () => void seen.push(request.getStore()) } });
  const dial = async () => seen.push(request.getStore()) && connect().near;
  const { link } = client({ dial });
  const ask = (name) =>
    request.run(name, () => until(link.call("test.look", null).then(() => request.getStore())));
  t.deepEqual([await ask("first"), await ask("second")], ["first", "second"]);
  t.deepEqual(seen, [undefined, undefined, undefined]);
});

test("a link that is cut off warns with the reason, repeats that rarely, and reports its recovery", async (t) => {
  const { client, clock, until } = gatewaysOf({ echo });
  const one = client();
  const lines: string[] = [];
  one.link.report = (level, text) => lines.push(`${level} ${text}`);
  const cutOff = async (seconds: number) => {
    one.isDown = true;
    one.wire.cut();
    const call = one.link.call("test.echo", 1, { timeoutMs: 200_000 });
    for (let i = 0; i < seconds; i++) await clock.pass(1_000);
    const metrics = one.link.metrics();
    one.isDown = false;
    await until(call);
    return metrics;
  };
  await until(one.link.call("test.echo", 1));
  t.true((await cutOff(2)).connection_failures_total > 0);
  t.deepEqual(lines, []);
  t.true((await cutOff(100)).disconnected_seconds >= 99);
  t.regex(
    lines.join("\n"),
    /^(warn .* no connection .*: refused\..*\n){2}info .* connected again after 10\d s.*$/,
  );
  t.is(one.link.metrics().disconnected_seconds, 0);
});

test("the calls of one turn share a frame, as do their answers, but an urgent call leaves at once", async (t) => {
  const { client, until } = gatewaysOf({ echo });
  const one = client();
  await until(one.link.call("test.echo", 0));
  const frames = { near: 0, far: 0 };
  for (const end of ["near", "far"]) {
    const { send } = one.wire[end];
    one.wire[end].send = (frame) => ++frames[end] && send(frame);
  }
  const calls = [];
  for (const n of numbers(10)) {
    calls.push(one.link.call("test.echo", n));
    await null;
  }
  t.deepEqual(await until(Promise.all(calls)), numbers(10));
  t.deepEqual(frames, { near: 1, far: 1 });
  const urgent = one.link.call("test.echo", 0, { isUrgent: true });
  await null;
  t.is(frames.near, 2);
  await until(urgent);
});

for (const code of ["COTERIE_ACCESS_DENIED", "COTERIE_CLUSTER_CHANGED"])
  test(`a link stops with ${code} only if the other nodes agree`, async (t) => {
    const { client, connect, until, failure, gateways } = gatewaysOf({ echo }, { count: 2 });
    gateways[1].host.founderMarks = () => ["b/secret"];
    let [wire, wrong] = [undefined, 0];
    const dial = async () => {
      const isWrong = wrong-- > 0;
      if (isWrong && code === "COTERIE_ACCESS_DENIED") throw new AccessDeniedError("The token is unknown.");
      wire = connect(Number(isWrong));
      return wire.near;
    };
    const { link } = client({ dial });
    for (let i = 0; i < 4; i++) {
      t.is(await until(link.call("test.echo", i)), i);
      wire.cut();
      wrong = i < 3 ? 2 : Number.POSITIVE_INFINITY;
    }
    t.like(await failure(link.call("test.echo", 1)), { code });
    t.like([link.stopped.reason, gateways[1].counts], [{ code }, { calls: 0 }]);
  });

test("a link forgets the refusals of other nodes when its own node answers again", async (t) => {
  const { client, connect, until, clock } = gatewaysOf({ echo });
  const wire = connect();
  let dials = 0;
  const dial = async () => {
    if (dials++ > 0) throw new AccessDeniedError("The token is unknown.");
    return wire.near;
  };
  const { link } = client({ dial });
  await until(link.call("ping", null));
  const { send } = wire.far;
  for (let i = 0; i < 6; i++) {
    const held = [];
    wire.far.send = (frame) => held.push(frame);
    const call = link.call("test.echo", i);
    for (const before = dials; dials === before;) await clock.pass(50);
    wire.far.send = send;
    for (const frame of held) send(frame);
    t.is(await until(call), i);
  }
});
