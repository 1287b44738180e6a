import { withHost } from "@coterie/host";
import { NodeHealth } from "@coterie/node-kit";
import { World } from "@coterie/simulation";
import test from "ava";
import { createDht } from "../../src/index.ts";

const journal = "dht/values/0000000000000000.journal";

/** Stores ten values, removes the journal of n1, and restarts that node after `runsOnMs`. */
async function afterDamage(copies: number, runsOnMs: number) {
  const said: string[] = [];
  const world = new World({
    seed: 1,
    nodes: copies,
    start(host, members) {
      const health = new NodeHealth({ clock: host.clock, warn: (text) => void said.push(text) });
      return createDht<number>(withHost(host, { health }), { members, copies });
    },
  });
  await world.runFor(2_000);
  for (let i = 0; i < 10; i++) world.on("n1", (table) => void table.put(`key ${i}`, i));
  await world.runFor(1_000);
  world.platter("n1").remove(journal);
  await world.runFor(runsOnMs);
  world.crash("n1", "process");
  world.start("n1");
  await world.runFor(5_000);
  return { world, said };
}

test("a node with a damaged journal starts, says so, and fetches its values again", async (t) => {
  const { world, said } = await afterDamage(3, 0);
  t.is(world.node("n1")!.metrics().entries, 10);
  t.regex(said[0]!, new RegExp(journal));
});

test("the only copy is written again from memory, or else refused", async (t) => {
  t.is((await afterDamage(1, 30_000)).world.node("n1")!.metrics().entries, 10);
  t.like((await afterDamage(1, 0)).world.failures, [{ error: { code: "JOURNAL_CORRUPT", file: journal } }]);
});
