import { simulate, World } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite } from "../../simulation/blockchain.suite.ts";
import { type Blockchain, confirmations, createBlockchain, simulatedMiner } from "../../src/index.ts";
import { ann, ben, cat } from "../support/chains.ts";

/** Three miners that find a block per second in total. */
function world(seed: number, network = {}): World<Blockchain> {
  const start: ConstructorParameters<typeof World<Blockchain>>[0]["start"] = (host, nodes) =>
    createBlockchain(host, {
      peers: nodes,
      blockSeconds: 1,
      firstTries: 16,
      miner: simulatedMiner([ann, ben, cat][nodes.indexOf(host.id)]!.owner, { triesPerSecond: 5 }),
    });
  return new World({ seed, nodes: 3, start, network });
}

const agreed = (w: World<Blockchain>): boolean => {
  const height = Math.min(...w.ids.map((id) => w.node(id)!.best.height)) - 2;
  return height > 0 && new Set(w.ids.map((id) => w.node(id)!.headers.at(height)!.hash)).size === 1;
};

test("three nodes agree on one chain with a payment, over a network that loses and reorders messages [slow]", async (t) => {
  const w = world(1, { loss: 0.2, duplicate: 0.2, reorder: 0.3 });
  await w.run(10);
  let paid: string | undefined;
  t.true(await w.until(() => (w.node("n1")?.balance(ann.owner) ?? 0) > 0, 60_000));
  w.on("n1", (node) => void node.pay(ann, ben.owner, 7, { fee: 1 }).then((id) => (paid = id)));
  t.true(await w.until(() => w.ids.every((id) => paid && w.node(id)!.confirmations(paid) >= 3), 120_000));
  t.true(await w.until(() => agreed(w), 60_000));
  // A client that only has the headers can verify it.
  const { headers } = w.node("n3")!;
  const receipt = w.node("n2")!.receipt(paid!)!;
  t.true(confirmations(headers, receipt.leaf, receipt) >= 3);
  t.deepEqual(w.failures, []);
});

test("a restarted node restores the chain and the pending payments", async (t) => {
  const w = world(2);
  await w.run(10);
  await w.until(() => (w.node("n1")?.balance(ann.owner) ?? 0) > 0, 60_000);
  const heal = w.partition(["n1"], ["n2", "n3"]);
  let paid: string | undefined;
  w.on("n1", (node) => void node.pay(ann, ben.owner, 7).then((id) => (paid = id)));
  t.true(await w.until(() => paid !== undefined, 5_000));
  const { height } = w.node("n1")!.best;
  t.true(height > 0);
  w.crash("n1");
  w.start("n1");
  await w.runFor(20);
  t.true(w.node("n1")!.best.height >= height);
  t.true(w.node("n1")!.metrics().pending === 1 || w.node("n1")!.confirmations(paid!) > 0);
  heal();
  t.true(await w.until(() => w.ids.every((id) => w.node(id)!.confirmations(paid!) >= 3), 120_000));
});

test("rule 6, with crashes: after a crash at any point of a reorganisation, the coins match the chain [slow]", async (t) => {
  for (let nth = 1; nth <= 4; nth++) {
    const w = world(nth);
    await w.run(10);
    const heal = w.partition(["n1"], ["n2", "n3"]);
    await w.runFor(15_000);
    // The smaller part must replace its blocks, and crashes while doing so.
    w.crashAt("n1", undefined, 4 * nth, () => w.at(w.now + 500, () => w.start("n1")));
    heal();
    await w.runFor(5_000);
    t.true(await w.until(() => w.ids.every((id) => w.node(id)) && agreed(w), 60_000), `${nth}`);
    const node = w.node("n1")!;
    const coins = [ann, ben, cat].reduce((sum, { owner }) => sum + node.balance(owner), 0);
    t.is(coins, 50 * node.best.height);
  }
});

test("calls end at their timeout or signal, and invalid arguments are rejected", async (t) => {
  const w = world(3);
  await w.run(10);
  const errors: unknown[] = [];
  const controller = new AbortController();
  const note = (error: { code?: string; message: string }): void =>
    void errors.push(error.code ?? error.message);
  w.on("n1", (node) => {
    node.reached(1_000, { timeoutMs: 1_000 }).catch(note);
    node.confirmed("0".repeat(64), { signal: controller.signal }).catch(note);
    node.pay(cat, ben.owner, 1_000).catch(note);
    node.pay(cat, "ben", 1).catch(note);
    node.confirmed("0".repeat(64), { depth: 0 }).catch(note);
  });
  await w.runFor(2_000);
  w.on("n1", () => controller.abort(new Error("abort")));
  await w.runFor(10);
  t.deepEqual(errors, ["BLOCKCHAIN_REFUSED", "COTERIE_OPTION", "COTERIE_OPTION", "COTERIE_TIMEOUT", "abort"]);
  t.is(w.node("n1")!.metrics().waiting, 0);
});

test("simulated worlds with failures, the first one twice", async (t) => {
  for (let seed = 1; seed <= depth(2); seed++) {
    const report = await simulate({ ...suite, seed, twice: seed === 1 });
    t.true(report.ok, report.story);
  }
});
