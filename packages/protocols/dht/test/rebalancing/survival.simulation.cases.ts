import test from "ava";
import { geometries } from "../../simulation/geometries.ts";
import { Table } from "../../simulation/table.ts";

const keys = Array.from({ length: 60 }, (_, i) => `key ${i}`);

/** Clients that each start the next call after a reply, until they are stopped. */
function load(
  table: Table,
  clients: number,
  restMs: number,
  call: (client: number, turn: number) => Promise<void>,
) {
  const { world } = table;
  let isOver = false;
  const next = (client: number, turn: number): void => {
    if (isOver) return;
    void call(client, turn).then(() => world.at(world.now + restMs, () => next(client, turn + 1)));
  };
  for (let client = 0; client < clients; client++) next(client, 0);
  return () => {
    isOver = true;
  };
}

/** How long after a join another node fails, and how long until the next join. Nodes that must find each other need longer. */
const paces = { members: [1_000, 2_000], ring: [4_000, 5_000], kademlia: [4_000, 5_000] } as const;

for (const geometry of Object.keys(geometries) as (keyof typeof geometries)[]) {
  const [beforeMs, afterMs] = paces[geometry];
  test(`${geometry}: every node is replaced, one by one, under load, and every value is readable at all times [slow]`, async (t) => {
    const table = new Table({ seed: 1, nodes: 10, first: 5, geometry });
    const { world, members } = table;
    await world.run(5_000);
    const latest = new Map(keys.map((key) => [key, 0]));
    for (const key of keys) await table.ask("n1", (node) => node.put(key, 0));
    const counts = { found: 0, missing: 0, written: 0 };
    const stop = load(table, 4, afterMs / 50, async (client, turn) => {
      const node = world.node(members[(client + turn) % members.length]!);
      const key = keys[(client * 17 + turn * 13) % keys.length]!;
      if (node === undefined) return;
      // Each key has one writer.
      if (client === 0) {
        const value = latest.get(key)! + 1;
        await node.put(key, value);
        latest.set(key, value);
        counts.written++;
      } else if ((await node.get(key)).value === undefined) counts.missing++;
      else counts.found++;
    });
    for (let i = 1; i <= 5; i++) {
      table.join(`n${i + 5}`);
      await world.runFor(beforeMs);
      table.fail(`n${i}`);
      await world.runFor(afterMs);
    }
    stop();
    t.is(counts.missing, 0);
    t.true(counts.found > 800 && counts.written > 250, JSON.stringify(counts));
    await world.runFor(6_000);
    for (const [key, value] of latest)
      t.is((await table.ask("n7", (node) => node.get(key))).value, value, key);
    t.deepEqual(world.failures, []);
  });

  test(`${geometry}: two nodes join and leave while 20 clients write, and no confirmed write is lost [slow]`, async (t) => {
    const table = new Table({ seed: 1, nodes: 7, first: 5, geometry });
    const { world } = table;
    await world.run(5_000);
    // Each client adds to its own list under one of its five keys, as in riak_kv#1754.
    const confirmed = new Map<string, number>();
    const stop = load(table, 20, 400, async (client, turn) => {
      const key = `${client}/${turn % 5}`;
      await world.node(`n${(client % 5) + 1}`)!.put(key, turn);
      confirmed.set(key, turn);
    });
    await world.runFor(500);
    table.join("n6");
    table.join("n7");
    await world.runFor(4_000);
    // With known members it is enough to run on for a while.
    for (const id of ["n6", "n7"])
      if (geometry === "members") table.remove(id);
      else {
        await table.ask(id, (node) => node.leave());
        table.fail(id);
      }
    await world.runFor(4_000);
    stop();
    await world.runFor(5_000);
    t.is(confirmed.size, 100);
    for (const [key, turn] of confirmed)
      t.is((await table.ask("n1", (node) => node.get(key))).value, turn, key);
    t.deepEqual(world.failures, []);
  });
}
