// Each test goes through several times a limit, with every kind of ending. A count that drifts would use the limit up.
import { outcomeOf } from "@coterie/test-support";
import { createRpc, createStreams } from "@coterie/transport";
import test from "ava";
import { countsOf } from "../support/counts.ts";
import { HandNetwork } from "../support/hand-network.ts";
import { HandSockets } from "../support/hand-sockets.ts";
import { textMethod } from "../support/text.ts";

const limit = 2;
const rounds = (endings) =>
  Array(3 * limit)
    .fill(Object.entries(endings))
    .flat();
const resultOf = ({ value, error }) => value ?? error?.remoteCode ?? error?.name;
const failure = Object.assign(new Error("failed"), { code: "FAILED" });
const aborted = (signal) => new Promise((resolve) => signal.addEventListener("abort", resolve));

test("successive calls do not use up callsMax or servingMax", async (t) => {
  const network = new HandNetwork(0);
  const [a, b, c] = [..."abc"].map((id) =>
    createRpc(network.host(id), { callsMax: limit, servingMax: limit }),
  );
  const method = textMethod("test/End");
  b.serve(method, async (how, { signal }) => {
    if (how === "throws") throw failure;
    if (how !== "returns") await aborted(signal);
    return "done";
  });
  const endings = {
    returns: "done",
    throws: "FAILED",
    aborts: "AbortError",
    waits: "CallTimeoutError",
    unserved: "ERR_UNKNOWN_METHOD",
    unsent: "UnreachableError",
  };
  for (const [how, expected] of rounds(endings)) {
    const stop = new AbortController();
    if (how === "unsent") network.clog();
    const call = outcomeOf(
      a.call(how === "unserved" ? "c" : "b", method, how, { signal: stop.signal, timeoutMs: 100 }),
    );
    await network.calm();
    if (how === "aborts") stop.abort();
    else network.clock.pass(200);
    await network.calm();
    t.is(resultOf(call), expected);
  }
  const calls = [a, a, a, c].map((rpc) => outcomeOf(rpc.call("b", method, "waits")));
  await network.calm();
  t.deepEqual(calls.map(resultOf), [undefined, undefined, "TooManyCallsError", "ERR_OVERLOADED"]);
});

test("successive streams do not use up outgoingMax", async (t) => {
  const network = new HandNetwork(0);
  const [a, b] = [..."ab"].map((id) =>
    createStreams(network.host(id), { outgoingMax: limit, windowBytes: 2, chunkBytes: 1, resumesMax: 0 }),
  );
  const endings = {
    ends: 4,
    throws: "FAILED",
    invalid: "ERR_INVALID_OPTION",
    aborts: "AbortError",
    lost: "StreamInterruptedError",
  };
  for (const how of Object.keys(endings))
    b.offer(how, async function* (_offset, { signal }) {
      yield new Uint8Array(4);
      if (how === "throws") throw failure;
      if (how === "invalid") yield 1;
      if (how === "aborts") await aborted(signal);
    });
  const read = (how, signal) =>
    outcomeOf(Array.fromAsync(a.fetch("b", how, { signal })).then(({ length }) => length));
  for (const [how, expected] of rounds(endings)) {
    const stop = new AbortController();
    const reading = read(how, stop.signal);
    if (how === "lost") {
      network.deliver({ count: 1 });
      await new Promise(setImmediate);
      network.clock.pass(5_000);
      network.flying = [];
    }
    await network.calm();
    stop.abort();
    await network.calm();
    t.is(resultOf(reading), expected);
  }
  t.is(a.metrics().streamsRead, 0);
  const readings = [1, 2, 3].map(() => read("aborts"));
  await network.calm();
  t.deepEqual(readings.map(resultOf), [undefined, undefined, "ERR_OVERLOADED"]);
});

test("successive outgoing connections do not use up linksMax, peersMax or the room for closing ones", async (t) => {
  const sockets = new HandSockets();
  const hub = sockets.node("hub", { linksMax: limit, peersMax: limit });
  for (const [i, [how, heard]] of rounds({ works: 1, breaks: 1, absent: 0 }).entries()) {
    const peer = sockets.node(`p${i}`);
    if (how === "absent") await peer.close();
    hub.transport.connect(peer.id, peer.address);
    t.true(hub.control.send(peer.id, "hello"));
    await sockets.calm();
    if (how === "breaks") hub.wires().at(-1).cut();
    t.is(peer.heard.length, heard);
    await peer.close();
    hub.transport.disconnect(peer.id);
  }
  await sockets.calm();
  t.like(hub.metrics(), { links: 0, peers: 0, refusedPeers: 0, linkFailures: 0 });
  // `endingMax` is no option, so this reads its count.
  t.deepEqual(
    Object.keys(countsOf(hub.transport, "", [sockets.clock])).filter((name) => /\bending$/.test(name)),
    [],
  );
});

test("successive incoming connections do not displace a lasting one", async (t) => {
  const sockets = new HandSockets();
  // A node remembers four connections for each peer.
  const [lasting, hub] = await sockets.pair({}, { peersMax: limit });
  for (const [to, heard] of [1, 2, 3, 4].flatMap(() => rounds({ b: ["visitor hello"], wrong: [] }))) {
    const visitor = sockets.node("visitor");
    visitor.transport.connect(to, hub.address);
    visitor.control.send(to, "hello");
    await sockets.calm();
    await visitor.close();
    lasting.control.send("b", "still");
    await sockets.calm();
    t.deepEqual(hub.heard.splice(0), [...heard, "a still"]);
  }
  t.is(lasting.wires().length, 1);
  t.is(countsOf(hub.transport, "", [sockets.clock])["IncomingConnections.#connections"], 4 * limit);
});
