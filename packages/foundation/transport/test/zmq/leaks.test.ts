import { readdirSync } from "node:fs";
import { findLeaks } from "@coterie/test-support/leaks";
import {
  createRpc,
  createStreams,
  createTopics,
  createZmqTransport,
  jsonCodec,
  systemClock,
} from "@coterie/transport";
import test from "ava";
import { ManualClock } from "../support/manual-clock.ts";
import { listenOnLoopback, until } from "../support/zmq.ts";

const clock = systemClock();
const ignore = () => {};
// `findLeaks` can reset and stall only the sockets of node:net.
const options = { sockets: "net", lingerMs: 0 };
const method = (name) => ({ name, request: jsonCodec(), response: jsonCodec() });
const [echo, hang] = [method("test/Echo"), method("test/Hang")];

test.serial("peers that come and go leave nothing behind [slow]", async (t) => {
  // A node remembers four times as many peers as `peersMax`.
  const transport = await listenOnLoopback(t, "server", { ...options, peersMax: 10 });
  // What a lost peer has left ends after a time, which the test lets pass.
  const parts = { transport, clock: new ManualClock() };
  using rpc = createRpc(parts);
  using topics = createTopics(parts, jsonCodec());
  using streams = createStreams(parts);
  streams.offer("endless", function* () {
    for (;;) yield new Uint8Array(16_384);
  });
  rpc.serve(echo, (text) => text);
  rpc.serve(hang, (_, { signal }) => new Promise((_, reject) => signal.addEventListener("abort", reject)));

  async function peer({ name, defer }) {
    const own = await createZmqTransport({ id: name, listen: "tcp://127.0.0.1:*", ...options });
    const calls = createRpc({ transport: own, clock });
    const subscriptions = createTopics({ transport: own, clock }, jsonCodec());
    const fetches = createStreams({ transport: own, clock });
    const leave = () => {
      for (const part of [calls, subscriptions, fetches]) part[Symbol.dispose]();
      return own[Symbol.asyncDispose]();
    };
    defer(leave);
    own.connect("server", transport.address);
    await calls.call("server", echo, name);
    subscriptions.subscribe("server", name, ignore);
    // The reader stops halfway.
    await fetches.fetch("server", "endless")[Symbol.asyncIterator]().next();
    const cancelled = new AbortController();
    const hanging = calls.call("server", hang, name, { signal: cancelled.signal }).catch(ignore);
    await calls.call("server", echo, name);
    cancelled.abort();
    await hanging;
    await calls.call("server", echo, name);
    topics.publish(name, "news");
    return { leave };
  }

  function clean(names) {
    for (const name of names) transport.disconnect(name);
    for (let i = 0; i < 10; i++) parts.clock.pass(20_000);
  }
  // The number of buffers in arrays levels off at about 4,100, and on a busy machine that takes more series than the test runs.
  t.deepEqual(await findLeaks({ clients: [peer], clean, bounds: [[/^Array item: Buffer$/, 4_100]] }), {});
});

for (const sockets of process.platform === "linux" ? (["net", "libzmq"] as const) : [])
  test.serial(`${sockets}: transports that close or fail to open leave no descriptors`, async (t) => {
    const peer = await listenOnLoopback(t, "peer", { sockets });
    const descriptors = () => readdirSync("/proc/self/fd").length;
    const before = descriptors();
    for (let i = 0; i < 20; i++) {
      await using own = await createZmqTransport({ id: `n${i}`, listen: "tcp://127.0.0.1:*", sockets });
      own.connect("peer", peer.address);
      own.open("notes", jsonCodec()).send("peer", i);
      await t.throwsAsync(createZmqTransport({ id: "late", listen: peer.address, sockets }));
    }
    // A few contexts of libzmq stay for later transports, with five descriptors each.
    await until(t, () => descriptors() < before + 40, "the descriptors are released");
  });
