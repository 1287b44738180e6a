// What becomes of an answer for which the outbox has no room.

import { ManualClock } from "@coterie/test-support";
import {
  createPusher,
  createRpc,
  createStreams,
  createWorker,
  jsonCodec,
  memoryNetwork,
} from "@coterie/transport";
import test from "ava";
import { HandNetwork } from "../support/hand-network.ts";

const method = { name: "test/Page", request: jsonCodec(), response: jsonCodec() };
const turn = () => new Promise(setImmediate);
const range = (length) => Array.from({ length }, (_, i) => i);
const page = "x".repeat(6_000);

async function turns() {
  for (let i = 0; i < 100; i++) await turn();
}

/** Collects the outcomes so far, so that a lost answer fails a test instead of blocking it. */
function outcomesOf(calls) {
  const outcomes = calls.map(() => "waits");
  for (const [i, call] of calls.entries())
    void call.catch((error) => error.remoteCode ?? error.name).then((value) => outcomes.splice(i, 1, value));
  return outcomes;
}

/** While `link.isFull`, the server's outbox takes only urgent messages, and never drains. */
function pair(t, limits = { outboxBytesMax: 10_000, recordBytesMax: 20_000 }) {
  const [network, clock, link] = [memoryNetwork(), new ManualClock(), { isFull: false, isBusy: false }];
  const a = { clock, transport: network.transport("a") };
  const b = { clock, transport: network.transport("b", limits) };
  a.transport.connect("b", b.transport.address);
  b.transport.connect("a", a.transport.address);
  for (const { transport } of [a, b]) t.teardown(() => transport[Symbol.asyncDispose]());
  const open = (name, codec) => {
    const channel = b.transport.open(name, codec);
    return {
      ...channel,
      send: (to, message, how) => (!link.isFull || how?.urgent === true) && channel.send(to, message, how),
      drained: (to) => (link.isFull ? new Promise(() => {}) : channel.drained(to)),
      isTransferring: () => link.isBusy,
    };
  };
  const [client, server] = [createRpc(a), createRpc({ clock, transport: { id: "b", open } })];
  const pass = async (ms) => {
    await turns();
    await clock.pass(ms);
    await turns();
  };
  return { a, b, link, pass, client, server, call: (request, how) => client.call("b", method, request, how) };
}

test("a burst of answers arrives as the handler gave them", async (t) => {
  const { server, call } = pair(t);
  const reused = { page };
  const last = [() => undefined, () => 1n, () => page.repeat(4), () => Promise.reject({ code: "ERR_MINE" })];
  server.serve(method, (i) => (i < 10 ? Object.assign(reused, { i }) : last[i - 10]()));
  const outcomes = outcomesOf(range(14).map((i) => call(i)));
  await turns();
  t.deepEqual(
    outcomes.map((outcome) => outcome?.i ?? outcome),
    [...range(10), undefined, "ERR_INTERNAL", "ERR_TOO_LARGE", "ERR_MINE"],
  );
  t.is(server.metrics().serving, 0);
});

test("a call whose answer waits is still served, and is neither lost nor run again", async (t) => {
  const { server, call, link, pass } = pair(t);
  let runs = 0;
  server.serve(method, () => ++runs);
  link.isFull = true;
  const outcomes = outcomesOf([call(0), call(0, { retryMs: 500 })]);
  await pass(3_000);
  t.is(server.metrics().serving, 2);
  link.isFull = false;
  await pass(100);
  t.deepEqual([outcomes, runs], [[1, 2], 2]);
});

test("a waiting answer ends with an abort, with its absent caller's timeout, and with its server", async (t) => {
  const { a, server, call, link, pass } = pair(t);
  server.serve(method, () => page);
  link.isFull = link.isBusy = true;
  const abort = new AbortController();
  const outcomes = outcomesOf([call(0, abort), call(0, { timeoutMs: 500 }), call(0)]);
  await turns();
  abort.abort();
  await turns();
  a.transport.disconnect("b");
  await pass(600);
  t.is(server.metrics().serving, 2);
  link.isBusy = false;
  await pass(100);
  t.is(server.metrics().serving, 1);
  server[Symbol.dispose]();
  await turns();
  t.deepEqual(outcomes, ["AbortError", "CallTimeoutError", "CallTimeoutError"]);
  t.is(server.metrics().serving, 0);
});

