import { deepEqual } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { draftPayment } from "../../src/core/ledger/draft-payment.ts";
import { idOf, serializeTransaction } from "../../src/core/ledger/transaction.ts";
import { attempt } from "../../src/errors.ts";
import { mine } from "../support/chains.ts";
import { coinsOf, emptyChain, faultsOf, owners, sign, transactionsOf } from "../support/miners.ts";

const start = Date.UTC(2024, 0);
const now = Date.UTC(2025, 0);

/** Mines a block with the pending payments, and adds it. */
function extend(chain, owner) {
  const block = mine(chain.draft(owner, start + 60_000 * chain.best.height));
  return chain.add(block, now);
}

/** Returns undefined if the balance is too low. */
function draft(chain, payment) {
  try {
    return draftPayment(chain.pool, payment);
  } catch {
    return undefined;
  }
}

/** Adds the first block that `chain` lacks of the other chain's best branch. */
function fetch(chain, other) {
  for (let height = 1; height <= other.best.height; height++) {
    const { hash } = other.headers.at(height);
    if (!chain.has(hash)) return chain.add(other.bytesOf(hash), now);
  }
  return { undone: [], done: [] };
}

test("miners with competing branches always have the coins of their best branch, and payments that can be mined [slow]", async (t) => {
  const situations = new Situations(
    "two blocks are undone",
    "an undone payment is pending again",
    "a block conflicts with a pending payment",
    "a payment depends on a pending one",
    "a payment is refused: spent",
    "a payment is refused: full",
    "a payment displaces others",
    "a block has no room for all payments",
  );
  await forEachSeed(16, ({ seed, pick, between, isLikely, oneOf }) => {
    const poolBytesMax = pick([700, 2_000, 2_000]);
    const bytesOf = ({ pool }) => [...pool].reduce((sum, { bytes }) => sum + bytes.length, 0);
    const isFull = (chain, payment) => bytesOf(chain) + serializeTransaction(payment).length > poolBytesMax;
    const isSpendable = ({ pool }, { inputs }) => inputs.every(pool.find);
    const chains = owners.map(() => emptyChain(poolBytesMax));
    const branches = chains.map((chain) => [chain.best]);
    /** Adds a block. A payment leaves the mempool only if it is confirmed, or if its coins are spent. */
    const follow = (i, add) => {
      const [chain, branch] = [chains[i], branches[i]];
      const pending = Array.from(chain.pool, ({ transaction }) => transaction);
      const { undone, done } = add();
      for (const entry of undone) t.is(branch.pop(), entry);
      branch.push(...done);
      t.is(branch.at(-1), chain.best);
      const isKept = (payment) => chain.pool.get(idOf(payment)) ?? chain.blockOf(idOf(payment));
      for (const payment of pending.filter((one) => !isKept(one))) {
        t.false(isSpendable(chain, payment), "a valid payment is lost");
        situations.reach("a block conflicts with a pending payment");
      }
      for (const payment of undone.flatMap(({ hash }) => transactionsOf(chain, hash).slice(1))) {
        if (!isKept(payment) && poolBytesMax > 1_000)
          t.true(!isSpendable(chain, payment) || isFull(chain, payment));
        situations.reach("an undone payment is pending again", chain.pool.get(idOf(payment)) !== undefined);
      }
      situations.reach("two blocks are undone", undone.length > 1);
      const supply = [...coinsOf(chain).values()].reduce((sum, { amount }) => sum + amount, 0);
      t.is(supply, 50 * chain.best.height, "miners get the rewards and all fees");
    };
    const pay = (chain, payment) => {
      const before = [...chain.pool];
      const [wasFull, wasSpendable] = [isFull(chain, payment), isSpendable(chain, payment)];
      if (chain.pool.get(idOf(payment)) || chain.blockOf(idOf(payment))) return;
      const pending = attempt(() => chain.pay(payment)) && chain.pool.get(idOf(payment));
      if (!pending) {
        deepEqual(
          Array.from(chain.pool, ({ id }) => id),
          before.map(({ id }) => id),
          "a rejected payment changes nothing",
        );
        t.true(wasFull || !wasSpendable, "a valid payment is refused");
        return situations.reach(`a payment is refused: ${wasSpendable ? "full" : "spent"}`);
      }
      t.true(wasSpendable && bytesOf(chain) <= poolBytesMax);
      situations.reach(
        "a payment depends on a pending one",
        payment.inputs.some(({ transaction }) => chain.pool.get(transaction)),
      );
      for (const { fee, bytes } of before.filter(({ id }) => !chain.pool.get(id))) {
        t.true(wasFull && fee / bytes.length < pending.fee / pending.bytes.length);
        situations.reach("a payment displaces others");
      }
    };
    // Competing branches can hold the same payment only if they share its coins.
    for (const owner of [...owners, ...owners]) follow(0, () => extend(chains[0], owner));
    for (const [i, chain] of chains.entries())
      while (!chain.has(chains[0].best.hash)) follow(i, () => fetch(chain, chains[0]));
    for (let step = 0; step < 80; step++) {
      const i = between(0, chains.length - 1);
      const chain = chains[i];
      const mining = () => {
        follow(i, () => extend(chain, owners[i]));
        situations.reach("a block has no room for all payments", chain.pool.size > 0);
      };
      const fetching = () => {
        const other = pick(chains);
        while (!chain.has(other.best.hash)) follow(i, () => fetch(chain, other));
      };
      const paying = (from, payment) => () => {
        const signed = { ...payment, signatures: payment.inputs.map(() => sign(from)) };
        for (const other of chains) if (other === chain || isLikely(0.7)) pay(other, signed);
      };
      const from = pick(owners.filter((owner) => !chain.pool.spendable(owner).next().done)) ?? owners[0];
      const to = [{ owner: pick(owners), amount: between(1, 20) }];
      const payment = draft(chain, { from, to, fee: pick([0, 0, 1, 3]) });
      oneOf({
        mine: () => mining,
        fetch: [0.7, () => fetching],
        pay: [4, () => payment && paying(from, payment)],
      })();
      deepEqual(faultsOf(chain, poolBytesMax + 1_200), [], `seed ${seed}, step ${step}`);
    }
    // All payments of the best branch, and no others, are confirmed.
    for (const chain of chains) {
      const confirmed = new Set();
      for (let height = 1; height <= chain.best.height; height++) {
        const entry = chain.headers.at(height);
        for (const transaction of transactionsOf(chain, entry.hash)) {
          t.is(chain.blockOf(idOf(transaction)), entry);
          confirmed.add(idOf(transaction));
        }
      }
      for (const { id } of chain.pool) t.is(chain.blockOf(id), undefined);
    }
    const longest = chains.reduce((a, b) => (b.best.work > a.best.work ? b : a));
    // After enough blocks, no payment is left.
    for (let i = 0; i < 20 && (i === 0 || longest.pool.size > 0); i++) extend(longest, owners[0]);
    t.is(longest.pool.size, 0);
    for (const chain of chains) {
      while (chain.best.height < longest.best.height) fetch(chain, longest);
      t.is(chain.best.hash, longest.best.hash);
      t.deepEqual(faultsOf(chain, poolBytesMax + 1_200), []);
    }
  });
  t.deepEqual(situations.missed, []);
});

test("after each block, a full mempool again accepts payments with any fee above the lowest one", (t) => {
  const chain = emptyChain(2_000);
  for (let i = 0; i < 32; i++) extend(chain, owners[0]);
  const pay = (fee) => {
    const payment = draftPayment(chain.pool, {
      from: owners[0],
      to: [{ owner: owners[1], amount: 50 - fee }],
      fee,
    });
    return chain.pay({ ...payment, signatures: payment.inputs.map(() => sign(owners[0])) });
  };
  const fill = (fee) => {
    while (attempt(() => pay(fee)));
    return chain.pool.size;
  };
  t.is(fill(5), 13);
  while (chain.pool.size > 0) extend(chain, owners[2]);
  t.is(fill(0), 13);
  t.is(chain.pool.get(pay(1).id).fee, 1);
});
