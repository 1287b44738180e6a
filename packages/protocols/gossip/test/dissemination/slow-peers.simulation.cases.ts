import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import { createRumors } from "../../src/index.ts";

/** One of five nodes tells a burst of 600 rumors. The links of n5 carry `bytesPerMs`. */
async function burst(bytesPerMs: number) {
  const heard = new Map<string, string[]>();
  const world = new World({
    seed: 1,
    nodes: 5,
    network: (from, to) => (from === "n5" || to === "n5" ? { bytesPerMs } : {}),
    start: (host, peers) => {
      const channel = createRumors(host, { peers, codec: jsonCodec<string>() });
      heard.set(host.id, []);
      channel.receive((_, { id }) => void heard.get(host.id)!.push(id));
      return channel;
    },
  });
  await world.runFor(1_000);
  await world.call("n1", async (channel) => {
    for (let i = 0; i < 600; i++) channel.tell("x".repeat(2_000));
  });
  return {
    world,
    heard,
    fewestOfFast: () => Math.min(...["n2", "n3", "n4"].map((id) => heard.get(id)!.length)),
  };
}

for (const bytesPerMs of [125, 8])
  test(`a burst of rumors reaches a node at ${8 * bytesPerMs} kbit/s, which does not delay the others`, async (t) => {
    const { world, heard, fewestOfFast } = await burst(bytesPerMs);
    await world.runFor(4_000);
    t.true(fewestOfFast() >= 0.95 * 600, `${fewestOfFast()}`);
    await world.runFor(300_000);
    t.true(heard.get("n5")!.length >= 0.96 * 600, `${heard.get("n5")!.length}`);
    for (const ids of heard.values()) t.is(new Set(ids).size, ids.length);
    t.deepEqual(world.warnings, []);
  });

for (const fault of ["crash", "pause"] as const)
  test(`a peer's ${fault} does not delay a burst of rumors`, async (t) => {
    const { world, fewestOfFast } = await burst(125);
    await world.runFor(500);
    world[fault]("n5");
    await world.runFor(3_500);
    t.true(fewestOfFast() >= 0.95 * 600, `${fewestOfFast()}`);
  });
