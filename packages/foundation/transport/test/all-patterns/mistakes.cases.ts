import { divertWarnings } from "@coterie/node-kit";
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

test.serial("mistakes: an async encode only warns, unless it writes too late", async (t) => {
  const warnings = warningsOf(t);
  const rpc = closing(t, createRpc(hostOf(t)));
  rpc.serve(echo, (value) => value);
  const call = (encode) => rpc.call("a", { ...echo, request: { ...json, encode } }, 7);
  t.is(await call(async (value, writer) => json.encode(value, writer)), 7);
  t.is(await call(async (value, writer) => await json.encode(value, writer)), 7);
  t.is(await call((value, writer) => Promise.resolve(json.encode(value, writer))), 7);
  t.is(await call(async (_, writer) => writer), await call((_, writer) => writer));
  const late = async (value, writer) => (await json.encode(value, writer)).uint32(1);
  t.is(await call(late), 7);
  await t.throwsAsync(async () => call(late), refusal(/encode must/));
  t.is(warnings.length, 1);
});

test("mistakes: a greeting's wrong result is named", async (t) => {
  const right = { say: () => Uint8Array.of(1), judge: () => undefined };
  for (const [name, wrong] of [
    ["say", async () => {}],
    ["say", () => Promise.resolve()],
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

test.serial("mistakes: calls that work go on, with at most one warning", async (t) => {
  const warnings = warningsOf(t);
  const rpc = closing(t, createRpc(hostOf(t)));
  const codec = {
    encode: (value, writer) => void json.encode(value, writer),
    decode: async (...input) => json.decode(...input),
  };
  rpc.serve(echo, (value) => value);
  t.is(await rpc.call("a", { ...echo, request: codec, response: codec }, 1), 1);
  await callGroup(rpc, ["a"], echo, 1, { need: "first", remaining: "finish" });
  t.deepEqual(warnings, []);
  const late = { ...echo, name: "late", request: codec };
  rpc.serve(late, (value) => value);
  for (const value of [1, 2]) t.is(await rpc.call("a", late, value, { retry: 5 }), value);
  t.is(warnings.length, 2);
  t.regex(warnings.join(), /Did you mean retryMs.*codec.decode/);
});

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
