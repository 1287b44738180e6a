import { createStreams } from "@coterie/node-kit/rpc";
import { World } from "@coterie/simulation";
import test from "ava";
import { createChord, createDht, createKademlia } from "../../src/index.ts";

const networkOf = (mbit, roundTripMs) => ({
  delay: { minMs: roundTripMs / 2, meanMs: 1 },
  bytesPerMs: 125 * mbit,
  openingRoundTrips: 4,
});
const tables = {
  table: (host, ids) => createDht(host, { members: () => ids }),
  Kademlia: (host) => createKademlia(host, { seeds: ["sim://n1"] }),
};

for (const [name, start] of Object.entries(tables))
  for (const [mbit, roundTripMs] of [
    [1, 30],
    [20, 1_000],
  ])
    test(`${name} at ${mbit} Mbit/s and ${roundTripMs} ms: large values are sent once, and an empty node gets them [slow]`, async (t) => {
      const world = new World({ seed: 1, nodes: 3, network: networkOf(mbit, roundTripMs), start });
      await world.runFor(40_000);
      const value = "x".repeat(300_000);
      for (let i = 0; i < 6; i++) await world.call("n1", (table) => table.put(`k${i}`, value));
      await world.runFor(5_000);
      const { deliveredBytes } = world.host("n1").transport.link("n2");
      t.true(deliveredBytes < 15 * value.length, `${deliveredBytes}`);
      t.true((await world.call("n2", (table) => table.get("k0"))).value === value);
      world.crash("n3");
      world.wipe("n3");
      await world.runFor(40_000);
      world.start("n3");
      t.true(await world.until(() => world.node("n3")?.metrics().entries === 6, 90_000));
    });

for (const [name, start] of Object.entries(tables))
  test(`${name}: a lasting overload refuses some writes unsent, and the others succeed [slow]`, async (t) => {
    const world = new World({ seed: 1, nodes: 3, network: networkOf(1, 30), start });
    await world.runFor(2_000);
    const outcomes = [];
    // The link carries about four of these ten writes per second.
    for (let i = 0; i < 120; i++) {
      world.on("n1", (table) => {
        table.put(`k${i}`, "x".repeat(30_000), { timeoutMs: 3_000 }).then(
          () => (outcomes[i] = "stored"),
          (error) => (outcomes[i] = `${error.code} ${error.mayCommit}`),
        );
      });
      await world.runFor(100);
    }
    await world.runFor(3_000);
    const late = outcomes.slice(60);
    t.true(late.filter((outcome) => outcome === "stored").length >= (name === "Kademlia" ? 8 : 12));
    const refused = outcomes.lastIndexOf("DHT_TOO_FEW_HOLDERS false");
    t.true(refused >= 60);
    t.is((await world.call("n2", (table) => table.get(`k${refused}`))).value, undefined);
    await t.notThrowsAsync(world.call("n1", (table) => table.put("after", 1)));
  });

test("Kademlia: a writer does not send a value again to the owners that have confirmed it", async (t) => {
  const world = new World({ seed: 1, nodes: 3, network: networkOf(10, 30), start: tables.Kademlia });
  await world.runFor(2_000);
  await world.call("n1", (table) => table.put("k", "x".repeat(100_000)));
  await world.runFor(12_000);
  t.true(world.host("n1").transport.link("n2").deliveredBytes < 150_000);
});

test("a ring forms at round trips of 1.5 s", async (t) => {
  const start = (host, ids) =>
    createChord(host, { founders: Object.fromEntries(ids.map((id) => [id, `sim://${id}`])) });
  const world = new World({ seed: 1, nodes: 5, network: networkOf(10, 1_500), start });
  await world.runFor(60_000);
  for (const id of world.ids) await t.notThrowsAsync(world.call(id, (ring) => ring.lookup("k")));
});

test("eight streams on a long link leave room in the outbox for a table's calls [slow]", async (t) => {
  const start = (host, ids) => {
    const streams = createStreams(host);
    streams.offer("file", (offset) => [new Uint8Array(8 * 2 ** 20 - offset)]);
    return Promise.resolve(tables.table(host, ids)).then((table) => ({ table, streams }));
  };
  const world = new World({ seed: 1, nodes: 2, network: networkOf(1_000, 60), start });
  await world.runFor(2_000);
  const put = () => world.call("n1", ({ table }) => table.put("k", "x".repeat(1_000)));
  await put();
  let reading = 8;
  for (let i = 0; i < 8; i++)
    world.on("n2", ({ streams }) => Array.fromAsync(streams.fetch("n1", "file")).then(() => reading--));
  while (reading > 0) {
    const began = world.now;
    await put();
    t.true(world.now - began < 200, `${world.now - began} ms`);
  }
});
