import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { createBlockchain, simulatedMiner } from "../../src/index.ts";
import { ann, ben } from "../support/chains.ts";

/** Two nodes, of which the first finds a block per second. */
async function open(seed) {
  const world = new World({
    seed,
    nodes: 2,
    start: (host, nodes) => {
      const miner = host.id === "n1" ? { miner: simulatedMiner(ann.owner, { triesPerSecond: 16 }) } : {};
      return createBlockchain(host, { peers: nodes, blockSeconds: 1, firstTries: 16, ...miner });
    },
  });
  await world.until(() => world.node("n1")?.balance(ann.owner) >= 500, 60_000);
  return world;
}

const left = (chain) => chain.metrics().waiting;

const calls = {
  pay: { call: (chain, wait) => chain.pay(ann, ben.owner, 1, wait) },
  confirmed: {
    prepare: (chain) => chain.pay(ann, ben.owner, 1),
    call: async (chain, wait, payment) => {
      const receipt = await chain.confirmed(payment, { depth: 2, ...wait });
      if (chain.best.height <= receipt.block_height) throw new Error("too few confirmations");
    },
  },
  reached: {
    prepare: async (chain) => chain.best.height + 2,
    call: async (chain, wait, height) => {
      await chain.reached(height, wait);
      if (chain.best.height < height) throw new Error("too few blocks");
    },
  },
};

for (const [name, call] of Object.entries(calls))
  test(`an interrupted call of ${name} leaves nothing behind`, async (t) => {
    const world = await open(name);
    const failed = await interruptCall(world, { at: "n1", left, ...call });
    t.true(failed >= 3, `${failed}`);
  });

test("conditions of calls that have ended are not checked for later blocks", async (t) => {
  const world = await open(1);
  const chain = world.node("n1");
  let checks = 0;
  chain.confirmations = () => {
    checks++;
    return 0;
  };
  const controller = new AbortController();
  const ends = [];
  world.on("n1", () => {
    for (const wait of [{ timeoutMs: 10 }, { signal: controller.signal }])
      chain.confirmed("0".repeat(64), wait).catch((error) => ends.push(error));
  });
  await world.runFor(20);
  world.on("n1", () => controller.abort());
  await world.runFor(10);
  t.is(ends.length, 2);
  checks = 0;
  const { height } = chain.best;
  await world.until(() => chain.best.height > height + 1, 60_000);
  t.is(checks, 0);
});
