import test from "ava";
import { type Block, parseBlock, serializeBlock } from "../../src/core/ledger/block.ts";
import { idOf, parseTransaction, serializeTransaction } from "../../src/core/ledger/transaction.ts";
import { confirmations, hashHeader } from "../../src/index.ts";
import { ann, balance, ben, cat, chainOf, grow, mine, now, signed, state } from "../support/chains.ts";

/** A chain in which Ann has one reward, with a reference to it. */
function begun(about = {}) {
  const chain = chainOf(about);
  grow(chain);
  const [coin] = chain.coins.ownedBy(ann.owner);
  return { chain, coin: coin! };
}

const to = (owner: string, amount: number) => ({ owner, amount });

test("a payment is pending, then in a block, and can be proved to a light client", (t) => {
  const { chain, coin } = begun();
  const payment = signed(chain, ann, { inputs: [coin], outputs: [to(ben.owner, 30), to(ann.owner, 15)] });
  const { id, fee } = chain.pay(payment);
  t.is(fee, 5);
  t.is(chain.blockOf(id), undefined);
  grow(chain, cat);
  t.is(balance(chain, ben), 30);
  t.is(balance(chain, cat), 55);
  const proof = chain.proofOf(id)!;
  t.is(confirmations(chain.headers, proof.leaf, proof), 1);
  t.throws(() => confirmations(chain.headers, proof.leaf, { ...proof, pos: 0 }), {
    code: "BLOCKCHAIN_PROOF",
  });
  t.is(chain.pool.size, 0);
});

test("rule 6: a reorganisation reverts and applies all changes to coins exactly", (t) => {
  const { chain, coin } = begun();
  const rival = chainOf();
  rival.add(chain.bytesOf(chain.best.hash)!, now);
  const before = state(chain);
  const payment = chain.pay(signed(chain, ann, { inputs: [coin], outputs: [to(ben.owner, 50)] }));
  grow(chain, ann, 2);
  t.is(balance(chain, ben), 50);
  const blocks = Array.from({ length: 3 }, () => grow(rival, cat));
  for (const [i, bytes] of blocks.entries()) {
    const { undone, done } = chain.add(bytes, now);
    t.deepEqual([undone.length, done.length], i < 2 ? [0, 0] : [2, 3]);
  }
  t.deepEqual(state(chain), state(rival));
  t.true(state(chain).length === before.length + 3);
  // Payments of removed blocks are pending again.
  t.truthy(chain.pool.get(payment.id));
  grow(chain, cat);
  t.is(balance(chain, ben), 50);
});

test("rule 7: no coin is spent twice, in a block, across a fork, or in the mempool", (t) => {
  const { chain, coin } = begun();
  const first = signed(chain, ann, { inputs: [coin], outputs: [to(ben.owner, 50)] });
  const second = signed(chain, ann, { inputs: [coin], outputs: [to(cat.owner, 50)] });
  const rival = chainOf();
  rival.add(chain.bytesOf(chain.best.hash)!, now);
  chain.pay(first);
  t.like(
    t.throws(() => chain.pay(second)),
    { reason: "spent" },
  );
  const draft = chain.draft(ann.owner, now);
  const both: Block = { ...draft, transactions: [...draft.transactions, second] };
  t.like(
    t.throws(() => chain.add(mine(both), now)),
    { reason: "spent" },
  );
  t.is(chain.best.height, 1);
  t.is(balance(chain, ann), 50);
  grow(chain);
  t.like(
    t.throws(() => chain.pay(second)),
    { reason: "spent" },
  );
  // On the other branch, the other payment was first. The conflicting one is removed with its block.
  rival.pay(second);
  for (let i = 0; i < 2; i++) chain.add(grow(rival, cat), now);
  t.deepEqual([balance(chain, ben), balance(chain, cat)], [0, 150]);
  t.is(chain.pool.size, 0);
});

test("rule 8: amounts are positive integers and never exceed what is available", (t) => {
  const { chain, coin } = begun();
  const pay = (...amounts: number[]) =>
    chain.pay(
      signed(chain, ann, { inputs: [coin], outputs: amounts.map((amount) => to(ben.owner, amount)) }),
    );
  t.like(
    t.throws(() => pay(0)),
    { reason: "amount" },
  );
  t.like(
    t.throws(() => pay(51)),
    { reason: "amount" },
  );
  t.like(
    t.throws(() => pay(Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)),
    { reason: "amount" },
  );
  t.like(
    t.throws(() => pay()),
    { reason: "amount" },
  );
  // Amounts that cannot be encoded cannot be signed, and received amounts above 2^53 are rejected instead of rounded.
  t.throws(() => pay(-1));
  t.throws(() => pay(0.5));
  const bytes = serializeTransaction(signed(chain, ann, { inputs: [coin], outputs: [to(ben.owner, 1)] }));
  bytes.fill(0xff, 8 + 34 + 32, 8 + 34 + 40);
  t.like(
    t.throws(() => parseTransaction(bytes)),
    { reason: "amount" },
  );
  const draft = chain.draft(ann.owner, now);
  const [reward] = draft.transactions;
  const greedy = { ...draft, transactions: [{ ...reward!, outputs: [to(ann.owner, 51)] }] };
  t.like(
    t.throws(() => chain.add(mine(greedy), now)),
    { reason: "amount" },
  );
});

