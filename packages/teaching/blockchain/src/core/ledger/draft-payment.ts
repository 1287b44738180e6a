import { RefusedError } from "../../errors.ts";
import type { Mempool } from "./mempool.ts";
import { type Output, type Owner, sumOf, type Transaction } from "./transaction.ts";

/** A payment from one owner to others. */
export interface Payment {
  readonly from: Owner;
  readonly to: readonly Output[];
  /** The fee for the miner of the block. */
  readonly fee: number;
}

/** Maximum number of coins to choose from. A miner may own one coin for each block. */
const choiceMax = 1_000;

/** Creates a payment from the payer's largest coins, including the change. Throws `RefusedError` if the balance is too low. */
export function draftPayment(pool: Mempool, { from, to, fee }: Payment): Omit<Transaction, "signatures"> {
  const needed = sumOf(fee > 0 ? [...to, { owner: from, amount: fee }] : to);
  const coins = [];
  let seen = 0;
  for (const input of pool.spendable(from)) {
    const { amount } = pool.find(input)!;
    coins.push({ input, amount });
    seen += amount;
    if (seen >= needed && coins.length >= choiceMax) break;
  }
  coins.sort((a, b) => b.amount - a.amount);
  let has = 0;
  const inputs = [];
  for (const { input, amount } of coins) {
    if (has >= needed) break;
    inputs.push(input);
    has += amount;
  }
  if (has < needed)
    throw new RefusedError("amount", `The payment needs ${needed}, but ${from} can spend only ${has}.`);
  const outputs = has > needed ? [...to, { owner: from, amount: has - needed }] : to;
  return { height: 0, inputs, outputs };
}
