import type { Host } from "@coterie/host";
import { bytesCodec, createRpc, type SendOptions } from "@coterie/transport";
import test, { type ExecutionContext } from "ava";
import { calmNetwork, type NetworkModel, simulatedAddress, World } from "../../src/index.ts";

/** Three nodes, 20 ms apart unless the model says otherwise. n1 sends. */
async function senders(model: Partial<NetworkModel>) {
  /** When each message has arrived, by its length. */
  const arrivals = new Map<number, number>();
  const start = ({ transport }: Host) => {
    const open = (name: string, lane: "control" | "bulk") => {
      const channel = transport.open(name, bytesCodec, { lane });
      channel.receive((_, { length }) => arrivals.set(length, world.now));
      return channel;
    };
    return { one: open("one", "control"), two: open("two", "control"), bulk: open("bulk", "bulk") };
  };
  const network = { delay: { minMs: 10, meanMs: 0 }, ...model };
  const world: World<ReturnType<typeof start>> = new World({ seed: 1, nodes: 3, start, network });
  await world.run(0);
  const send = (channel: "one" | "two" | "bulk", bytes: number, to = "n2", options?: SendOptions) =>
    world.call("n1", (node) => node[channel].send(to, new Uint8Array(bytes), options));
  /** Sends a message, and returns how long it has taken. */
  const time = async (...message: Parameters<typeof send>): Promise<number> => {
    const { now } = world;
    await send(...message);
    await world.until(() => arrivals.has(message[1]), 100_000);
    return arrivals.get(message[1])! - now;
  };
  const link = (from = "n1", to = "n2") => world.host(from)!.transport.link!(to)!;
  return { world, arrivals, send, time, link };
}

function between(t: ExecutionContext, value: number | undefined, min: number, max: number): void {
  t.true(value !== undefined && value >= min && value <= max, `${value} is not from ${min} to ${max}`);
}

test("the lanes of a link share its bandwidth, and the links of a node share its uplink", async (t) => {
  for (const [model, to, ms] of [
    [{ bytesPerMs: 250 }, "n2", 8_000],
    [{ bytesPerMs: 250 }, "n3", 4_000],
    [{ uplinkBytesPerMs: 250 }, "n3", 8_000],
  ] as const) {
    const { world, arrivals, send } = await senders(model);
    await send("one", 1_000_000);
    await send("bulk", 1_000_001, to);
    await world.runFor(20_000);
    t.is(arrivals.size, 2);
    between(t, Math.max(...arrivals.values()), ms, 1.1 * ms);
  }
});

test("a message waits for its own channel and stream, unless it is urgent", async (t) => {
  const { world, send, time } = await senders({ bytesPerMs: 250, linkBytesMax: 1_000_000 });
  await send("one", 2_000_000);
  await world.runFor(1_000);
  t.false(await send("one", 1));
  between(t, await time("two", 2), 15, 200);
  between(t, await time("one", 3, "n2", { urgent: true }), 15, 200);
  between(t, await time("one", 5, "n2", { stream: "other" }), 15, 200);
  await world.call("n1", ({ one }) => one.drained("n2"));
  between(t, await time("one", 4), 1_700, 2_300);
});

test("a link that gets a limit during a run has the defaults for the other fields", async (t) => {
  const { world, send, time } = await senders({});
  await time("one", 100_000);
  world.network.remodel(world.ids, { delay: { minMs: 1, meanMs: 0 }, bytesPerMs: 100 });
  await send("one", 200_000);
  t.true(await send("one", 200_001));
  await world.call("n1", ({ one }) => one.drained("n2"));
  between(t, await time("one", 1), 3_900, 4_400);
});

test("even an urgent message waits for the window of a link that has suddenly become slow", async (t) => {
  const { world, send, time, link } = await senders({ bytesPerMs: 12_500 });
  await time("one", 5_000_000);
  world.network.remodel(world.ids, { ...calmNetwork, bytesPerMs: 125 });
  await send("one", 2_000_000);
  await world.runFor(400);
  between(t, link("n2", "n1").silentMs, 0, 140);
  between(t, link().silentMs, 0, 140);
  between(t, await time("one", 1, "n2", { urgent: true }), 1_000, 16_000);
});