test("rule 9: a copy with repeated transactions is rejected, and the real block is accepted after it", (t) => {
  const { chain, coin } = begun();
  chain.pay(signed(chain, ann, { inputs: [coin], outputs: [to(ben.owner, 20), to(ann.owner, 30)] }));
  const [next] = [...chain.pool.spendable(ben.owner)];
  chain.pay(signed(chain, ben, { inputs: [next!], outputs: [to(cat.owner, 20)] }));
  const block = mine(chain.draft(ann.owner, now));
  const { header, transactions } = parseBlock(block);
  t.is(transactions.length, 3);
  const copy = serializeBlock({ header, transactions: [...transactions, transactions[2]!] });
  const other = serializeBlock({ header, transactions: transactions.slice(0, 2) });
  for (const bytes of [copy, other])
    t.like(
      t.throws(() => chain.add(bytes, now)),
      { reason: "transactions" },
    );
  t.is(chain.add(block, now).done.length, 1);
  t.is(balance(chain, cat), 20);
});

test("rule 10: a transaction cannot spend a coin twice", (t) => {
  const { chain, coin } = begun();
  const twice = signed(chain, ann, { inputs: [coin, coin], outputs: [to(ben.owner, 100)] });
  t.like(
    t.throws(() => chain.pay(twice)),
    { reason: "spent" },
  );
  const draft = chain.draft(ann.owner, now);
  const block = mine({ ...draft, transactions: [...draft.transactions, twice] });
  t.like(
    t.throws(() => chain.add(block, now)),
    { reason: "spent" },
  );
});

test("rule 11: all rewards have different ids, since each contains its height", (t) => {
  const { chain } = begun();
  grow(chain, ann, 3);
  t.is(chain.coins.size, 4);
  const draft = chain.draft(ann.owner, now);
  const [reward] = draft.transactions;
  const old = { ...draft, transactions: [{ ...reward!, height: 1 }] };
  t.like(
    t.throws(() => chain.add(mine(old), now)),
    { reason: "transactions" },
  );
});

test("rule 12: a different signature does not change a payment's id, and must be valid", (t) => {
  const { chain, coin } = begun();
  const payment = signed(chain, ann, { inputs: [coin], outputs: [to(ben.owner, 50)] });
  const other = { ...payment, signatures: [ben.sign(new Uint8Array())] };
  t.is(idOf(payment), idOf(other));
  t.like(
    t.throws(() => chain.pay(other)),
    { reason: "signature" },
  );
  chain.pay(payment);
  // That the mempool has the payment does not make other signatures with the same id valid.
  const draft = chain.draft(ann.owner, now);
  const block = mine({ ...draft, transactions: [draft.transactions[0]!, other] });
  t.like(
    t.throws(() => chain.add(block, now)),
    { reason: "signature" },
  );
  const elsewhere = chainOf({ name: "other" });
  grow(elsewhere);
  t.like(
    t.throws(() => elsewhere.pay(payment)),
    { reason: "signature" },
    "not valid on another chain",
  );
});

test("rule 13: the size limit of blocks is a rule of the chain, and part of its id", (t) => {
  const { chain, coin } = begun({ blockBytesMax: 1_024 });
  t.not(chain.id, chainOf({ blockBytesMax: 2_048 }).id);
  const many = Array.from({ length: 25 }, () => to(ben.owner, 2));
  const large = signed(chain, ann, { inputs: [coin], outputs: many });
  t.like(
    t.throws(() => chain.pay(large)),
    { reason: "too-large" },
  );
  const draft = chain.draft(ann.owner, now);
  const block = mine({ ...draft, transactions: [draft.transactions[0]!, large] });
  t.true(block.length > 1_024);
  t.like(
    t.throws(() => chain.add(block, now)),
    { reason: "too-large" },
  );
  const small = signed(chain, ann, { inputs: [coin], outputs: many.slice(0, 10) });
  chain.pay(small);
  t.true(grow(chain).length <= 1_024);
});

