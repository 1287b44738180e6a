import { seededRandom } from "@coterie/node-kit";
import test from "ava";
import { draftPayment } from "../../src/core/ledger/draft-payment.ts";
import { idOf } from "../../src/core/ledger/transaction.ts";
import { attempt } from "../../src/errors.ts";
import { mine } from "../support/chains.ts";
import { emptyChain, faultsOf, owners, sign, transactionsOf } from "../support/miners.ts";

const start = Date.UTC(2024, 0);
const now = Date.UTC(2025, 0);
const poolBytesMax = 2_000;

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

test("miners with competing branches always have the coins of their best branch, and payments that can be mined", (t) => {
  const reached = { undone: 0, refused: 0, displaced: 0 };
  for (let seed = 1; seed <= 4; seed++) {
    const random = seededRandom(seed);
    const pick = (items) => items[random.between(0, items.length - 1)];
    const chains = owners.map(() => emptyChain(poolBytesMax));
    const branches = chains.map((chain) => [chain.best]);
    const follow = (i, { undone, done }) => {
      const branch = branches[i];
      for (const entry of undone) t.is(branch.pop(), entry);
      branch.push(...done);
      t.is(branch.at(-1), chains[i].best);
      reached.undone += undone.length;
    };
    for (let step = 0; step < 120; step++) {
      const i = random.between(0, chains.length - 1);
      const chain = chains[i];
      const kind = random.float();
      if (kind < 0.25) follow(i, extend(chain, owners[i]));
      else if (kind < 0.35) {
        const other = pick(chains);
        while (!chain.has(other.best.hash)) follow(i, fetch(chain, other));
      } else {
        const from = pick(owners);
        const amount = random.between(1, 20);
        const fee = pick([0, 0, 1, 3]);
        const payment = draft(chain, { from, to: [{ owner: pick(owners), amount }], fee });
        if (payment === undefined) continue;
        const signed = { ...payment, signatures: payment.inputs.map(() => sign(from)) };
        for (const other of chains) {
          if (other !== chain && random.float() < 0.3) continue;
          const before = Array.from(other.pool, ({ id }) => id);
          try {
            const pending = other.pay(signed);
            t.is(other.pool.get(idOf(signed)), pending);
            if (other.pool.size <= before.length) reached.displaced++;
          } catch (error) {
            t.is(error.code, "BLOCKCHAIN_REFUSED");
            t.deepEqual(
              Array.from(other.pool, ({ id }) => id),
              before,
              "a rejected payment changes nothing",
            );
            reached.refused++;
          }
        }
      }
      t.deepEqual(faultsOf(chain, poolBytesMax + 1_200), [], `seed ${seed}, step ${step}`);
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
  }
  t.true(reached.undone > 10 && reached.refused > 20 && reached.displaced > 0, JSON.stringify(reached));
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
