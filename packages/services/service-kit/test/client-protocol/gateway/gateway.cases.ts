// What one client can and cannot do to a gateway.
import { sleep } from "@coterie/host";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import {
  decode,
  encode,
  FrameWriter,
  kinds,
  messagesIn,
  protocolVersion,
} from "../../../src/client-protocol/frames.ts";
import { Access } from "../../../src/client-protocol/gateway/index.ts";
import { echo, gatewaysOf, never } from "../support/gateways.ts";

const hello = {
  kind: kinds.call,
  number: 1,
  value: encode(["hello", { version: protocolVersion, name: "raw" }]),
};
const callOf = (number, method, argument = null) => ({
  kind: kinds.call,
  number,
  timeoutMs: 10_000,
  value: encode([`test.${method}`, argument]),
});

/** A local client gets no pieces or probes, which `raw` does not know. */
const localHello = {
  ...hello,
  value: encode(["hello", { version: protocolVersion, name: "raw", isLocal: true }]),
};

/** A client without a link, which sends whatever the test wants. */
function raw({ near }) {
  const writer = new FrameWriter((frame) => near.send(frame));
  const state = { answers: new Map(), isClosed: false, near };
  near.listen({
    frame(frame) {
      for (const { number, value } of messagesIn(frame))
        state.answers.set(number, value.length < 1_000 && decode(value));
    },
    closed: () => (state.isClosed = true),
  });
  state.send = (...messages) => {
    for (const message of messages) writer.add(message);
    writer.flush();
  };
  return state;
}

test("a malformed frame ends only its own connection", async (t) => {
  const { connect, client, until, clock, gateways } = gatewaysOf({ echo, never: { run: never } });
  const good = client();
  await until(good.link.call("ping", null));
  const wrong = {
    empty: ({ near }) => near.send(new Uint8Array()),
    "a part of a header": ({ near }) => near.send(Uint8Array.of(1, 0, 0)),
    "a length beyond the end": ({ near }) => near.send(new Uint8Array(20).fill(255)),
    "no greeting": ({ send }) => send(callOf(1, "echo")),
    "a name with a dot": ({ send }) =>
      send({ ...hello, value: encode(["hello", { version: protocolVersion, name: "a.b" }]) }),
    "a result": ({ send }) => send(hello, { ...callOf(2, "echo"), kind: kinds.result }),
    "a number that is in use": ({ send }) => send(hello, callOf(2, "never"), callOf(2, "echo")),
  };
  for (const [what, act] of Object.entries(wrong)) {
    const one = raw(connect());
    act(one);
    await clock.pass(5);
    t.true(one.isClosed, what);
    t.is(one.answers.get(0).fields.name, "OptionError", what);
  }
  t.is(await until(good.link.call("test.echo", 1)), 1);
  t.deepEqual([gateways[0].size, good.wires.length], [1, 1]);
});

test("a client of another version can run nothing, and each peer of 1.x is reported once", async (t) => {
  const { connect, clock, gateways, warnings } = gatewaysOf({ echo });
  async function refusalOf(version, address) {
    const one = raw(connect(0, undefined, address));
    one.send(
      { ...hello, value: encode(["hello", { version, name: "a", isPaced: true }]) },
      callOf(2, "echo"),
    );
    await clock.pass(5);
    t.true(one.isClosed);
    return one.answers.get(0);
  }
  for (const address of ["10.0.0.1", "", "10.0.0.1", ""]) {
    const { classes, fields } = await refusalOf(1, address);
    // Any other class would make the client try again in silence.
    t.true(classes.includes("OptionError"));
    t.regex(fields.message, /runs Coterie 1\.x.*From 1\.x/);
  }
  t.regex((await refusalOf(protocolVersion + 1, "10.0.0.2")).fields.message, /Upgrade the nodes first/);
  t.deepEqual(
    warnings.map((text) => /\((.*)\)/.exec(text)[1]),
    ["at 10.0.0.1, token token", "on this machine"],
  );
  for (let i = 0; i < 1_100; i++) gateways[0].note1xClient({ address: `peer${i}`, access: { name: "a" } });
  t.deepEqual([warnings.length, gateways[0].counts.calls], [1_000, 0]);
});

