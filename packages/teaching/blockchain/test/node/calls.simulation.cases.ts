// What the calls of a node promise. The test decides when the miner finds a block.
import { World } from "@coterie/simulation";
import test from "ava";
import { NonceSearch } from "../../src/core/nonce-search.ts";
import { createBlockchain } from "../../src/index.ts";
import { ann, ben } from "../support/chains.ts";

/** One node, whose miner Ann has `count` blocks. */
async function open(count, seed = 1) {
  const miner = {
    owner: ann.owner,
    open: () => ({
      search(header, found) {
        miner.find = () => found({ ...header, nonce: new NonceSearch(header, 0).try(2 ** 20) });
      },
      [Symbol.asyncDispose]: async () => (miner.find = undefined),
    }),
  };
  const start = (host) => createBlockchain(host, { peers: () => [], blockSeconds: 1, firstTries: 2, miner });
  const world = new World({ seed, nodes: 1, start });
  const mine = async (blocks) => {
    for (let i = 0; i < blocks; i++) {
      await world.until(() => world.node("n1") && miner.find, 1_000);
      world.on("n1", () => miner.find());
      await world.runFor(100);
    }
  };
  await mine(count);
  const ends = [];
  /** Makes calls at once. Each adds its name to `ends`, with the code of its error. */
  const call = async (calls) => {
    world.on("n1", (node) => {
      for (const [name, act] of Object.entries(calls))
        act(node).then(
          () => ends.push(name),
          (error) => ends.push(`${name} ${error.code}`),
        );
    });
    await world.runFor(100);
  };
  return { world, miner, mine, call, ends };
}

test("a payment survives a power failure as soon as its call has resolved, also after others were refused", async (t) => {
  for (let seed = 1; seed <= 4; seed++)
    for (const count of [1, 3]) {
      const { world, mine } = await open(3, seed);
      let resolved = 0;
      for (const amount of [70, 500, 20, 0, 30]) {
        world.on("n1", (node) =>
          node.pay(ann, ben.owner, amount).then(
            () => ++resolved === count && world.crash("n1"),
            () => {},
          ),
        );
        await world.runFor(0.01);
        if (world.node("n1") === undefined) break;
      }
      t.true(await world.until(() => world.node("n1") === undefined, 1_000));
      world.start("n1");
      await world.runFor(100);
      await mine(1);
      t.true(world.node("n1").balance(ben.owner) >= (count === 1 ? 70 : 120));
    }
});

test("each waiting call ends with the block that it waits for, and listeners hear of each block", async (t) => {
  const { world, mine, call, ends } = await open(1);
  const heights = [];
  const off = world.node("n1").on("change", ({ done }) => heights.push(done[0].height));
  await call({
    four: (node) => node.reached(4),
    two: (node) => node.reached(2),
    one: (node) => node.reached(1),
    "depth 2": async (node) => node.confirmed(await node.pay(ann, ben.owner, 7), { depth: 2 }),
    "depth 6": async (node) => node.confirmed(await node.pay(ann, ben.owner, 8)),
  });
  // The next draft has the payments.
  await world.runFor(1_000);
  const after = [ends.splice(0).join()];
  for (let i = 0; i < 6; i++) {
    await mine(1);
    after.push(ends.splice(0).join());
    if (i === 1) off();
  }
  t.deepEqual(after, ["one", "two", "depth 2", "four", "", "", "depth 6"]);
  t.deepEqual(heights, [2, 3]);
});

test("a call waits ten times as long as its blocks should take, and one that is refused pays nothing", async (t) => {
  const { world, call, ends } = await open(2);
  const pay = (options) => (node) => node.pay(ann, ben.owner, 1, options);
  await call({
    aborted: pay({ signal: AbortSignal.abort({ code: "ABORTED" }) }),
    negative: pay({ fee: -1 }),
    fraction: pay({ fee: 0.5 }),
    height: (node) => node.reached(Number.NaN),
    four: (node) => node.reached(4),
  });
  t.deepEqual(ends.splice(0), [
    "aborted ABORTED",
    ...["negative", "fraction", "height"].map((name) => `${name} COTERIE_OPTION`),
  ]);
  t.is(world.node("n1").metrics().pending, 0);
  await world.runFor(19_800);
  t.deepEqual(ends, []);
  await world.runFor(200);
  t.deepEqual(ends, ["four COTERIE_TIMEOUT"]);
});

test("a closed node ends its waiting calls, refuses new ones, and stops its miner", async (t) => {
  const { world, miner, call, ends } = await open(1);
  const calls = { pay: (node) => node.pay(ann, ben.owner, 1), reached: (node) => node.reached(9) };
  await call({ ...calls, closed: (node) => node[Symbol.asyncDispose]() });
  await call(calls);
  t.deepEqual(ends.sort(), [
    "closed",
    ...["pay", "pay", "reached", "reached"].map((name) => `${name} COTERIE_STOPPED`),
  ]);
  t.deepEqual([miner.find, world.node("n1").metrics().pending, world.failures], [undefined, 1, []]);
});

test("an argument without effect is refused, and a key that signs asynchronously is named", async (t) => {
  const { world } = await open(2);
  const chain = world.node("n1");
  const refused = (message: RegExp) => ({ name: "OptionError", message });
  t.deepEqual([chain.balance(ann.owner), chain.balance(ben.owner)], [100, 0]);
  t.throws(() => chain.balance(ann), refused(/balance\(key.owner\)/));
  t.throws(() => chain.confirmations(Promise.resolve()), refused(/await chain.pay/));
  await t.throwsAsync(chain.pay(ann, ben.owner, 20, 1), refused(/{ fee }/));
  await t.throwsAsync(chain.reached(1, 500), refused(/{ timeoutMs }/));
  t.is(chain.metrics().pending, 0);
  const key = { ...ann, sign: async (bytes: Uint8Array) => ann.sign(bytes) };
  await t.throwsAsync(chain.pay(key, ben.owner, 1), { message: /^sign must return its result at once/ });
});
