import { NodeHealth, withHost } from "@coterie/node-kit";
import { World } from "@coterie/simulation";
import test from "ava";
import { createBlockchain, simulatedMiner } from "../../src/index.ts";
import { ann } from "../support/chains.ts";

const journal = "blockchain/chain/0000000000000000.journal";

/** Lets n2 mine and stop, damages an early block of n1, and restarts n1 after `runsOnMs`. */
async function afterDamage(runsOnMs: number, isAlone = false) {
  const said: string[] = [];
  const world = new World({
    seed: 1,
    nodes: 2,
    start(host, peers) {
      const health = new NodeHealth({ clock: host.clock, warn: (text) => void said.push(text) });
      const mines = host.id === "n2" && host.epoch === 1;
      const miner = mines ? { miner: simulatedMiner(ann.owner, { triesPerSecond: 16 }) } : {};
      return createBlockchain(withHost(host, { health }), {
        peers: isAlone && host.epoch > 1 ? [host.id] : peers,
        blockSeconds: 1,
        firstTries: 16,
        ...miner,
      });
    },
  });
  await world.until(() => (world.node("n1")?.best.height ?? 0) >= 8, 25_000);
  world.crash("n2", "process");
  await world.runFor(100);
  const { height } = world.node("n1")!.best;
  const platter = world.platter("n1");
  platter.write(platter.find(journal)!, 4_096 + 600, [new Uint8Array(32).fill(1)], journal);
  await world.runFor(runsOnMs);
  world.crash("n1", "process");
  world.start("n1");
  await world.runFor(100);
  return { world, said, height };
}

test("a node with a damaged block starts, says so, and fetches the blocks again", async (t) => {
  const { world, said, height } = await afterDamage(0);
  t.regex(said[0]!, new RegExp(journal));
  t.true(world.node("n1")!.best.height < height);
  world.start("n2");
  t.true(await world.until(() => world.node("n1")!.best.height >= height, 60_000));
});

test("a running node writes its damaged blocks again from memory", async (t) => {
  const { world, said, height } = await afterDamage(30_000);
  t.regex(said.at(-1)!, /from memory/);
  t.is(world.node("n1")!.best.height, height);
});

test("a node without peers does not start with a damaged block, which it could not fetch again", async (t) => {
  const { world } = await afterDamage(0, true);
  t.is(world.node("n1"), undefined);
  t.regex(world.failures[0]!.error.message, new RegExp(journal));
});
