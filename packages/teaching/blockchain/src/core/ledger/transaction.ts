import { RefusedError } from "../../errors.ts";
import { type Hash, hashBytes, hashFromBytes, hashOf } from "../headers/hash.ts";
import { ByteReader, ByteWriter } from "./bytes.ts";

/** An owner of coins: an Ed25519 public key as 64 hexadecimal digits. */
export type Owner = string;

/** An amount that belongs to an owner. An output can only be spent as a whole. */
export interface Output {
  readonly owner: Owner;
  readonly amount: number;
}

/** A reference to an output of an earlier transaction. */
export interface Input {
  readonly transaction: Hash;
  readonly output: number;
}

/** Spends outputs and creates new ones. A block's first transaction has no inputs; its outputs are the miner's reward. */
export interface Transaction {
  /** For a reward, the height of its block, so that all rewards have different ids. 0 for a payment. */
  readonly height: number;
  readonly inputs: readonly Input[];
  readonly outputs: readonly Output[];
  /** The signature of each input's owner, in the order of the inputs. */
  readonly signatures: readonly Uint8Array[];
}

const signatureBytes = 64;

/** Writes everything except the signatures. This part is signed and determines the id, so its encoding is unique. */
function writeBody({ height, inputs, outputs }: Omit<Transaction, "signatures">, to: ByteWriter): void {
  to.uint32(height);
  to.uint16(inputs.length);
  to.uint16(outputs.length);
  for (const { transaction, output } of inputs) {
    to.bytes(hashBytes(transaction));
    to.uint16(output);
  }
  for (const { owner, amount } of outputs) {
    to.hex(owner);
    to.uint64(amount);
  }
}

export function writeTransaction(transaction: Transaction, to: ByteWriter): void {
  writeBody(transaction, to);
  for (const signature of transaction.signatures) to.bytes(signature);
}

export function readTransaction(from: ByteReader): Transaction {
  const height = from.uint32();
  const inputCount = from.uint16();
  const outputCount = from.uint16();
  const inputs = from.list(inputCount, 34, () => ({
    transaction: hashFromBytes(from.bytes(32)),
    output: from.uint16(),
  }));
  const outputs = from.list(outputCount, 40, () => ({ owner: from.hex(32), amount: from.uint64() }));
  const signatures = from.list(inputCount, signatureBytes, () => new Uint8Array(from.bytes(signatureBytes)));
  return { height, inputs, outputs, signatures };
}

export function serializeTransaction(transaction: Transaction): Uint8Array {
  const writer = new ByteWriter();
  writeTransaction(transaction, writer);
  return writer.finish();
}

/** Parses a transaction. Throws `RefusedError` if the bytes contain anything else. */
export function parseTransaction(bytes: Uint8Array): Transaction {
  const reader = new ByteReader(bytes);
  const transaction = readTransaction(reader);
  reader.end();
  return transaction;
}

/** Caches ids, which are used often and need two hashes each. */
const ids: WeakMap<object, Hash> = new WeakMap();

/** Returns the id, which does not cover signatures: a different valid signature does not change the id. */
export function idOf(transaction: Omit<Transaction, "signatures">): Hash {
  const known = ids.get(transaction);
  if (known) return known;
  const writer = new ByteWriter();
  writeBody(transaction, writer);
  const id = hashOf(writer.finish());
  ids.set(transaction, id);
  return id;
}

/** Returns the hash in the block's Merkle tree. It covers signatures, so that the header determines every byte of a block. */
export function leafOf(transaction: Transaction): Hash {
  return hashOf(serializeTransaction(transaction));
}

/** Returns the bytes that owners sign. They include the chain's id, so that a payment is not valid on other chains. */
export function signedBytes(chain: Hash, transaction: Omit<Transaction, "signatures">): Uint8Array {
  const writer = new ByteWriter();
  writer.bytes(hashBytes(chain));
  writeBody(transaction, writer);
  return writer.finish();
}

/** Returns the sum of amounts. Throws `RefusedError` if an amount is invalid or the sum is too large to be exact. */
export function sumOf(outputs: readonly Output[]): number {
  let sum = 0;
  for (const { amount } of outputs) {
    if (!Number.isSafeInteger(amount) || amount < 1)
      throw new RefusedError("amount", `An amount must be a positive integer, not ${amount}.`);
    sum += amount;
    if (!Number.isSafeInteger(sum))
      throw new RefusedError("amount", "The sum of the amounts is above the maximum, 2^53 - 1.");
  }
  return sum;
}
