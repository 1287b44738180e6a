// What becomes of a call that ends, or waits, before it has left.

import { freePort, ManualClock } from "@coterie/test-support";
import {
  createPusher,
  createRpc,
  createStreams,
  createTopics,
  createWorker,
  createZmqTransport,
  exportObject,
  followReference,
  jsonCodec,
  memoryNetwork,
  systemClock,
} from "@coterie/transport";
import test from "ava";
import { Counters } from "../../src/metrics.ts";
import { Outbox, outboxLimits } from "../../src/outbox/outbox.ts";

const method = { name: "test/Charge", request: jsonCodec(), response: jsonCodec() };
const turn = () => new Promise(setImmediate);

function pair(t, options) {
  const [network, clock] = [memoryNetwork(), new ManualClock()];
  const [a, b] = ["a", "b"].map((id) => ({ clock, transport: network.transport(id, options) }));
  a.transport.connect("b", b.transport.address);
  b.transport.connect("a", a.transport.address);
  for (const { transport } of [a, b]) t.teardown(() => transport[Symbol.asyncDispose]());
  return { a, b, clock, client: createRpc(a), server: createRpc(b) };
}

for (const sockets of ["net", "libzmq"])
  test(`${sockets}: a late server gets only the open calls, with their remaining time [slow]`, async (t) => {
    const clock = new ManualClock();
    const start = async (id, listen) => {
      const transport = await createZmqTransport({ id, listen, sockets });
      t.teardown(() => transport[Symbol.asyncDispose]());
      return { transport, rpc: createRpc({ transport, clock }) };
    };
    const { transport, rpc } = await start("a", "tcp://127.0.0.1:*");
    const address = `tcp://127.0.0.1:${await freePort()}`;
    transport.connect("b", address);
    const call = (text, options) => rpc.call("b", method, text, options).catch((error) => error);
    const abort = new AbortController();
    const first = call("first", { timeoutMs: 20_000 });
    const ended = [call("x".repeat(200_000)), call("repeated", { retryMs: 1_000 })];
    const second = call("second", { timeoutMs: 20_000, retryMs: 3_000 });
    void call("aborted", { signal: abort.signal });
    abort.abort();
    await clock.pass(19_900);
    for (const error of await Promise.all(ended))
      t.like(error, { code: "ERR_CALL_TIMEOUT", mayCommit: false });
    t.is(transport.metrics().outboxRecords, 2);
    const served = [];
    (await start("b", address)).rpc.serve(method, (text, { deadline }) =>
      served.push(`${text} ${deadline - clock.now()}`),
    );
    await Promise.all([first, second]);
    t.deepEqual(served, ["first 100", "second 100"]);
  });

test("a closed caller sends nothing more, and knows which calls have left", async (t) => {
  const { a, client, server } = pair(t);
  const served = [];
  server.serve(method, (text) => new Promise(() => served.push(text)));
  a.transport.connect("absent", "memory://absent");
  const calls = ["b", "absent"].map((to) => client.call(to, method, "sent"));
  await turn();
  calls.push(client.call("b", method, "unsent"));
  client[Symbol.dispose]();
  t.deepEqual(await Promise.all(calls.map((call) => call.catch((error) => error.mayCommit))), [
    true,
    false,
    false,
  ]);
  await turn();
  t.deepEqual(served, ["sent"]);
});

test("an aborted stream is not opened, and the task of a closed pusher is not run", async (t) => {
  const { a, b } = pair(t);
  const served = [];
  createStreams(b).offer("s", () => [Uint8Array.of(served.push("stream"))]);
  const pusher = createPusher(a, jsonCodec());
  createWorker(b, jsonCodec(), ["a"], (task) => void served.push(task));
  await turn();
  const abort = new AbortController();
  const ended = [createStreams(a).fetch("b", "s", { signal: abort.signal }).next(), pusher.push("task")];
  abort.abort();
  await Promise.allSettled([...ended, pusher[Symbol.asyncDispose]()]);
  await turn();
  t.deepEqual(served, []);
});

test("a withdrawn record that has left in part does not start again on the next connection", (t) => {
  const outbox = new Outbox(outboxLimits({}));
  const queued = [];
  const watcher = { queued: (message) => queued.push(message) };
  outbox.push({ id: 1, codec: jsonCodec() }, "x".repeat(100_000), new Counters(), { watcher });
  outbox.take({ pieceBytes: 1_000, wholeBytes: 2_000, canSplit: true, isFull: false });
  t.false(queued[0].withdraw());
  outbox.restart();
  t.deepEqual([outbox.records, outbox.bytes, outbox.take()], [0, 0, undefined]);
});

