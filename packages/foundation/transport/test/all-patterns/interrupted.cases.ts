// Interrupts each call that waits at one turn of the event loop after another. Nothing may be left of it, and the next call must succeed.
import { getEventListeners } from "node:events";
import { setImmediate as turn } from "node:timers/promises";
import {
  callGroup,
  createPusher,
  createRpc,
  createStreams,
  createWorker,
  memoryNetwork,
} from "@coterie/transport";
import test from "ava";
import { countsOf, variablesOf } from "../support/counts.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { text, textMethod } from "../support/text.ts";

const echo = textMethod("test/Echo");
/** The position in a buffer, the pushers that a worker knows, the last ids, and the totals for the metrics. */
const lasting = "FastWriter root[].held Ids Calls.made Calls.succeeded";
const timeoutMs = 1_000;
/** Longer than every lease, timeout and series of attempts. */
const longMs = 60_000;

async function travel(turns = 12) {
  for (let i = 0; i < turns; i++) await turn();
}

/** Two connected nodes. The first one calls, and the second one answers after some turns. */
function open(t) {
  const network = memoryNetwork();
  const clock = new ManualClock();
  const [a, b] = ["a", "b"].map((id) => network.transport(id));
  t.teardown(() => Promise.all([a, b].map((transport) => transport[Symbol.asyncDispose]())));
  const connect = () => {
    a.connect("b", b.address);
    b.connect("a", a.address);
  };
  const disconnect = () => {
    a.disconnect("b");
    b.disconnect("a");
  };
  connect();
  const [client, server] = [a, b].map((transport) => createRpc({ transport, clock }));
  server.serve(echo, async (request, { signal }) => {
    for (let i = 0; i < 3; i++) {
      await turn();
      signal.throwIfAborted();
    }
    return request;
  });
  const bounds = { windowBytes: 200, chunkBytes: 100, silenceMs: 300, resumesMax: 2 };
  const [reader, writer] = [a, b].map((transport) => createStreams({ transport, clock }, bounds));
  writer.offer("numbers", async function* (offset) {
    for (let at = offset; at < 1_000; at += 50) {
      await turn();
      yield new Uint8Array(50).fill(at / 50);
    }
  });
  const pusher = createPusher({ transport: a, clock }, text, { leaseMs: 3_000 });
  const worker = createWorker({ transport: b, clock }, text, ["a"], () => turn(), {
    leaseMs: 3_000,
    credit: 2,
  });
  const left = () => ({
    calls: client.metrics().calls,
    serving: server.metrics().serving,
    read: reader.metrics().streamsRead,
    written: writer.metrics().streamsWritten,
    tasks: pusher.metrics(),
    timers: clock.waiting,
  });
  const methods = [
    client.serve,
    server.serve,
    reader.offer,
    writer.offer,
    pusher.push,
    worker[Symbol.dispose],
  ];
  const counts = () => countsOf(methods.map(variablesOf), lasting, [clock, a, b]);
  return { counts, clock, client, reader, pusher, connect, disconnect, left };
}

/** Lets the time pass in small steps, so that messages travel between two timers. */
async function pass(clock, ms, until = () => false) {
  for (let passed = 0; passed < ms && !until(); passed += 250) {
    clock.pass(250);
    await travel(4);
  }
}

const interruptions = {
  abort: ({ controller }) => controller.abort(new Error("enough")),
  timeout: ({ clock }) => clock.pass(timeoutMs),
  disconnect: async ({ clock, connect, disconnect, hasEnded, pusher }) => {
    disconnect();
    await pass(clock, longMs, hasEnded);
    // A task that never left waits for its worker's return.
    if (pusher.metrics().tasksWaiting === 0) return;
    connect();
    await pass(clock, longMs, hasEnded);
    return "delayed";
  },
};

const calls = {
  "a call": {
    call: async ({ client }, wait) => (await client.call("b", echo, "x", wait)) === "x",
  },
  "a repeated call": {
    call: async ({ client }, wait) => (await client.call("b", echo, "x", { ...wait, retryMs: 100 })) === "x",
  },
  "a group call": {
    call: async ({ client }, wait) =>
      (await callGroup(client, ["b", "b"], echo, "x", wait)).answers.length === 2,
  },
  "reading a stream": {
    by: ["abort", "disconnect"],
    async call({ reader }, { signal }) {
      let sum = 0;
      for await (const piece of reader.fetch("b", "numbers", { signal })) sum += piece.length;
      return sum === 1_000;
    },
  },
  "a pushed task": {
    by: ["disconnect"],
    call: async ({ pusher }) => (await pusher.push("x")) === undefined,
  },
};

for (const [name, { call, by = Object.keys(interruptions) }] of Object.entries(calls))
  test(`${name} leaves nothing behind, whatever interrupts it at any turn`, async (t) => {
    const nodes = open(t);
    const { clock, connect, left } = nodes;
    const settle = async () => {
      connect();
      await travel();
      await pass(clock, longMs / 4);
      clock.pass(longMs);
      await travel();
      return left();
    };
    const before = await settle();
    const counts = nodes.counts();
    for (const interruption of by) {
      let interrupted = 0;
      for (let turns = 0, done = false; !done; turns++) {
        const controller = new AbortController();
        const { signal } = controller;
        let ending = "";
        call(nodes, { signal, timeoutMs }).then(
          (isRight) => {
            ending = isRight ? "right" : "wrong";
          },
          () => {
            ending = "failed";
          },
        );
        await travel(turns);
        done = ending !== "";
        const where = `${interruption} after ${turns} turns`;
        const hasEnded = () => ending !== "";
        const effect = done ? "" : await interruptions[interruption]({ ...nodes, controller, hasEnded });
        await travel();
        t.true(ending === "right" || ending === "failed", `${where}: ${ending}`);
        if (effect === "delayed") t.is(ending, "right", where);
        if (ending === "failed" || effect === "delayed") interrupted++;
        t.is(getEventListeners(signal, "abort").length, 0, where);
        t.deepEqual(await settle(), before, where);
        t.true(await call(nodes, { timeoutMs }), `the next call, ${where}`);
      }
      t.true(interrupted > 2, `${interruption} interrupted ${interrupted} calls`);
    }
    await settle();
    t.deepEqual(nodes.counts(), counts);
  });
