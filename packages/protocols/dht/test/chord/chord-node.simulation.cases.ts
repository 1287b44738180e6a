import type { Host } from "@coterie/host";
import { simulatedAddress, World } from "@coterie/simulation";
import test from "ava";
import { Addresses } from "../../simulation/addresses.ts";
import { Table } from "../../simulation/table.ts";
import { identifierOf } from "../../src/core/identifiers.ts";
import { type Chord, createChord, createDht } from "../../src/index.ts";

test("nodes join a ring of five through two seeds, and lookups find the owner, also after failures [slow]", async (t) => {
  const start = (host: Host, ids: readonly string[]): Chord => {
    const placeOf = (id: string) => [id, host.transport.address.replace(host.id, id)] as const;
    const founders = Object.fromEntries(ids.slice(0, 5).map(placeOf));
    const isFounder = host.id in founders;
    return createChord(
      host,
      isFounder ? { founders } : { seeds: Object.fromEntries(["n3", "n7"].map(placeOf)) },
    );
  };
  const world = new World<Chord>({ seed: 1, nodes: 14, start });
  const up = (): string[] => world.ids.filter((id) => world.node(id));
  const check = async (): Promise<void> => {
    const ring = up().toSorted((one, other) => identifierOf(one) - identifierOf(other));
    for (let i = 0; i < 20; i++) {
      const key = `key ${i}`;
      let owners: readonly string[] | undefined;
      void world
        .node(up()[i % up().length]!)!
        .lookup(key)
        .then((route) => (owners = route.owners));
      await world.until(() => owners !== undefined, 15_000);
      const owner = ring.find((id) => identifierOf(id) >= identifierOf(key)) ?? ring[0];
      t.is(owners?.[0], owner, key);
    }
  };
  await world.runFor(30_000);
  t.true(up().every((id) => world.node(id)!.isMember));
  await check();
  // Two nodes fail at a time, then one of them returns.
  for (const id of ["n3", "n9"]) world.crash(id);
  await world.runFor(20_000);
  await check();
  world.start("n9");
  await world.runFor(20_000);
  await check();
  t.deepEqual(world.failures, []);
});

test("a ring forgets the old addresses of nodes that have restarted, also of a founder", async (t) => {
  const addresses = new Addresses();
  const founders = Object.fromEntries(["n1", "n2", "n3"].map((id) => [id, simulatedAddress(id)]));
  const start = (host: Host): Chord =>
    createChord(addresses.hostOf(host, !["n1", "n2"].includes(host.id)), { founders, successors: 2 });
  const world = new World<Chord>({ seed: 1, nodes: 7, start });
  const lookUpAll = (ring: Chord) => Promise.all(world.ids.map((id) => ring.lookup(id)));
  await world.runFor(10_000);
  for (const moved of [["n3"], ["n4", "n5", "n6"]]) {
    for (const id of moved) {
      world.crash(id);
      world.start(id);
      await world.runFor(4_000);
    }
    await world.runFor(12_000);
    // A new process knows only the addresses that the ring tells it.
    world.crash("n7");
    world.start("n7");
    await world.runFor(12_000);
    for (const id of world.ids) await world.call(id, lookUpAll);
    t.deepEqual(addresses.suggestedOutdated("n7"), []);
  }
});

test("too few founders are rejected", async (t) => {
  const world = new World<Chord>({
    seed: 1,
    nodes: 2,
    start: (host) => createChord(host, { founders: { n1: "a", n2: "b" } }),
  });
  await world.runFor(10);
  t.regex(String(world.failures[0]?.error), /more than 4 nodes/);
});

test("a list of addresses is rejected, because a ring needs node ids", async (t) => {
  const seeds = ["tcp://10.0.0.2:7101"] as unknown as Record<string, string>;
  const world = new World<Chord>({ seed: 1, nodes: 1, start: (host) => createChord(host, { seeds }) });
  await world.runFor(10);
  t.regex(String(world.failures[0]?.error), /seeds must map node ids to addresses/);
});

test("a table on a ring rejects zones, and more copies than its successor lists support", async (t) => {
  for (const [options, says] of [
    [{ copies: 4 }, /Raise successors or lower copies/],
    [{ zoneOf: () => "a" }, /Omit zoneOf/],
  ] as const) {
    const world = new World<unknown>({
      seed: 1,
      nodes: 1,
      start: (host) => createDht(host, { members: createChord(host, { seeds: { n2: "a" } }), ...options }),
    });
    await world.runFor(10);
    t.regex(String(world.failures[0]?.error), says);
  }
});

test("a lookup waits for the ring until its timeout", async (t) => {
  const table = new Table({ seed: 1, nodes: 5, first: 5, geometry: "ring", timeoutMs: 1_000 });
  const { world } = table;
  await world.run(10);
  world.crash("n5");
  const error = await t.throwsAsync(table.ask("n1", (node) => node.lookup("a", { timeoutMs: 3_000 })));
  t.like(error, { name: "TimeoutError" });
  world.at(world.now + 5_000, () => world.start("n5"));
  const { owners } = await table.ask("n1", (node) => node.lookup("a", { timeoutMs: 15_000 }));
  t.is(owners.length, 3);
});

test("an invalid seed address causes a warning", async (t) => {
  const warnings: string[] = [];
  const start = (host: Host): Chord => {
    const connect = (): never => {
      throw new Error("neither tcp nor ipc");
    };
    Object.assign(host.transport, { connect });
    Object.assign(host, { warn: (text: string) => void warnings.push(text) });
    return createChord(host, { seeds: { b: "10.0.0.2" } });
  };
  await new World<Chord>({ seed: 1, nodes: 1, start }).runFor(1_000);
  t.is(warnings.length, 1);
  t.regex(warnings[0]!, /address of b: .*neither tcp nor ipc/);
});