test("a handler may return nothing", async (t) => {
  const { client, server } = pair(t);
  server.serve(method, async (isNull) => (isNull ? null : undefined), { once: true });
  t.is(await client.call("b", method, false), undefined);
  t.is(await client.call("b", method, true), null);
});

test("too large a request, response or task is an error that says so", async (t) => {
  const { a, b, client, server } = pair(t, { recordBytesMax: 1_000 });
  const [large, message] = ["x".repeat(1_000), /too large.*recordBytesMax/];
  server.serve(method, () => large);
  t.like(await t.throwsAsync(client.call("b", method, large), { message }), {
    code: "ERR_UNREACHABLE",
    mayCommit: false,
  });
  t.like(await t.throwsAsync(client.call("b", method, ""), { message }), { remoteCode: "ERR_TOO_LARGE" });
  const pusher = createPusher(a, jsonCodec());
  createWorker(b, jsonCodec(), ["a"], () => {});
  await t.throwsAsync(pusher.push(large), { message });
  await pusher.push("small");
});

test("a reference is released even if its caller is closed in the same turn", async (t) => {
  const { a, client, server } = pair(t);
  const service = { name: "Empty", fullName: "test.Empty", methods: {} };
  const { reference } = exportObject(server, "b", service, {});
  followReference(client, service, reference)[Symbol.dispose]();
  client[Symbol.dispose]();
  const again = createRpc({ ...a, clock: systemClock() }).call(
    "b",
    { ...method, name: `${reference.object}/Release` },
    0,
  );
  t.like(await t.throwsAsync(again), { remoteCode: "ERR_UNKNOWN_METHOD" });
});

test("a task that never left uses no attempt", async (t) => {
  const { a, b, clock } = pair(t);
  const pusher = createPusher(a, jsonCodec());
  const first = createWorker(b, jsonCodec(), ["a"], () => {});
  await turn();
  b.transport.disconnect("a");
  await first.close();
  a.transport.connect("b", "memory://absent");
  const pushed = pusher.push("task").catch((error) => error);
  await clock.pass(20_000);
  a.transport.connect("b", b.transport.address);
  b.transport.connect("a", a.transport.address);
  const done = [];
  createWorker(b, jsonCodec(), ["a"], (task) => void done.push(task));
  t.deepEqual([await pushed, done], [undefined, ["task"]]);
});

test("a cancellation or close aborts every run of a repeated call", async (t) => {
  for (const isClosed of [false, true]) {
    const { clock, client, server } = pair(t);
    const signals = [];
    server.serve(method, (_, { signal }) => new Promise(() => signals.push(signal)));
    const stop = new AbortController();
    client.call("b", method, 0, { retryMs: 100, signal: stop.signal }).catch(() => {});
    await turn();
    await clock.pass(100);
    await turn();
    if (isClosed) await server.close();
    else stop.abort();
    await turn();
    t.deepEqual(
      signals.map(({ aborted }) => aborted),
      [true, true],
    );
  }
});

test("a handler that closes its rpc ends its own call, and no signal outlives the rpc", async (t) => {
  const { client, server } = pair(t);
  const calls = [];
  server.serve(method, async (isLast, call) => {
    calls.push(call);
    if (isLast) await server.close();
  });
  await client.call("b", method, false);
  t.false(calls[0].signal.aborted);
  const last = client.call("b", method, true).catch((error) => error.message);
  await turn();
  t.deepEqual(
    calls.map(({ signal }) => signal.aborted),
    [true, true],
  );
  t.regex(await last, /has closed/);
});

test("a subscription that an earlier receiver has ended does not get the message", async (t) => {
  const { a, b } = pair(t);
  const [publisher, topics] = [a, b].map((node) => createTopics(node, jsonCodec()));
  const heard = [];
  topics.subscribe("a", "", () => second[Symbol.dispose]());
  const second = topics.subscribe("a", "", () => heard.push("second"));
  topics.subscribe("a", "", () => heard.push("third") && topics.close());
  topics.subscribe("a", "", () => heard.push("fourth"));
  await turn();
  publisher.publish("t", 1);
  await turn();
  t.deepEqual(heard, ["third"]);
});
