import { RefusedError } from "../../errors.ts";
import type { Hash } from "../headers/hash.ts";
import {
  type Input,
  idOf,
  type Output,
  type Owner,
  signedBytes,
  sumOf,
  type Transaction,
} from "./transaction.ts";

/** Returns whether an owner has signed these bytes. */
export type Verify = (owner: Owner, bytes: Uint8Array, signature: Uint8Array) => boolean;

/** An output's transaction and index as a string, used as a key. */
export type Outpoint = string;

export function outpointOf({ transaction, output }: Input): Outpoint {
  return `${transaction}:${output}`;
}

/** The spent outputs in the order of the inputs, needed to revert a transaction. */
export type Spent = readonly Output[];

/**
 * Verifies a payment and returns its fee. Throws `RefusedError` unless all inputs are different, can be spent, and are signed
 * by their owners. `find` returns an output that can be spent.
 */
export function feeOf(
  transaction: Transaction,
  find: (input: Input) => Output | undefined,
  isSigned: (owner: Owner, index: number) => boolean,
): number {
  const { height, inputs, outputs } = transaction;
  if (height !== 0 || inputs.length === 0)
    throw new RefusedError(
      "transactions",
      "A payment must have inputs: only a block's first transaction, its reward, has none.",
    );
  const outpoints = new Set(inputs.map(outpointOf));
  if (outpoints.size < inputs.length)
    throw new RefusedError("spent", "The transaction spends the same coin twice.");
  const spent = inputs.map((input) => {
    const output = find(input);
    if (!output)
      throw new RefusedError("spent", `Coin ${outpointOf(input)} does not exist or is already spent.`);
    return output;
  });
  const [has, gives] = [sumOf(spent), sumOf(outputs)];
  if (outputs.length === 0 || gives > has)
    throw new RefusedError("amount", `The sum of the outputs must be from 1 to ${has}, not ${gives}.`);
  spent.forEach(({ owner }, i) => {
    if (!isSigned(owner, i))
      throw new RefusedError("signature", `Input ${i} is not signed by its owner, ${owner}.`);
  });
  return has - gives;
}

/** Returns a function that verifies the signature of an input on this chain. */
export function signatureCheck(chain: Hash, transaction: Transaction, verify: Verify) {
  const bytes = signedBytes(chain, transaction);
  return (owner: Owner, index: number): boolean => verify(owner, bytes, transaction.signatures[index]!);
}

interface Owned {
  /** Shared by all outputs of the owner, to save memory. */
  readonly owner: Owner;
  readonly coins: Map<Outpoint, Input>;
}

/** All unspent transaction outputs, by outpoint and by owner. */
export class UtxoSet {
  readonly #outputs: Map<Outpoint, Output> = new Map();
  readonly #owned: Map<Owner, Owned> = new Map();

  get size(): number {
    return this.#outputs.size;
  }

  find(input: Input): Output | undefined {
    return this.#outputs.get(outpointOf(input));
  }

  ownedBy(owner: Owner): Iterable<Input> {
    return this.#owned.get(owner)?.coins.values() ?? [];
  }

  /** Applies a verified transaction. */
  apply(transaction: Transaction): Spent {
    const spent = transaction.inputs.map((input) => this.remove(input)!);
    const id = idOf(transaction);
    for (const [i, output] of transaction.outputs.entries()) this.add({ transaction: id, output: i }, output);
    return spent;
  }

  /** Reverts a transaction. Transactions must be reverted in reverse order. */
  revert(transaction: Transaction, spent: Spent): void {
    const id = idOf(transaction);
    for (const i of transaction.outputs.keys()) this.remove({ transaction: id, output: i });
    for (const [i, input] of transaction.inputs.entries()) this.add(input, spent[i]!);
  }

  add(input: Input, { owner, amount }: Output): void {
    const name = outpointOf(input);
    const owned = this.#owned.get(owner) ?? { owner, coins: new Map() };
    owned.coins.set(name, input);
    this.#owned.set(owner, owned);
    this.#outputs.set(name, { owner: owned.owner, amount });
  }

  remove(input: Input): Output | undefined {
    const name = outpointOf(input);
    const output = this.#outputs.get(name);
    if (!output) return undefined;
    this.#outputs.delete(name);
    const owned = this.#owned.get(output.owner)!;
    owned.coins.delete(name);
    if (owned.coins.size === 0) this.#owned.delete(output.owner);
    return output;
  }
}
