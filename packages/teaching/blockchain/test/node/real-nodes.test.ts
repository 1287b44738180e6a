import { join } from "node:path";
import { createHost, type Host, seededRandom } from "@coterie/host";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import {
  chainRules,
  confirmations,
  createBlockchain,
  createKey,
  HeaderChain,
  hashHeader,
  isMined,
  regtest,
  threadMiner,
} from "../../src/index.ts";

const wait = { timeoutMs: 120_000 };
// Few tries, so that blocks are also found on a busy machine.
const rules = { name: "real", firstTries: 16, blockSeconds: 1 };

const hostIn = (directory: string, id: string): Promise<Host> =>
  createHost({ id, listen: "tcp://127.0.0.1:*", directory: join(directory, id) });

test("a node mines on a thread, another follows, and both continue after a restart [slow]", async (t) => {
  const directory = temporaryFolder(t);
  const [ann, ben] = [createKey(), createKey()];
  let height = 0;
  {
    await using a = await hostIn(directory, "a");
    await using b = await hostIn(directory, "b");
    a.transport.connect("b", b.transport.address);
    b.transport.connect("a", a.transport.address);
    await using miner = await createBlockchain(a, {
      ...rules,
      peers: ["b"],
      miner: threadMiner(ann.owner, { threads: 2 }),
    });
    await using follower = await createBlockchain(b, { ...rules, peers: ["a"] });
    await follower.reached(1, wait);
    // Pays from a node that does not mine.
    const payment = await follower.pay(ann, ben.owner, 7, wait);
    const receipt = await follower.confirmed(payment, { depth: 2, ...wait });
    t.is(follower.balance(ben.owner), 7);
    const { hash } = follower.headers.at(receipt.block_height)!;
    const [reward, ...others] = follower.transactions(hash)!;
    t.deepEqual(reward!.outputs, [{ owner: ann.owner, amount: 50 }]);
    t.deepEqual(others.find(({ id }) => id === payment)!.outputs[0], { owner: ben.owner, amount: 7 });
    t.is(follower.transactions(follower.headers.first.hash), undefined);
    const headers = new HeaderChain(chainRules(rules));
    for (let at = 1; at <= follower.best.height; at++)
      headers.add(follower.headers.at(at)!.header, Date.now());
    t.true(confirmations(headers, receipt.leaf, receipt) >= 2);
    ({ height } = miner.best);
  }
  await using host = await hostIn(directory, "a");
  {
    await using again = await createBlockchain(host, { ...rules, peers: [] });
    t.true(again.best.height >= height - 1);
    t.is(again.balance(ben.owner), 7);
  }
  await t.throwsAsync(createBlockchain(host, { ...rules, reward: 51, peers: [] }), { message: /blockchain/ });
});

test("a second node of the same chain on a host is rejected, and the first continues", async (t) => {
  const host = await hostIn(temporaryFolder(t), "a");
  t.teardown(() => host[Symbol.asyncDispose]());
  const ann = createKey();
  const options = { ...rules, peers: [], miner: threadMiner(ann.owner) };
  {
    await using chain = await createBlockchain(host, options);
    await t.throwsAsync(createBlockchain(host, options), { code: "ERR_CHANNEL_IN_USE" });
    await chain.reached(chain.best.height + 2, wait);
    for (const secret of [createKey().secret, createKey("5".repeat(64)).secret] as string[])
      for (const call of [
        () => chain.pay(ann, secret, 1),
        () => chain.balance(secret),
        () => threadMiner(secret),
        () => createBlockchain(host, { peers: [], miner: secret as never }),
      ]) {
        const { message } = await t.throwsAsync(async () => call(), { message: /this is its `secret`/ });
        t.false(message.includes(secret.slice(-20)));
      }
    for (const from of [undefined, ann.secret, { owner: ann.owner }])
      await t.throwsAsync(chain.pay(from as never, ann.owner, 1), { code: "COTERIE_OPTION" });
  }
  await t.throwsAsync(createBlockchain(host, { ...options, reward: 51 }), { code: "JOURNAL_MISMATCH" });
  await using again = await createBlockchain(host, { ...rules, peers: [] });
  t.true(again.best.height >= 2, "what was refused has given back all that it had");
});

test("invalid miners are rejected", (t) => {
  t.throws(() => threadMiner(createKey().owner, { threads: 0 }), { code: "COTERIE_OPTION" });
  for (const owner of [createKey(), undefined, "ann"])
    t.throws(() => threadMiner(owner as string), { code: "COTERIE_OPTION", message: /owner/ });
  t.throws(() => createKey("secret"), { code: "COTERIE_OPTION" });
  const key = createKey();
  t.is(createKey(key.secret).owner, key.owner);
  t.regex(key.secret, /^secret-[0-9a-f]{64}$/);
  t.is(createKey(key.secret.slice("secret-".length)).owner, key.owner);
});

test("a thread leaves a search for a new one, and the nonce of an earlier search is not reported", async (t) => {
  const host = { random: seededRandom(1), fail: (error: Error) => t.fail(error.message) };
  await using mining = threadMiner(createKey().owner).open(host as unknown as Host);
  // The threads do not keep the process alive.
  const timer = setInterval(() => {}, 1_000);
  t.teardown(() => clearInterval(timer));
  const headerOf = (bits: number) => ({ ...regtest.genesis, bits });
  for (const bits of [0x207fffff, 0x03000001])
    mining.search(headerOf(bits), () => t.fail("the search has ended"));
  const header = await new Promise<typeof regtest.genesis>((found) =>
    mining.search(headerOf(0x1f7fffff), found),
  );
  t.true(isMined(hashHeader(header), 0x1f7fffff));
});