test("a block contains the payments with the highest fees per byte, with those that they depend on", (t) => {
  const chain = chainOf({ blockBytesMax: 1_024 });
  grow(chain, ann, 8);
  const coins = [...chain.coins.ownedBy(ann.owner)];
  const pay = (coin: (typeof coins)[number], fee: number, from = ann) => {
    const { amount } = chain.pool.find(coin)!;
    return chain.pay(signed(chain, from, { inputs: [coin], outputs: [to(ben.owner, amount - fee)] }));
  };
  const cheap = coins.slice(0, 6).map((coin) => pay(coin, 1));
  const first = pay(coins[6]!, 0);
  const second = pay({ transaction: first.id, output: 0 }, 9, ben);
  grow(chain, cat);
  const left = cheap.filter(({ id }) => chain.pool.get(id));
  t.deepEqual([chain.pool.get(first.id), chain.pool.get(second.id)], [undefined, undefined]);
  t.true(left.length > 0 && left.length < cheap.length);
  t.deepEqual(left, cheap.slice(-left.length), "of equal ones the first go first");
  grow(chain, cat);
  t.is(chain.pool.size, 0);
});

test("a pending payment stays after the one it depends on, if the latter's block is removed", (t) => {
  const { chain, coin } = begun();
  const rival = chainOf();
  rival.add(chain.bytesOf(chain.best.hash)!, now);
  const first = chain.pay(signed(chain, ann, { inputs: [coin], outputs: [to(ben.owner, 50)] }));
  grow(chain);
  chain.pay(
    signed(chain, ben, { inputs: [{ transaction: first.id, output: 0 }], outputs: [to(cat.owner, 50)] }),
  );
  for (let i = 0; i < 2; i++) chain.add(grow(rival, ben), now);
  t.is(chain.pool.size, 2);
  grow(chain, ann);
  t.is(balance(chain, cat), 50);
});

test("a full mempool removes the payments with the lowest fees, and those that depend on them", (t) => {
  const chain = chainOf({}, 2_000);
  grow(chain, ann, 20);
  const coins = [...chain.coins.ownedBy(ann.owner)];
  const pay = (coin: (typeof coins)[number], fee: number) => {
    const { amount } = chain.pool.find(coin)!;
    return chain.pay(signed(chain, ann, { inputs: [coin], outputs: [to(ann.owner, amount - fee)] }));
  };
  // An owner of a single coin can fill the mempool.
  let last = coins[0]!;
  const spam = () => (last = { transaction: pay(last, 0).id, output: 0 });
  const error = t.throws(() => {
    for (;;) spam();
  });
  t.like(error, { reason: "full", isForNow: true });
  const held = chain.pool.size;
  t.like(
    t.throws(() => pay(coins[1]!, 0)),
    { reason: "full" },
  );
  const payment = pay(coins[1]!, 3);
  t.truthy(chain.pool.get(payment.id));
  t.true(chain.pool.size <= held);
  t.is([...chain.pool.spendable(ann.owner)].length, 20, "the coins of what was dropped can be spent again");
  grow(chain, cat);
  t.is(chain.blockOf(payment.id), chain.best);
});

test("an invalid block within a better branch leaves the coins unchanged", (t) => {
  const { chain, coin } = begun();
  const rival = chainOf();
  rival.add(chain.bytesOf(chain.best.hash)!, now);
  grow(chain, ann, 2);
  const before = state(chain);
  const good = grow(rival, cat);
  // A miner that did not verify the block has built on it.
  const blind = rival.draft(cat.owner, now);
  const stolen = signed(chain, ben, { inputs: [coin], outputs: [to(ben.owner, 50)] });
  const bad = mine({ ...blind, transactions: [...blind.transactions, stolen] });
  chain.add(good, now);
  chain.add(bad, now);
  const parent = chain.headers.get(hashHeader(parseBlock(bad).header))!;
  const header = { ...blind.header, previous: parent.hash, time: parent.header.time + 1 };
  const [reward] = blind.transactions;
  const top = mine({
    header: { ...header, bits: chain.rules.difficulty.next(parent, header.time) },
    transactions: [{ ...reward!, height: 4 }],
  });
  t.like(
    t.throws(() => chain.add(top, now)),
    { reason: "signature" },
  );
  t.deepEqual(state(chain), before);
  t.is(chain.best.height, 3);
  grow(chain);
  t.is(chain.best.height, 4);
});

test("any bytes are either parsed as a block or rejected", (t) => {
  const { chain } = begun();
  const bytes = grow(chain);
  for (let length = 0; length < bytes.length; length++)
    t.like(
      t.throws(() => parseBlock(bytes.subarray(0, length))),
      { code: "BLOCKCHAIN_REFUSED" },
    );
  t.throws(() => parseBlock(new Uint8Array([...bytes, 0])), { message: /too long/ });
  const huge = bytes.slice();
  huge.fill(0xff, 80, 84);
  t.throws(() => parseBlock(huge), { message: /too short/ });
});