test("a few bytes that describe a huge value are refused before a method sees them [slow]", async (t) => {
  const seen = [];
  const { connect, clock } = gatewaysOf({ note: { run: (argument) => void seen.push(argument) } });
  let doubled = ["x"];
  for (let i = 0; i < 60; i++) doubled = [doubled, doubled];
  const cyclic = [];
  cyclic.push(cyclic);
  const start = encode(["test.note", null]).subarray(0, -1);
  const withArgument = (...parts) => Buffer.concat([start, ...parts.map((part) => Buffer.from(part))]);
  const wrong = [
    [/too many values/, encode(["test.note", doubled])],
    [/too many values/, encode(["test.note", Array(100).fill({ text: "x".repeat(1_000_000) })])],
    // A list of 400,000 empty maps, and a number with 2,097,152 digits.
    [/too many values/, withArgument([0x10, 0x80, 0xb5, 0x18], Buffer.alloc(800_000, Buffer.of(0x13, 0)))],
    [/too many values/, withArgument([0x0b, 0x80, 0x80, 0x80, 1], Buffer.alloc(2 ** 21, "9"))],
    // Lists that are nested 100,000 deep, an object whose key is a list, and JSON.
    [/malformed/, withArgument(Buffer.alloc(200_000, Buffer.of(0x10, 1)), [1])],
    [/malformed/, withArgument([0x11, 1, 0x10, 0, 1])],
    [/malformed/, Buffer.from('["test.note",1]')],
    [/malformed/, encode(7)],
  ];
  const one = raw(connect());
  one.send(hello, ...wrong.map(([, value], i) => ({ kind: kinds.call, number: i + 2, value })));
  one.send(callOf(100, "note", cyclic));
  await clock.pass(100);
  for (const [i, [message]] of wrong.entries()) t.regex(one.answers.get(i + 2).fields.message, message);
  t.deepEqual(seen, [cyclic]);
});

test("a flooding client gets its rate, keeps its connection, and does not delay another client [slow]", async (t) => {
  const ran = { flood: 0, other: 0 };
  const { client, clock } = gatewaysOf(
    { count: { run: (who) => ++ran[who] } },
    { limits: { callsPerSecond: 100 } },
  );
  const [flood, other] = [client(), client()];
  for (let i = 0; i < 5_000; i++)
    flood.link.call("test.count", "flood", { timeoutMs: 60_000 }).catch(() => {});
  await clock.pass(1_000);
  for (let i = 1; i <= 5; i++) {
    void other.link.call("test.count", "other");
    await clock.pass(5);
    t.is(ran.other, i);
  }
  await clock.pass(4_000);
  t.true(ran.flood > 450 && ran.flood < 520, `${ran.flood} calls`);
  t.is(flood.wires.length, 1);
});

test("a client stays through a long pause, and costly work is no costlier at a low rate", async (t) => {
  const limits = { callsPerSecond: 10, bytesPerSecond: 1_024 };
  const { client, until } = gatewaysOf(
    { echo, costly: { run: (_, { caller }) => caller.charge(2_500) } },
    { limits },
  );
  const one = client();
  await until(one.link.call("test.costly", null, { timeoutMs: 1_000 }));
  await until(one.link.call("test.echo", "x".repeat(10_000), { timeoutMs: 60_000 }));
  await until(one.link.call("test.echo", 1, { timeoutMs: 60_000 }));
  t.is(one.wires.length, 1);
});

test("large results are made only as fast as the client reads them [slow]", async (t) => {
  let made = 0;
  const large = new Uint8Array(4 * 2 ** 20);
  const { connect, clock, gateways } = gatewaysOf({
    large: { run: () => sleep(clock, 10).then(() => () => ++made && large) },
  });
  const [slow, deaf] = [raw(connect()), raw(connect())];
  const ask = async (one) => {
    one.near.pause(true);
    one.send(localHello, ...Array.from({ length: 15 }, (_, i) => callOf(i + 2, "large")));
    await clock.pass(2_000);
  };
  await ask(slow);
  t.is(made, 8);
  slow.near.pause(false);
  await clock.pass(1_000);
  t.deepEqual([made, slow.answers.has(16), slow.isClosed], [15, true, false]);
  slow.near.close();
  await ask(deaf);
  await clock.pass(90_000);
  t.deepEqual([made, gateways[0].size], [23, 0]);
});

