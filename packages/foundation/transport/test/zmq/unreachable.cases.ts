import { createZmqTransport } from "@coterie/transport";
import test from "ava";
import { text } from "../support/text.ts";
import { listenOnLoopback, silentServer, until } from "../support/zmq.ts";

for (const sockets of ["net", "libzmq"] as const) {
  test(`${sockets}: a peer that has ended is reported as unreachable, until the listener is removed`, async (t) => {
    const a = await listenOnLoopback(t, "a", { sockets });
    const b = await createZmqTransport({ id: "b", listen: "tcp://127.0.0.1:*", sockets });
    const [hints, removed, arrived]: string[][] = [[], [], []];
    a.onUnreachable!((peer) => hints.push(peer));
    a.onUnreachable!((peer) => removed.push(peer))();
    b.open("text", text).receive((_, message) => arrived.push(message));
    a.connect("b", b.address);
    a.open("text", text).send("b", "hello");
    await until(t, () => arrived.length > 0, "the link is up");
    t.deepEqual(hints, []);
    await b[Symbol.asyncDispose]();
    await until(t, () => hints.length >= 2, "each refused connection is reported");
    t.deepEqual([[...new Set(hints)], removed], [["b"], []]);
  });

  test(`${sockets}: a peer that accepts connections and is too busy to answer is not reported`, async (t) => {
    const a = await listenOnLoopback(t, "a", {
      sockets,
      connectTimeoutMs: 100,
      heartbeatIntervalMs: 50,
      heartbeatTimeoutMs: 100,
    });
    const { address, accepted } = await silentServer(t);
    const hints: string[] = [];
    a.onUnreachable!((peer) => hints.push(peer));
    a.connect("b", address);
    a.open("text", text).send("b", "hello");
    await until(t, () => accepted.length >= 2, "the first attempt has timed out");
    t.deepEqual(hints, []);
  });
}
