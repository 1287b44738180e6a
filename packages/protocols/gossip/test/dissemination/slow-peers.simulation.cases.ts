import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import { BusyError, createRumors } from "../../src/index.ts";

/** Five nodes. The links of n5 carry `bytesPerMs`. */
async function cluster(bytesPerMs: number) {
  const heard = new Map<string, number>();
  const world = new World({
    seed: 1,
    nodes: 5,
    network: (from, to) => (from === "n5" || to === "n5" ? { bytesPerMs } : {}),
    start: (host, peers) => {
      const channel = createRumors(host, { peers, codec: jsonCodec<string>() });
      channel.receive(() => void heard.set(host.id, (heard.get(host.id) ?? 0) + 1));
      return channel;
    },
  });
  await world.runFor(1_000);
  const tell = (count: number, bytes = 2_000) =>
    world.call("n1", async (channel) => {
      for (let i = 0; i < count; i++) channel.tell("x".repeat(bytes));
    });
  return { world, heard, tell };
}

for (const bytesPerMs of [125, 8])
  test(`a burst of rumors reaches a node behind links of ${8 * bytesPerMs} kbit/s`, async (t) => {
    const { world, heard, tell } = await cluster(bytesPerMs);
    await tell(600);
    await world.runFor(600_000);
    t.true(heard.get("n5")! >= 0.975 * 600, `${heard.get("n5")}`);
  });

for (const fault of ["crash", "pause"] as const)
  test(`a peer's ${fault} delays a burst of rumors only for seconds`, async (t) => {
    const { world, heard, tell } = await cluster(125);
    await tell(600);
    await world.runFor(500);
    world[fault]("n5");
    await world.runFor(15_000);
    for (const id of ["n2", "n3", "n4"]) t.true(heard.get(id)! >= 0.95 * 600, `${heard.get(id)}`);
  });

test("a backlog of rumors for a slow node ends in BusyError", async (t) => {
  const { world, tell } = await cluster(8);
  const stream = async () => {
    for (let second = 0; second < 60; second++) {
      await tell(100, 8_000);
      await world.runFor(1_000);
    }
  };
  await t.throwsAsync(stream, { instanceOf: BusyError });
  t.deepEqual(world.warnings, []);
});
