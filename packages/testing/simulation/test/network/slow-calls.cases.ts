// The calls and streams of the transport on thin and long links, which only the simulator has.
import { bytesCodec, createRpc, createStreams } from "@coterie/transport";
import test from "ava";
import { World } from "../../src/index.ts";

const networkOf = (mbit, roundTripMs) => ({
  delay: { minMs: roundTripMs / 2, meanMs: 1 },
  bytesPerMs: 125 * mbit,
  openingRoundTrips: 4,
});
const echo = { name: "Echo", request: bytesCodec, response: bytesCodec };

async function pair(network) {
  const start = (host) => {
    const node = { rpc: createRpc(host), streams: createStreams(host), served: 0 };
    node.rpc.serve(echo, (bytes) => {
      node.served++;
      return bytes;
    });
    node.streams.offer("file", (offset) => {
      node.served++;
      return [new Uint8Array(2_000_000 - offset)];
    });
    return node;
  };
  const world = new World({ seed: 1, nodes: 2, network, start });
  await world.call("n1", ({ rpc }) => rpc.call("n2", echo, new Uint8Array(1)));
  world.node("n2").served = 0;
  return world;
}

for (const [mbit, roundTripMs, count, bytes] of [
  [2, 30, 1, 900_000],
  [1, 30, 500, 2_000],
  [100, 800, 5, 100],
])
  test(`${count} calls of ${bytes} bytes at ${mbit} Mbit/s and ${roundTripMs} ms are neither repeated nor given up`, async (t) => {
    const world = await pair(networkOf(mbit, roundTripMs));
    const call = ({ rpc }) => rpc.call("n2", echo, new Uint8Array(bytes), { retryMs: 200, silenceMs: 500 });
    const began = world.now;
    await world.call("n1", (node) => Promise.all(Array.from({ length: count }, () => call(node))));
    t.true(world.now - began > 500);
    await world.runFor(30_000);
    t.is(world.node("n2").served, count);
  });

test("a call on a thin link gives up once the link is cut", async (t) => {
  const world = await pair(networkOf(1, 30));
  world.at(world.now + 3_000, () => world.partition(["n1"], ["n2"]));
  const call = world.call("n1", ({ rpc }) =>
    rpc.call("n2", echo, new Uint8Array(900_000), { silenceMs: 500 }),
  );
  await t.throwsAsync(call, { name: "CallTimeoutError" });
  t.true(world.now > 3_000 && world.now < 15_000, `${world.now}`);
});

test("streams that wait behind each other on a thin link are not resumed", async (t) => {
  const world = await pair(networkOf(1, 30));
  let ended = 0;
  for (let i = 0; i < 3; i++)
    world.on("n1", ({ streams }) => Array.fromAsync(streams.fetch("n2", "file")).then(() => ended++));
  t.true(await world.until(() => ended === 3, 60_000));
  t.is(world.node("n2").served, 3);
});

test("a call that ends in the outbox is never sent, and one that has waited carries its remaining time", async (t) => {
  const world = await pair(networkOf(1, 30));
  const timed = { ...echo, name: "Timed" };
  const signals = [];
  await world.call(
    "n2",
    ({ rpc }) => void rpc.serve(timed, (_, { signal }) => new Promise(() => signals.push(signal))),
  );
  const mayCommit = await world.call("n1", ({ rpc }) => {
    const call = (method, bytes, timeoutMs) =>
      rpc.call("n2", method, new Uint8Array(bytes), { timeoutMs }).catch((error) => error.mayCommit);
    const calls = [call(echo, 500_000, 1_000), call(echo, 1, 1_000), call(timed, 1, 6_000)];
    // The cancellation waits behind this call.
    void call(echo, 2_000_000, 60_000);
    return Promise.all(calls);
  });
  await world.runFor(1_000);
  t.deepEqual(mayCommit, [true, false, true]);
  t.is(world.node("n2").served, 1);
  t.true(signals[0].aborted);
});