test("a full outbox lets a cancel pass, and the notice of a closing server", async (t) => {
  const { server, client, call, link } = pair(t);
  const signals = [];
  for (const rpc of [server, client])
    rpc.serve(method, (_, { signal }) => new Promise(() => signals.push(signal)));
  const abort = new AbortController();
  const outcomes = outcomesOf([server.call("a", method, 0, { signal: abort.signal }), call(0)]);
  await turns();
  link.isFull = true;
  abort.abort();
  server[Symbol.dispose]();
  await turns();
  t.deepEqual(outcomes, ["AbortError", "CallTimeoutError"]);
  t.deepEqual(
    signals.map(({ aborted }) => aborted),
    [true, true],
  );
});

test("a cancel that overtakes its request is repeated behind it", async (t) => {
  const network = new HandNetwork(0);
  const { transport, clock } = network.host("a");
  const open = (name, codec) => ({ ...transport.open(name, codec), isTransferring: () => true });
  const client = createRpc({ clock, transport: { id: "a", open } });
  const signals = [];
  createRpc(network.host("b")).serve(method, (_, { signal }) => new Promise(() => signals.push(signal)));
  const abort = new AbortController();
  outcomesOf([client.call("b", method, 0, { signal: abort.signal })]);
  network.clog();
  abort.abort();
  await network.calm();
  t.true(signals[0].aborted);
});

test("a server that stops gracefully refuses a new call, but not the repeat of a running one", async (t) => {
  const { server, call, pass } = pair(t);
  const result = Promise.withResolvers();
  const served = server.serve(method, () => result.promise);
  const running = call(0, { retryMs: 100 });
  await turns();
  served[Symbol.dispose]();
  const outcomes = outcomesOf([running, call(1, { retryMs: 100 })]);
  await pass(1_000);
  result.resolve("done");
  await turns();
  t.deepEqual(outcomes, ["done", "ERR_UNKNOWN_METHOD"]);
});

test("no answer waits for a closed transport", async (t) => {
  const { b, server, call } = pair(t);
  server.serve(method, () => b.transport[Symbol.asyncDispose]().then(() => t.pass()));
  outcomesOf([call(0)]);
  await turns();
  t.plan(2);
  t.is(server.metrics().serving, 0);
});

test.serial("waiting answers have a limit, which fails only calls without retryMs [slow]", async (t) => {
  const { server, call, link, pass } = pair(t, {});
  const bytes = new Uint8Array(8 * 1024 * 1024);
  const response = { encode: (text, writer) => method.response.encode(text, writer).uint32(18).bytes(bytes) };
  let runs = 0;
  server.serve(
    { ...method, response },
    async () => {
      runs++;
      return "sent";
    },
    { once: true },
  );
  link.isFull = true;
  const abort = new AbortController();
  const repeated = { retryMs: 500 };
  const burst = outcomesOf(
    range(66).map((i) =>
      call(i, i < 48 ? { signal: AbortSignal.any([abort.signal]) } : i === 65 ? repeated : {}),
    ),
  );
  await turns();
  abort.abort();
  const late = outcomesOf([call(0), call(0, repeated)]);
  await turns();
  link.isFull = false;
  for (let i = 0; i < 20; i++) await pass(400);
  t.deepEqual(
    [...burst.slice(63), ...late, runs],
    ["sent", "ERR_TOO_LARGE", "sent", "ERR_OVERLOADED", "sent", 67],
  );
});

test("a burst of results reaches the pusher", async (t) => {
  const { a, b } = pair(t, { outboxRecordsMax: 4 });
  const pusher = createPusher(a, jsonCodec());
  createWorker(b, jsonCodec(), ["a"], () => {});
  const outcomes = outcomesOf(range(16).map((i) => pusher.push(i).then(() => i)));
  await turns();
  t.deepEqual(outcomes, range(16));
});

test("streams that compete for the outbox all end without a resumption", async (t) => {
  const { a, b } = pair(t);
  createStreams(b).offer("s", () => [new Uint8Array(6_000)]);
  const reader = createStreams(a);
  const outcomes = outcomesOf(range(20).map((i) => Array.fromAsync(reader.fetch("b", "s")).then(() => i)));
  await turns();
  t.deepEqual(outcomes, range(20));
});