/** A gateway whose method `work` blocks it for some milliseconds. */
function busyGateway() {
  const clock = new ManualClock();
  let busyMs = 0;
  const { now, wake } = clock;
  Object.assign(clock, {
    now: () => now.call(clock) + busyMs,
    wake: (at, act) => wake.call(clock, at - busyMs, act),
  });
  const ran = [];
  const run = (ms) => {
    ran.push(ms);
    busyMs += ms;
  };
  return { ...gatewaysOf({ work: { run } }, { clock }), ran };
}

test("the event loop turns between a client's slow calls", async (t) => {
  const { client, until, ran } = busyGateway();
  const [heavy, light] = [client(), client()];
  for (const { link } of [heavy, light]) await until(link.call("test.work", 0));
  const calls = Array.from({ length: 100 }, () => heavy.link.call("test.work", 10));
  await until(Promise.all([...calls, light.link.call("test.work", 1)]));
  t.true(ran.indexOf(1) < 10, `${ran.indexOf(1)} calls came first`);
});

test("many connections of one token leave time for the node's timers, and half of the rest for another token", async (t) => {
  const { client, until, ran, clock } = busyGateway();
  const [shared, other] = [new Access("shared", "all"), new Access("other", "all")];
  const crowd = Array.from({ length: 40 }, () => client({ access: shared }));
  const single = client({ access: other });
  await until(Promise.all([...crowd, single].map(({ link }) => link.call("test.work", 0))));
  const sum = (list) => list.reduce((total, ms) => total + ms, 0);
  const stalls = [];
  const beat = (before) => {
    stalls.push(sum(ran.slice(before)));
    clock.wake(clock.now() + 1, beat.bind(null, ran.length));
  };
  beat(0);
  const work = ({ link }, count, ms) => Array.from({ length: count }, () => link.call("test.work", ms));
  await until(Promise.all([...crowd.flatMap((one) => work(one, 3, 10)), ...work(single, 100, 1)]));
  t.true(Math.max(...stalls) <= 40, `${Math.max(...stalls)} ms of work between two timers`);
  const meanwhile = sum(ran.slice(0, ran.lastIndexOf(1)).filter((ms) => ms === 10));
  t.true(meanwhile >= 80 && meanwhile <= 200, `the crowd got ${meanwhile} ms while the other got 100`);
});

test("a client has a limited number of calls and polls, and silent clients are dropped [slow]", async (t) => {
  const { connect, clock, gateways } = gatewaysOf({
    never: { run: never },
    poll: { isPoll: true, run: never },
    echo,
  });
  const [calls, polls, mute] = [raw(connect()), raw(connect()), raw(connect())];
  calls.send(localHello, callOf(2, "echo"));
  await clock.pass(10);
  calls.send(...Array.from({ length: 2_049 }, (_, i) => callOf(i + 3, "never")));
  const text = "x".repeat(15 * 2 ** 20);
  polls.send(
    localHello,
    ...[2, 3, 4, 5, 6].map((number) => callOf(number, "poll", text)),
    callOf(7, "echo", "alive"),
  );
  await clock.pass(1_000);
  const refused = ({ answers }) =>
    [...answers].flatMap(([number, answer]) => (answer?.fields?.name === "BusyError" ? number : []));
  t.deepEqual([refused(calls), refused(polls), polls.answers.get(7)], [[2_051], [6], "alive"]);
  await clock.pass(20_000);
  t.deepEqual([mute.isClosed, calls.isClosed], [true, false]);
  await clock.pass(70_000);
  t.is(gateways[0].size, 0);
});

test("calls and polls give their room back, however they end [slow]", async (t) => {
  const ends = {
    answered: () => "done",
    failed: () => Promise.reject(new Error("failed")),
    cancelled: never,
  };
  const argument = new Uint8Array(15 * 2 ** 20);
  for (const isPoll of [false, true])
    for (const [end, run] of Object.entries(ends)) {
      let runs = 0;
      const method = { isPoll, run: (sent, call) => ++runs && run(sent, call) };
      const { client, failure, clock } = gatewaysOf({ method });
      const { link, wires } = client();
      // Together, these exceed each of a connection's limits in bytes.
      for (let i = 0; i < 5; i++) {
        const caller = new AbortController();
        clock.wake(clock.now() + 2_000, () => caller.abort());
        await failure(link.call("test.method", argument, { isPoll, signal: caller.signal }));
      }
      t.deepEqual([runs, wires.length], [5, 1], `${end}, isPoll: ${isPoll}`);
    }
});