test("both ends of a link see the progress of a large message", async (t) => {
  const { world, send, link } = await senders({ bytesPerMs: 250 });
  t.like(link(), { silentMs: Number.POSITIVE_INFINITY, roundTripMs: undefined, bytesPerSecond: undefined });
  await send("one", 1_000_000);
  await world.runFor(2_000);
  between(t, link().roundTripMs, 20, 21);
  between(t, link().bytesPerSecond, 220_000, 280_000);
  between(t, link().deliveredBytes, 450_000, 500_000);
  between(t, link().queuedBytes + link().deliveredBytes, 1_000_000, 1_000_010);
  between(t, link("n2", "n1").receivedBytes, link().deliveredBytes, 500_000);
  between(t, link("n2", "n1").silentMs, 0, 100);
  const [sender, receiver] = [world.node("n1")!, world.node("n2")!];
  const busy = (name: "one" | "two") => [
    sender[name].isTransferring!("n2"),
    receiver[name].isTransferring!("n1"),
  ];
  t.deepEqual([...busy("one"), ...busy("two")], [true, true, false, false]);
  const heal = world.partition(["n1"], ["n2"]);
  await world.runFor(8_000);
  t.deepEqual(busy("one"), [false, false]);
  heal();
  await world.runFor(5_000);
  t.deepEqual(busy("one"), [false, false]);
});

test("an open link hears its peer without any event, but not through a fault", async (t) => {
  const { world, time, link } = await senders({});
  await time("one", 1);
  const { events } = world;
  await world.runFor(86_400_000);
  t.is(world.events, events);
  const faults = [
    () => world.cut([["n2", "n1"]]),
    () => {
      world.pause("n2");
      return () => world.resume("n2");
    },
    () => {
      world.crash("n2");
      return () => world.start("n2");
    },
  ];
  for (const begin of faults) {
    await time("one", 2 + faults.indexOf(begin));
    await world.runFor(3_000);
    const end = begin();
    await world.runFor(15_000);
    end();
    between(t, link().silentMs, 15_000, 16_000);
    await world.runFor(6_000);
    between(t, link().silentMs, 0, 1_000);
  }
});

test("each lane takes round trips to open, and again after the peer has restarted", async (t) => {
  const { world, time } = await senders({ openingRoundTrips: 4 });
  t.deepEqual([await time("one", 1), await time("two", 2), await time("bulk", 3)], [90, 10, 90]);
  world.crash("n2");
  world.start("n2");
  t.is(await time("one", 4), 90);
});

test("a crash loses the messages in the outbox", async (t) => {
  const { world, arrivals, send } = await senders({ bytesPerMs: 250 });
  await send("one", 1);
  await send("one", 1_000_000);
  world.crash("n1");
  world.start("n1");
  await world.runFor(10_000);
  t.deepEqual([...arrivals.keys()], [1]);
  t.like(world.network.counts, { delivered: 1, lost: 1 });
});

test("discover finds a node that is far away", async (t) => {
  const { world } = await senders({ delay: { minMs: 600, meanMs: 0 } });
  t.is(await world.call("n1", () => world.host("n1")!.transport.discover(simulatedAddress("n2"))), "n2");
});

test("a message above 16 MiB is dropped and counted, also on its way to the sender itself", async (t) => {
  const { world, send } = await senders({});
  t.true(await send("one", 2 ** 24 - 100));
  t.deepEqual([await send("one", 2 ** 24 + 1), await send("bulk", 2 ** 24 + 1, "n1")], [false, false]);
  t.like(world.host("n1")!.transport.metrics(), { recordsSent: 1, droppedOversized: 2 });
});

test("a call whose request or answer exceeds recordBytesMax fails as on real sockets", async (t) => {
  const method = { name: "resize", request: bytesCodec, response: bytesCodec };
  const start = (host: Host) => {
    const rpc = createRpc(host);
    rpc.serve(method, ([hundreds]) => new Uint8Array(100 * hundreds!));
    return rpc;
  };
  const world = new World({ seed: 1, nodes: 2, start, machines: { recordBytesMax: 1_000 } });
  const call = (request: Uint8Array) => world.call("n1", (rpc) => rpc.call("n2", method, request));
  t.is((await call(Uint8Array.of(9))).length, 900);
  const message = /too large, with \d+ bytes of at most 1000/;
  await t.throwsAsync(call(Uint8Array.of(10)), { message });
  await t.throwsAsync(call(new Uint8Array(1_000)), { message });
  t.throws(() => new World({ seed: 1, nodes: 1, start, machines: { recordBytesMax: 0 } }), {
    name: "WorldOptionsError",
  });
});

test("a loop that repeats a refused message after drained lets time pass", async (t) => {
  const { world } = await senders({});
  const { now } = world;
  await world.call("n1", async ({ one }) => {
    for (let i = 0; i < 2_000 && !one.send("unknown", new Uint8Array()); i++) await one.drained("unknown");
  });
  t.true(world.now > now);
});

test("closing the transport ends a wait for room", async (t) => {
  const { world, send } = await senders({ bytesPerMs: 1, linkBytesMax: 1_000 });
  await send("one", 1_000_000);
  const { now } = world;
  await world.call("n1", ({ one }) =>
    Promise.all([one.drained("n2"), world.host("n1")!.transport[Symbol.asyncDispose]()]),
  );
  t.is(world.now, now);
});
