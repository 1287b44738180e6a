import { divertWarnings } from "@coterie/options";
import test from "ava";
import {
  callGroup,
  createPusher,
  createRpc,
  createStreams,
  createTopics,
  createWorker,
  createZmqTransport,
  InvalidOptionError,
  jsonCodec,
  memoryNetwork,
  objectCodec,
  systemClock,
} from "../../src/index.ts";

const json = jsonCodec();
const echo = { name: "echo", request: json, response: json };
const refusal = (message) => ({ instanceOf: InvalidOptionError, message });

/** Tests that use this are serial, because the listener gets all warnings of the process. */
function warningsOf(t) {
  const warnings = [];
  t.teardown(divertWarnings((text) => warnings.push(text)));
  return warnings;
}

function closing(t, handle) {
  t.teardown(() => handle.close());
  return handle;
}

function hostOf(t) {
  const transport = closing(t, memoryNetwork().transport("a"));
  transport.connect("a", transport.address);
  return { transport, clock: systemClock() };
}

test("mistakes: each pattern refuses an encode that would lose the message", async (t) => {
  const uses = [
    (host, codec) => host.transport.open("c", codec).send("a", 1),
    (host, codec) => host.transport.open("c", objectCodec({ x: codec })).send("a", { x: 1 }),
    (host, request) => closing(t, createRpc(host)).call("a", { ...echo, request }, 1),
    (host, codec) => closing(t, createTopics(host, codec, { retainedMax: 1 })).publish("topic", 1),
    (host, codec) => closing(t, createPusher(host, codec)).push(1),
  ];
  for (const encode of [
    async (value, writer) => json.encode(await value, writer),
    async (value) => json.encode(value),
    () => Promise.resolve().then(() => {}),
    (value) => json.encode(value),
    JSON.stringify,
  ]) {
    const codec = { ...json, encode };
    for (const use of uses) await t.throwsAsync(async () => use(hostOf(t), codec), refusal(/encode must/));
    const rpc = closing(t, createRpc(hostOf(t)));
    await t.throwsAsync(
      async () => {
        rpc.serve({ ...echo, response: codec }, (value) => value);
        await rpc.call("a", echo, 1);
      },
      { message: /encode must/ },
    );
  }
});

test("mistakes: each pattern refuses an async codec at once, also one that would write in time", (t) => {
  for (const name of ["encode", "decode"]) {
    const codec = { ...json, [name]: async (...input) => json[name](...input) };
    for (const use of [
      (host) => host.transport.open("c", codec),
      (host) => closing(t, createRpc(host)).serve({ ...echo, request: codec }, () => {}),
      () => objectCodec({ x: codec }),
      (host) => createTopics(host, codec),
      (host) => createPusher(host, codec),
      (host) => createWorker(host, codec, [], () => {}),
    ])
      t.throws(() => use(hostOf(t)), refusal(new RegExp(`${name} must`)));
  }
});

test("mistakes: a greeting's wrong result is named", async (t) => {
  const right = { say: () => Uint8Array.of(1), judge: () => undefined };
  for (const [name, wrong] of [
    ["say", async () => {}],
    ["say", () => Promise.resolve()],
    ["say", () => "text"],
    ["judge", async () => {}],
    ["judge", () => Promise.resolve()],
    ["judge", () => true],
  ]) {
    const network = memoryNetwork();
    const options = { greeting: { ...right, [name]: wrong }, onRefused() {} };
    const open = (id) => closing(t, network.transport(id, options));
    await t.throwsAsync(async () => open("a").discover(open("b").address), {
      message: new RegExp(`greeting.${name}`),
    });
  }
  const greeting = { ...right, judge: async () => {} };
  await t.throwsAsync(
    createZmqTransport({ id: "a", listen: "tcp://127.0.0.1:*", greeting }),
    refusal(/judge/),
  );
});

test.serial(
  "mistakes: a call with an unknown option or a promise for a request rejects, and never runs",
  async (t) => {
    const warnings = warningsOf(t);
    const rpc = closing(t, createRpc(hostOf(t)));
    const codec = { ...json, encode: (value, writer) => void json.encode(value, writer) };
    const served = [];
    rpc.serve(echo, (value) => served.push(value));
    await rpc.call("a", { ...echo, request: codec }, 1);
    await callGroup(rpc, ["a"], echo, 2, { need: "first", remaining: "finish" });
    await t.throwsAsync(rpc.call("a", echo, 3, { retry: 5 }), refusal(/Did you mean retryMs/));
    const late = { ...echo, name: "late", request: { ...json, decode: () => Promise.resolve(4) } };
    rpc.serve(late, (value) => served.push(value));
    await t.throwsAsync(rpc.call("a", late, 4), { message: /decode must/ });
    t.deepEqual([served, warnings], [[1, 2], []]);
  },
);

test("mistakes: each pattern checks its host, and close() frees its channel", async (t) => {
  const host = hostOf(t);
  for (const [create, ...rest] of [
    [createRpc],
    [createStreams],
    [createTopics, json],
    [createPusher, json],
    [createWorker, json, [], () => {}],
  ]) {
    t.throws(() => create(Promise.resolve(host), ...rest), refusal(/await/));
    t.throws(() => create(host.transport, ...rest), refusal(/takes a host/));
    const first = create(host, ...rest);
    await first.close();
    await first.close();
    await create(host, ...rest).close();
  }
});

test("mistakes: a codec's factory in place of the codec is named", (t) => {
  t.throws(() => hostOf(t).transport.open("c", jsonCodec), refusal(/call it/));
});

test("mistakes: a caller's async decode is refused before the call runs, and any other promise afterwards", async (t) => {
  const rpc = closing(t, createRpc(hostOf(t)));
  const served = [];
  rpc.serve(echo, (value) => served.push(value));
  const call = (value, decode) => rpc.call("a", { ...echo, response: { ...json, decode } }, value);
  await t.throwsAsync(
    call(1, async () => {}),
    refusal(/decode must/),
  );
  const error = await t.throwsAsync(call(2, () => Promise.resolve()));
  t.regex(error.cause.message, /decode must/);
  t.deepEqual(served, [2]);
});

test("mistakes: a channel and a transport in memory refuse options that they would ignore", (t) => {
  const { transport } = hostOf(t);
  t.throws(() => transport.open("c", json, { dropable: true }), refusal(/Did you mean droppable/));
  t.throws(() => transport.open("c", json, { lane: "Bulk" }), refusal(/"control" or "bulk"/));
  t.notThrows(() => transport.open("c", json, { lane: "bulk", droppable: undefined }));
  t.throws(() => memoryNetwork().transport("a", { outboxBytes: 1 }), refusal(/Did you mean outboxBytesMax/));
});
