// Blocks and payments that break one rule at one place, and those that just keep to it.
import test from "ava";
import { parseBlock } from "../../src/core/ledger/block.ts";
import { networkRules } from "../../src/core/ledger/network.ts";
import { idOf, parseTransaction, serializeTransaction } from "../../src/core/ledger/transaction.ts";
import { confirmations, hashHeader } from "../../src/index.ts";
import { ann, ben, chainOf, grow, mine, now, signed, state } from "../support/chains.ts";

const to = ({ owner }, amount) => ({ owner, amount });
const after = (transaction, output = 0) => ({ transaction: idOf(transaction), output });

/** A chain in which Ann and Ben have one reward each. */
function begun(about) {
  const chain = chainOf(about);
  for (const miner of [ann, ben]) grow(chain, miner);
  const [ofAnn, ofBen] = [ann, ben].map(({ owner }) => [...chain.coins.ownedBy(owner)][0]);
  return { chain, ofAnn, ofBen };
}

test("a block that breaks a rule after valid payments changes nothing, and is not kept", (t) => {
  const { chain, ofAnn, ofBen } = begun();
  const first = signed(chain, ann, { inputs: [ofAnn], outputs: [to(ben, 30), to(ann, 19)] });
  const second = signed(chain, ben, { inputs: [after(first), ofBen], outputs: [to(ann, 78)] });
  const last = (more) => signed(chain, ann, { inputs: [after(second)], outputs: [to(ben, 78)], ...more });
  const { header, transactions } = chain.draft(ann.owner, now);
  const rewardOf = (amount, more) => ({
    ...transactions[0],
    outputs: [to(ann, 1), to(ben, amount - 1)],
    ...more,
  });
  const add = (...all) => chain.add(mine({ header, transactions: all }), now);
  const before = state(chain);
  const withHeight = { ...last(), height: 3 };
  for (const [reason, reward, ...more] of [
    ["amount", rewardOf(54)],
    ["amount", rewardOf(50), last({ outputs: [to(ben, 79)] })],
    ["amount", rewardOf(1)],
    ["transactions", rewardOf(50, { inputs: [after(second)], signatures: [new Uint8Array(64)] })],
    ["transactions", rewardOf(50, { height: 4 })],
    ["transactions", rewardOf(50), withHeight],
    ["transactions", rewardOf(50), rewardOf(2, { height: 0 })],
    ["spent", rewardOf(50), last({ inputs: [after(first, 2)] })],
    ["spent", rewardOf(50), last({ inputs: [after(rewardOf(50))] })],
    ["signature", rewardOf(50), { ...last(), outputs: [to(ann, 78)] }],
  ]) {
    t.like(
      t.throws(() => add(reward, first, second, ...more)),
      { reason },
    );
    t.deepEqual([state(chain), chain.blocks.length, chain.blockOf(idOf(first))], [before, 2, undefined]);
  }
  t.is(add(rewardOf(53), first, second).done.length, 1, "the reward includes the fees of all payments");
});

test("each input needs the signature of its own owner, at its own position", (t) => {
  const { chain, ofAnn, ofBen } = begun();
  const body = { inputs: [ofAnn, ofBen], outputs: [to(ann, 100)] };
  const [byAnn, byBen] = [ann, ben].map((key) => signed(chain, key, body).signatures[0]);
  const pay = (...signatures) => chain.pay({ height: 0, ...body, signatures });
  for (const signatures of [
    [byAnn, byAnn],
    [byBen, byBen],
    [byBen, byAnn],
  ])
    t.throws(() => pay(...signatures), { message: /not signed/ });
  t.is(pay(byAnn, byBen).fee, 0);
});

test("a block may have exactly the maximum size, and the largest payment that is accepted gets into a block", (t) => {
  // A block has 84 bytes, a reward 48, and a payment 106 and 40 for each output.
  for (const [blockBytesMax, fits] of [
    [1_038, true],
    [1_037, false],
  ]) {
    const { chain, ofAnn } = begun({ blockBytesMax });
    const draft = chain.draft(ann.owner, now);
    const payment = signed(chain, ann, { inputs: [ofAnn], outputs: Array(20).fill(to(ben, 1)) });
    const add = () => chain.add(mine({ ...draft, transactions: [...draft.transactions, payment] }), now);
    if (fits) t.notThrows(add);
    else t.throws(add, { message: /more than 1037 bytes/ });
  }
  const { chain, ofAnn } = begun({ blockBytesMax: 256 + 906 });
  const pay = (count) =>
    chain.pay(signed(chain, ann, { inputs: [ofAnn], outputs: Array(count).fill(to(ben, 1)) }));
  t.throws(() => pay(21), { message: /too many for a block/ });
  const { id } = pay(20);
  grow(chain);
  t.is(chain.blockOf(id), chain.best);
});

test("a miner makes valid blocks without a reward, and with a clock that is behind", (t) => {
  const chain = chainOf({ reward: 0 });
  const start = Date.UTC(2024, 0);
  for (const ms of [0, 0, -5_000, 0, 0, 0, 9_000_000, -1e9])
    t.is(chain.add(mine(chain.draft(ann.owner, start + ms)), Number.POSITIVE_INFINITY).done.length, 1);
  t.is(chain.coins.size, 0);
});

test("large amounts, heights and positions are read as written, and nothing read shares the input's memory", (t) => {
  const outputs = Array.from({ length: 300 }, (_, i) => to(ann, 2 ** 53 - 1 - i));
  const inputs = [{ transaction: ben.owner, output: 65_535 }];
  const transaction = { height: 2 ** 32 - 1, inputs, outputs, signatures: [new Uint8Array(64).fill(7)] };
  const bytes = Buffer.concat([Buffer.alloc(3), serializeTransaction(transaction)]).subarray(3);
  const read = parseTransaction(bytes);
  t.throws(() => parseTransaction(Buffer.concat([bytes, Buffer.alloc(1)])), { message: /too long/ });
  bytes.fill(0);
  t.is(JSON.stringify(read), JSON.stringify(transaction));
  const { header } = parseBlock(grow(chainOf()));
  t.throws(() => parseBlock(mine({ header, transactions: [] })), { code: "BLOCKCHAIN_REFUSED" });
});

test("each rule of a chain is part of its id", (t) => {
  const usual = { name: "a", blockSeconds: 60, firstTries: 2 ** 30, reward: 50, blockBytesMax: 2_000 };
  const ids = Object.entries(usual).map(([name, value]) => networkRules({ ...usual, [name]: value + 1 }));
  t.is(new Set([networkRules(usual), ...ids].map(({ genesis }) => hashHeader(genesis))).size, 6);
});

test("a payment has a proof only while it is in the best branch, and none for a light client that is behind", (t) => {
  const { chain, ofAnn } = begun();
  const rival = begun().chain;
  const { id } = chain.pay(signed(chain, ann, { inputs: [ofAnn], outputs: [to(ben, 50)] }));
  const bytes = grow(chain);
  const proof = chain.proofOf(id);
  t.deepEqual([chain.add(bytes, now).done, confirmations(rival.headers, proof.leaf, proof)], [[], 0]);
  for (let i = 0; i < 2; i++) chain.add(grow(rival, ben), now);
  t.is(chain.proofOf(id), undefined);
});
