import test from "ava";
import { draftPayment } from "../../src/core/ledger/draft-payment.ts";
import { Mempool } from "../../src/core/ledger/mempool.ts";
import { serializeTransaction } from "../../src/core/ledger/transaction.ts";
import { UtxoSet } from "../../src/core/ledger/utxo-set.ts";
import { owners, sign } from "../support/miners.ts";

const [ann, ben] = owners;
const coin = (output) => ({ transaction: "1".repeat(64), output });
const payment = (inputs, fee, more = {}) => ({
  height: 0,
  inputs,
  outputs: [{ owner: ben, amount: 100 * inputs.length - fee }],
  signatures: inputs.map(() => sign(ann)),
  ...more,
});
const bytes = serializeTransaction(payment([coin(0)], 1)).length;

function poolOf(amounts, limits = {}) {
  const coins = new UtxoSet();
  for (const [i, amount] of amounts.entries()) coins.add(coin(i), { owner: ann, amount });
  return new Mempool(coins, { paymentBytesMax: 100 * bytes, poolBytesMax: 20 * bytes, ...limits });
}

function outcome(pool, transaction) {
  try {
    return pool.add(transaction, () => true).fee;
  } catch (error) {
    return error.reason;
  }
}

/** A pool that is exactly full, with the fees 10 to 29. `add` spends unused coins. */
function fullPool() {
  const pool = poolOf(Array(99).fill(100));
  let used = 0;
  const add = (fee, count = 1) =>
    outcome(
      pool,
      payment(
        Array.from({ length: count }, () => coin(used++)),
        fee,
      ),
    );
  for (let fee = 10; fee < 30; fee++) add(fee);
  return { pool, add, lowest: () => Math.min(...[...pool].map(({ fee }) => fee)) };
}

test("a refused payment leaves its coins free, and a payment may be exactly as large as the limit", (t) => {
  const pool = poolOf([100, 100], { paymentBytesMax: bytes });
  const invalid = [
    payment([coin(0), coin(1)], 1),
    payment([coin(0)], 1, { height: 1 }),
    payment([], 0, { outputs: [] }),
    payment([coin(0)], -1),
    payment([coin(0)], 0, { outputs: [] }),
  ];
  t.deepEqual(
    invalid.map((one) => outcome(pool, one)),
    ["too-large", "transactions", "transactions", "amount", "amount"],
  );
  t.deepEqual(
    [0, 0, 1].map((fee) => outcome(pool, payment([coin(0)], fee))),
    [0, 0, "spent"],
  );
});

test("a full pool drops its cheapest tenth for a better payment, and nothing for one that is not good enough", (t) => {
  const { pool, add, lowest } = fullPool();
  t.deepEqual([pool.size, add(10), add(11), pool.size, lowest()], [20, "full", "full", 20, 10]);
  t.deepEqual([add(12), pool.size, lowest()], [12, 19, 12]);
  t.deepEqual([add(1), add(12), add(13), lowest()], [1, "full", 13, 12]);
  t.is(outcome(pool, payment([coin(0)], 10)), 10, "the coin of a dropped payment is free");
});

test("a large payment that finds no room does not raise the fee for small ones", (t) => {
  const { pool, add, lowest } = fullPool();
  t.deepEqual([add(85, 10), pool.size], ["full", 20]);
  t.deepEqual([add(12), lowest()], [12, 12]);
  t.deepEqual([add(500, 10), lowest()], [500, 18]);
});

test("a payment that depends on the cheapest one does not displace it", (t) => {
  const { pool } = fullPool();
  const [cheapest] = pool;
  t.deepEqual(
    [outcome(pool, payment([{ transaction: cheapest.id, output: 0 }], 90)), pool.size],
    ["full", 20],
  );
});

test("a draft takes the largest of the oldest thousand coins, and more coins only if these are not enough", (t) => {
  const pool = poolOf([1, 1, 5, ...Array(996).fill(1), 7, 9]);
  const draft = (amount, fee = 0) => draftPayment(pool, { from: ann, to: [{ owner: ben, amount }], fee });
  const shown = ({ inputs, outputs }) => [
    inputs.map(({ output }) => output),
    outputs.map(({ amount }) => amount),
  ];
  t.deepEqual([draft(1), draft(7), draft(7, 1)].map(shown), [
    [[999], [1, 6]],
    [[999], [7]],
    [
      [999, 2],
      [7, 4],
    ],
  ]);
  t.is(draft(1_019).inputs.length, 1_001);
  t.is(t.throws(() => draft(1_019, 1)).reason, "amount");
});

test("a miner gets a chain of payments in its order, although the last one has the highest fee", (t) => {
  const pool = poolOf([100, 100]);
  let input = coin(0);
  for (const [i, amount] of [99, 97, 50].entries()) {
    input = {
      transaction: pool.add(payment([input], 0, { outputs: [{ owner: ben, amount }] }), () => true).id,
      output: 0,
    };
    if (i === 0) pool.add(payment([coin(1)], 10), () => true);
  }
  t.deepEqual(
    [...pool.byFee()].map(({ fee }) => fee),
    [1, 2, 47, 10],
  );
});
